//! The sentences of an election, and of what it does to the old leader and to the logs.

use super::Sentence;
use crate::course::deviation::Deviation;
use crate::course::narrator::step::{ElectionStep, TakeoverStep};
use crate::course::stage::{Mismatch, NoVote, Subject, Which};
use crate::course::topic::Topic;
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::raft::types::Entry;

pub(super) fn election(shard: ShardId, step: &ElectionStep) -> Sentence {
    match *step {
        ElectionStep::Silence(nodes) => Sentence::new(
            Topic::Silence,
            format!("With **no heartbeat** in {shard}, {} to time out.", nodes.and("begins", "begin")),
            "A follower cannot tell a dead leader from a slow one. It waits for a random time, so that one follower \
             is usually first. OpenRaft adds the leader's lease to that time. Until then, writes wait.",
        )
        .with_names(("Config::election_timeout_min", "Config::election_timeout_min"), "raft-election-timeout-ticks")
        .depends_on(Deviation::Lease)
        .shows(Subject::Log(shard)),
        ElectionStep::Held(nodes) => Sentence::new(
            Topic::Held,
            format!("{} **no leader**.", nodes.and("hears", "hear")),
            "The timers are held, so no node times out by itself. Until one does and wins, writes wait.",
        )
        .hints(super::CLICK_A_TIMER)
        .shows(Subject::Log(shard)),
        ElectionStep::HalfLost(node) => Sentence::new(
            Topic::HalfLost,
            format!("{shard} has **two voters** and needs both, so it stops while {node} is down."),
            "A majority of two is two, so a second replica survives no more failures than one. Three voters survive \
             one. Adding a voter needs a majority too, so the node has to come back first.",
        )
        .in_tikv("max-replicas")
        .shows(Subject::Voters(shard)),
        ElectionStep::PreVote(node) => Sentence::new(
            Topic::PreVote,
            format!("{node} **times out**, and asks whether the others would elect it."),
            "This is a pre-vote, an extension of Raft, and changes no term. A replica says no if it has a newer log, \
             or has heard from a leader recently.",
        )
        .in_tikv("MsgRequestPreVote")
        .depends_on(Deviation::PreVote)
        .shows_in_flight(Subject::Log(shard))
        .on([node]),
        ElectionStep::Campaign { node, term } => Sentence::new(
            Topic::Campaign,
            format!("{node} starts term {term} as a **candidate**, and asks for votes."),
            "Terms number the elections of a shard. The candidate votes for itself, and needs a majority.",
        )
        .with_names(("RaftNetworkV2::vote", "RaftNetworkV2::vote"), "MsgRequestVote")
        .shows_in_flight(Subject::Votes(shard, node))
        .on([node]),
        ElectionStep::Vote { voter, candidate, refusal } => {
            vote(voter, candidate, refusal).shows(Subject::Votes(shard, candidate))
        }
        ElectionStep::SplitVote(nodes, term) => Sentence::new(
            Topic::SplitVote,
            format!("A **split vote**: {nodes} each lack a majority in term {term}."),
            "Each voter has one vote in a term, so this term has no leader. A candidate must time out again, and \
             start the next one.",
        )
        .depends_on(Deviation::OneLeader)
        .shows(nodes.iter().last().map_or(Subject::Log(shard), |node| Subject::Votes(shard, node)))
        .decisive(),
        ElectionStep::Won(node) => Sentence::new(
            Topic::Won,
            format!("**{node}** has a majority of the votes, and now leads {shard}."),
            "It appends an empty entry of its own term, and sends it to the followers at once. Waiting clients find it \
             when they retry.",
        )
        .in_tikv("become_leader")
        .depends_on(Deviation::EmptyEntry)
        .shows(Subject::Votes(shard, node))
        .on([node])
        .decisive(),
        ElectionStep::NotWon { node, is_held } => not_won(node, shard, is_held),
    }
}

fn vote(voter: NodeId, candidate: NodeId, refusal: Option<NoVote>) -> Sentence {
    let say = match refusal {
        None => format!("{voter} **votes** for {candidate}."),
        Some(why) => {
            format!("{voter} does **not vote** for {candidate}, because {}.", why.words()[0])
        }
    };
    let (more, deviation) = match refusal {
        None
        | Some(NoVote::VotedFor(_) | NoVote::IsCandidate | NoVote::LaterTerm | NoVote::NotAsked) => {
            ("A replica votes once in a term, and saves that vote on disk before it answers.", None)
        }
        Some(NoVote::Adopted(_)) => (
            "In OpenRaft, a node that learns of a vote in a newer term from an answer stores that vote as its own.",
            Some(Deviation::StoredVote),
        ),
        Some(NoVote::SameTerm) => (
            "In OpenRaft, a node can vote only as it enters a term. In the Raft paper, it would still have its vote.",
            Some(Deviation::StoredVote),
        ),
        Some(NoVote::NewerLog) => (
            "The log whose last entry has the higher term is newer. If the terms are equal, the longer one is. In \
             OpenRaft, a voter that refuses keeps its own term.",
            Some(Deviation::RefusalTerm),
        ),
        Some(NoVote::Leads | NoVote::HearsLeader | NoVote::AwaitsLeader) => (
            "In OpenRaft, a replica votes for no other node for one election timeout after its leader's last \
             message. That promise is the leader's lease.",
            Some(Deviation::Lease),
        ),
    };
    Sentence::new(Topic::Vote, say, more)
        .with_names(("Raft::vote", "Raft::vote"), "MsgRequestVoteResponse")
        .depends_on(deviation)
        .on([voter])
}

fn not_won(node: NodeId, shard: ShardId, is_held: bool) -> Sentence {
    let (say, hint) = match is_held {
        true => (format!("{node} has **not** won."), "Click a timer to try the next term."),
        false => (format!("{node} has **not** won an election in {shard}."), ""),
    };
    let more = "A candidate needs the votes of a majority, its own included. It can try again in the next term.";
    Sentence::new(Topic::NotWon, say, more)
        .hints(hint)
        .shows(Subject::Votes(shard, node))
        .decisive()
}

fn mismatch(shard: ShardId, Mismatch { node, index, has_other, .. }: Mismatch) -> Sentence {
    let text = match has_other {
        true => {
            format!("{node} **refuses** the new entries: its entry {index} has **another term**.")
        }
        false => format!("{node} **refuses** the new entries, because it **lacks** entry {index}."),
    };
    let more = "Each AppendEntries names the entry before the new ones. A follower accepts only if it has that entry, \
                with the same term. Then both logs are equal up to there. After a refusal, the leader lowers \
                nextIndex, and tries again.";
    Sentence::new(Topic::Mismatch, text, more)
        .with_names(("Raft::append_entries", "Raft::append_entries"), "MsgAppendResponse")
        .depends_on(Deviation::NextIndex)
        .shows(Subject::Log(shard))
        .on([node])
        .decisive()
}

pub(super) fn takeover(shard: ShardId, step: &TakeoverStep) -> Sentence {
    match *step {
        TakeoverStep::SteppedDown(node) => Sentence::new(
            Topic::SteppedDown,
            format!("No majority answers {node} any more, so it **steps down**."),
            "It could commit nothing. As long as it sent heartbeats, the followers that hear it would vote for no \
             other node.",
        )
        .in_tikv("check_quorum")
        .depends_on(Deviation::StepDown)
        .shows(Subject::Log(shard))
        .on([node]),
        TakeoverStep::LeaseEnded(node) => Sentence::new(
            Topic::LeaseEnded,
            format!("{node} **refuses the write**: no majority has answered it for too long."),
            "In OpenRaft, a leader takes writes only during its lease. In the Raft paper, it would append the entry, \
             but could not commit it either.",
        )
        .depends_on(Deviation::LeasedWrites)
        .shows(Subject::Log(shard))
        .on([node])
        .decisive(),
        TakeoverStep::Deposed(node, term) => Sentence::new(
            Topic::Deposed,
            format!("{node} learns of term {term}, and is **no longer the leader**."),
            "A higher term shows that it has missed an election. In the Raft paper, every message passes its term on. \
             In OpenRaft, a request for a vote does so only if it is granted.",
        )
        .in_tikv("become_follower")
        .depends_on(Deviation::RefusalTerm)
        .shows(Subject::Log(shard))
        .on([node]),
        TakeoverStep::OldEntry { ref entry, flushed, voters } => Sentence {
            entries: vec![entry.clone()],
            ..Sentence::new(
                Topic::OldEntry,
                format!("{flushed} of {voters} have entry {}. It is from an older term, so it is **not committed**.", entry.log_id.index),
                "A node whose last entry has a newer term could still win, and overwrite it (figure 8 of the Raft \
                 paper). It is safe once a majority also has an entry of the leader's own term.",
            )
            .shows(Subject::Entry(shard, Which::At(entry.log_id.index)))
            .decisive()
        },
        TakeoverStep::FirstCommit(node, index) => Sentence::new(
            Topic::FirstCommit,
            format!("{node} commits its **empty entry**, and with it all earlier ones."),
            "A leader commits by counting only entries of its own term. So it appends one at once, even if no client \
             writes.",
        )
        .depends_on(Deviation::EmptyEntry)
        .shows(Subject::Entry(shard, Which::At(index)))
        .on([node]),
        TakeoverStep::Mismatch(step) => mismatch(shard, step),
        TakeoverStep::Overwritten(node, ref entry, had_majority) => overwritten(shard, node, entry, had_majority),
    }
}

fn overwritten(shard: ShardId, node: NodeId, entry: &Entry, had_majority: bool) -> Sentence {
    Sentence {
        entries: vec![entry.clone()],
        ..Sentence::new(
            Topic::Repaired,
            format!(
                "{node} **replaces** its entry {} of term {}{}.",
                entry.log_id.index,
                entry.log_id.leader_id.term,
                if had_majority { ", although **a majority had it**" } else { " with that of the leader" },
            ),
            "The leader finds the last entry that both logs share. The follower deletes what it has after that, \
             and takes the leader's entries.",
        )
        .with_names(("RaftLogStorage::truncate_after", "RaftLogStorage::truncate_after"), "")
        .shows(Subject::Divergence(shard, node))
        .on([node])
        .decisive()
    }
}
