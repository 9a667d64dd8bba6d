//! The simulated cluster: nodes, network, placement and clients, and the commands that change it.
//!
//! `apply` checks each command first. A refused command changes nothing. The fault commands are in
//! `faults`. `simulation` owns the cluster and records the commands. This module must not know
//! phases or views.

mod command_results;
mod connections;
mod faults;
mod given_rows;
mod misplaced;
mod operator;
mod replica_logs;
mod tap;
mod wrong_disks;

pub use command_results::CommandResult;
pub(crate) use replica_logs::{log_of, voter_sets};
pub(crate) use wrong_disks::copy_of;

use std::cell::{Cell, Ref, RefCell};
use std::rc::Rc;
use std::time::Duration;

use crate::command::Command;
use crate::error::{CommandError, Error};
use crate::fault::ActiveFaults;
use crate::medium::SimulatedMedium;
use crate::options::Options;
use connections::Connections;
use shardscope_core::client::{Client, ClientTask};
use shardscope_core::event::Origin;
use shardscope_core::id::{ClientId, NodeId, ReplicaId, ShardId};
use shardscope_core::key::{Descriptor, Key};
use shardscope_core::message::{Message, ShardLocation};
use shardscope_core::network::{Dispatcher, Envelope, Network};
use shardscope_core::node::{Node, NodeOptions, NodeStatus, status};
use shardscope_core::operation::Operation;
use shardscope_core::placement::{self, Layout, OperatorRequest, Placement, PlacementDisk};
use shardscope_core::plant::Planted;
use shardscope_core::probe::Probe;
use shardscope_core::raft::bootstrap;
use shardscope_core::raft::config::raft_config;
use shardscope_core::raft::row_facts::RowFacts;
use shardscope_core::raft::types::NodeDisk;
use shardscope_core::replica::ReplicaStatus;
use shardscope_core::runtime::{Owner, Runtime};
use shardscope_core::trace::Trace;
use shardscope_core::traffic::{MessageKind, Traffic};
use shardscope_core::wire::SimulatedWire;
use tap::{Tap, Tapped};

/// The simulated cluster.
pub(crate) struct Cluster {
    pub(crate) options: Options,
    pub(crate) runtime: Runtime,
    pub(crate) trace: Trace,
    pub(crate) probe: Probe,
    pub(crate) tap: Tap,
    network: Network<Message>,
    pub(crate) wire: SimulatedWire<Message>,
    pub(crate) nodes: Vec<Node>,
    /// The media of the nodes' disks, in the same order.
    media: Vec<SimulatedMedium>,
    pub(crate) clients: Vec<Client>,
    /// The client that gets the requests of commands.
    pub(crate) chosen_client: Cell<ClientId>,
    pub(crate) placement: Placement,
    /// The shards at the start. No event describes them.
    pub(crate) first_shards: Vec<Descriptor>,
    disks: wrong_disks::Disks,
    connections: Rc<Connections>,
    pub(crate) operator: operator::Operator,
    /// The active faults, up to the event with the number `faults_seen`.
    faults: RefCell<ActiveFaults>,
    faults_seen: Cell<u64>,
    /// The faults of replicas whose nodes are still starting.
    postponed_faults: RefCell<Vec<(NodeId, Command)>>,
}

impl Cluster {
    /// Creates a cluster: formats the disks with the initial shards and starts the nodes. Clients
    /// are idle. With `checked`, the probe collects facts for the checkers.
    pub(crate) fn new(options: &Options, checked: bool) -> Result<Self, Error> {
        options.validate()?;
        let config = raft_config(&options.raft()).map_err(Error::Options)?;
        let runtime = Runtime::new(options.seed, options.wake_order);
        runtime.set_extension(Rc::new(Planted::new(options.plant)));
        let trace = Trace::observed();
        let probe = if checked { Probe::attached_to(&trace) } else { Probe::default() };
        let capacity = options.node_capacity;
        let (timeouts, sleep_after) = (options.timeouts(), options.sleep_after());
        let node_options = NodeOptions { raft: config, capacity, timeouts, sleep_after };
        let (first, tap) = (first_shards(options), Tap::default());
        let outer = runtime.clone();
        Ok(outer.enter(Owner::WORLD, || {
            let (wire, network) = connect(&runtime, &trace, &tap, options);
            let node = |n: u16| {
                let (disk, medium) =
                    prepare_machine(NodeId(n), &runtime, (&probe, &tap), options, &first);
                let observers = (trace.clone(), probe.clone());
                let (runtime, network) = (runtime.clone(), network.clone());
                (
                    Node::new(NodeId(n), runtime, network, disk, observers, node_options.clone()),
                    medium,
                )
            };
            let (nodes, media): (Vec<Node>, Vec<_>) = (1..=options.nodes).map(node).unzip();
            for node in &nodes {
                let leads = |shard| {
                    first.iter().any(|l| l.descriptor.shard == shard && l.leader == Some(node.id()))
                };
                node.set_node_count(options.nodes);
                if options.paper_rules {
                    node.keep_leaders();
                }
                node.start(Origin::Bootstrap, leads);
            }
            let client = |c| {
                let load = options.load_of(ClientId(c));
                let (runtime, network, trace) = (runtime.clone(), network.clone(), trace.clone());
                Client::new(ClientId(c), runtime, network, trace, load, &first)
            };
            let clients: Vec<Client> = (1..=options.clients.into()).map(client).collect();
            let pattern = options.key_pattern;
            clients.iter().for_each(|client| client.set_key_pattern(pattern));
            let (placement, disk) = start_placement(&runtime, &network, &trace, options, &first);
            let connections = Rc::new(Connections::new(nodes.clone(), placement.clone()));
            let gate = Rc::clone(&connections);
            wire.set_gate(move |from, to| gate.admit(from, to));
            Self {
                options: options.clone(),
                runtime,
                trace,
                probe,
                tap,
                network,
                wire,
                nodes,
                media,
                clients,
                chosen_client: Cell::new(ClientId(1)),
                placement,
                first_shards: first.into_iter().map(|it| it.descriptor).collect(),
                disks: wrong_disks::Disks::new(disk),
                connections,
                operator: Default::default(),
                faults: RefCell::new(ActiveFaults::new(options.flush_latency_ns)),
                faults_seen: Cell::new(0),
                postponed_faults: RefCell::default(),
            }
        }))
    }

    /// Executes a command, or refuses it and changes nothing. The scenario handles phase commands.
    pub(crate) fn apply(&self, command: &Command) -> Result<(), CommandError> {
        let request = |request| self.request(request, Some(command)).map(drop);
        match *command {
            Command::NextPhase | Command::Phase { .. } => {
                Err(CommandError::NotNow("phases are run by the scenario".into()))
            }
            Command::Split { shard, key } => request(OperatorRequest::Split(shard, key)),
            Command::Merge { shard, with } => request(OperatorRequest::Merge(
                [shard, with],
                self.key_count(shard) + self.key_count(with),
            )),
            Command::Drain { node } => request(OperatorRequest::Drain(node)),
            Command::Undrain { node } => request(OperatorRequest::Undrain(node)),
            Command::TransferLeader { shard, node } => {
                request(OperatorRequest::Transfer(shard, node))
            }
            Command::Move { shard, ref voters, ref learners } => {
                let layout = Layout { voters: voters.clone(), learners: learners.clone() };
                request(OperatorRequest::Move(shard, layout))
            }
            Command::Scan { start, end } => self.scan(start, end),
            Command::Client { number } => self.choose_client(ClientId(number)),
            Command::Load { on } => {
                self.set_load(on);
                Ok(())
            }
            Command::Luck { salt } => {
                self.runtime.reseed(salt);
                Ok(())
            }
            Command::Title { .. } | Command::Say { .. } | Command::Mark => command.check_text(),
            _ => match command.operation() {
                Some((key, operation)) => self.submit_operation(key, operation),
                None => self.inject(command),
            },
        }
    }

    /// Reads a message, unless it has arrived or is lost.
    pub(crate) fn read_message<T>(
        &self,
        id: u64,
        read: impl FnOnce(&Envelope<Message>) -> Option<T>,
    ) -> Option<T> {
        self.wire.in_flight(|mut all| read((&mut all).find(|(it, _)| it.id == id)?.0))
    }

    pub(crate) fn has_stuck_snapshot(&self, node: NodeId, shard: ShardId) -> bool {
        self.node(node).is_ok_and(|node| node.has_stuck_snapshot(shard))
    }

    /// The medium of a node's disk.
    pub(crate) fn medium(&self, node: &Node) -> &SimulatedMedium {
        &self.media[usize::from(node.id().0) - 1]
    }

    /// The active faults.
    pub(crate) fn faults(&self) -> Ref<'_, ActiveFaults> {
        self.follow_faults();
        self.faults.borrow()
    }

    /// Reads the faults among the new events. The trace drops old events, so this must be called after each step.
    pub(crate) fn follow_faults(&self) {
        let seen = self.faults_seen.replace(self.trace.seq());
        if seen < self.trace.seq() {
            let mut faults = self.faults.borrow_mut();
            self.trace.for_each_since(seen, |event| _ = faults.note(event));
        }
    }

    pub(crate) fn node(&self, id: NodeId) -> Result<&Node, CommandError> {
        let found = self.nodes.iter().find(|n| n.id() == id);
        found.ok_or(CommandError::NoSuchNode(id, NodeId(self.options.nodes)))
    }

    fn running_node(&self, id: NodeId) -> Result<&Node, CommandError> {
        let node = self.node(id)?;
        if node.status() == NodeStatus::Up { Ok(node) } else { Err(CommandError::NotUp(id)) }
    }

    fn scan(&self, start: Key, end: Key) -> Result<(), CommandError> {
        if end <= start {
            return Err(CommandError::ScanBackwards { start, end });
        }
        let (last, space) = (Key(end.0 - 1), self.options.key_space());
        if !space.contains(last) {
            return Err(CommandError::KeyOutside(last, space));
        }
        self.submit_operation(start, Operation::Scan { end })
    }

    fn choose_client(&self, client: ClientId) -> Result<(), CommandError> {
        if !(1..=self.options.clients.into()).contains(&client.0) {
            let (number, count) = (client.0, self.options.clients);
            let text =
                format!("there is no client {number}: raise the option clients, which is {count}");
            return Err(CommandError::NotNow(text));
        }
        self.chosen_client.set(client);
        Ok(())
    }

    fn submit_operation(&self, key: Key, operation: Operation) -> Result<(), CommandError> {
        let space = self.options.key_space();
        if !space.contains(key) {
            return Err(CommandError::KeyOutside(key, space));
        }
        let Some(client) = self.clients.get(self.chosen_client.get().position()) else {
            return Err(CommandError::NotNow("this run has no client".into()));
        };
        if client.enqueue([ClientTask::exactly(key, operation)]) {
            Ok(())
        } else {
            Err(CommandError::NotNow("the client's queue is full: wait until it is shorter".into()))
        }
    }

    /// Starts or stops the clients' background load.
    pub(crate) fn set_load(&self, on: bool) {
        self.clients.iter().for_each(|client| client.set_background_load(on));
    }

    /// Makes the clients write every key once. Each client writes an equal share.
    pub(crate) fn write_all_keys(&self) {
        let space = self.options.key_space();
        let clients = self.clients.len() as u64;
        for (i, client) in (0..).zip(&self.clients) {
            let keys = (space.start.0..space.end.0).filter(|k| k % clients == i);
            client.enqueue(keys.map(|k| ClientTask::put_unique(Key(k))));
        }
    }

    /// All live replicas on nodes that are not down, by node, then shard.
    pub(crate) fn replicas(&self) -> Vec<ReplicaStatus> {
        self.nodes.iter().flat_map(Node::replica_statuses).collect()
    }

    /// Whether a node runs.
    pub(crate) fn is_up(&self, node: NodeId) -> bool {
        self.node(node).is_ok_and(|n| n.status() == NodeStatus::Up)
    }

    /// The replica of a shard on a node that runs.
    pub(crate) fn running_replica(&self, node: NodeId, shard: ShardId) -> Option<ReplicaStatus> {
        self.running_node(node).ok()?.replica_status(shard)
    }

    /// How long a replica waits, once its leader's lease has ended, before it campaigns.
    pub(crate) fn drawn_timeout_ms(&self, node: NodeId, replica: ReplicaId) -> Option<u64> {
        let owner = Owner { node: node.0, scope: replica.0 };
        self.runtime.drawn_timeout_ms(owner, self.options.election_timeout_ms)
    }

    /// Two nodes are connected unless all traffic between them is cut, in both directions.
    pub(crate) fn connected_groups(&self) -> Vec<Vec<u16>> {
        let mut cuts = self.wire.link_views();
        cuts.retain(|link| link.cut && link.shard.is_none() && link.kind.is_none());
        let is_cut = |from, to| cuts.iter().any(|link| (link.from, link.to) == (from, to));
        let mut rest: Vec<u16> = self.nodes.iter().map(|node| node.id().0).collect();
        let mut groups = Vec::new();
        while !rest.is_empty() {
            let mut group = vec![rest.remove(0)];
            while let Some(at) =
                rest.iter().position(|a| group.iter().any(|b| !(is_cut(*a, *b) && is_cut(*b, *a))))
            {
                let node = rest.remove(at);
                group.insert(group.partition_point(|other| *other < node), node);
            }
            groups.push(group);
        }
        groups
    }

    /// Whether a node can receive, store and apply the entries of a shard that another one sends.
    pub(crate) fn can_replicate(&self, shard: ShardId, from: NodeId, to: NodeId) -> bool {
        let entries = Traffic::between(from, to).of_shard(shard).of_kind(MessageKind::Append);
        self.wire.passes(&entries)
            && self.faults().replica_health(to, shard).can_apply()
            && self.running_replica(to, shard).is_some()
    }

    /// How many nodes a leader can give its entries to, including its own.
    pub(crate) fn reached_by(&self, leader: NodeId, shard: ShardId) -> usize {
        let nodes = self.nodes.iter().map(Node::id);
        nodes.filter(|it| *it == leader || self.can_replicate(shard, leader, *it)).count()
    }

    /// The leader of a shard. If several nodes believe that they lead, the one with the highest
    /// term.
    pub(crate) fn leader_among(
        &self,
        replicas: &[ReplicaStatus],
        shard: ShardId,
    ) -> Option<NodeId> {
        let replicas = replicas.iter().map(|r| (r.address, r.raft.as_ref()));
        status::leader(replicas, shard, |node| self.is_up(node))
    }

    /// All shards, each with the newest descriptor that any replica has applied, sorted by range.
    pub(crate) fn shards(&self) -> Vec<Descriptor> {
        let starting =
            self.nodes.iter().filter(|it| it.is_checking_disk()).flat_map(Node::stored_replicas);
        status::shards(self.replicas().into_iter().chain(starting).filter_map(|r| r.descriptor))
    }

    fn unabsorbed_shards(&self) -> impl Iterator<Item = Descriptor> {
        self.shards().into_iter().filter(|d| !self.placement.is_absorbed(d.shard))
    }

    pub(crate) fn shard(&self, shard: ShardId) -> Result<Descriptor, CommandError> {
        self.unabsorbed_shards().find(|d| d.shard == shard).ok_or_else(|| self.no_such_shard(shard))
    }

    fn no_such_shard(&self, shard: ShardId) -> CommandError {
        let names: Vec<_> = self.unabsorbed_shards().map(|d| d.shard.to_string()).collect();
        CommandError::NoSuchShard(shard, names.join(", "))
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        // Tasks and messages hold handles on the cluster, which would keep it alive.
        self.runtime.shutdown();
        self.network.shutdown();
        self.wire.shutdown();
    }
}

/// Sets the clock of a node, and formats its disk.
fn prepare_machine(
    id: NodeId,
    runtime: &Runtime,
    (probe, tap): (&Probe, &Tap),
    options: &Options,
    shards: &[ShardLocation],
) -> (NodeDisk, SimulatedMedium) {
    let spread = options.clock_offset_ns;
    let drawn = runtime.rng("clock", &[id.0.into()]).below(2 * spread + 1);
    runtime.set_clock(id.0, drawn.cast_signed() - spread.cast_signed(), 0);
    let latency = Duration::from_nanos(options.flush_latency_ns);
    let medium = SimulatedMedium::new(runtime.clone(), Owner { node: id.0, scope: 0 }, latency);
    let disk = NodeDisk::with_medium(Rc::new(Tapped(medium.clone(), tap.clone())));
    if probe.is_on() {
        disk.set_observer(Rc::new(RowFacts::new(id, probe.clone())));
    }
    let shards = shards.iter().map(|it| &it.descriptor);
    let mut rows = bootstrap::first_rows(id, shards, options.starts_asleep());
    given_rows::put(&mut rows, id, options);
    disk.format(rows);
    (disk, medium)
}

/// Creates the simulated wire and the network on top of it.
fn connect(
    runtime: &Runtime,
    trace: &Trace,
    tap: &Tap,
    options: &Options,
) -> (SimulatedWire<Message>, Network<Message>) {
    let dispatcher = Rc::new(Dispatcher::default());
    #[cfg(feature = "plants")]
    if options.plant == Some(shardscope_core::plant::Plant::ReplyToWrongCall) {
        dispatcher.mix_up_replies();
    }
    let (runtime, trace) = (runtime.clone(), trace.clone());
    let wire = SimulatedWire::new(runtime, trace, options.links(), Rc::clone(&dispatcher));
    wire.set_sites(options.node_sites());
    (wire.clone(), Network::new(Rc::new(Tapped(wire, tap.clone())), dispatcher))
}

fn start_placement(
    runtime: &Runtime,
    network: &Network<Message>,
    trace: &Trace,
    options: &Options,
    shards: &[ShardLocation],
) -> (Placement, PlacementDisk) {
    let next_replica = u64::from(options.initial_shards) * u64::from(options.voters) + 1;
    let latency = Duration::from_nanos(options.flush_latency_ns);
    let medium = SimulatedMedium::new(runtime.clone(), placement::OWNER, latency);
    let disk = PlacementDisk::with_medium(Rc::new(medium));
    let placement = Placement::new(
        runtime.clone(),
        network.clone(),
        trace.clone(),
        disk.clone(),
        shards,
        next_replica,
    );
    placement.set_node_count(options.nodes);
    placement.set_policy(options.placement_policy());
    placement.set_sites(options.nodes_by_site());
    placement.set_auto_merge(options.merge_after());
    placement.set_shard_keys_max(Some(options.shard_keys_max).filter(|keys| *keys > 0));
    (placement, disk)
}

/// The initial shards, with leaders spread over the nodes.
fn first_shards(options: &Options) -> Vec<ShardLocation> {
    let space = options.key_space();
    let shards = bootstrap::first_shards(options.initial_shards, options.voters, space);
    let located = |descriptor| {
        let leader = bootstrap::first_leader(&descriptor)
            .map(|m| m.node)
            .filter(|_| options.given.is_empty());
        ShardLocation { descriptor, leader }
    };
    shards.into_iter().map(located).collect()
}
