//! The request that a client waits for. The view has it only as text.

use serde::Serialize;

use shardscope_core::client::ClientActivity;
use shardscope_core::id::ClientId;

/// A client's operation in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
pub struct PendingRequest {
    /// The client's id.
    client: u64,
    /// Such as `write` or `scan`.
    verb: &'static str,
    /// Its key; for a scan, the first one.
    key: u64,
}

impl PendingRequest {
    /// `None` if the client is idle.
    #[must_use]
    pub fn of(client: ClientId, activity: &ClientActivity) -> Option<Self> {
        let pending = activity.pending?;
        Some(Self { client: client.0, verb: pending.operation.verb(), key: pending.key.0 })
    }
}
