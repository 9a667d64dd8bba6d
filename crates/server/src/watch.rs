//! Watches a process: its events and its status.

use std::convert::Infallible;

use crate::addresses::HostPort;
use crate::frame::Frame;
pub use crate::frame::watch::{ProcessStatus, WatchCursor, WatchUpdate};
use crate::secret::Secret;
use crate::wire::{CloseReason, Connection, Outbox, expect_heartbeat};

/// Watches the process at `address` and passes each update after `cursor` to `on_update`, until the connection ends.
/// The connection also ends if the process is frozen for a few seconds.
///
/// # Errors
/// The reason why the connection ended.
pub async fn watch(
    address: &HostPort,
    secret: &Secret,
    cursor: WatchCursor,
    mut on_update: impl FnMut(WatchUpdate),
) -> Result<Infallible, CloseReason> {
    let mut connection = Connection::connect(address, secret).await?;
    connection.send(&Frame::Watch(cursor)).await?;
    // With nothing to send, the connection sends heartbeats.
    let nothing = Outbox::default();
    let on_frame = |frame| match frame {
        Frame::WatchUpdate(update) => {
            on_update(update);
            Ok(())
        }
        frame => expect_heartbeat(&frame),
    };
    Err(connection.run(&nothing, false, on_frame).await)
}
