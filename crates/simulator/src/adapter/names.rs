//! Translates OpenRaft's ids, votes and entries.

use std::any::Any;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use shardscope_engine::view::LogEntryKind;
use shardscope_runtime::id::LEADERS_PER_TERM;

use super::AddressOf;
use super::version::{
    self, LeaderOf, LogIdOf, MembershipOf, MetaOf, PayloadOf, SimulatedTypes, VoteOf,
};
use crate::debug_digest::debug_digest;
use crate::observer::Terms;
use crate::raft::{Applied, Entry, Leader, LogId, Members, Request, Vote};

/// The nodes and the leaders of one run.
pub(crate) struct Names<C: SimulatedTypes> {
    /// In the order of their numbers.
    nodes: Vec<(C::NodeId, C::Node)>,
    /// The ids that whole nodes have given themselves, by number.
    own_ids: RefCell<BTreeMap<u16, C::NodeId>>,
    /// The leaders of one term are in the order of their ids. A rank keeps its value when another id becomes known.
    ranks: RefCell<BTreeMap<C::NodeId, u64>>,
    /// Log ids name their leader in a different form than votes do, and the term cannot be read from that form.
    leaders: RefCell<BTreeMap<LeaderOf<C>, Leader>>,
    terms: Rc<Terms>,
    readers: Readers<C>,
}

/// The functions with which a test reads its application's own types.
pub(crate) struct Readers<C: SimulatedTypes> {
    pub(crate) address: Option<AddressOf<C::Node>>,
    pub(crate) request: Option<RequestIn<C::Entry, C::D>>,
}

pub(crate) type RequestIn<E, D> = Arc<dyn Fn(&E) -> Option<D> + Send + Sync>;

impl<C: SimulatedTypes> Names<C> {
    /// With `are_whole`, the nodes may choose other ids.
    pub(crate) fn new(
        nodes: Vec<(C::NodeId, C::Node)>,
        are_whole: bool,
        terms: Rc<Terms>,
        readers: Readers<C>,
    ) -> Self {
        let ids: BTreeSet<_> =
            nodes.iter().map(|(id, _)| id.clone()).filter(|_| !are_whole).collect();
        let ranks = RefCell::new(ids.into_iter().zip(1..).collect());
        Self {
            nodes,
            own_ids: RefCell::default(),
            ranks,
            leaders: RefCell::default(),
            terms,
            readers,
        }
    }

    /// The number of a node; 0 if there is none with this id.
    pub(crate) fn number(&self, id: &C::NodeId) -> u16 {
        let own =
            self.own_ids.borrow().iter().find(|(_, own)| *own == id).map(|(number, _)| *number);
        let of_test =
            || (1..).zip(&self.nodes).find(|(_, (own, _))| own == id).map(|(number, _)| number);
        own.or_else(of_test).unwrap_or(0)
    }

    pub(crate) fn node(&self, number: u16) -> (C::NodeId, C::Node) {
        let (id, node) = self.nodes[usize::from(number) - 1].clone();
        (self.own_ids.borrow().get(&number).cloned().unwrap_or(id), node)
    }

    /// The id that the test has given to a node.
    pub(crate) fn id_in_test(&self, number: u16) -> C::NodeId {
        self.nodes[usize::from(number) - 1].0.clone()
    }

    /// A whole node starts with this id. The error follows the node's name.
    pub(crate) fn adopt(&self, number: u16, id: C::NodeId) -> Result<(), String> {
        let mut own_ids = self.own_ids.borrow_mut();
        if let Some((other, _)) =
            own_ids.iter().find(|(other, own)| **other != number && **own == id)
        {
            return Err(format!("starts with the id {id}, which n{other} has too"));
        }
        match own_ids.insert(number, id.clone()).filter(|before| *before != id) {
            Some(before) => Err(format!("restarts with the id {id}, but it had the id {before}")),
            None => Ok(()),
        }
    }

    fn rank(&self, id: &C::NodeId) -> u64 {
        let mut ranks = self.ranks.borrow_mut();
        let below = ranks.range(..id).next_back().map_or(0, |(_, rank)| *rank);
        let above = ranks.range(id..).next().map_or(LEADERS_PER_TERM, |(_, rank)| *rank);
        *ranks.entry(id.clone()).or_insert(below.midpoint(above))
    }

    pub(super) fn vote(&self, vote: &VoteOf<C>) -> Vote {
        let (term, candidate, is_committed) = version::parts_of_vote::<C>(vote);
        let mut number = term;
        if let Some(candidate) = candidate.as_ref().filter(|_| term > 0) {
            let leader = version::leader_of::<C>(vote, candidate);
            let mut others = self.nodes.iter().map(|(id, _)| id).filter(|id| *id != candidate);
            if others.next().is_some_and(|other| version::leader_of::<C>(vote, other) != leader) {
                number = term * LEADERS_PER_TERM + self.rank(candidate);
            }
            self.leader(&leader, number);
        }
        Vote { number, candidate: candidate.map_or(0, |id| self.number(&id)), is_committed }
    }

    /// `number` is used if the leader is new. Every leader saves its vote before it writes an entry.
    fn leader(&self, leader: &LeaderOf<C>, number: u64) -> Leader {
        let mut leaders = self.leaders.borrow_mut();
        if let Some(known) = leaders.get(leader).filter(|known| known.number >= number) {
            return *known;
        }
        let new = Leader { number, name: leader.to_string().leak() };
        leaders.insert(leader.clone(), new);
        self.terms.add(new);
        new
    }

    pub(super) fn log_id(&self, id: &LogIdOf<C>) -> LogId {
        LogId { leader: self.leader(&id.leader_id, 0), index: id.index }
    }

    pub(super) fn last(&self, id: Option<&LogIdOf<C>>) -> Option<LogId> {
        id.map(|id| self.log_id(id))
    }

    pub(super) fn members(&self, membership: &openraft::Membership<C::NodeId, C::Node>) -> Members {
        let numbers = |ids: &mut dyn Iterator<Item = &C::NodeId>| {
            let mut numbers: Vec<u16> = ids.map(|id| self.number(id)).collect();
            numbers.sort_unstable();
            numbers
        };
        Members {
            voters: membership
                .get_joint_config()
                .iter()
                .map(|voters| numbers(&mut voters.iter()))
                .collect(),
            nodes: numbers(&mut membership.nodes().map(|(id, _)| id)),
        }
    }

    pub(super) fn applied(
        &self,
        last: Option<&LogIdOf<C>>,
        membership: &MembershipOf<C>,
    ) -> Applied {
        Applied {
            last: self.last(last),
            membership: self.last(membership.log_id().as_ref()),
            members: self.members(membership.membership()),
            digest: debug_digest(membership.membership()),
        }
    }

    pub(super) fn snapshot(&self, meta: &MetaOf<C>) -> Applied {
        self.applied(meta.last_log_id.as_ref(), &meta.last_membership)
    }

    /// The entry gets a text only if `has_reader`.
    pub(super) fn entry(&self, entry: &C::Entry, has_reader: bool) -> Entry {
        let membership = version::membership_of::<C>(entry);
        let members = membership.as_ref().map(|membership| self.members(membership));
        let members_digest = membership.as_ref().map_or(0, debug_digest);
        let payload = version::payload_of::<C>(entry);
        let (kind, digest) = match payload {
            // OpenRaft 0.9 leaves the request out of an entry's text.
            Some(PayloadOf::<C>::Normal(request)) => (LogEntryKind::Data, debug_digest(request)),
            Some(PayloadOf::<C>::Blank) => (LogEntryKind::Blank, 0),
            _ if members.is_some() => (LogEntryKind::Membership, debug_digest(entry)),
            _ => (LogEntryKind::Data, debug_digest(entry)),
        };
        let text = match (payload, &members) {
            _ if !has_reader => String::new(),
            (_, Some(members)) => members.to_string(),
            (Some(PayloadOf::<C>::Normal(request)), _) => version::request_text::<C>(request),
            (Some(_), _) => String::new(),
            (None, _) => entry.to_string(),
        };
        Entry {
            id: self.log_id(&version::id_of::<C>(entry)),
            digest,
            kind,
            members,
            members_digest,
            text,
        }
    }

    pub(super) fn address(&self, node: &C::Node) -> Option<String> {
        self.readers.address.as_ref().map(|read| read(node))
    }

    /// `None` if the entry has no request, or if the test does not say how to read its type of entry.
    pub(super) fn request_in(&self, entry: &C::Entry) -> Option<Request> {
        if let Some(read) = &self.readers.request {
            return read(entry).map(Self::request);
        }
        match version::payload_of::<C>(entry)? {
            PayloadOf::<C>::Normal(request) => Some(Self::request(request.clone())),
            _ => None,
        }
    }

    pub(crate) fn request(request: C::D) -> Request {
        let text = |request: &dyn Any| {
            request.downcast_ref().map(version::request_text::<C>).unwrap_or_default()
        };
        Request { value: Rc::new(request), text }
    }
}
