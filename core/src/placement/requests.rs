//! Checks an operator's requests, by what placement knows. Hosts only put the refusals into their own words.

use std::sync::Arc;

use super::{Layout, MergeError, Placement};
use crate::id::{NodeId, ShardId};
use crate::key::{Descriptor, Key, KeyRange};

/// A change that an operator asks for.
#[derive(Clone, Debug)]
pub enum OperatorRequest {
    /// Split the shard at this key.
    Split(ShardId, Key),
    /// Move the shard to these nodes.
    Move(ShardId, Layout),
    /// Merge two neighbours that have this many keys together.
    Merge([ShardId; 2], u64),
    /// Let this node lead the shard.
    Transfer(ShardId, NodeId),
    /// Take the node out of service.
    Drain(NodeId),
    /// Return the node to service.
    Undrain(NodeId),
}

impl OperatorRequest {
    /// The shards that it names.
    #[must_use]
    pub fn shards(&self) -> &[ShardId] {
        match self {
            Self::Split(shard, _) | Self::Move(shard, _) | Self::Transfer(shard, _) => {
                std::slice::from_ref(shard)
            }
            Self::Merge(shards, _) => shards,
            Self::Drain(_) | Self::Undrain(_) => &[],
        }
    }
}

/// Why placement refuses a request. Nothing has changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RequestRefusal {
    /// Placement has not heard from enough nodes since it started.
    Starting,
    /// Placement does not know the shard.
    NoSuchShard(ShardId),
    /// The cluster has no such node.
    NoSuchNode(NodeId),
    /// The key would leave one half of the shard's range empty.
    SplitKey(ShardId, Key, KeyRange),
    /// An earlier change of the shard is not complete.
    Busy(ShardId),
    /// The shard has no quorum, so it cannot agree on a change.
    Unavailable(ShardId),
    /// The layout names this node twice.
    DuplicateNode(NodeId),
    /// The layout has this many voters, and no quorum without these silent ones.
    NoQuorum(ShardId, usize, Vec<NodeId>),
    /// The requested leader is no voter.
    NotAVoter(ShardId, NodeId),
    /// The requested leader sends no heartbeats.
    NotLive(ShardId, NodeId),
    /// The node is out of service.
    Draining(NodeId),
    /// The node is already drained or in service, as requested.
    Unchanged(NodeId),
    /// The shards cannot be merged.
    Merge(MergeError),
}

type Checked<T = ()> = Result<T, RequestRefusal>;

impl Placement {
    /// Starts a change, or refuses it. Returns the new shard of a split.
    #[doc(hidden)]
    pub fn submit(&self, request: OperatorRequest) -> Checked<Option<ShardId>> {
        self.check(&request)?;
        match request {
            OperatorRequest::Split(shard, key) => return Ok(Some(self.request_split(shard, key))),
            OperatorRequest::Move(shard, layout) => {
                plant!(GrowingMoveDropped if layout.voters.len() > self.known(shard)?.members.len() => return Ok(None));
                self.set_layout(shard, layout);
            }
            OperatorRequest::Merge([one, other], keys) => {
                self.request_merge(one, other, keys).map_err(RequestRefusal::Merge)?;
            }
            OperatorRequest::Transfer(shard, node) => {
                self.known(shard)?
                    .member_on(node)
                    .into_iter()
                    .for_each(|it| self.transfer(shard, it));
            }
            OperatorRequest::Drain(node) => self.set_draining(node, true),
            OperatorRequest::Undrain(node) => self.set_draining(node, false),
        }
        Ok(None)
    }

    /// Checks a request without starting it. Mistakes in the request come before obstacles that may pass.
    #[doc(hidden)]
    pub fn check(&self, request: &OperatorRequest) -> Checked {
        match *request {
            OperatorRequest::Split(shard, key) => {
                let range = self.known(shard)?.range;
                range.split_at(key).ok_or(RequestRefusal::SplitKey(shard, key, range))?;
                self.check_available(shard)?;
                refuse_if(!self.is_reconciled(shard), RequestRefusal::Busy(shard))
            }
            OperatorRequest::Move(shard, ref layout) => self.check_move(shard, layout),
            OperatorRequest::Merge([one, other], _) => {
                self.check_available(one)?;
                self.check_available(other)?;
                self.check_merge(one, other).map(drop).map_err(RequestRefusal::Merge)
            }
            OperatorRequest::Transfer(shard, node) => {
                self.check_in_service(node)?;
                let voter = self.known(shard)?.member_on(node).filter(|member| member.voter);
                voter.ok_or(RequestRefusal::NotAVoter(shard, node))?;
                refuse_if(!self.is_live(node), RequestRefusal::NotLive(shard, node))?;
                self.check_available(shard)
            }
            OperatorRequest::Drain(node) | OperatorRequest::Undrain(node) => {
                self.check_node(node)?;
                refuse_if(self.is_recovering(), RequestRefusal::Starting)?;
                let is_drain = matches!(request, OperatorRequest::Drain(_));
                refuse_if(self.is_draining(node) == is_drain, RequestRefusal::Unchanged(node))
            }
        }
    }

    fn check_move(&self, shard: ShardId, layout: &Layout) -> Checked {
        for (at, node) in layout.nodes().enumerate() {
            self.check_in_service(node)?;
            refuse_if(
                layout.nodes().take(at).any(|it| it == node),
                RequestRefusal::DuplicateNode(node),
            )?;
        }
        let voters = layout.voters.len();
        let silent: Vec<_> =
            layout.voters.iter().copied().filter(|node| !self.is_live(*node)).collect();
        plant!(QuorumNotMinded => let silent = Vec::new());
        refuse_if(silent.len() * 2 >= voters, RequestRefusal::NoQuorum(shard, voters, silent))?;
        refuse_if(self.is_merging(shard), RequestRefusal::Busy(shard))?;
        self.check_available(shard)
    }

    fn known(&self, shard: ShardId) -> Checked<Arc<Descriptor>> {
        self.0.store.shard(shard).ok_or(RequestRefusal::NoSuchShard(shard))
    }

    fn check_available(&self, shard: ShardId) -> Checked {
        let known = self.known(shard)?;
        refuse_if(self.is_recovering(), RequestRefusal::Starting)?;
        refuse_if(!self.has_quorum(&known), RequestRefusal::Unavailable(shard))
    }

    fn check_node(&self, node: NodeId) -> Checked {
        refuse_if(node.0 == 0 || node > self.last_node(), RequestRefusal::NoSuchNode(node))
    }

    fn check_in_service(&self, node: NodeId) -> Checked {
        self.check_node(node)?;
        refuse_if(self.is_draining(node), RequestRefusal::Draining(node))
    }
}

fn refuse_if(is_refused: bool, refusal: RequestRefusal) -> Checked {
    if is_refused { Err(refusal) } else { Ok(()) }
}
