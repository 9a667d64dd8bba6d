//! Clients that write without pauses, on a thread of their own.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use shardscope_core::client::LoadOptions;
use shardscope_core::event::EventKind;
use shardscope_core::id::ClientId;
use shardscope_core::key::KeyRange;
use shardscope_server::addresses::Addresses;
use shardscope_server::client::manual_load;
use shardscope_tools::real::{block_on, start_clients};

/// The clients stop when this is dropped.
pub(super) struct Writers(Arc<Mutex<Tally>>);

#[derive(Default)]
struct Tally {
    pending: BTreeMap<ClientId, Instant>,
    writes: u64,
    slowest: Duration,
}

impl Writers {
    /// Starts a client for each range of keys.
    pub(super) fn start(addresses: &Addresses, ranges: Vec<KeyRange>) -> Self {
        let tally = Arc::<Mutex<Tally>>::default();
        let (addresses, shared) = (addresses.clone(), Arc::downgrade(&tally));
        std::thread::spawn(move || {
            let load = |key_space| LoadOptions {
                key_space,
                write_percent: 100,
                ..manual_load(addresses.node_count())
            };
            let loads: Vec<_> = ranges.into_iter().map(load).collect();
            let record = |event: &EventKind| {
                shared.upgrade()?.lock().ok().map(|mut tally| tally.record(event))
            };
            let write = async {
                let host = start_clients(&addresses, &loads).await?;
                host.run(|event| {
                    record(&event.kind).map_or(ControlFlow::Break(Ok(())), ControlFlow::Continue)
                })
                .await
            };
            block_on(write).expect("placement answers");
        });
        Self(tally)
    }

    /// The number of writes since the last call, and the milliseconds of the slowest one, finished or not.
    pub(super) fn take(&self) -> (f64, f64) {
        let tally = &mut *self.0.lock().expect("the clients do not panic");
        let slowest = tally
            .pending
            .values()
            .map(Instant::elapsed)
            .fold(std::mem::take(&mut tally.slowest), Duration::max);
        (std::mem::take(&mut tally.writes) as f64, slowest.as_secs_f64() * 1e3)
    }
}

impl Tally {
    fn record(&mut self, event: &EventKind) {
        match *event {
            EventKind::Invoked { client, .. } => _ = self.pending.insert(client, Instant::now()),
            EventKind::Completed { client, answer, .. } => {
                let took = self.pending.remove(&client).map(|since| since.elapsed());
                self.slowest = self.slowest.max(took.unwrap_or_default());
                self.writes += u64::from(answer.is_some());
            }
            _ => {}
        }
    }
}
