//! Tracks which keys have a working leader, and the intervals in which some had none.
//!
//! This is inferred from the state of the cluster, regardless of what clients do. A leader is working if it has
//! committed an entry in the newest term, reaches a quorum of each configuration, is not transferring its leadership,
//! is not frozen, and has applied every merge that it proposed. A proposed split pauses only the new shard's keys.
//! Writes can still fail, for example on lossy links.
//!
//! Availability is recomputed only after an event that may change it.

use std::collections::VecDeque;

use litemap::LiteMap;

use super::frozen::FrozenShards;
use super::kept::Kept;
use crate::event::{EntryKind, Event, EventKind, Role};
use crate::fault::Fault;
use crate::id::{NodeId, ShardId};
use crate::key::{Key, KeyRange};
use crate::runtime::Time;
use crate::traffic::MessageKind;
use crate::view::{self, AvailabilityChange, Handover, Outage};

/// The availability of all keys.
pub struct Availability {
    /// Adjacent segments that cover the key space. A split divides them further.
    segments: Vec<Segment>,
    /// Leaders that have committed an entry in their own term, with that term.
    ready: LiteMap<(NodeId, ShardId), u64>,
    leaders: LiteMap<(NodeId, ShardId), u64>,
    /// The last node that asked for votes in each shard.
    candidates: LiteMap<ShardId, Candidate>,
    /// The node that was last ordered to campaign in each shard, and when. The entry is removed once it campaigns.
    ordered: LiteMap<ShardId, (NodeId, Time)>,
    /// The leaders that have proposed a split, with its key.
    splitting: LiteMap<(NodeId, ShardId), Key>,
    merging: LiteMap<(NodeId, ShardId), ()>,
    frozen: FrozenShards,
    transferring: LiteMap<(NodeId, ShardId), ()>,
    /// The shards whose leader has woken up, and that have not elected a new one since.
    waking: LiteMap<ShardId, ()>,
    /// The term of the initial leaders, if the cluster starts with leaders that were never elected.
    pub(super) initial_term: Option<u64>,
    is_outdated: bool,
    /// The range that each ready leader could write at the last update, unless an event has concerned its shard since.
    ranges: LiteMap<(NodeId, ShardId), Option<KeyRange>>,
    /// The last changes, oldest first.
    changes: VecDeque<AvailabilityChange>,
    /// How many older changes are no longer kept.
    dropped: u64,
    pub(super) ended: Kept<Outage>,
    /// The intervals without a working leader in which a write still succeeded, each up to the last such write.
    refuted: Kept<Outage>,
    /// The highest term in which each shard has had a leader. A leader that was away may not have heard of it yet.
    newest_terms: LiteMap<ShardId, u64>,
    first_false_election: Option<Time>,
}

/// Maximum number of changes that are kept: more than a screen can show.
const CHANGES_MAX: usize = 4_096;

/// A node that is campaigning.
#[derive(Clone, Copy, Debug)]
struct Candidate {
    node: NodeId,
    term: u64,
    /// When the election was ordered, if it was.
    ordered: Option<Time>,
}

/// Adjacent keys with the same history.
#[derive(Clone, Copy, Debug)]
pub struct Segment {
    /// The keys.
    pub range: KeyRange,
    /// Whether they can be written.
    pub writable: bool,
    /// Whether a leader serves reads.
    readable: bool,
    /// Whether the keys have ever been writable. The time before that is not an outage.
    was_writable: bool,
    /// Time of the last change of `writable`.
    pub since: Time,
    /// The shard that accepted the last writes.
    shard: Option<ShardId>,
    /// The node that accepted the last writes.
    pub leader: Option<NodeId>,
    /// What started the current outage, if it was neither a fault nor an election.
    handover: Option<Handover>,
    /// When a replica first campaigned in the current outage.
    campaign: Option<Time>,
    /// The candidate whose higher term ended the last leadership.
    deposed_by: Option<Candidate>,
    /// The longest period since the start in which the keys were unwritable, not counting the current one.
    pub longest_ns: u64,
    /// The longest such period since the last call of `forget_gaps`.
    recent_ns: u64,
}

impl Segment {
    /// The longest period since the start in which the keys could not be written, including the current one.
    pub fn longest(&self, now: Time) -> u64 {
        self.longest_ns.max(self.open_gap(now))
    }

    /// What clients can do with the keys.
    #[must_use]
    pub fn availability(&self) -> view::Availability {
        match (self.writable, self.readable) {
            (true, _) => view::Availability::Writable,
            (false, true) => view::Availability::Readable,
            (false, false) => view::Availability::Unavailable,
        }
    }

    fn open_gap(&self, now: Time) -> u64 {
        if self.writable || !self.was_writable {
            return 0;
        }
        now.as_nanos() - self.since.as_nanos()
    }

    /// The split, merge, leader transfer or wake-up with which the current outage began.
    pub(crate) fn handover(&self) -> Option<Handover> {
        self.handover.filter(|_| !self.writable)
    }

    /// The current outage.
    fn outage(&self) -> Option<Outage> {
        (!self.writable).then(|| Outage {
            first: self.range.start.0,
            last: self.range.last().0,
            shard: self.shard.map(|shard| shard.0),
            from_ns: self.since.as_nanos(),
            to_ns: None,
            handover: self.handover,
            campaign_ns: self.campaign.map(Time::as_nanos),
            leader_before: self.leader.map(|node| node.0),
            leader_after: None,
            deposed_by: self.deposed_by.map(|by| by.node.0),
            ordered_ns: self.deposed_by.and_then(|by| by.ordered).map(Time::as_nanos),
        })
    }
}

/// A leader that reaches a quorum now.
#[derive(Clone, Copy)]
struct ReadyLeader {
    range: KeyRange,
    shard: ShardId,
    node: NodeId,
    /// Why it does not accept writes.
    handover: Option<Handover>,
}

impl Availability {
    /// Starts with all keys unwritable. `initial_term` is the term of the initial leaders, if the cluster starts with
    /// leaders that were never elected.
    #[must_use]
    pub fn new(space: KeyRange, initial_term: Option<u64>) -> Self {
        let whole = Segment {
            range: space,
            writable: false,
            readable: false,
            was_writable: false,
            since: Time::ZERO,
            shard: None,
            leader: None,
            handover: None,
            campaign: None,
            deposed_by: None,
            longest_ns: 0,
            recent_ns: 0,
        };
        Self {
            segments: vec![whole],
            ready: LiteMap::new(),
            leaders: LiteMap::new(),
            candidates: LiteMap::new(),
            ordered: LiteMap::new(),
            splitting: LiteMap::new(),
            merging: LiteMap::new(),
            frozen: FrozenShards::default(),
            transferring: LiteMap::new(),
            waking: LiteMap::new(),
            initial_term,
            is_outdated: true,
            ranges: LiteMap::new(),
            changes: VecDeque::new(),
            dropped: 0,
            ended: Kept::default(),
            refuted: Kept::default(),
            newest_terms: LiteMap::new(),
            first_false_election: None,
        }
    }

    /// Adds the next event.
    pub fn note(&mut self, event: &Event) {
        match event.kind {
            EventKind::RoleChanged { node, shard, role, term, .. } => {
                self.note_role((node, shard), role, term, event.time);
            }
            EventKind::MergeProposed { node, shard, .. } => {
                _ = self.merging.insert((node, shard), ());
            }
            EventKind::Applied { node, shard, kind: EntryKind::Merge(_), .. }
            | EventKind::MergeDropped { node, shard } => _ = self.merging.remove(&(node, shard)),
            EventKind::ShardFrozen { .. } | EventKind::ShardThawed { .. } => {
                self.frozen.note(&event.kind);
            }
            EventKind::Applied { node, shard, term, .. } => {
                let at = (node, shard);
                if self.leaders.get(&at) != Some(&term) || self.ready.get(&at) == Some(&term) {
                    return;
                }
                self.ready.insert(at, term);
            }
            EventKind::SplitProposed { node, shard, key, .. } => {
                self.splitting.insert((node, shard), key);
            }
            EventKind::SplitApplied { node, ref parent, .. } => {
                self.splitting.remove(&(node, parent.shard));
            }
            EventKind::StaleRefused { node, shard, .. }
            | EventKind::SplitDropped { node, shard } => {
                self.splitting.remove(&(node, shard));
            }
            EventKind::TransferStarted { node, shard, .. } => {
                self.transferring.insert((node, shard), ());
            }
            EventKind::ReplicaWoke { node, shard, .. } => return self.note_woken(node, shard),
            EventKind::SteppedDown { shard, .. } => _ = self.waking.remove(&shard),
            EventKind::ElectionForced { node, shard, .. } => {
                self.ordered.insert(shard, (node, event.time));
            }
            EventKind::ReplicaDestroyed { node, shard, .. }
            | EventKind::ReplicaLost { node, shard, .. } => self.forget(node, shard),
            EventKind::NodeCrashed { node, .. } | EventKind::ProcessEnded { node, .. } => {
                self.forget_node(node);
            }
            ref kind if Fault::is_changed_by(kind) => {}
            EventKind::NodeJoined { .. }
            | EventKind::MessageDelivered { kind: MessageKind::Snapshot, .. }
            | EventKind::MembershipApplied { .. }
            | EventKind::ReplicaStarted { .. } => {}
            _ => return,
        }
        let concerned = event.kind.shard();
        self.ranges.retain(|(_, shard), _| concerned.is_some_and(|it| it != *shard));
        self.is_outdated = true;
    }

    /// Remembers a shard whose newest leader has woken.
    fn note_woken(&mut self, node: NodeId, shard: ShardId) {
        let term = self.leaders.get(&(node, shard));
        if term.is_some() && term == self.newest_terms.get(&shard) {
            self.waking.insert(shard, ());
        }
    }

    fn note_role(&mut self, (node, shard): (NodeId, ShardId), role: Role, term: u64, at: Time) {
        if role == Role::Candidate {
            self.note_campaign(node, shard, term, at);
        } else if role == Role::Follower {
            self.note_deposed(node, shard, term);
        }
        self.forget(node, shard);
        if role == Role::Leader {
            self.leaders.insert((node, shard), term);
            self.waking.remove(&shard);
            let newest = self.newest_terms.entry(shard).or_default();
            *newest = term.max(*newest);
        }
        // It starts with all entries committed.
        if role == Role::Leader && Some(term) == self.initial_term {
            self.ready.insert((node, shard), term);
        }
    }

    /// Remembers a candidate, and when a replica of a shard without a leader first asked for votes.
    fn note_campaign(&mut self, node: NodeId, shard: ShardId, term: u64, at: Time) {
        let ordered = self.ordered.remove(&shard).filter(|(by, _)| *by == node).map(|(_, at)| at);
        self.candidates.insert(shard, Candidate { node, term, ordered });
        let is_led = self.segments.iter().any(|s| s.writable && s.shard == Some(shard));
        if is_led && ordered.is_none() && !self.waking.contains_key(&shard) {
            self.first_false_election.get_or_insert(at);
        }
        for segment in self.segments.iter_mut().filter(|s| !s.writable && s.shard == Some(shard)) {
            segment.campaign.get_or_insert(at);
        }
    }

    /// Remembers who has deposed a leader, if the leader now follows in a higher term.
    fn note_deposed(&mut self, node: NodeId, shard: ShardId, term: u64) {
        if self.leaders.get(&(node, shard)).is_none_or(|led| term <= *led) {
            return;
        }
        let by = self.candidates.get(&shard).filter(|by| by.term == term && by.node != node);
        let by = by.copied();
        // A node that led before can hear of the next term long after another one has taken over.
        let is_deposed =
            |s: &&mut Segment| s.writable && s.shard == Some(shard) && s.leader == Some(node);
        for segment in self.segments.iter_mut().filter(is_deposed) {
            segment.deposed_by = by;
        }
    }

    fn forget_node(&mut self, node: NodeId) {
        let led = self.leaders.keys().filter(|(of, _)| *of == node).map(|(_, shard)| *shard);
        led.collect::<Vec<_>>().into_iter().for_each(|shard| self.forget(node, shard));
    }

    fn forget(&mut self, node: NodeId, shard: ShardId) {
        let at = (node, shard);
        self.leaders.remove(&at);
        self.ready.remove(&at);
        self.splitting.remove(&at);
        self.merging.remove(&at);
        self.transferring.remove(&at);
    }

    /// Assumes that the leader on a node can accept writes once it reaches a quorum, even if no event shows that it has
    /// applied an entry.
    pub fn trust_leader(&mut self, node: NodeId, shard: ShardId) {
        if let Some(term) = self.leaders.get(&(node, shard)).copied() {
            self.ready.insert((node, shard), term);
        }
        self.invalidate();
    }

    /// A write to this key that began at `began_ns` has been acknowledged. That can happen without a working leader: if
    /// the leader commits but applies nothing, a follower answers the client's next attempt.
    pub(super) fn note_written(&mut self, key: Key, began_ns: u64, now_ns: u64) {
        let state = self.segments.iter().find(|s| s.range.contains(key)).and_then(Segment::outage);
        let state = state.filter(|state| state.from_ns < began_ns && !state.is_handover(now_ns));
        let Some(mut state) = state else { return };
        // A merged shard has several segments.
        for other in self.segments.iter().filter_map(Segment::outage) {
            if (other.shard, other.from_ns) == (state.shard, state.from_ns) {
                (state.first, state.last) =
                    (state.first.min(other.first), state.last.max(other.last));
            }
        }
        self.refuted.items.retain(|one| (one.first, one.from_ns) != (state.first, state.from_ns));
        self.refuted.extend(Some(Outage { to_ns: Some(now_ns), ..state }));
    }

    /// When a write to one of these keys last succeeded within the time without a working leader that began at
    /// `from_ns`.
    pub(super) fn refuted_until(&self, (first, last): (u64, u64), from_ns: u64) -> Option<u64> {
        let is_it =
            |one: &&Outage| one.from_ns == from_ns && one.first <= last && first <= one.last;
        self.refuted.items.iter().rfind(is_it)?.to_ns
    }

    /// Joins two outages that differ only in their keys. A write to one shard proves nothing about its neighbour.
    fn joined(&self, one: Option<&Outage>, next: &Outage) -> Option<Outage> {
        let refuted = |it: &Outage| self.refuted_until((it.first, it.last), it.from_ns);
        one.filter(|one| refuted(one) == refuted(next))?.joined(next)
    }

    /// Whether a replica has applied a freeze of the shard, and none has applied the thaw.
    #[must_use]
    pub fn is_frozen(&self, shard: ShardId) -> bool {
        self.frozen.contains(shard)
    }

    pub(super) fn is_in_frozen_shard(&self, segment: &Segment) -> bool {
        segment.shard.is_some_and(|shard| self.is_frozen(shard))
    }

    /// Forces the next `update` to recompute availability.
    pub fn invalidate(&mut self) {
        self.ranges.clear();
        self.is_outdated = true;
    }

    /// Recomputes availability if an event may have changed it. `range` returns the range of a leader that currently
    /// reaches a quorum, and `None` for any other leader.
    pub fn update(&mut self, now: Time, range: impl Fn(NodeId, ShardId) -> Option<KeyRange>) {
        if !std::mem::take(&mut self.is_outdated) {
            return;
        }
        let ready =
            self.ready.iter().filter(|(at, term)| self.newest_terms.get(&at.1) == Some(term));
        let ready = ready.filter(|(at, _)| !self.frozen.contains(at.1));
        let leaders = ready.filter_map(|(at, _)| {
            let transfer = self.transferring.contains_key(at).then_some(Handover::Transfer);
            let merge = self.merging.contains_key(at).then_some(Handover::Merge);
            let (node, shard) = *at;
            let whole = ReadyLeader {
                range: (*self.ranges.entry(*at).or_insert_with(|| range(node, shard)))?,
                shard,
                node,
                handover: merge.or(transfer),
            };
            Some(match self.splitting.get(at).and_then(|key| whole.range.split_at(*key)) {
                Some((left, right)) => [
                    Some(ReadyLeader { range: left, ..whole }),
                    Some(ReadyLeader { range: right, handover: Some(Handover::Split), ..whole }),
                ],
                None => [Some(whole), None],
            })
        });
        let leaders: Vec<ReadyLeader> = leaders.flatten().flatten().collect();
        self.divide(&leaders);
        let mut leaders_of: Vec<Vec<&ReadyLeader>> = vec![Vec::new(); self.segments.len()];
        for leader in &leaders {
            let [first, end] =
                [leader.range.start, leader.range.end].map(|key| self.segments_before(key));
            leaders_of[first..end].iter_mut().for_each(|own| own.push(leader));
        }
        for (i, here) in leaders_of.iter().enumerate() {
            let segment = &mut self.segments[i];
            let before = segment.availability();
            let mut here = here.iter().copied();
            let reader = here.clone().next().copied();
            let was_readable = std::mem::replace(&mut segment.readable, reader.is_some());
            let writer = here.clone().find(|leader| leader.handover.is_none());
            match (segment.writable, writer) {
                (false, Some(writer)) => self.end_outage(i, *writer, now),
                (true, None) => {
                    let is_frozen = segment.shard.is_some_and(|shard| self.frozen.contains(shard));
                    let wakes = segment.shard.is_some_and(|shard| self.waking.contains_key(&shard));
                    let handover = here
                        .find_map(|leader| leader.handover)
                        .or(is_frozen.then_some(Handover::Merge))
                        .or(wakes.then_some(Handover::Wake));
                    (segment.writable, segment.since) = (false, now);
                    (segment.handover, segment.campaign) = (handover, None);
                }
                (true, Some(writer)) => {
                    (segment.shard, segment.leader) = (Some(writer.shard), Some(writer.node));
                }
                // A new leader has committed entries and immediately hands over, which is a separate interruption.
                (false, None) => {
                    let new = reader.filter(|_| !was_readable);
                    if let Some(new) = new.filter(|new| segment.leader != Some(new.node)) {
                        self.end_outage(i, new, now);
                        let segment = &mut self.segments[i];
                        (segment.writable, segment.handover, segment.campaign) =
                            (false, new.handover, None);
                    }
                }
            }
            let after = self.segments[i].availability();
            if after != before {
                self.add_change(i, before, now);
            }
        }
    }

    /// The keys of a segment can be written again, or for the first time.
    fn end_outage(&mut self, segment: usize, leader: ReadyLeader, now: Time) {
        let segment = &mut self.segments[segment];
        let gap = segment.open_gap(now);
        let outage = segment.outage().filter(|_| segment.was_writable);
        segment.longest_ns = segment.longest_ns.max(gap);
        segment.recent_ns = segment.recent_ns.max(gap);
        (segment.writable, segment.was_writable) = (true, true);
        (segment.since, segment.deposed_by) = (now, None);
        (segment.shard, segment.leader) = (Some(leader.shard), Some(leader.node));
        let Some(outage) = outage else { return };
        let ended =
            Outage { to_ns: Some(now.as_nanos()), leader_after: Some(leader.node.0), ..outage };
        if let Some(both) = self.joined(self.ended.items.last(), &ended)
            && let Some(last) = self.ended.items.last_mut()
        {
            *last = both;
            return;
        }
        self.ended.extend(Some(ended));
    }

    fn add_change(&mut self, segment: usize, before: view::Availability, now: Time) {
        let segment = self.segments[segment];
        let availability = segment.availability();
        if self.changes.len() == CHANGES_MAX {
            self.changes.pop_front();
            self.dropped += 1;
        }
        let is_end = before != view::Availability::Writable && segment.writable;
        let ended = self.ended.items.last().filter(|outage| {
            is_end && outage.to_ns == Some(now.as_nanos()) && outage.has_key(segment.range.start.0)
        });
        self.changes.push_back(AvailabilityChange {
            number: self.dropped + self.changes.len() as u64,
            time_ns: now.as_nanos(),
            first: segment.range.start.0,
            last: segment.range.last().0,
            availability,
            outage_ns: ended.and_then(Outage::length_ns),
        });
    }

    /// All outages: first those that have ended, in the order of their ends, then those that continue.
    pub fn outages(&self) -> Vec<Outage> {
        let mut outages = self.ended.items.clone();
        let over = outages.len();
        for open in self.segments.iter().filter_map(Segment::outage) {
            match self.joined(outages[over..].last(), &open).zip(outages.last_mut()) {
                Some((both, last)) => *last = both,
                None => outages.push(open),
            }
        }
        outages
    }

    /// Whether some key has ever had a working leader.
    pub(super) fn has_started(&self) -> bool {
        self.segments.iter().any(|segment| segment.was_writable)
    }

    /// The shard that last accepted writes to a key.
    pub(super) fn shard_of(&self, key: u64) -> Option<u64> {
        let segment = self.segments.iter().find(|segment| segment.range.last().0 >= key)?;
        segment.shard.map(|shard| shard.0)
    }

    /// The time of the first spurious election: one that a node started on its own while its leader was accepting
    /// writes.
    #[must_use]
    pub fn first_false_election(&self) -> Option<Time> {
        self.first_false_election
    }

    /// The kept changes from number `from` on, oldest first.
    pub fn changes_since(&self, from: u64) -> Vec<AvailabilityChange> {
        self.changes.iter().filter(|change| change.number >= from).cloned().collect()
    }

    /// The number of segments that start before `key`.
    fn segments_before(&self, key: Key) -> usize {
        self.segments.partition_point(|segment| segment.range.start < key)
    }

    /// Divides segments where a range starts or ends.
    fn divide(&mut self, leaders: &[ReadyLeader]) {
        for key in leaders.iter().flat_map(|leader| [leader.range.start, leader.range.end]) {
            if let Some(i) = self.segments_before(key).checked_sub(1)
                && let Some((left, right)) = self.segments[i].range.split_at(key)
            {
                let whole = self.segments[i];
                self.segments[i].range = left;
                self.segments.insert(i + 1, Segment { range: right, ..whole });
            }
        }
    }

    /// Resets [`longest_recent_gap`](Self::longest_recent_gap).
    pub fn forget_gaps(&mut self) {
        self.segments.iter_mut().for_each(|s| s.recent_ns = 0);
    }

    /// The longest time since the start during which some key could not be written, in nanoseconds.
    pub fn longest_gap(&self, now: Time) -> u64 {
        self.segments.iter().map(|s| s.longest(now)).max().unwrap_or(0)
    }

    /// The longest time since [`forget_gaps`](Self::forget_gaps) in which some key could not be written, in
    /// nanoseconds.
    #[must_use]
    pub fn longest_recent_gap(&self, now: Time) -> u64 {
        self.segments.iter().map(|s| s.recent_ns.max(s.open_gap(now))).max().unwrap_or(0)
    }

    /// The worst segment in `range`: an unwritable one, if there is any. For a merged shard, it is the one that changed
    /// last.
    pub fn of(&self, range: KeyRange) -> Option<&Segment> {
        let inside = self.segments.iter().filter(|s| s.range.overlaps(&range));
        inside.min_by_key(|s| (s.writable, std::cmp::Reverse(s.since)))
    }

    /// The shard that last accepted the writes of each segment, with that segment.
    #[doc(hidden)]
    pub fn segments_by_shard(&self) -> impl Iterator<Item = (ShardId, &Segment)> {
        self.segments.iter().filter_map(|segment| Some((segment.shard?, segment)))
    }

    /// A range of keys that cannot be written now.
    #[must_use]
    pub fn unwritable(&self) -> Option<KeyRange> {
        self.segments.iter().find(|s| !s.writable).map(|s| s.range)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checker::test_events::role;
    use crate::event::EntryKind;
    use crate::id::ReplicaId;
    use crate::key::Key;

    /// The last outage after the leader n1 was replaced by n2, and n2 crashed. `between` happens before n1 follows n2,
    /// and `reaches` says at which events n1 reaches a quorum.
    fn crash_of_successor(between: Option<EventKind>, reaches: impl Fn(u64) -> bool) -> Outage {
        let keys = KeyRange::inclusive(1, 200);
        let mut availability = Availability::new(keys, Some(5));
        let applied = |node: u16, term| EventKind::Applied {
            node: NodeId(node),
            shard: ShardId(1),
            replica: ReplicaId(node.into()),
            index: term,
            term,
            kind: EntryKind::Blank,
            digest: 0,
        };
        let replaced = [
            role((1, 1, 1), Role::Leader, 5),
            role((2, 1, 2), Role::Candidate, 6),
            role((2, 1, 2), Role::Leader, 6),
            applied(2, 6),
        ];
        let crashed = [
            role((1, 1, 1), Role::Follower, 6),
            EventKind::NodeCrashed { node: NodeId(2), unflushed: 0 },
        ];
        for (seq, kind) in (1..).zip(replaced.into_iter().chain(between).chain(crashed)) {
            let time = Time::from_nanos(seq);
            availability.note(&Event { seq, time, kind });
            availability
                .update(time, |node, _| (node != NodeId(1) || reaches(seq)).then_some(keys));
        }
        availability.outages().pop().expect("nobody leads")
    }

    /// Given a new leader that crashes, after the old one has heard of its term, then nobody deposed the new one.
    #[test]
    fn an_old_leader_that_steps_down_late_deposes_nobody() {
        // The first leader is cut off as soon as another node asks for votes.
        let last = crash_of_successor(None, |seq| seq < 2);
        assert_eq!((last.leader_before, last.deposed_by), (Some(2), None));
    }

    /// Given a paused leader that is replaced and returns, when its successor crashes, then nobody deposed the
    /// successor.
    #[test]
    fn a_leader_that_returns_does_not_take_the_writes_of_its_successor() {
        let resumed = EventKind::NodeResumed { node: NodeId(1) };
        let last = crash_of_successor(Some(resumed), |seq| !(2..=4).contains(&seq));
        assert_eq!((last.leader_before, last.deposed_by), (Some(2), None));
    }

    /// Otherwise the time for a drain would grow with the square of the number of shards.
    #[test]
    fn an_event_of_one_shard_reads_no_other_leader_again() {
        let mut availability = Availability::new(KeyRange::inclusive(1, 100), Some(5));
        let reads = std::cell::Cell::new(0);
        let mut reads_after = |kind| {
            availability.note(&Event { seq: 1, time: Time::ZERO, kind });
            availability.update(Time::ZERO, |_, shard| {
                reads.update(|count| count + 1);
                Some(KeyRange::inclusive(shard.0, shard.0))
            });
            reads.take()
        };
        for shard in 1..=100 {
            assert_eq!(reads_after(role((1, shard, shard), Role::Leader, 5)), 1);
        }
        assert_eq!(reads_after(EventKind::NodePaused { node: NodeId(2) }), 100);
    }

    /// Given a leader that refuses a split, because no quorum has answered it lately, then nothing waits for the split.
    #[test]
    fn keys_are_writable_again_once_a_split_is_dropped() {
        let keys = KeyRange::inclusive(1, 200);
        let mut availability = Availability::new(keys, Some(5));
        let (node, shard, key, child) = (NodeId(1), ShardId(1), Key(101), ShardId(2));
        let steps = [
            (role((1, 1, 1), Role::Leader, 5), true),
            (EventKind::SplitProposed { node, shard, key, child }, false),
            (EventKind::SplitDropped { node, shard }, true),
        ];
        for (seq, (kind, is_writable)) in (1..).zip(steps) {
            let time = Time::from_nanos(seq);
            availability.note(&Event { seq, time, kind });
            availability.update(time, |_, _| Some(keys));
            assert_eq!(availability.unwritable().is_none(), is_writable, "event {seq}");
        }
        assert_eq!(availability.outages().len(), 1);
    }
}
