//! Checks an operator's requests, by what placement knows. Hosts only put the refusals into their own words.

use std::sync::Arc;

use super::state::State;
use super::{Layout, OperatorRequest, RequestRefusal, RequestResult};
use crate::id::{NodeId, ShardId};
use crate::key::Descriptor;
use crate::majority::is_majority;

type Checked<T = ()> = Result<T, RequestRefusal>;

impl State {
    /// Starts a change, or refuses it. Returns its ticket, and the new shard of a split.
    pub(super) fn submit(&mut self, request: OperatorRequest) -> Checked<(u64, Option<ShardId>)> {
        self.check(&request)?;
        let ticket = self.accept(&request);
        match request {
            OperatorRequest::Split(shard, key) => {
                return Ok((ticket, Some(self.request_split(shard, key))));
            }
            OperatorRequest::Move(shard, layout) => {
                plant!(GrowingMoveDropped if layout.voters.len() > self.known(shard)?.members.len() => return Ok((ticket, None)));
                self.set_layout(shard, layout);
            }
            OperatorRequest::Merge([one, other], keys) => {
                self.request_merge(one, other, keys).expect("the request is checked");
            }
            OperatorRequest::Transfer(shard, node) => self.spawn_transfer(shard, node, false),
            OperatorRequest::Drain(node) => self.set_draining(node, true),
            OperatorRequest::Undrain(node) => {
                self.end_requests(|it| *it == request, &RequestResult::Done);
                self.set_draining(node, false);
            }
        }
        self.store.commit_requests();
        Ok((ticket, None))
    }

    /// Checks a request without starting it. Mistakes in the request come before obstacles that may pass.
    pub(super) fn check(&self, request: &OperatorRequest) -> Checked {
        match *request {
            OperatorRequest::Split(shard, key) => {
                let range = self.known(shard)?.range;
                range.split_at(key).ok_or(RequestRefusal::SplitKey(shard, key, range))?;
                self.check_available(shard)?;
                refuse_if(!self.is_reconciled(shard), RequestRefusal::Busy(shard))
            }
            OperatorRequest::Move(shard, ref layout) => self.check_move(shard, layout),
            OperatorRequest::Merge([one, other], keys) => {
                self.check_available(one)?;
                self.check_available(other)?;
                self.check_merge(one, other, keys).map(drop).map_err(RequestRefusal::Merge)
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
                refuse_if(self.is_recovering(), RequestRefusal::Starting)
            }
        }
    }

    fn check_move(&self, shard: ShardId, layout: &Layout) -> Checked {
        for (at, node) in layout.nodes().enumerate() {
            self.check_in_service(node)?;
            let is_repeated = layout.nodes().take(at).any(|it| it == node);
            refuse_if(is_repeated, RequestRefusal::DuplicateNode(node))?;
        }
        let voters = layout.voters.len();
        let silent: Vec<_> =
            layout.voters.iter().copied().filter(|node| !self.is_live(*node)).collect();
        plant!(QuorumNotMinded => let silent = Vec::new());
        refuse_if(
            !is_majority(voters - silent.len(), voters),
            RequestRefusal::NoQuorum(shard, voters, silent),
        )?;
        refuse_if(self.is_merging(shard), RequestRefusal::Busy(shard))?;
        self.check_available(shard)
    }

    fn known(&self, shard: ShardId) -> Checked<Arc<Descriptor>> {
        self.store.shard(shard).ok_or(RequestRefusal::NoSuchShard(shard))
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
