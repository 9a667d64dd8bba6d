//! S31, a split by load divides the load: if placement says that a split at a key would balance a shard, the shard's
//! latest operations lie on both sides of that key (CockroachDB: no split for sequential load, `split/finder.go`).

use std::collections::VecDeque;
use std::rc::Rc;

use super::disks::Disks;
use super::{Property, PropertyInfo, Topic};
use crate::options::Options;
use shardscope_core::event::{Event, EventKind};
use shardscope_core::key::Key;
use shardscope_core::placement::hot::AutoSplit;
use shardscope_core::probe::{ClusterState, Fact};

/// The number of operations that are judged: those of half a second in a shard that is just hot. Even a poor split key
/// has a third of the load on each side, so by chance they all lie on one side less than once in a billion times.
const JUDGED: usize = 60;
/// The number of operations that are remembered, of all shards.
const REMEMBERED: usize = 1_024;

/// The checker for `S31`.
pub(crate) struct SplitDividesLoad {
    is_on: bool,
    /// The keys of the latest operations, newest first.
    keys: VecDeque<Key>,
    state: Rc<ClusterState>,
}

impl SplitDividesLoad {
    pub(crate) fn new(options: &Options) -> Self {
        let is_on = options.auto_split != AutoSplit::Off;
        Self { is_on, keys: VecDeque::new(), state: Rc::default() }
    }
}

impl Property for SplitDividesLoad {
    fn info(&self) -> PropertyInfo {
        let topics: &[Topic] = &[Topic::ClientOperation, Topic::OtherEvent, Topic::ClusterState];
        let topics = if self.is_on { topics } else { &[] };
        PropertyInfo { id: "S31", name: "a split by load divides the load", topics }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        match event.kind {
            EventKind::Completed { key, .. } => {
                self.keys.push_front(key);
                self.keys.truncate(REMEMBERED);
            }
            EventKind::ShardHot { shard, key, .. } => {
                let known = self.state.shards.iter().find(|it| it.shard == shard);
                let Some(known) = known.filter(|it| it.range.contains(key)) else { return Ok(()) };
                let latest = self.keys.iter().filter(|it| known.range.contains(**it)).take(JUDGED);
                let (all, left) =
                    latest.fold((0, 0), |(all, left), it| (all + 1, left + usize::from(*it < key)));
                *compared += u64::from(all == JUDGED);
                if all == JUDGED && (left == 0 || left == all) {
                    return Err(format!(
                        "placement says that a split at {key} would balance {shard}, but its last {JUDGED} operations \
                         all lie on one side"
                    ));
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn check_fact(&mut self, fact: &Fact, _: &Disks, _: &mut u64) -> Result<(), String> {
        if let Fact::ClusterState(state) = fact {
            self.state = Rc::clone(state);
        }
        Ok(())
    }
}
