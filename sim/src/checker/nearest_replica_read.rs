//! T10, clients read from near replicas: if clients may read from any replica, and the leader of a shard and most
//! voters are in the site of a client, the client soon stops reading from the other site (tidb#45297).
//!
//! If most voters are in the remote site, the leader must contact that site before it answers, so a read takes about
//! the same time wherever the client sends it.
//!
//! After a move, a client must find the near replicas within 8 s or eight reads, whichever takes longer. It still sends
//! occasional reads to a far replica that it has used, to measure it again. Nothing is checked while a node is sick.

use std::time::Duration;

use litemap::LiteMap;

use super::disks::Disks;
use super::{Property, PropertyInfo, Topic};
use crate::options::Options;
use shardscope_core::event::{Event, EventKind, Role};
use shardscope_core::id::{ClientId, NodeId, ShardId};
use shardscope_core::operation::ReadFrom;
use shardscope_core::probe::Fact;
use shardscope_core::runtime::Time;
use shardscope_core::traffic::{Endpoint, MessageKind};

/// How long a client may keep reading from the remote site after a change.
const BOUND: Duration = Duration::from_secs(8);
/// How many reads it may send there meanwhile. It needs a few to learn of the change, and to measure distances.
const READS_MAX: u32 = 8;
/// A site counts as remote if its latency exceeds that of the slowest local link by this factor.
const FAR: u64 = 3;

/// The checker for `T10`.
pub(crate) struct NearestReplicaRead {
    /// The site of each node; `None` if the options do not make it slow to read in another one.
    sites: Option<Vec<(NodeId, u16)>>,
    client_homes: Vec<NodeId>,
    leaders: LiteMap<ShardId, NodeId>,
    voters: LiteMap<ShardId, Vec<NodeId>>,
    /// For each client and shard: when its run of remote reads began, and how many reads it has.
    distant: LiteMap<(ClientId, ShardId), (Time, u32)>,
    /// Whether a node is sick. Clients may then avoid near nodes.
    has_sick_node: bool,
}

impl NearestReplicaRead {
    pub(crate) fn new(options: &Options) -> Self {
        let near_ns = options.link_latency_ns.1 + options.link_jitter_ns;
        let is_slow = options.far_latency_ns > near_ns * FAR && options.node_capacity == 0;
        let matters = options.read_from == ReadFrom::Nearest && is_slow;
        Self {
            sites: matters.then(|| options.node_sites()),
            client_homes: options.client_homes.clone(),
            leaders: LiteMap::new(),
            voters: LiteMap::new(),
            distant: LiteMap::new(),
            has_sick_node: false,
        }
    }

    fn check_read(
        &mut self,
        (client, shard): (ClientId, ShardId),
        asked: NodeId,
        now: Time,
        compared: &mut u64,
    ) -> Result<(), String> {
        let Some(sites) = &self.sites else { return Ok(()) };
        let site_of = |node: &NodeId| sites.iter().find(|it| it.0 == *node).map_or(1, |it| it.1);
        let own_site = self.client_homes.get(client.position()).map_or(1, site_of);
        let is_distant = |node: &NodeId| site_of(node) != own_site;
        let is_leader_near = self.leaders.get(&shard).is_some_and(|node| !is_distant(node));
        let is_quorum_near = self.voters.get(&shard).is_some_and(|voters| {
            voters.iter().filter(|node| !is_distant(node)).count() * 2 > voters.len()
        });
        let is_fast_here = is_leader_near && is_quorum_near && !self.has_sick_node;
        if !is_distant(&asked) || !is_fast_here {
            *compared += u64::from(self.distant.remove(&(client, shard)).is_some());
            return Ok(());
        }
        let (since, reads) = self.distant.entry((client, shard)).or_insert((now, 0));
        *reads += 1;
        if *reads <= READS_MAX || now.since(*since) <= BOUND {
            return Ok(());
        }
        self.distant.remove(&(client, shard));
        Err(format!(
            "{client} has read {shard} only from other sites for {} s, although its leader and most voters are near",
            BOUND.as_secs()
        ))
    }
}

impl Property for NearestReplicaRead {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "T10",
            name: "clients read from near replicas",
            topics: &[Topic::MessageSent, Topic::OtherEvent, Topic::ClusterState],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        match event.kind {
            EventKind::MessageSent {
                kind: MessageKind::Read,
                reply: false,
                shard: Some(shard),
                from: Endpoint::Client(client),
                to: Endpoint::Node(node),
                ..
            } => return self.check_read((client, shard), node, event.time, compared),
            EventKind::RoleChanged { node, shard, role: Role::Leader, .. } => {
                self.leaders.insert(shard, node);
                self.distant.clear();
            }
            _ => {}
        }
        Ok(())
    }

    fn check_fact(&mut self, fact: &Fact, _: &Disks, _: &mut u64) -> Result<(), String> {
        if let Fact::ClusterState(state) = fact {
            self.has_sick_node = !state.sick.is_empty();
            self.voters.clear();
            for shard in &state.shards {
                let voters = shard.members.iter().filter(|member| member.voter);
                self.voters.insert(shard.shard, voters.map(|member| member.node).collect());
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, cluster_state, role};
    use super::*;

    fn read(node: u16) -> EventKind {
        let (from, to) = (Endpoint::Client(ClientId(1)), Endpoint::Node(NodeId(node)));
        let (kind, shard) = (MessageKind::Read, Some(ShardId(1)));
        EventKind::MessageSent { id: 1, kind, reply: false, shard, from, to, bytes: 48 }
    }

    /// `n4` leads shard_a, which is on `n1` to `n3`.
    fn new_checker(far_nodes: &[u16]) -> CheckerTest<NearestReplicaRead> {
        let options = Options {
            read_from: ReadFrom::Nearest,
            far_nodes: far_nodes.iter().copied().map(NodeId).collect(),
            far_latency_ns: 40_000_000,
            node_capacity: 0,
            ..Options::default()
        };
        let mut checker = CheckerTest::new(NearestReplicaRead::new(&options));
        checker.accepts(role((4, 1, 4), Role::Leader, 6));
        checker.accepts_fact(&cluster_state(0, &[], |_| ()));
        checker
    }

    #[test]
    fn a_client_must_not_go_on_to_read_from_afar() {
        let mut checker = new_checker(&[1]);
        for seconds in 0..9 {
            checker.at(seconds * 1_000_000);
            checker.accepts(read(1));
        }
        checker.accepts(read(4));
        assert_eq!(checker.compared, 1);
        for seconds in 10..19 {
            checker.at(seconds * 1_000_000);
            checker.accepts(read(1));
        }
        checker.at(19_000_000);
        checker.rejects(read(1), "c1 has read shard_a only from other sites for 8 s");
    }

    #[test]
    fn it_may_while_the_leader_is_there_or_a_node_is_sick() {
        let mut checker = new_checker(&[1]);
        checker.accepts_fact(&cluster_state(0, &[5], |_| ()));
        for seconds in 0..100 {
            checker.at(seconds * 1_000_000);
            checker.accepts(read(1));
        }
        checker.accepts_fact(&cluster_state(100, &[], |_| ()));
        checker.accepts(role((1, 1, 1), Role::Leader, 7));
        for seconds in 100..200 {
            checker.at(seconds * 1_000_000);
            checker.accepts(read(1));
        }
    }
    #[test]
    fn it_may_while_most_voters_are_there() {
        let mut checker = new_checker(&[1, 2]);
        for seconds in 0..100 {
            checker.at(seconds * 1_000_000);
            checker.accepts(read(1));
        }
    }
}
