//! The wrappers for OpenRaft 0.10, from alpha.25 on.

mod log;
mod machine;
mod network;
mod watch;

use openraft::RaftTypeConfig;
use openraft::type_config::alias::{CommittedLeaderIdOf, LogIdOf};
use openraft::vote::{RaftLeaderId, RaftTerm, RaftVote};

// This import fails with a release of 0.10, and the compiler then prints its comment.
#[cfg(not(feature = "openraft-0.10"))]
#[allow(unused_imports)]
use openraft::raft::AppendEntriesResponse::Success as _; // With OpenRaft 0.10.2, turn on the feature "openraft-0.10" of openraft-recorder.

/// The snapshot of a store or a network of this type. Before alpha.29, the type configuration says what it contains.
#[cfg(feature = "alpha-29")]
macro_rules! snapshot_of {
    ($config:ty, $owner:ty) => {
        openraft::type_config::alias::SnapshotOf<$config, <$owner>::SnapshotData>
    };
}
#[cfg(not(feature = "alpha-29"))]
macro_rules! snapshot_of {
    ($config:ty, $owner:ty) => {
        openraft::type_config::alias::SnapshotOf<$config>
    };
}
use snapshot_of;

fn term_of_vote<V: RaftVote>(vote: &V) -> u64 {
    vote.leader_id().term().as_u64().unwrap_or(0)
}

fn index_of<C: RaftTypeConfig>(log_id: Option<&LogIdOf<C>>) -> u64 {
    log_id.map_or(0, openraft::LogId::index)
}

/// The term of a leader whose entries are committed. OpenRaft has no method for it: such an id prints as its term, or
/// as `T3-N1`.
fn term_of_leader<C: RaftTypeConfig>(leader: &CommittedLeaderIdOf<C>) -> u64 {
    #[derive(Default)]
    struct Digits {
        term: u64,
        is_over: bool,
    }
    impl std::fmt::Write for Digits {
        fn write_str(&mut self, text: &str) -> std::fmt::Result {
            for byte in text.bytes() {
                match byte {
                    b'0'..=b'9' if !self.is_over => {
                        let digit = u64::from(byte - b'0');
                        self.term = self.term.wrapping_mul(10).wrapping_add(digit);
                    }
                    b'-' => self.is_over = true,
                    _ => {}
                }
            }
            Ok(())
        }
    }
    let mut digits = Digits::default();
    // It cannot fail: `write_str` never does.
    let _ = std::fmt::Write::write_fmt(&mut digits, format_args!("{leader}"));
    digits.term
}
