//! Records the calls of stores and the requests to other nodes, for any version of OpenRaft.

use std::fmt::Display;
use std::io;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::format::{Call, Ending, Kind, Outcome, Request};
use crate::ring::{Entry, Open, Ring};
use crate::{Recorder, Shared, writer};

/// A call that takes longer than this is still in the recording after it has returned.
const SLOW_NS: u64 = 50_000_000;

/// A store call in progress. It is listed in the file's head from its start, so a call that hangs is visible.
struct OpenCall<'a> {
    recorder: &'a Recorder,
    call: Call,
    began_ns: u64,
    position: Option<u32>,
    outcome: Outcome,
}

impl Drop for OpenCall<'_> {
    fn drop(&mut self) {
        let Self { recorder, call, began_ns, position, outcome } = *self;
        let Some(ring) = recorder.ring() else { return };
        let took_ns = ring.now_ns().saturating_sub(began_ns);
        if took_ns > SLOW_NS {
            let fields = [0, 0, 0, Ending { outcome, took_ns }.to_field(), 0];
            ring.write_at(
                began_ns,
                &Entry { flag: call as u8, ..Entry::new(Kind::SlowFlush, fields) },
            );
        }
        position.into_iter().for_each(|position| ring.close_call(position));
        if std::thread::panicking() && outcome != Outcome::Done {
            recorder.note_failure(&format!(
                "{} panicked in a call to {}",
                call.store(),
                call.action()
            ));
        }
    }
}

/// The record of a request or a call in progress. Dropping it records a timeout, because the caller has stopped
/// waiting.
pub(crate) struct Pending<'a>(Option<(&'a Ring, Open)>);

impl Pending<'_> {
    pub(crate) fn end(mut self, outcome: Outcome) {
        if let Some((ring, open)) = self.0.take() {
            ring.end(open, outcome);
        }
    }

    /// Records the outcome of `result`, and returns `result`.
    pub(crate) fn returned<T, E>(self, result: Result<T, E>) -> Result<T, E> {
        self.end(if result.is_ok() { Outcome::Done } else { Outcome::Failed });
        result
    }
}

impl Drop for Pending<'_> {
    fn drop(&mut self) {
        if let Some((ring, open)) = self.0.take() {
            ring.end(open, Outcome::TimedOut);
        }
    }
}

/// The record of a request that carries the entries after `before`, up to `last`.
pub(crate) fn exchange(
    request: Request,
    to: u32,
    [term, before, last, committed]: [u64; 4],
) -> Entry<'static> {
    let fields = [term, before, last, 0, committed];
    Entry { flag: request as u8, peer: to, ..Entry::new(Kind::Exchange, fields) }
}

impl Recorder {
    pub(crate) fn begin(&self, entry: &Entry<'_>) -> Pending<'_> {
        Pending(self.ring().map(|ring| (ring, ring.write(entry))))
    }

    pub(crate) fn write(&self, entry: &Entry<'_>) {
        self.ring().map(|ring| ring.write(entry));
    }

    pub(crate) fn now_ns(&self) -> u64 {
        self.ring().map_or(0, Ring::now_ns)
    }

    /// Records an infallible store call. It takes a closure, because a store may block before it returns its future.
    pub(crate) async fn timed<F: Future>(&self, call: Call, make: impl FnOnce() -> F) -> F::Output {
        let began_ns = self.now_ns();
        let position = self.ring().and_then(|ring| ring.open_call(call as u8, began_ns));
        let mut open =
            OpenCall { recorder: self, call, began_ns, position, outcome: Outcome::TimedOut };
        let output = make().await;
        open.outcome = Outcome::Done;
        drop(open);
        output
    }

    /// Records a call of a store, and its error.
    pub(crate) async fn call<T, E: Display, F: Future<Output = Result<T, E>>>(
        &self,
        call: Call,
        make: impl FnOnce() -> F,
    ) -> Result<T, E> {
        self.timed(call, make).await.inspect_err(|error| {
            self.note_error(&format!("{} could not {}", call.store(), call.action()), error);
        })
    }

    /// Records an error. Its text can contain data, so by default only the system's error code in it is kept.
    pub(crate) fn note_error(&self, what: &str, error: &dyn Display) {
        let text = error.to_string();
        let code = text.split_once("(os error ").and_then(|(_, rest)| rest.split_once(')'));
        let system = code.and_then(|(code, _)| code.parse().ok()).map(io::Error::from_raw_os_error);
        match system {
            _ if self.has_error_texts => self.note_failure(&format!("{what}: {text}")),
            Some(error) => self.note_failure(&format!("{what}: {error}")),
            None => self.note_failure(what),
        }
    }

    pub(crate) fn note_failure(&self, text: &str) {
        self.write(&Entry { text, ..Entry::new(Kind::Failed, [0; 5]) });
        // The process may be about to abort.
        writer::wake();
    }

    pub(crate) fn begin_vote(&self, term: u64, candidate: u32, is_elected: bool) -> Pending<'_> {
        let entry = Entry::new(Kind::Vote, [term, 0, 0, 0, 0]);
        self.begin(&Entry { flag: is_elected.into(), peer: candidate, ..entry })
    }

    /// Records entries, given their terms and indexes. Those of each term have a record of their own, and the last one
    /// gets the ending.
    pub(crate) fn begin_append(&self, mut ids: impl Iterator<Item = (u64, u64)>) -> Pending<'_> {
        let Some((mut term, mut first)) = ids.next() else { return Pending(None) };
        let mut last = first;
        for next in ids {
            if next.0 != term {
                self.write(&Entry {
                    flag: 1,
                    ..Entry::new(Kind::Append, [term, first, last, 0, 0])
                });
                (term, first) = next;
            }
            last = next.1;
        }
        self.set(|own| &own.appended, last);
        self.begin(&Entry::new(Kind::Append, [term, first, last, 0, 0]))
    }

    pub(crate) fn note_truncated(&self, last_kept: u64) {
        self.set(|own| &own.appended, 0);
        self.write(&Entry::new(Kind::Truncated, [0, last_kept, 0, 0, 0]));
    }

    pub(crate) fn note_purged(&self, last: u64) {
        self.write(&Entry::new(Kind::Purged, [0, last, 0, 0, 0]));
    }

    pub(crate) fn set(&self, field: impl Fn(&Shared) -> &AtomicU64, index: u64) {
        self.shared.iter().for_each(|own| field(own).store(index, Ordering::Relaxed));
    }

    pub(crate) fn get(&self, field: impl Fn(&Shared) -> &AtomicU64) -> u64 {
        self.shared.as_ref().map_or(0, |own| field(own).load(Ordering::Relaxed))
    }

    /// Records that a call which began at `began_ns` has applied entries or built a snapshot.
    pub(crate) fn note_done(&self, began_ns: u64, kind: Kind, [a, b, c]: [u64; 3]) {
        let Some(ring) = self.ring() else { return };
        let ending =
            Ending { outcome: Outcome::Done, took_ns: ring.now_ns().saturating_sub(began_ns) };
        ring.write_at(began_ns, &Entry::new(kind, [a, b, c, ending.to_field(), 0]));
    }

    /// Counts the write if Raft refused it, and returns the reply.
    pub(crate) fn count_refusal<T, E>(&self, reply: Result<T, E>) -> Result<T, E> {
        if let Some(shared) = self.shared.as_ref().filter(|_| reply.is_err()) {
            shared.refused_writes.fetch_add(1, Ordering::Relaxed);
        }
        reply
    }
}
