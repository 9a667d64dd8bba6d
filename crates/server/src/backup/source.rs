//! A backup's connection to one node.

use std::rc::Rc;

use tokio::sync::mpsc;
use tokio::task::{JoinHandle, spawn_local};

use crate::addresses::HostPort;
use crate::frame::Frame;
use crate::frame::backup::{BackupRequest, BackupResponse};
use crate::frame::identity::Identity;
use crate::secret::Secret;
use crate::wire::{CloseReason, Connection, Outbox, expect_heartbeat};

/// A connection that opens in the background, so that a node which is down delays nothing.
pub(super) struct Source {
    outbox: Rc<Outbox>,
    responses: mpsc::Receiver<BackupResponse>,
    task: JoinHandle<Result<(), CloseReason>>,
    is_ready: bool,
}

impl Source {
    /// Connects to a node. The connection ends if the node does not belong to `cluster`.
    pub(super) fn open(address: HostPort, secret: Secret, cluster: Identity) -> Self {
        let (outbox, (sender, responses)) = (Rc::<Outbox>::default(), mpsc::channel(1));
        let requests = Rc::clone(&outbox);
        let on_frame = move |frame| match frame {
            Frame::BackupResponse(BackupResponse::Ready(other))
                if other.conflicts_with(cluster) =>
            {
                Err(CloseReason::UnexpectedFrame)
            }
            Frame::BackupResponse(it) => {
                sender.try_send(it).map_err(|_| CloseReason::UnexpectedFrame)
            }
            other => expect_heartbeat(&other),
        };
        let task = spawn_local(async move {
            let mut connection = Connection::connect(&address, &secret).await?;
            connection.send(&Frame::Backup).await?;
            Err(connection.run(&requests, false, on_frame).await)
        });
        Self { outbox, responses, task, is_ready: false }
    }

    /// Sends a request without waiting. Returns false if the connection is not open yet.
    pub(super) fn send(&mut self, request: BackupRequest) -> bool {
        self.is_ready = self.is_ready || self.responses.try_recv().is_ok();
        if self.is_ready {
            self.outbox.push(Frame::BackupRequest(request).to_bytes().expect("a request is short"));
        }
        self.is_ready
    }

    /// Returns `None` if the connection is not open. A caller that stops waiting must [`close`](Self::close) it.
    pub(super) async fn ask(&mut self, request: BackupRequest) -> Option<BackupResponse> {
        if self.send(request) { self.responses.recv().await } else { None }
    }

    pub(super) fn close(&mut self) {
        self.task.abort();
        self.responses.close();
    }

    pub(super) fn is_closed(&self) -> bool {
        self.responses.is_closed()
    }
}

impl Drop for Source {
    fn drop(&mut self) {
        self.close();
    }
}
