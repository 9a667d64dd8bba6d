//! The entries that the first shard has ever had, including those that are overwritten, or replaced by a snapshot.

use litemap::LiteMap;

use super::StoredLog;
use crate::cluster::Cluster;
use crate::phase::PhasePlan;
use shardscope_core::event::EventKind;
use shardscope_core::id::ReplicaId;
use shardscope_core::raft::types::LogId;

#[derive(Clone, Default)]
pub(crate) struct Entries {
    /// The replicas of the shard, past and present.
    replicas: Vec<ReplicaId>,
    /// The first and the last index of each term.
    written: LiteMap<u64, (u64, u64)>,
    /// The last applied index of each term, with that term, in order.
    applied: Vec<(u64, u64)>,
    /// The first index at which two replicas have applied different entries. Only a planted bug does that.
    diverged: Option<u64>,
}

impl Entries {
    pub(super) fn at_start(cluster: &Cluster) -> Self {
        let mut entries = Self::default();
        for log in StoredLog::all(cluster) {
            entries.replicas.push(log.replica);
            (log.purged + 1..).zip(&log.terms).for_each(|(index, term)| entries.add(index, *term));
        }
        // Such a shard begins with a snapshot of its first leader's empty entry.
        if cluster.options.starts_asleep() {
            entries.add(1, 1);
            entries.applied.push((1, 1));
        }
        entries
    }

    pub(super) fn note(&mut self, event: &EventKind) {
        match *event {
            EventKind::ReplicaStarted { shard: PhasePlan::PARENT, replica, .. }
                if !self.replicas.contains(&replica) =>
            {
                self.replicas.push(replica);
            }
            EventKind::Applied { shard: PhasePlan::PARENT, index, term, .. } => {
                match self.applied.last_mut() {
                    Some(&mut (last, _)) if index <= last => {
                        if self.applied_term(index).is_some_and(|it| it != term) {
                            self.diverged = Some(index);
                        }
                    }
                    Some(last) if last.1 == term => last.0 = index,
                    _ => self.applied.push((index, term)),
                }
            }
            _ => {}
        }
    }

    pub(super) fn note_written(&mut self, replica: ReplicaId, id: LogId) {
        if self.replicas.contains(&replica) {
            self.add(id.index, id.leader_id.term);
        }
    }

    fn add(&mut self, index: u64, term: u64) {
        let (first, last) = self.written.entry(term).or_insert((index, index));
        (*first, *last) = (index.min(*first), index.max(*last));
    }

    /// Whether any log has ever had this entry.
    pub(crate) fn has_existed(&self, index: u64, term: u64) -> bool {
        self.written.get(&term).is_some_and(|(first, last)| (*first..=*last).contains(&index))
    }

    /// The term of the entry that replicas have applied at this index; `None` if there is none, or more than one.
    pub(crate) fn applied_term(&self, index: u64) -> Option<u64> {
        let (_, term) = self.applied.get(self.applied.partition_point(|it| it.0 < index))?;
        (index > 0 && self.diverged.is_none_or(|first| index < first)).then_some(*term)
    }

    /// The term of an entry in a log or in its snapshot; `None` if it lacks the entry, or if the term is unknown.
    pub(crate) fn term_in(&self, log: &StoredLog, index: u64) -> Option<u64> {
        match index.checked_sub(log.purged + 1) {
            Some(at) => log.terms.get(usize::try_from(at).ok()?).copied(),
            None => self.applied_term(index),
        }
    }
}
