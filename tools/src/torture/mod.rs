//! `cargo xtask torture`: a fault test with real processes. Processes are killed, frozen, isolated and slowed down, and
//! shards are split and moved, while clients read and write. The answers must be linearizable.
//!
//! The clients are this project's own, over TCP. Some stay connected all the time, others write once and
//! leave. They all run in this process on one thread, so the order of their events is known.
//!
//! The approach is that of Jepsen: real processes, real signals, and a check of the clients' histories.
//!
//! Only one process has a fault at a time, which can be an old, empty, foreign or damaged folder.
//! The nightly tests run for 60 s.

mod cluster;
mod faults;
mod history;
mod mistakes;
mod second_opinion;

use std::cell::{Cell, RefCell};
use std::error::Error;
use std::ops::ControlFlow;
use std::path::PathBuf;
use std::process::ExitCode;
use std::rc::Rc;
use std::time::Duration;

use clap::Parser;
// If nobody reads the output, the test continues, so that it can end the cluster's processes.
use shardscope_core::client::{ClientTask, LoadOptions};
use shardscope_core::event::EventKind;
use shardscope_core::key::{Key, KeyRange};
use shardscope_core::operation::Operation;
use shardscope_io::println_if_read as println;
use shardscope_server::addresses::Addresses;
use shardscope_server::client::{ConnectedClient, allocate_session, connect, manual_load};
use tokio::task::spawn_local;
use tokio::time::Instant;

use crate::real::block_on;
use cluster::Cluster;
use history::History;

/// The keys that clients use. They are few, so that clients often use the same ones.
const KEYS: KeyRange = KeyRange::inclusive(1, 100);
const NODES: u16 = 5;
/// The test fails if it checks fewer answers than this, because it has then shown too little.
const ANSWERS_PER_SECOND_MIN: u64 = 10;

/// Kill, freeze and isolate real processes while clients read and write, and check that all answers are linearizable
#[derive(Parser)]
#[command(name = "cargo xtask torture")]
struct Cli {
    /// The program `shardscope-server`
    #[arg(long, hide = true)]
    server: PathBuf,
    /// The duration of the test
    #[arg(long, default_value_t = 60)]
    seconds: u64,
    /// The number of clients that read and write at the same time
    #[arg(long, default_value_t = 8)]
    clients: u16,
    /// The seed for choosing faults. The timing of the processes still varies
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// The first of eleven consecutive ports to use on this machine
    #[arg(long, default_value_t = 7200)]
    port: u16,
}

/// Runs the program `torture`.
#[must_use]
pub fn main() -> ExitCode {
    let cli = Cli::parse();
    // Each client needs 16 files for its connections and their links. Many systems allow 1,024, but more on request. If
    // this fails, few clients still work.
    drop(rlimit::increase_nofile_limit(u64::MAX));
    match block_on(torture(&cli)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

async fn torture(cli: &Cli) -> Result<(), Box<dyn Error>> {
    let mut cluster = Cluster::start(&cli.server, cli.port)?;
    let result = run(cli, &mut cluster).await;
    if result.is_err() {
        eprintln!(
            "The logs of all processes and of the faults are in {}",
            cluster.keep_folder().display()
        );
    }
    result
}

async fn run(cli: &Cli, cluster: &mut Cluster) -> Result<(), Box<dyn Error>> {
    let addresses = cluster.processes.addresses().clone();
    let (history, stop) = (Rc::new(RefCell::new(History::default())), Rc::new(Cell::new(false)));
    let clients: Vec<_> = (0..cli.clients)
        .map(|_| spawn_local(client(addresses.clone(), Rc::clone(&history), Rc::clone(&stop))))
        .collect();
    let short_clients =
        spawn_local(run_short_clients(addresses.clone(), Rc::clone(&history), Rc::clone(&stop)));
    let end = Instant::now() + Duration::from_secs(cli.seconds);
    let faults = faults::inject_until(end, cli.seed, cluster).await?;
    stop.set(true);
    for client in clients {
        client.await??;
    }
    short_clients.await??;
    read_all_keys(&addresses, &history).await?;
    println!("{faults}\n{}", history.borrow());
    println!("todc-utils agrees: {} operations checked", history.borrow().second_opinion.check()?);
    let (compared, wanted) = (history.borrow().compared(), cli.seconds * ANSWERS_PER_SECOND_MIN);
    if compared < wanted {
        return Err(
            format!("only {compared} answers were checked; at least {wanted} are needed").into()
        );
    }
    Ok(())
}

/// Until `stop` is set, connects one new client after the other and lets each write one key. A shard must not
/// confuse them.
async fn run_short_clients(
    addresses: Addresses,
    history: Rc<RefCell<History>>,
    stop: Rc<Cell<bool>>,
) -> Result<(), String> {
    for key in (KEYS.start.0..KEYS.end.0).cycle() {
        if stop.get() {
            break;
        }
        // Placement may be down.
        let Ok(session) = allocate_session(&addresses).await else { continue };
        let ConnectedClient { host, client } =
            connect(&addresses, session, manual_load(NODES)).map_err(|e| e.to_string())?;
        client.enqueue([ClientTask::put_unique(Key(key))]);
        let written = host.run(|event| match (history.borrow_mut().record(event), &event.kind) {
            (Ok(()), EventKind::Completed { .. }) => ControlFlow::Break(Ok(())),
            (Ok(()), _) => ControlFlow::Continue(()),
            (wrong, _) => ControlFlow::Break(wrong),
        });
        written.await?;
    }
    Ok(())
}

/// Runs a client until `stop` is set. Fails at the first answer that is not linearizable.
async fn client(
    addresses: Addresses,
    history: Rc<RefCell<History>>,
    stop: Rc<Cell<bool>>,
) -> Result<(), String> {
    let session = allocate_session(&addresses).await.map_err(|e| e.to_string())?;
    let load = LoadOptions {
        key_space: KEYS,
        think_ns: 2_000_000,
        write_percent: 50,
        delete_percent: 10,
        update_percent: 30,
        ..manual_load(NODES)
    };
    let ConnectedClient { host, client } =
        connect(&addresses, session, load).map_err(|e| e.to_string())?;
    client.set_background_load(true);
    host.run(|event| {
        let recorded = history.borrow_mut().record(event);
        // An update consists of a read and a write. The client must not stop between them.
        let is_idle = client.activity().pending.is_none();
        let ended = matches!(event.kind, EventKind::Completed { .. }) && is_idle && stop.get();
        match recorded {
            Ok(()) if !ended => ControlFlow::Continue(()),
            recorded => ControlFlow::Break(recorded),
        }
    })
    .await
}

/// Reads every key after the faults have ended. All reads must succeed and fit the history.
async fn read_all_keys(
    addresses: &Addresses,
    history: &RefCell<History>,
) -> Result<(), Box<dyn Error>> {
    let session = allocate_session(addresses).await?;
    let ConnectedClient { host, client } = connect(addresses, session, manual_load(NODES))?;
    let keys = KEYS.start.0..KEYS.end.0;
    let mut left = KEYS.width();
    client.enqueue(keys.map(|key| ClientTask::exactly(Key(key), Operation::Read)));
    let read = host.run(|event| {
        let recorded = history.borrow_mut().record(event);
        match event.kind {
            EventKind::Completed { answer: None, key, .. } => {
                return ControlFlow::Break(Err(format!(
                    "key {key} cannot be read after the faults have ended"
                )));
            }
            EventKind::Completed { .. } => left -= 1,
            _ => {}
        }
        match recorded {
            Ok(()) if left > 0 => ControlFlow::Continue(()),
            recorded => ControlFlow::Break(recorded),
        }
    });
    Ok(read.await?)
}
