//! When no entry could be committed.

use std::collections::{BTreeMap, BTreeSet};

use openraft_recorder::{Content, Outcome, QuorumAck, RaftState, State};
use shardscope_runtime::id::NodeId;
use shardscope_runtime::runtime::nanos;
use shardscope_runtime::time_text::seconds;
use shardscope_runtime::traffic::MessageKind;

use super::{ANSWERED_WITHIN_NS, Fact, Facts, Flight, LONGEST_NS, MS, Period, SlowCall};

/// Outages with less time between them are one. A leader that is answered for a moment and then deposed has served nobody.
const RESPITE_NS: u64 = 100 * MS;

impl Facts<'_> {
    /// All recorded states of raft, in the order of time.
    fn raft_states(&self) -> impl Iterator<Item = (&Fact<'_>, RaftState)> {
        self.facts.iter().filter_map(|fact| Some((fact, fact.raft_state()?)))
    }

    /// How long a leader may wait for answers before it counts as cut off.
    fn patience(&self) -> u64 {
        let members = self.facts.iter().filter_map(Fact::members);
        let heartbeat_ms = members.map(|members| members.heartbeat_ms).max().unwrap_or(0);
        heartbeat_ms.saturating_mul(3 * MS).clamp(ANSWERED_WITHIN_NS, LONGEST_NS)
    }

    /// The times at which a majority had answered a leader.
    fn proofs(&self, patience: u64) -> Vec<u64> {
        let voters: BTreeMap<u64, usize> = self
            .facts
            .iter()
            .filter_map(|fact| Some((fact.at, fact.members()?.voters().count())))
            .filter(|(_, count)| *count > 0)
            .collect();
        let mut answered: BTreeMap<(u64, NodeId), BTreeMap<NodeId, u64>> = BTreeMap::new();
        let mut answers: Vec<(u64, &Flight)> = Vec::new();
        for flight in &self.flights {
            let is_append = matches!(flight.kind, MessageKind::Append | MessageKind::Heartbeat);
            if let Some((at, Outcome::Done)) = flight.ended.filter(|_| is_append) {
                answers.push((at, flight));
            }
        }
        answers.sort_by_key(|(at, _)| *at);
        let mut proofs = Vec::new();
        for (at, flight) in answers {
            let others = answered.entry((flight.term, flight.from)).or_default();
            others.insert(flight.to, at);
            let needed = voters.range(..=at).next_back().map_or(usize::MAX, |(_, count)| count / 2);
            if others.values().filter(|last| at - **last <= patience).count() >= needed {
                proofs.push(at);
            }
        }
        // Where single messages are no longer kept, the states tell it.
        let leaders = self.raft_states().filter(|(_, raft)| raft.state == State::Leader);
        proofs.extend(leaders.filter_map(|(fact, raft)| {
            let is_alone =
                voters.range(..=fact.at).next_back().is_some_and(|(_, count)| *count == 1);
            match raft.quorum_ack {
                QuorumAck::Never => is_alone.then_some(fact.at),
                // Nobody tries to write, so nothing shows an outage.
                QuorumAck::Asleep => Some(fact.at),
                QuorumAck::Ago(time) => Some(fact.at.saturating_sub(nanos(time))),
            }
        }));
        proofs.extend(self.times_under_unrecorded_leaders(patience));
        proofs.sort_unstable();
        proofs
    }

    /// When nodes followed a leader without records. Its failure shows only if commits stop, and an election timeout later it is
    /// replaced.
    fn times_under_unrecorded_leaders(&self, patience: u64) -> Vec<u64> {
        let members = self.facts.iter().rev().find_map(Fact::members);
        let timeout = members.map_or(0, |members| members.election_timeout_ms).saturating_mul(MS);
        let (mut times, mut recorded) = (Vec::new(), BTreeSet::new());
        let (mut newest, mut committed, mut committed_at) = (0, 0, 0);
        for (fact, RaftState { term, committed: index, .. }) in self.raft_states() {
            recorded.insert(fact.node);
            if term > newest
                && (timeout / 2..timeout.saturating_add(patience))
                    .contains(&(fact.at - committed_at))
            {
                times.retain(|at| *at <= committed_at);
            }
            newest = newest.max(term);
            if index > committed {
                (committed, committed_at) = (index, fact.at);
            }
            if term == newest && fact.peer.is_some_and(|leader| !recorded.contains(&leader)) {
                times.push(fact.at);
            }
        }
        times
    }

    pub(super) fn find_outages(&mut self) {
        let patience = self.patience();
        let proofs = self.proofs(patience);
        let mut outages: Vec<Period> = Vec::new();
        let gaps = proofs.windows(2).filter(|pair| pair[1] - pair[0] > patience);
        outages.extend(proofs.first().map(|first| Period { from: 0, to: Some(*first) }));
        outages.extend(gaps.map(|pair| Period { from: pair[0] + 1, to: Some(pair[1]) }));
        let last = proofs.last().copied().unwrap_or(0);
        if self.end > last + patience {
            outages.push(Period { from: proofs.last().map_or(0, |last| last + 1), to: None });
        }
        outages.extend(self.waits(patience));
        // The fault came after the last answer, and before it could be missed.
        let faults = { self.absences.iter().map(|absence| absence.period.from) }
            .chain(self.cuts.iter().map(|cut| cut.period.from))
            .chain(self.slow_calls.iter().map(|call| call.period.from));
        let mut faults: Vec<u64> = faults.collect();
        faults.sort_unstable();
        outages.sort_by_key(|outage| outage.from);
        for outage in outages {
            // The time before the first leader is not reported, so a later outage must not become a part of it.
            let is_near = |last: &&mut Period| {
                let respite_ns = if last.from == 0 { 0 } else { RESPITE_NS };
                last.to.is_none_or(|to| to + respite_ns >= outage.from)
            };
            match self.outages.last_mut().filter(is_near) {
                Some(last) => last.to = last.to.zip(outage.to).map(|(one, other)| one.max(other)),
                None => self.outages.push(outage),
            }
        }
        for outage in self.outages.iter_mut().filter(|outage| outage.from > 0) {
            let near = outage.from..=outage.from + patience;
            let first = faults.iter().copied().find(|at| near.contains(at));
            if let Some(at) = first.filter(|at| outage.to.is_none_or(|to| *at < to)) {
                outage.from = at;
            }
        }
    }

    /// Notes how many writes each node has refused in each outage. At other times, it only sends clients on to the leader.
    pub(super) fn note_refused_writes(&mut self) {
        for outage in self.outages.iter().filter(|outage| outage.from > 0) {
            let mut counts: BTreeMap<NodeId, u64> = BTreeMap::new();
            let first = self.facts.partition_point(|fact| fact.at < outage.from);
            let during = self.facts[first..].iter().take_while(|fact| outage.has(fact.at));
            for fact in during {
                let Content::RefusedWrites { count: refused } = fact.content else { continue };
                let count = counts.entry(fact.node).or_default();
                *count = count.saturating_add(refused);
            }
            let counts: Vec<String> =
                counts.iter().map(|(node, count)| format!("{count} by {node}")).collect();
            if !counts.is_empty() {
                self.notes.push(format!(
                    "in the outage at {}, writes of clients were refused: at least {}",
                    seconds(outage.from, 1),
                    counts.join(", ")
                ));
            }
        }
    }

    /// When a leader was answered, and yet committed nothing of what it had.
    fn waits(&self, patience: u64) -> Vec<Period> {
        let mut waits = Vec::new();
        // The leader with the highest term: since when it has entries that wait, and what it had committed then.
        let (mut newest, mut waiting) = (0, None);
        for (fact, RaftState { state, term, last, committed, .. }) in self.raft_states() {
            if state != State::Leader || term < newest {
                continue;
            }
            let done = waiting.filter(|(_, before)| last <= committed || committed > *before);
            if let Some((since, _)) = done.or(waiting.filter(|_| term > newest)) {
                if fact.at - since > patience {
                    waits.push(Period { from: since, to: Some(fact.at) });
                }
                waiting = None;
            }
            newest = term;
            if last > committed {
                waiting = waiting.or(Some((fact.at, committed)));
            }
        }
        let leads = |call: &&SlowCall| {
            let mut own = self.facts.iter().filter(|fact| fact.node == call.node);
            own.any(|fact| call.period.has(fact.at) && fact.is_in_state(State::Leader))
        };
        waits.extend(self.slow_calls.iter().filter(leads).map(|call| call.period));
        waits
    }
}
