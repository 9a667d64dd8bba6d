//! A client's cache of shard locations: range → shard, epoch, leader (TiKV's clients call it the
//! region cache).
//!
//! The cache learns from replies. A reply replaces the routes of only those keys that it names. All other
//! keys keep their old routes, so a key that once had a route always has one.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::id::{NodeId, ShardId};
use crate::key::{Descriptor, Key, KeyRange};
use crate::message::ShardLocation;

/// A client's cached routes.
#[derive(Clone, Debug, Default)]
pub struct Router {
    /// Ordered by first key; the ranges never overlap.
    routes: BTreeMap<Key, Route>,
}

/// The cached location of one shard, or of a part of it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Route {
    /// The shard's last known descriptor. Its range excludes keys that a newer route has taken
    /// over.
    pub descriptor: Descriptor,
    /// The node that leads the shard, if known.
    pub leader: Option<NodeId>,
    /// Index of the voter to try next while no leader is known.
    next: usize,
    /// Failed attempts since the last successful one.
    failed_attempts: usize,
}

/// A change of a cached route.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Repair {
    /// The shard that the reply named.
    pub shard: ShardId,
    /// The old epoch version; 0 if the shard was not known.
    pub from: u64,
    /// The new epoch version.
    pub to: u64,
}

impl Route {
    /// The nodes of the shard's voters.
    pub(crate) fn voters(&self) -> impl Iterator<Item = NodeId> {
        self.descriptor.members.iter().filter(|m| m.voter).map(|m| m.node)
    }

    /// Whether as many attempts have failed as the shard has voters. Then all members may have changed, and the client
    /// must look the shard up again.
    pub(crate) fn is_exhausted(&self) -> bool {
        self.failed_attempts >= self.voters().count()
    }

    /// The node to send the next request to. While no leader is known, this is a voter that is not
    /// `silent`, if there is one.
    pub fn target(&self, silent: impl Fn(NodeId) -> bool) -> Option<NodeId> {
        let mut voters: Vec<NodeId> = self.voters().collect();
        let next = self.next % voters.len().max(1);
        voters.rotate_left(next);
        let answers = voters.iter().copied().find(|node| !silent(*node));
        self.leader.or(answers).or(voters.first().copied())
    }

    /// Continues the search for the leader with the voter after `asked`.
    fn continue_after(&mut self, asked: NodeId) {
        let position = self.voters().position(|node| node == asked);
        self.next = position.map_or(0, |at| at + 1);
    }
}

impl Router {
    /// The route of `key`, if one is known.
    pub(crate) fn locate(&self, key: Key) -> Option<&Route> {
        let (_, route) = self.routes.range(..=key).next_back()?;
        route.descriptor.range.contains(key).then_some(route)
    }

    /// All routes, ordered by first key.
    pub(crate) fn routes(&self) -> impl Iterator<Item = &Route> {
        self.routes.values()
    }

    /// Merges the shards from a reply into the cache, unless the cache has newer ones. Returns the
    /// changes.
    pub(crate) fn repair(&mut self, located: &[ShardLocation]) -> Vec<Repair> {
        plant!(StaleRouteNeverRepaired if !self.routes.is_empty() => return Vec::new());
        located.iter().filter_map(|l| self.repair_one(l)).collect()
    }

    fn repair_one(&mut self, located: &ShardLocation) -> Option<Repair> {
        let ShardLocation { descriptor, leader } = located;
        let now =
            Route { descriptor: descriptor.clone(), leader: *leader, next: 0, failed_attempts: 0 };
        let overlaps = |(_, r): &(&Key, &Route)| r.descriptor.range.overlaps(&descriptor.range);
        let before = self.routes.range(..descriptor.range.end).filter(overlaps);
        let before: Vec<Route> = before.map(|(_, route)| route.clone()).collect();
        // If two shards share a key, the one with the greater version is newer, because splits
        // and merges increase the version of all their keys.
        let (newer, older): (Vec<Route>, Vec<Route>) =
            before.into_iter().partition(|r| r.descriptor.epoch > descriptor.epoch);
        let uncovered =
            subtract_all(vec![descriptor.range], newer.iter().map(|r| r.descriptor.range));
        if uncovered.is_empty() {
            return None;
        }
        let mut from = 0;
        let mut same = false;
        for old in older {
            self.routes.remove(&old.descriptor.range.start);
            let version = old.descriptor.epoch.version;
            from = from.max(version);
            same |= old.descriptor.epoch == descriptor.epoch
                && old.descriptor.members == descriptor.members
                && (leader.is_none() || old.leader == *leader);
            plant!(WholeRouteForgotten => continue);
            self.insert(&old, old.descriptor.range.difference(&descriptor.range));
        }
        self.insert(&now, uncovered.into_iter());
        let to = descriptor.epoch.version;
        (!same).then_some(Repair { shard: descriptor.shard, from, to })
    }

    /// Stores `route` for each of these ranges.
    fn insert(&mut self, route: &Route, ranges: impl Iterator<Item = KeyRange>) {
        for range in ranges {
            let descriptor = Descriptor { range, ..route.descriptor.clone() };
            self.routes.insert(range.start, Route { descriptor, ..*route });
        }
    }

    /// Sets the leader of the shard that holds `key`.
    pub(crate) fn set_leader(&mut self, key: Key, leader: NodeId) {
        if let Some(route) = self.route_mut(key) {
            route.leader = Some(leader);
        }
    }

    /// Records that `asked` has named another node as the leader.
    pub(crate) fn record_hint(&mut self, key: Key, asked: NodeId, leader: NodeId) {
        if let Some(route) = self.route_mut(key)
            && route.leader.replace(leader).is_none()
        {
            route.continue_after(asked);
        }
    }

    /// Records that `asked` could not serve `key`, so that the next attempt goes to another voter.
    /// If `asked` is not the cached leader but a follower that was asked for a read, the leader
    /// stays.
    pub(crate) fn record_failure(&mut self, key: Key, asked: NodeId) {
        let Some(route) = self.route_mut(key) else {
            return;
        };
        route.failed_attempts += 1;
        if route.leader.is_some_and(|leader| leader != asked) {
            return;
        }
        // After a wrong hint, the search continues where it was. Continuing after the old leader could lead to the same
        // hint for ever.
        let was_hint = route.leader.take().is_some() && route.failed_attempts > 1;
        if !was_hint || route.target(|_| false) == Some(asked) {
            route.continue_after(asked);
        }
    }

    /// Whether one of `located` is a newer version of the shard that the route of `key` names.
    pub(crate) fn is_behind(&self, key: Key, located: &[ShardLocation]) -> bool {
        self.locate(key).map(|route| &route.descriptor).is_some_and(|old| {
            let mut known = located.iter().map(|it| &it.descriptor);
            known.any(|new| new.shard == old.shard && new.epoch.version > old.epoch.version)
        })
    }

    /// Marks the route of `key` as exhausted: none of its nodes holds the shard any more.
    pub(crate) fn mark_exhausted(&mut self, key: Key) {
        if let Some(route) = self.route_mut(key) {
            route.failed_attempts = route.voters().count();
        }
    }

    /// Resets the number of failed attempts, after a success or when no better route is known.
    pub(crate) fn reset_failures(&mut self, key: Key) {
        if let Some(route) = self.route_mut(key) {
            route.failed_attempts = 0;
        }
    }

    fn route_mut(&mut self, key: Key) -> Option<&mut Route> {
        let (_, route) = self.routes.range_mut(..=key).next_back()?;
        route.descriptor.range.contains(key).then_some(route)
    }
}

/// The parts of `ranges` that none of `others` covers.
fn subtract_all(ranges: Vec<KeyRange>, others: impl Iterator<Item = KeyRange>) -> Vec<KeyRange> {
    others.fold(ranges, |left, other| left.iter().flat_map(|r| r.difference(&other)).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::ReplicaId;
    use crate::key::{Epoch, KeyRange, Member};

    fn located(shard: u64, range: (u64, u64), version: u64) -> ShardLocation {
        let member =
            |n: u16| Member { replica: ReplicaId(u64::from(n)), node: NodeId(n), voter: true };
        let descriptor = Descriptor {
            shard: ShardId(shard),
            range: KeyRange::inclusive(range.0, range.1),
            epoch: Epoch { version, conf_ver: 1 },
            members: (1..=3).map(member).collect(),
            joint: false,
        };
        ShardLocation { descriptor, leader: Some(NodeId(1)) }
    }

    fn shard_of(router: &Router, key: u64) -> Option<u64> {
        router.locate(Key(key)).map(|r| r.descriptor.shard.0)
    }

    #[test]
    fn a_reply_repairs_a_stale_route_and_never_brings_an_old_one_back() {
        let mut router = Router::default();
        router.repair(&[located(1, (1, 200), 1)]);
        let repairs = router.repair(&[located(1, (1, 100), 2), located(2, (101, 200), 2)]);
        assert_eq!(repairs.len(), 2);
        assert_eq!((shard_of(&router, 100), shard_of(&router, 101)), (Some(1), Some(2)));
        assert_eq!(router.repair(&[located(1, (1, 200), 1)]), []);
        assert_eq!(shard_of(&router, 150), Some(2));
    }

    #[test]
    fn keys_that_a_reply_does_not_name_keep_their_old_route() {
        let mut router = Router::default();
        router.repair(&[located(1, (1, 200), 1)]);
        router.repair(&[located(3, (51, 100), 3)]);
        let versions = |router: &Router| {
            let known = |key| router.locate(Key(key)).map_or(0, |r| r.descriptor.epoch.version);
            [50, 51, 100, 101].map(known)
        };
        assert_eq!(versions(&router), [1, 3, 3, 1]);
        // From a node that has not applied the second split.
        router.repair(&[located(1, (1, 100), 2), located(2, (101, 200), 2)]);
        assert_eq!(versions(&router), [2, 3, 3, 2]);
        assert_eq!((shard_of(&router, 50), shard_of(&router, 200)), (Some(1), Some(2)));
    }

    #[test]
    fn while_no_leader_is_known_every_voter_is_tried_in_turn() {
        let mut router = Router::default();
        router.repair(&[located(1, (1, 200), 1)]);
        let mut asked = Vec::new();
        for _ in 0..4 {
            let route = router.locate(Key(5)).expect("the route is known");
            let target = route.target(|_| false).expect("there are voters");
            asked.push(target.0);
            router.record_failure(Key(5), target);
        }
        assert_eq!(asked, [1, 2, 3, 1]);
        let route = router.locate(Key(5)).expect("the route is known");
        assert_eq!(route.target(|node| node == NodeId(2)), Some(NodeId(3)));
        assert_eq!(
            route.target(|_| true),
            Some(NodeId(2)),
            "if all are silent, the first one is asked"
        );
    }

    #[test]
    fn a_route_is_exhausted_after_as_many_failures_as_it_has_voters() {
        let mut router = Router::default();
        router.repair(&[located(1, (1, 200), 1)]);
        let exhausted = |router: &Router| router.locate(Key(5)).is_some_and(Route::is_exhausted);
        // A hint to another leader is not a success.
        for node in [1, 2] {
            router.record_failure(Key(5), NodeId(node));
            router.set_leader(Key(5), NodeId(1));
            assert!(!exhausted(&router));
        }
        router.record_failure(Key(5), NodeId(1));
        assert!(exhausted(&router));
        router.reset_failures(Key(5));
        assert!(!exhausted(&router));
    }
}
