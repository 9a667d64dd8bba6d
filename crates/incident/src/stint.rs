//! Infers from a follower's states what its leader did, if the leader's own records are missing, lost or have ended.
//!
//! A follower still reports a dead leader as its leader until its election timeout. This module assumes that the leader
//! was working unless the records show otherwise, because a missed outage is better than an invented one.
//!
//! So an outage shows only once the followers campaign and the leader does not answer, or if a steady load ends
//! together with the leader's file. It looks the same if the clients stop just as that file is copied, and the other
//! files are copied later. Without load, the start of the outage is an estimate that can be off by about half the
//! election timeout. That also holds if the leader's file was copied just before the leader failed.

use openraft_recorder::{Content, RaftState};
use shardscope_runtime::id::NodeId;
use shardscope_runtime::traffic::MessageKind;

use crate::observe::Presence;
use crate::timeline::{Fact, LOAD_NS, NOTABLE_NS, SILENCE_NS, Timeline};

type States<'a> = [(&'a Fact<'a>, RaftState)];

/// An uninterrupted interval in which one process reports the same leader in the same term.
pub(crate) struct Stint<'a> {
    timeline: &'a Timeline<'a>,
    pub(crate) leader: NodeId,
    pub(crate) states: &'a States<'a>,
    /// Whether it begins after a restart or a pause. Then the leader may be long gone, and its last messages may still
    /// be waiting.
    is_resumed: bool,
}

impl<'a> Stint<'a> {
    /// `states` are all those of one node.
    pub(crate) fn all(timeline: &'a Timeline<'a>, states: &'a States<'a>) -> Vec<Self> {
        let runs = states.chunk_by(|a, b| a.0.start == b.0.start && b.0.at - a.0.at <= SILENCE_NS);
        let mut all = Vec::new();
        for (i, run) in runs.enumerate() {
            for states in run.chunk_by(|a, b| (a.0.peer, a.1.term) == (b.0.peer, b.1.term)) {
                let (first, _) = states[0];
                let is_resumed = i > 0 && first.at == run[0].0.at;
                let leader = first.peer.filter(|leader| *leader != first.node);
                all.extend(leader.map(|leader| Self { timeline, leader, states, is_resumed }));
            }
        }
        all
    }

    fn first(&self) -> &Fact<'a> {
        self.states[0].0
    }

    fn last_at(&self) -> u64 {
        self.states[self.states.len() - 1].0.at
    }

    /// The times at which the follower's states show new writes. A follower that was delayed learns of old writes late.
    pub(crate) fn writes(&self) -> Vec<u64> {
        let (first, raft) = self.states[0];
        // A new leader's first entry can be committed before the first state that names it.
        let first_entry = (raft.committed >= raft.last).then_some((first, raft.committed));
        let later = self.states.windows(2).filter(|two| two[1].1.committed > two[0].1.committed);
        let is_new = |(fact, index): &(&Fact<'_>, u64)| {
            *index > self.timeline.committed(fact.at.saturating_sub(NOTABLE_NS))
                && !(self.is_resumed && fact.at < first.at + NOTABLE_NS)
        };
        let all = first_entry.filter(|_| self.follows_election());
        let all = all.into_iter().chain(later.map(|two| (two[1].0, two[1].1.committed)));
        all.filter(is_new).map(|(fact, _)| fact.at).collect()
    }

    /// Whether the follower had just stored an entry of the new term when the stint began.
    fn follows_election(&self) -> bool {
        let (first, raft) = self.states[0];
        let from = first.at.saturating_sub(NOTABLE_NS);
        let mut before = self.timeline.between(first.node, from, first.at);
        before.any(|fact| matches!(fact.content, Content::Append { term, .. } if term == raft.term))
    }

    /// Until when the follower heard from its leader. `commits` are the times of its [`writes`](Self::writes).
    pub(crate) fn heard_until(&self, presence: &Presence, commits: &[u64]) -> u64 {
        let (timeline, first, last) = (self.timeline, self.first().at, self.last_at());
        let could_wait_since = |at: u64| at.max(first) + timeline.longest_wait() > last;
        if self.ends_with_transfer(presence) {
            return last;
        }
        // Copying a file does not stop the writes, and it rarely happens right after an election.
        let stops_with_file = |end: &u64| {
            (timeline.has_load(self.leader, *end) || end.abs_diff(first) < LOAD_NS)
                && could_wait_since(*end)
                && commits.last().is_none_or(|at| *at < end + NOTABLE_NS)
        };
        let file_end = timeline.of(self.leader).next_back().map(|fact| fact.at);
        if let Some(end) = file_end.filter(|end| *end <= last).filter(stops_with_file) {
            return end;
        }
        let election_ns = timeline.election_ns.unwrap_or(0);
        let is_unheard = self.is_resumed && commits.is_empty() && last - first <= election_ns;
        let missed_since = self.missed_since(commits.last().copied().unwrap_or(first));
        let is_gone = is_unheard || missed_since.is_some();
        match *commits {
            // Under load, the last commit was its last message.
            [.., early, _, late]
                if late - early < LOAD_NS
                    && could_wait_since(late)
                    && (is_gone || last + NOTABLE_NS < presence.end) =>
            {
                late
            }
            _ if is_gone => missed_since.unwrap_or(last).saturating_sub(election_ns),
            _ => last,
        }
    }

    /// Whether the leader handed over, and so worked until then. Its successor skips the pre-vote. In a group without
    /// pre-votes, only the leader's own vote tells a transfer from a timeout.
    fn ends_with_transfer(&self, presence: &Presence) -> bool {
        let (timeline, last, term) = (self.timeline, self.last_at(), self.states[0].1.term);
        let mut around = timeline.sent(last.saturating_sub(NOTABLE_NS), last + NOTABLE_NS).iter();
        let request = around.find(|one| {
            (one.kind, one.to) == (MessageKind::Vote, self.leader)
                && one.term.checked_sub(term) == Some(1)
        });
        let has_pre_vote =
            |from, to| timeline.sent(from, to).iter().any(|one| one.kind == MessageKind::PreVote);
        request.is_some_and(|one| {
            let since = one.sent.saturating_sub(timeline.longest_wait()).max(self.first().at);
            !presence.is_known(timeline, self.leader, one.sent)
                && !has_pre_vote(since, one.sent)
                && (one.is_granted() || has_pre_vote(0, u64::MAX))
        })
    }

    /// The start of the elections that end the stint, if the leader did not answer their requests in time.
    fn missed_since(&self, heard: u64) -> Option<u64> {
        let (timeline, node, term) = (self.timeline, self.first().node, self.states[0].1.term);
        let (last, wait_ns) = (self.last_at(), timeline.longest_wait());
        let mut facts =
            timeline.between(node, heard.max(last.saturating_sub(wait_ns)), last + NOTABLE_NS);
        let has_voted =
            facts.any(|fact| matches!(fact.content, Content::Vote { term: of, .. } if of > term));
        let unanswered = timeline.sent(heard, last + NOTABLE_NS).iter().rev().filter(|one| {
            one.is_campaign()
                && one.to == self.leader
                && one.answered().is_none_or(|at| at > one.sent + NOTABLE_NS)
                && (one.from == node || has_voted && one.sent + NOTABLE_NS > last)
        });
        // Without a majority, it tries again and again, and keeps naming its leader.
        unanswered.fold(None, |since, one| {
            if one.sent + wait_ns >= since.unwrap_or(last) { Some(one.sent) } else { since }
        })
    }
}
