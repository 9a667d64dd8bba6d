//! A node's part in a backup: it keeps copies of the shards that it leads, for as long as the connection lasts.

use std::time::Duration;

use shardscope_core::key::{Key, KeyRange};
use shardscope_core::node::Node;
use shardscope_core::raft::state::ShardState;
use shardscope_core::runtime::Owner;
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout_at};

use crate::frame::Frame;
use crate::frame::backup::{BackupRequest, BackupResponse, CopySummary};
use crate::frame::identity::Identity;
use crate::host::RuntimeHandle;
use crate::wire::{CloseReason, Connection, Outbox, expect_heartbeat};

/// Writes wait for at most this long, even if the backup's process is frozen.
pub(super) const HOLD_MAX: Duration = Duration::from_secs(2);
/// Maximum number of pairs in a page. Encoding them must not delay heartbeats.
const PAGE_PAIRS_MAX: usize = 8_192;
/// A backup waits for each response, so only a release and one more request can be unanswered.
const PENDING_REQUESTS_MAX: usize = 2;

/// Serves one backup.
pub(crate) struct Copies {
    node: Node,
    handle: RuntimeHandle,
    shards: Vec<ShardState>,
    /// When the node stops holding writes for this backup.
    held_until: Option<Instant>,
}

impl Copies {
    pub(crate) fn new(node: Node, handle: RuntimeHandle) -> Self {
        Self { node, handle, shards: Vec::new(), held_until: None }
    }

    /// Answers requests until the connection ends.
    pub(crate) async fn serve(mut self, connection: Connection, identity: Identity) -> CloseReason {
        let (outbox, (sender, requests)) = (Outbox::default(), mpsc::channel(PENDING_REQUESTS_MAX));
        let on_frame = |frame| match frame {
            Frame::BackupRequest(it) => {
                sender.try_send(it).map_err(|_| CloseReason::UnexpectedFrame)
            }
            other => expect_heartbeat(&other),
        };
        let reason = tokio::select! {
            reason = connection.run(&outbox, false, on_frame) => reason,
            Err(reason) = self.answer(identity, requests, &outbox) => reason,
        };
        self.release();
        reason
    }

    async fn answer(
        &mut self,
        identity: Identity,
        mut requests: mpsc::Receiver<BackupRequest>,
        outbox: &Outbox,
    ) -> Result<(), CloseReason> {
        let send = |response| Frame::BackupResponse(response).to_bytes().map(|it| outbox.push(it));
        send(BackupResponse::Ready(identity))?;
        loop {
            let request = match self.held_until {
                Some(limit) => timeout_at(limit, requests.recv()).await.ok().flatten(),
                None => requests.recv().await,
            };
            match request {
                Some(BackupRequest::Copy { holds_writes }) => send(self.copy(holds_writes).await)?,
                Some(BackupRequest::Read(range, start)) => {
                    send(self.page(range, start).ok_or(CloseReason::UnexpectedFrame)?)?;
                }
                Some(BackupRequest::Release) | None => self.release(),
            }
        }
    }

    async fn copy(&mut self, holds_writes: bool) -> BackupResponse {
        if holds_writes {
            self.held_until.get_or_insert(Instant::now() + HOLD_MAX);
            self.node.hold_writes();
        }
        let (node, owner) = (self.node.clone(), Owner { node: self.node.id().0, scope: 0 });
        self.shards = self.handle.complete(owner, async move { node.copy_shards().await }).await;
        let summary = |it: &ShardState| CopySummary {
            range: it.range,
            digest: it.digest(),
            keys: it.data.len() as u64,
        };
        BackupResponse::Copies(self.shards.iter().map(summary).collect())
    }

    fn page(&self, range: KeyRange, start: Key) -> Option<BackupResponse> {
        let shard =
            self.shards.iter().find(|shard| shard.range == range && range.contains(start))?;
        let mut rest = shard.data.range(start..shard.range.end).map(|(key, it)| (key, it.value));
        let pairs = rest.by_ref().take(PAGE_PAIRS_MAX).collect();
        Some(BackupResponse::Page { pairs, next: rest.next().map_or(shard.range.end, |it| it.0) })
    }

    fn release(&mut self) {
        if self.held_until.take().is_some() {
            self.handle.run_as(Owner::WORLD, || self.node.release_writes());
        }
    }
}
