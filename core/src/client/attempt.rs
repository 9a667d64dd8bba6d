//! A single attempt of an operation: choosing the node, sending the request, handling the reply.

use serde::{Deserialize, Serialize};

use super::Client;
use super::failed_attempt::FailedAttempt;
use crate::event::EventKind;
use crate::id::{NodeId, ShardId};
use crate::key::Key;
use crate::message::{Message, Reply, Request, Retry, ShardLocation};
use crate::operation::{Answer, Operation, ReadFrom, ReadMode};
use crate::raft::entry::Write;
use crate::router::{Repair, Route};
use crate::traffic::Endpoint;

/// After this many attempts at a leader that is busy or not ready, the client tries another voter. The
/// pauses until then are longer than a new leader needs to get its lease.
const ATTEMPTS_PER_LEADER: u32 = 4;
/// After this many attempts, a read that any replica may serve goes to the leader (TiKV's clients
/// also fall back to the leader when a replica read fails).
const REPLICA_READ_ATTEMPTS: u32 = 6;

/// An operation in progress.
pub(super) struct OperationState {
    pub(super) serial: u64,
    /// The next key to request. It advances during a scan.
    pub(super) key: Key,
    pub(super) operation: Operation,
    /// Pairs found so far by a scan.
    pub(super) pairs: u64,
    /// Attempts since the operation started, or since the last page of a scan.
    pub(super) attempts: u32,
    /// The node that must forward the next attempt to the leader, because the client cannot reach
    /// the leader itself.
    pub(super) via: Option<NodeId>,
    /// Number of requests sent so far.
    pub(super) requests: u32,
    /// Whether a busy node has rejected it since the shard was last looked up.
    pub(super) waits_for_turn: bool,
}

/// What a client does after an attempt.
pub(super) enum AttemptResult {
    /// The operation is complete.
    Done(Answer),
    /// A scan received a page and must request the next one.
    Continue,
    /// The request had no effect. The client now knows a better route, and retries at once.
    RetryNow,
    /// The request may have had an effect. The client pauses, then retries.
    RetryLater,
    /// The request had no effect, and a retry would have none either.
    Refused,
}

/// The shard and node that an attempt is sent to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Target {
    pub(super) shard: ShardId,
    pub(super) version: u64,
    pub(super) node: NodeId,
    /// Whether the node must forward the request to the leader.
    pub(super) forward: bool,
}

impl Client {
    pub(super) async fn attempt(&self, op: &mut OperationState) -> AttemptResult {
        let Some(target) = self.choose_target(op) else {
            return self.locate_shard(op.key).await;
        };
        let Target { shard, version, node, forward } = target;
        if self.is_route_exhausted(op.key) {
            // If nobody knows a newer location, the old route is the only one left.
            if std::mem::take(&mut op.waits_for_turn) {
                self.locate_in_background(op.key);
            } else {
                let _: AttemptResult = self.locate_shard(op.key).await;
            }
            self.0.state.borrow_mut().router.reset_failures(op.key);
            return AttemptResult::RetryNow;
        }
        let request = self.request(op, version);
        let (from, to) = (Endpoint::Client(self.0.id), Endpoint::Node(node));
        let (started, timeouts) = (self.0.runtime.now(), self.0.load.timeouts);
        // A forwarding node waits for the leader.
        let ttl = if forward { timeouts.forwarded() + timeouts.answer } else { timeouts.answer };
        let message = self.message(op, request, forward);
        let needs_leader = self.read_source(op) == ReadFrom::Leader;
        op.via = None;
        op.requests += 1;
        self.0.state.borrow_mut().activity.asked_node = Some(node);
        self.0.state.borrow_mut().activity.awaits_reply = true;
        let answer = self.0.network.call(from, to, Some(shard), message, ttl).await;
        let reply = match answer {
            Ok(Message::Reply { reply, .. }) => Some(reply),
            _ => None,
        };
        let took = self.0.runtime.now().since(started);
        let mut state = self.0.state.borrow_mut();
        state.activity.awaits_reply = false;
        state.activity.last_failure = FailedAttempt::new(target, reply.as_ref(), took);
        match reply {
            Some(reply) => {
                // The round trip of a write includes a quorum, so it does not show how near the
                // leader is. A node that rejects requests because it is busy answers fast, but that
                // does not make it near.
                if !op.operation.is_write() && reply != Reply::Busy {
                    state.round_trips.record_reply(shard, node, took, self.0.runtime.now());
                }
                state.silent.remove(&node);
                if reply.is_done() {
                    state.refusing.remove(&(shard, node));
                    // Without a known leader, the client would retry a dead voter as soon as it stops avoiding it.
                    if needs_leader && !forward {
                        state.router.set_leader(op.key, node);
                    }
                } else if !op.operation.is_write() {
                    state.refusing.insert((shard, node), self.0.runtime.now());
                }
                drop(state);
                self.handle_reply(op, node, reply)
            }
            None => {
                state.round_trips.forget(node);
                state.silent.insert(node, self.0.runtime.now());
                state.router.record_failure(op.key, node);
                AttemptResult::RetryLater
            }
        }
    }

    /// The message for the next attempt.
    fn message(&self, op: &OperationState, request: Request, forward: bool) -> Message {
        let pending = self.0.state.borrow().activity.pending;
        let age =
            pending.map(|pending| self.0.runtime.now().since(pending.since)).unwrap_or_default();
        let age_ms = age.as_millis().try_into().unwrap_or(u32::MAX);
        let retry = Retry { client: self.0.id, age_ms, forward, request };
        if op.requests == 0 { retry.plain() } else { Message::Retry(retry) }
    }

    /// Whether the node recently failed to answer.
    fn is_silent(&self, node: NodeId) -> bool {
        self.0.state.borrow().is_silent(node, self.0.runtime.now())
    }

    /// Whether all voters in the route of `key` have failed to serve it.
    fn is_route_exhausted(&self, key: Key) -> bool {
        let state = self.0.state.borrow();
        state.router.locate(key).is_some_and(Route::is_exhausted)
    }

    /// Chooses the shard and node for the next attempt, from the cached route.
    fn choose_target(&self, op: &OperationState) -> Option<Target> {
        let state = self.0.state.borrow();
        let route = state.router.locate(op.key)?;
        let (shard, version) = (route.descriptor.shard, route.descriptor.epoch.version);
        let source = self.read_source(op);
        let node = if source == ReadFrom::Leader {
            route.target(|node| state.is_silent(node, self.0.runtime.now()))?
        } else {
            let mut nodes: Vec<NodeId> = route.voters().collect();
            if source == ReadFrom::Nearest {
                state.round_trips.sort_fastest_first(shard, &mut nodes);
            } else {
                // Followers first, starting with a different one for each client, and the leader
                // last.
                let offset = self.0.id.position();
                nodes.retain(|node| Some(*node) != route.leader);
                let first = offset % nodes.len().max(1);
                nodes.rotate_left(first);
                nodes.extend(route.leader);
            }
            // Skip nodes that recently did not answer or refused, unless no others are left.
            let now = self.0.runtime.now();
            let serves =
                |node: &NodeId| !state.is_silent(*node, now) && !state.refuses(shard, *node, now);
            if nodes.iter().any(serves) {
                nodes.retain(serves);
            }
            let attempts = usize::try_from(op.attempts).unwrap_or(0);
            *nodes.get(attempts % nodes.len().max(1))?
        };
        let (node, forward) = op.via.map_or((node, false), |via| (via, true));
        Some(Target { shard, version, node, forward })
    }

    /// Which replica the operation goes to.
    fn read_source(&self, op: &OperationState) -> ReadFrom {
        let leader = op.operation.is_write() || op.attempts >= REPLICA_READ_ATTEMPTS;
        if leader { ReadFrom::Leader } else { self.0.load.read_from }
    }

    fn request(&self, op: &OperationState, version: u64) -> Request {
        let OperationState { serial, key, operation, .. } = *op;
        plant!(RetryWithFreshSerial => let serial = serial + u64::from(op.attempts));
        let allow_follower = self.read_source(op) != ReadFrom::Leader;
        let mode = ReadMode { policy: self.0.load.read_policy, allow_follower };
        match operation {
            Operation::Write(change) => {
                let client = self.0.id;
                plant!(ClientIdsShared => let client = crate::id::ClientId(1));
                Request::Write(Write { client, serial, key, change, version })
            }
            Operation::Read => Request::Read { key, version, mode },
            Operation::Scan { end } => Request::Scan { start: key, end, version, mode },
        }
    }

    fn handle_reply(&self, op: &mut OperationState, node: NodeId, reply: Reply) -> AttemptResult {
        let key = op.key;
        op.waits_for_turn |= reply == Reply::Busy;
        if reply.is_done() {
            self.0.state.borrow_mut().router.reset_failures(key);
            self.refresh_members(key, node);
        }
        match reply {
            Reply::SessionExpired => return AttemptResult::Refused,
            Reply::Written(answer) => return AttemptResult::Done(Answer::Written(answer)),
            Reply::Value(value) => return AttemptResult::Done(Answer::Value(value)),
            Reply::Page { pairs, next } => return self.record_page(op, pairs, next),
            Reply::EpochNotMatch(located) => {
                let holds = |l: &ShardLocation| l.descriptor.range.contains(key);
                let mut state = self.0.state.borrow_mut();
                let repairs = state.router.repair(&located);
                // If the key has left this shard, its other nodes would refuse too.
                let is_ahead = !repairs.is_empty() || state.router.is_behind(key, &located);
                if is_ahead && !located.iter().any(holds) {
                    state.router.mark_exhausted(key);
                }
                drop(state);
                for repair in &repairs {
                    self.record_repair(*repair);
                }
                if !repairs.is_empty() {
                    return AttemptResult::RetryNow;
                }
                // The node's descriptors are not newer than the client's. If the node lags,
                // another one can help.
                plant!(LaggingNodeTrusted => return AttemptResult::RetryLater);
                self.0.state.borrow_mut().router.record_failure(key, node);
            }
            // The client cannot reach that leader, but this node can.
            Reply::NotLeader(Some(leader)) if self.is_silent(leader) => {
                op.via = Some(node);
                return AttemptResult::RetryNow;
            }
            Reply::NotLeader(Some(leader)) if leader != node => {
                self.0.state.borrow_mut().router.record_hint(key, node, leader);
                return AttemptResult::RetryNow;
            }
            Reply::ShardNotFound | Reply::NotLeader(_) | Reply::Unknown => {
                self.0.state.borrow_mut().router.record_failure(key, node);
            }
            // The node may be an old leader without a quorum, or with a stuck disk or apply loop. It would give
            // this reply for ever.
            Reply::NotReady | Reply::NotYet | Reply::Busy
                if (op.attempts + 1).is_multiple_of(ATTEMPTS_PER_LEADER) =>
            {
                self.0.state.borrow_mut().router.record_failure(key, node);
            }
            Reply::NotReady | Reply::NotYet | Reply::Busy => {}
        }
        AttemptResult::RetryLater
    }

    fn record_page(
        &self,
        op: &mut OperationState,
        pairs: Vec<(Key, u64)>,
        next: Key,
    ) -> AttemptResult {
        let start = op.key;
        op.key = next;
        op.pairs += pairs.len() as u64;
        let (client, serial) = (self.0.id, op.serial);
        self.0.trace.record(EventKind::Scanned { client, serial, start, next, pairs });
        match op.operation {
            Operation::Scan { end } if next < end => AttemptResult::Continue,
            _ => AttemptResult::Done(Answer::Scanned { pairs: op.pairs }),
        }
    }

    /// Looks up which shard holds `key`, when no known route works. Placement knows all shards, but
    /// learns of a new leader later than a client that has just asked every voter. If placement
    /// does not answer, the nodes are asked in turn.
    async fn locate_shard(&self, key: Key) -> AttemptResult {
        let (from, ttl) = (Endpoint::Client(self.0.id), self.0.load.timeouts.answer);
        let nodes = (1..=self.0.load.nodes).map(|n| Endpoint::Node(NodeId(n)));
        for to in [Endpoint::Placement].into_iter().chain(nodes) {
            if matches!(to, Endpoint::Node(node) if self.is_silent(node)) {
                continue;
            }
            let answer = self.0.network.call(from, to, None, Message::Locate(key), ttl).await;
            plant!(WholeRouteForgotten if answer.is_err() => break);
            let Ok(Message::LocateReply(located)) = answer else { continue };
            // A node's view of the leader is at least as new as this client's.
            let of_node = located.as_ref().filter(|_| to != Endpoint::Placement);
            let leader = of_node.and_then(|l| l.leader).filter(|leader| !self.is_silent(*leader));
            if located.is_some_and(|located| self.learn(key, located)) {
                return AttemptResult::RetryNow;
            }
            if let Some(leader) = leader {
                self.0.state.borrow_mut().router.set_leader(key, leader);
                return AttemptResult::RetryNow;
            }
            if to == Endpoint::Placement {
                break;
            }
        }
        AttemptResult::RetryLater
    }

    /// Starts a lookup, unless one is running. It can take several timeouts, and a client that waited for it would miss
    /// its turn at a busy node.
    fn locate_in_background(&self, key: Key) {
        if std::mem::replace(&mut self.0.state.borrow_mut().is_locating, true) {
            return;
        }
        let client = self.clone();
        self.spawn(async move {
            let _: AttemptResult = client.locate_shard(key).await;
            client.0.state.borrow_mut().is_locating = false;
        });
    }

    /// Stores where the shard of `key` is, if that is newer than what the client knows. Returns whether it is.
    pub(super) fn learn(&self, key: Key, located: ShardLocation) -> bool {
        let mut state = self.0.state.borrow_mut();
        let known = state.router.locate(key).map(|route| route.descriptor.epoch);
        if known.is_some_and(|known| known >= located.descriptor.epoch) {
            return false;
        }
        let repairs = state.router.repair(&[located]);
        drop(state);
        repairs.into_iter().for_each(|repair| self.record_repair(repair));
        true
    }

    fn record_repair(&self, repair: Repair) {
        let Repair { shard, from, to } = repair;
        self.0.state.borrow_mut().activity.last_repair = Some((self.0.runtime.now(), repair));
        self.0.trace.record(EventKind::RouteRepaired { client: self.0.id, shard, from, to });
    }
}
