//! Lets the first writes of a new shard travel with the commit of its first entry.
//!
//! A leader takes writes only once a quorum has answered that entry. At the same instant, it announces the commit in an
//! append without entries. A follower gets one append at a time, so the writes would wait a round trip for its reply.

use std::pin::pin;
use std::time::Duration;

use futures::future::{Either, select};
use futures::{Stream, StreamExt, stream};
use openraft::raft::AppendEntriesRequest;
use openraft::type_config::TypeConfigExt;

use super::bootstrap::{INITIAL_INDEX, INITIAL_TERM};
use super::message::C;

/// The writes wait on the same node, so they reach the log well within this time.
const LINGER: Duration = Duration::from_micros(100);

/// Leaves that announcement out if another append follows at once, which names the same commit.
pub(super) fn merge_first_commit(
    appends: impl Stream<Item = AppendEntriesRequest<C>> + Unpin + 'static,
) -> impl Stream<Item = AppendEntriesRequest<C>> + Unpin + 'static {
    let merged = stream::unfold(appends.fuse(), async |mut appends| {
        let mut append = appends.next().await?;
        let follows_first_entry = append.prev_log_id.is_some_and(|it| {
            it.index == 1 || it.index == INITIAL_INDEX + 1 && it.leader_id.term > INITIAL_TERM
        });
        if follows_first_entry
            && append.entries.is_empty()
            && let Either::Left((Some(next), _)) =
                select(appends.next(), pin!(C::sleep(LINGER))).await
        {
            append = next;
        }
        Some((append, appends))
    });
    Box::pin(merged)
}
