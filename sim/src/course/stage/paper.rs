//! The states and the calls of a single shard, with the names that figures 2 and 13 of the Raft paper give them.

use serde::Serialize;

use super::Source;
use super::calls::{Call, Receiver, term_and_index};
use super::votes::voted_for;
use crate::view::{ReplicaView, RoleView};
use shardscope_core::id::{NodeId, ReplicaId, ShardId};
use shardscope_core::raft::log_store::LogStore;
use shardscope_core::raft::message::{AppendEntriesResponse, RaftReply, Rpc, VoteRequest};

/// A shard as the Raft paper describes it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct Paper {
    /// One for each replica.
    pub states: Vec<PaperState>,
    /// The latest calls, and that of the sentence.
    pub calls: Vec<PaperCall>,
    /// The request of the call that the sentence is about.
    pub call: Option<u64>,
}

/// The variables of a replica, and those that its leader keeps about it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct PaperState {
    /// Its node.
    pub node: u16,
    /// The latest term that it knows.
    pub current_term: u64,
    /// The node that its stored vote names.
    pub voted_for: Option<u16>,
    /// The last entry that it knows to be committed.
    pub commit_index: u64,
    /// The last entry that it has applied.
    pub last_applied: u64,
    /// From which entry the newest leader sends.
    pub next_index: Option<u64>,
    /// Up to which entry that leader knows both logs to be equal.
    pub match_index: Option<u64>,
}

/// A request, what its receiver has compared, and the reply.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct PaperCall {
    /// The ids of the request, and of the reply once that is sent.
    pub messages: Vec<u64>,
    /// Such as `AppendEntries`.
    pub name: &'static str,
    /// The node of the sender.
    pub from: u16,
    /// The node of the receiver.
    pub to: u16,
    /// The arguments.
    pub fields: Fields,
    /// Whether each check has passed, and the check in the receiver's words. Empty until the request arrives.
    pub checks: Vec<(bool, String)>,
    /// The results. Empty until the reply is sent.
    pub reply: Fields,
    /// The indexes of the two entries that are compared: the sender's, and the receiver's.
    pub compared: (u64, u64),
    /// Whether that comparison has failed.
    pub is_mismatch: bool,
    /// The term of the compared entry, if the receiver has deleted it.
    pub deleted_term: Option<u64>,
}

type Fields = Vec<(&'static str, String)>;

impl Source<'_> {
    /// `told` is the call that the sentence is about.
    pub(super) fn paper(&self, shard: ShardId, told: Option<&Call>) -> Option<Paper> {
        let calls = &self.past?.calls;
        let leaders = self.replicas(shard).filter(|it| it.role == RoleView::Leader);
        let leader = leaders.max_by_key(|it| it.term);
        let state = |replica: &ReplicaView| {
            let (node, id) = (NodeId(replica.node), ReplicaId(replica.id));
            let progress = leader.and_then(|it| it.progress.iter().find(|it| it.node == node.0));
            let sent =
                calls.sent_from.get(&id).filter(|sent| leader.is_some_and(|it| it.term == sent.0));
            // OpenRaft reports a new term only after it has stored the vote.
            let stored = LogStore::new(self.cluster.node(node).ok()?.disk().clone(), id).vote();
            let has_vote = stored.is_some_and(|it| it.leader_id.term == replica.term);
            Some(PaperState {
                node: node.0,
                current_term: replica.term,
                voted_for: voted_for(node, id, self.cluster).filter(|_| has_vote).map(|it| it.0),
                commit_index: replica.committed,
                last_applied: replica.applied,
                next_index: progress.map(|it| sent.map_or(0, |sent| sent.1).max(it.matched + 1)),
                match_index: progress.map(|it| it.matched),
            })
        };
        let forgotten = told.filter(|it| calls.find(it.id).is_none());
        let has_plant = self.cluster.options.plant.is_some();
        Some(Paper {
            states: self
                .replicas(shard)
                .filter(|it| it.role != RoleView::Tombstone)
                .filter_map(state)
                .collect(),
            calls: calls
                .latest
                .iter()
                .chain(forgotten)
                .filter_map(|it| describe(it, has_plant))
                .collect(),
            call: told.map(|it| it.id),
        })
    }
}

/// A request, with the checks that are particular to its kind.
struct Request {
    name: &'static str,
    term: u64,
    fields: Fields,
    checks: Vec<(bool, String)>,
    compared: (u64, u64),
}

/// `None` for a call that the paper does not have.
fn request_of(call: &Call) -> Option<Request> {
    let (own, sender) = (call.receiver, call.from.to_string());
    let number = |name, value: u64| (name, value.to_string());
    let (name, term, mut fields, checks, compared) = match &call.request.rpc {
        Rpc::Append(append) => {
            let (previous_term, previous) = term_and_index(append.prev_log_id);
            let entries = match &append.entries[..] {
                [] => "none".into(),
                [one] => format!("index {} (term {})", previous + 1, one.log_id.leader_id.term),
                [.., last] => format!("index {}–{}", previous + 1, last.log_id.index),
            };
            let fields = vec![
                ("leaderId", sender),
                number("prevLogIndex", previous),
                number("prevLogTerm", previous_term),
                ("entries[]", entries),
                number("leaderCommit", term_and_index(append.leader_commit).1),
            ];
            let checks = vec![check_previous(&own, previous_term, previous)];
            ("AppendEntries", append.vote.leader_id.term, fields, checks, (previous, previous))
        }
        Rpc::Vote(request) | Rpc::PreVote(request) => {
            let (last_term, last) = term_and_index(request.last_log_id);
            let name =
                if matches!(call.request.rpc, Rpc::Vote(_)) { "RequestVote" } else { "PreVote" };
            let fields = vec![
                ("candidateId", sender),
                number("lastLogIndex", last),
                number("lastLogTerm", last_term),
            ];
            (
                name,
                request.vote.leader_id.term,
                fields,
                check_vote(&own, request, call.from),
                (last, own.last.1),
            )
        }
        Rpc::Snapshot { vote, meta, state } => {
            let (last_term, last) = term_and_index(meta.last_log_id);
            let fields = vec![
                ("leaderId", sender),
                number("lastIncludedIndex", last),
                number("lastIncludedTerm", last_term),
                ("data", format!("{} keys", state.data.len())),
            ];
            ("InstallSnapshot", vote.leader_id.term, fields, Vec::new(), (0, 0))
        }
        _ => return None,
    };
    fields.insert(0, number("term", term));
    Some(Request { name, term, fields, checks, compared })
}

fn describe(call: &Call, has_plant: bool) -> Option<PaperCall> {
    let Request { name, term, fields, mut checks, compared } = request_of(call)?;
    let own = call.receiver;
    let is_mismatch = call.has_arrived && checks.last().is_some_and(|it| !it.0);
    let is_current = term >= own.term;
    let order = if is_current { "not older" } else { "older" };
    checks.insert(0, (is_current, format!("term {term} is {order} than my term {}", own.term)));
    let reply = call.reply.as_ref().map(|it| &it.1);
    let passes = checks.iter().all(|it| it.0);
    match reply.map(RaftReply::ok) {
        Some(false) if passes && own.has_leader && name.ends_with("Vote") => {
            checks.push((false, "but my leader's lease has not ended".into()));
        }
        Some(false) if passes && name == "PreVote" => {
            checks.push((false, "but another candidate goes first".into()));
        }
        // The receiver had other messages in its queue, and has handled them first.
        Some(is_accepted) if is_accepted != passes && !has_plant => checks.clear(),
        _ if !call.has_arrived => checks.clear(),
        _ => {}
    }
    Some(PaperCall {
        messages: [call.id].into_iter().chain(call.reply.as_ref().map(|it| it.0)).collect(),
        name,
        from: call.from.0,
        to: call.to.0,
        fields,
        is_mismatch: is_mismatch && !checks.is_empty(),
        deleted_term: call.mismatch().and(own.previous_term),
        checks,
        reply: reply.map_or_else(Vec::new, |it| results(it, term)),
        compared,
    })
}

fn check_previous(own: &Receiver, term: u64, index: u64) -> (bool, String) {
    match own.previous_term {
        None if index == 0 => (false, "I am new, and need a snapshot first".into()),
        _ if index == 0 => (true, "no entry comes before entry 1".into()),
        Some(own) if own == term => (true, format!("my entry {index} has term {term} too")),
        Some(own) => (false, format!("my entry {index} has term {own}, not {term}")),
        None => (false, format!("I have no entry {index}")),
    }
}

/// The comparison of the logs comes last.
fn check_vote(own: &Receiver, request: &VoteRequest, candidate: NodeId) -> Vec<(bool, String)> {
    let term = request.vote.leader_id.term;
    let vote = match own.voted_for {
        _ if term < own.term => None,
        _ if term > own.term => Some((true, format!("I have not voted in term {term}"))),
        Some(node) => Some((node == candidate, format!("my vote in term {term} is for {node}"))),
        None => Some((false, format!("OpenRaft lets me vote only after term {term}"))),
    };
    let (is_recent, (last_term, last)) =
        (term_and_index(request.last_log_id) >= own.last, own.last);
    let log = match (last, is_recent) {
        (0, _) => "my log is empty".into(),
        (_, true) => format!("my last entry ({last}, term {last_term}) is not newer"),
        (_, false) => format!("my last entry ({last}, term {last_term}) is newer"),
    };
    vote.into_iter().chain([(is_recent, log)]).collect()
}

/// `term` is that of the request. OpenRaft's reply to an append names a term only if that is another one.
fn results(reply: &RaftReply, term: u64) -> Fields {
    let (term, name) = match reply {
        RaftReply::Append(AppendEntriesResponse::HigherVote(vote)) => {
            (vote.leader_id.term, "success")
        }
        RaftReply::Append(_) => (term, "success"),
        RaftReply::Vote { response, .. } => (response.vote.leader_id.term, "voteGranted"),
        RaftReply::Snapshot { response, .. } => {
            return vec![("term", response.vote.leader_id.term.to_string())];
        }
        other => return vec![("", other.summary())],
    };
    vec![("term", term.to_string()), (name, reply.ok().to_string())]
}
