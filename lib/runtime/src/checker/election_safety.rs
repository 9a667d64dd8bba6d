//! R1, election safety: a shard has at most one leader in each term (Raft, figure 3).

use std::collections::BTreeMap;

use super::{Property, PropertyInfo, Topic};
use crate::event::{Event, EventKind, Role};
use crate::id::{ReplicaId, ShardId};

/// The checker for `R1`.
#[derive(Default)]
pub(crate) struct ElectionSafety {
    leaders: BTreeMap<(ShardId, u64), ReplicaId>,
}

impl Property for ElectionSafety {
    fn info(&self) -> PropertyInfo {
        PropertyInfo { id: "R1", name: "election safety", topics: &[Topic::OtherEvent] }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        let EventKind::RoleChanged { shard, replica, role: Role::Leader, term, .. } = event.kind
        else {
            return Ok(());
        };
        *compared += 1;
        let first = *self.leaders.entry((shard, term)).or_insert(replica);
        if first == replica {
            Ok(())
        } else {
            Err(format!("{first} and {replica} both lead {shard} in term {term}"))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::NodeId;
    use crate::runtime::Time;

    #[test]
    fn rejects_two_leaders_in_one_term() {
        let mut property = ElectionSafety::default();
        let mut leads = |shard, replica, term| {
            let (node, shard, replica) = (NodeId(1), ShardId(shard), ReplicaId(replica));
            let kind = EventKind::RoleChanged { node, shard, replica, role: Role::Leader, term };
            property.check_event(&Event { seq: 1, time: Time::ZERO, kind }, &mut 0)
        };
        assert!(leads(1, 1, 6).is_ok());
        assert!(leads(2, 4, 6).is_ok(), "another shard");
        assert!(leads(1, 2, 7).is_ok(), "another term");
        assert!(leads(1, 1, 6).is_ok(), "the same leader again");
        assert!(leads(1, 3, 6).is_err());
    }
}
