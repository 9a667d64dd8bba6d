//! The flight recorder of a node: a file for each shard, which `shardscope incident` reads.
//!
//! A replica's raft stops whenever it sleeps or steps down. So this module does not wrap it, but watches the node from
//! outside: its messages, its disk, and its status.
//!
//! A sleeping leader does not count as an outage, and neither does a freeze for a merge, during which raft keeps
//! running. If a neighbour has absorbed a shard, its files show only the time until that merge. If a file cannot be
//! written, the node logs a warning and continues.

mod shard;
#[cfg(test)]
mod tests;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::{Duration, Instant};

use openraft_recorder::{OpenRecord, Outcome, Recorder, TICK};
use shardscope_core::disk::{DiskObserver, RowChange};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::message::Message;
use shardscope_core::network::{CallId, Envelope};
use shardscope_core::node::Node;
use shardscope_core::raft::config::RaftOptions;
use shardscope_core::raft::rows;
use shardscope_core::raft::types::{Row, RowKey};
use shardscope_core::traffic::{Endpoint, MessageKind};
use tracing::warn;

use crate::host::Host;
use shard::{ShardRecorder, Unflushed};

/// Only `shard_a` to `shard_p` are recorded: each shard costs a file, and ten records per second even while it sleeps.
/// A restart of placement skips up to seven of these names.
const SHARDS_MAX: u64 = 16;
/// Nine minutes of states, and the last 27,000 messages and batches of entries.
const FILE_SIZE: usize = 2 << 20;
/// A request without a reply after this time counts as timed out. A large snapshot takes longer.
const REPLY_WITHIN: Duration = Duration::from_secs(1);
const SNAPSHOT_WITHIN: Duration = Duration::from_secs(120);

/// Records the node's activity in its folder until the process ends. Call it before the node starts.
pub(crate) fn record(node: &Node, host: &Host, folder: &Path, raft: RaftOptions) {
    let recorder = Rc::new(NodeRecorder::new(node.id(), folder));
    // Also open the files of shards that have moved away: without new records, the process would appear to be down.
    for shard in (1..=SHARDS_MAX).map(ShardId).filter(|shard| recorder.file(*shard).exists()) {
        recorder.shards.borrow_mut().insert(shard, recorder.open(shard));
    }
    node.disk().set_observer(recorder.clone());
    let observer = Rc::clone(&recorder);
    host.wire.set_observer(Box::new(move |envelope| observer.note_message(envelope)));
    let node = node.clone();
    tokio::task::spawn_local(async move {
        loop {
            recorder.tick(&node, &raft);
            tokio::time::sleep(TICK).await;
        }
    });
}

struct NodeRecorder {
    id: NodeId,
    folder: PathBuf,
    shards: RefCell<BTreeMap<ShardId, ShardRecorder>>,
    /// The requests that await a reply, with their deadlines.
    requests: RefCell<BTreeMap<CallId, (OpenRecord, Instant)>>,
    /// The content of each batch that is not durable yet, oldest first.
    batches: RefCell<VecDeque<Option<(ShardId, Unflushed)>>>,
    /// The flush that was in progress at the last tick.
    backlog: Cell<Option<u64>>,
    /// Its record for each shard, if it has taken a whole tick.
    slow_flushes: RefCell<Vec<OpenRecord>>,
}

impl NodeRecorder {
    fn new(id: NodeId, folder: &Path) -> Self {
        Self {
            id,
            folder: folder.to_owned(),
            shards: RefCell::default(),
            requests: RefCell::default(),
            batches: RefCell::default(),
            backlog: Cell::default(),
            slow_flushes: RefCell::default(),
        }
    }

    fn file(&self, shard: ShardId) -> PathBuf {
        self.folder.join(format!("{shard}.flight"))
    }

    fn open(&self, shard: ShardId) -> ShardRecorder {
        let recorder = Recorder::with_size(self.file(shard), self.id.0, FILE_SIZE);
        ShardRecorder::new(recorder.unwrap_or_else(|error| {
            warn!("{error}; {shard} runs without a flight recorder");
            Recorder::off()
        }))
    }

    fn tick(&self, node: &Node, raft: &RaftOptions) {
        let mut shards = self.shards.borrow_mut();
        let fenced = fenced_shards(node);
        for shard in (1..=SHARDS_MAX).map(ShardId) {
            if let Some(status) = node.replica_status(shard) {
                shards.entry(shard).or_insert_with(|| self.open(shard)).note_status(&status, raft);
            } else if fenced.contains(&shard) {
                shards
                    .entry(shard)
                    .or_insert_with(|| self.open(shard))
                    .note_failure(|| reason_for_fence(node));
            } else if let Some(recorder) = shards.get_mut(&shard) {
                recorder.note_absence();
            }
        }
        let (backlog, mut slow) = (node.disk().flush_backlog(), self.slow_flushes.borrow_mut());
        if self.backlog.replace(backlog) == backlog && backlog.is_some() && slow.is_empty() {
            slow.extend(shards.values().map(ShardRecorder::note_slow_flush));
        }
        let now = Instant::now();
        for (_, (record, _)) in
            self.requests.borrow_mut().extract_if(.., |_, (_, until)| *until < now)
        {
            record.end(Outcome::TimedOut);
        }
    }

    fn note_message(&self, envelope: &Envelope<Message>) {
        let Endpoint::Node(to) = envelope.to else { return };
        match (&envelope.payload, envelope.call, envelope.in_reply_to) {
            (Message::Raft(message), Some(call), _) if to != self.id => {
                let mut shards = self.shards.borrow_mut();
                let shard = envelope.shard.and_then(|shard| shards.get_mut(&shard));
                let Some(record) = shard.and_then(|shard| shard.note_request(to, &message.rpc))
                else {
                    return;
                };
                let within = if message.kind() == MessageKind::Snapshot {
                    SNAPSHOT_WITHIN
                } else {
                    REPLY_WITHIN
                };
                self.requests.borrow_mut().insert(call, (record, Instant::now() + within));
            }
            (Message::RaftReply(reply), _, Some(call)) if to == self.id => {
                if let Some((record, _)) = self.requests.borrow_mut().remove(&call) {
                    record.end(if reply.ok() { Outcome::Done } else { Outcome::Refused });
                }
            }
            _ => {}
        }
    }
}

/// The shards of the replicas that the node holds but refuses to run. Recorded as absent, they would seem to be merged.
fn fenced_shards(node: &Node) -> Vec<ShardId> {
    let shard = |replica| rows::shard_of(node.disk(), replica);
    let halted = node.halted().into_iter().flat_map(|_| rows::live(node.id(), node.disk()));
    node.damaged().into_iter().map(shard).chain(halted.map(|it| it.shard)).collect()
}

fn reason_for_fence(node: &Node) -> String {
    match rows::distrusted_by(node.disk()) {
        Some(witness) => format!("its folder is an old copy: {witness} has seen a later state"),
        None if node.halted().is_some() => "it has met another history of the cluster".into(),
        None => "the data of its replica is damaged or missing".into(),
    }
}

impl DiskObserver<RowKey, Row> for NodeRecorder {
    fn written(&self, changes: &[RowChange<RowKey, Row>]) {
        let mut shards = self.shards.borrow_mut();
        let batch = shards
            .iter_mut()
            .find_map(|(shard, recorder)| Some((*shard, recorder.note_batch(changes)?)));
        self.batches.borrow_mut().push_back(batch);
    }

    fn durable(&self, batches: usize) {
        self.slow_flushes.take().into_iter().for_each(|record| record.end(Outcome::Done));
        for (shard, batch) in self.batches.borrow_mut().drain(..batches).flatten() {
            if let Some(recorder) = self.shards.borrow_mut().get_mut(&shard) {
                recorder.note_durable(batch);
            }
        }
    }

    // A real process observes neither its own crash nor the loss of its disk.
    fn crashed(&self) {}

    fn lost(&self) {}
}
