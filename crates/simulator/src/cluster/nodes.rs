//! How a node starts, answers other nodes, and stops.

use std::future::poll_fn;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use shardscope_runtime::event::{EventKind, Origin};
use shardscope_runtime::id::{NodeId, ReplicaAddress};
use shardscope_runtime::key::Epoch;
use shardscope_runtime::network::{Envelope, ReplyTo};
use shardscope_runtime::runtime::Owner;
use shardscope_runtime::traffic::Endpoint;

use super::{Group, POLL_INTERVAL};
use crate::application::{NodeStart, Program, TestOption};
use crate::message::{Message, Replica};
use crate::problem::Problem;
use crate::rule::{Call, Rule};
use crate::situation::Situation;
use crate::system::{in_block_on, run_program};

/// How long a node is down if it restarts by itself.
const DOWN: Duration = Duration::from_millis(100);
/// How long it is down after its start or its server has returned an error.
const DOWN_AFTER_EXIT: Duration = Duration::from_secs(1);

impl Group {
    pub(super) fn start_node(&self, node: u16) {
        let state = self.node(node);
        if state.is_up.replace(true) {
            return;
        }
        let origin = match state.has_started() {
            true => Origin::Restart,
            false if node <= self.setup().member_count() => Origin::Bootstrap,
            false => Origin::Message,
        };
        state.starts.update(|starts| starts + 1);
        let ReplicaAddress { node: id, shard, replica } = state.stores.address();
        let (range, epoch) = (None, Epoch::default());
        let trace = &self.observer().trace;
        let replicas = u32::from(origin == Origin::Restart);
        trace.record(EventKind::NodeStarted { node: id, replicas });
        trace.record(EventKind::ReplicaStarted { node: id, shard, replica, origin, range, epoch });
        self.0.sockets.iter().for_each(|sockets| sockets.tcp.power_on(node));
        self.0.processes.start(node, Some(Arc::clone(&state.stores.host)));
        let group = self.clone();
        self.runtime().spawn(state.stores.owner(), async move {
            let problem = group.run_node(node, origin).await;
            let host = &group.node(node).stores.host;
            // OpenRaft reads and writes the file of a snapshot itself.
            if !host.is_stopping() && !host.files.has_failed() {
                group.observer().report(Rule::RaftError, format!("OpenRaft {problem}"));
            }
            host.files.crash();
        });
    }

    /// Opens the stores, starts Raft, and records its role changes. Returns why it stopped.
    async fn run_node(&self, node: u16, origin: Origin) -> String {
        let (state, from) = (self.node(node), Endpoint::Node(NodeId(node)));
        let group = self.clone();
        let start = NodeStart {
            stores: Rc::clone(&state.stores),
            restart: (origin == Origin::Restart).then(|| state.stores.begin_restart()),
            port: self.port(from),
            links: self.links(from),
            calls: self.0.sockets.as_ref().map(|sockets| Rc::clone(&sockets.calls)),
            spawn: Rc::new(move |call, program| group.spawn_program(node, call, program)),
        };
        let raft = match self.instance().start(start).await {
            Ok(raft) => raft,
            Err(error) => return format!("did not start on n{node}: {error}"),
        };
        state.replica.replace(Some(Rc::clone(&raft)));
        state.has_had_replica.set(true);
        self.serve(node, Rc::clone(&raft));
        // This has no effect after a restart, unless the node crashed before it was initialized.
        match (
            node == 1 && !self.setup().bounds.has_own_bootstrap,
            self.setup().has(TestOption::WholeNodes),
        ) {
            (false, _) => {}
            (true, false) => raft.initialize(self.setup().member_count()).await,
            (true, true) => {
                let initialize = self.clone().initialize_whole_nodes(Rc::clone(&raft));
                self.runtime().spawn(state.stores.owner(), initialize);
            }
        }
        let mut last = None;
        let mut record_role = || {
            let status = raft.status();
            let now = status.role.map(|role| (role, status.vote.number));
            // Right after the start, OpenRaft reports term 0 until it has read the vote.
            let known = now.filter(|(_, term)| *term >= state.stores.term());
            if let Some((role, term)) = known.filter(|now| last != Some(*now)) {
                last = now;
                let ReplicaAddress { node, shard, replica } = state.stores.address();
                self.observer().trace.record(EventKind::RoleChanged {
                    node,
                    shard,
                    replica,
                    role,
                    term,
                });
            }
        };
        let error = raft.watch(&mut record_role).await;
        format!("stopped on n{node}: {}", error.as_deref().unwrap_or("it gave no reason"))
    }

    /// The id of a whole node is known only once it has started.
    async fn initialize_whole_nodes(self, raft: Rc<dyn Replica>) {
        let count = self.setup().member_count();
        while !(1..=count).all(|node| self.node(node).has_had_replica.get()) {
            self.sleep(POLL_INTERVAL).await;
        }
        raft.initialize(count).await;
    }

    pub(crate) fn is_program_async(&self) -> bool {
        self.0.is_program_async.get()
    }

    fn spawn_program(&self, node: u16, call: Call<'static>, mut program: Program) {
        let group = self.clone();
        let run = Box::pin(async move {
            let is_async = &group.0.is_program_async;
            let program = poll_fn(|task| {
                let mut poll = || program.as_mut().poll(task);
                let poll = if is_async.get() { in_block_on(poll) } else { poll() };
                is_async.update(|is_async| is_async || poll.is_pending());
                poll
            });
            match program.await {
                Ok(_kept) => std::future::pending().await,
                Err(error) => group.exit_node(node, call, error),
            }
        });
        self.runtime().spawn(self.node(node).stores.owner(), run_program(run));
    }

    /// Answers the requests of other nodes.
    fn serve(&self, node: u16, raft: Rc<dyn Replica>) {
        let (network, runtime) = (self.0.network.clone(), self.runtime().clone());
        let handler = move |envelope: Envelope<Message>| {
            let (raft, network) = (Rc::clone(&raft), network.clone());
            runtime.spawn(Owner { node, scope: 0 }, async move {
                let to = ReplyTo::from(&envelope);
                if let Some(reply) = envelope.payload.answer(raft).await {
                    network.reply(&to, reply);
                }
            });
        };
        self.0.network.attach(Endpoint::Node(NodeId(node)), Rc::new(handler));
    }

    pub(super) fn stop_node(&self, node: u16) {
        let (state, runtime) = (self.node(node), self.runtime());
        if !state.is_up.replace(false) {
            return;
        }
        let (stores, files) = (&state.stores, &state.stores.host.files);
        stores.report_panic(self.setup().has(TestOption::WholeNodes));
        if self.nodes().all(|(_, other)| !other.is_up.get()) {
            self.0.call_faults.reach(Situation::Blackout);
        }
        state.is_paused.set(false);
        stores.crash();
        files.crash();
        if let Some(sockets) = &self.0.sockets {
            // A process that exits leaves its kernel running.
            sockets
                .tcp
                .crash(node, self.setup().power_loss.is_some() && !sockets.has_just_exited(node));
        }
        // Stores with files must release their locks, so their destructors run. What they write is rolled back.
        stores.crashed.is_crashing.set(!files.exist());
        let drop_rest = || {
            self.0.network.detach(Endpoint::Node(NodeId(node)));
            state.replica.take();
            runtime.kill_node(node);
        };
        runtime.enter(stores.owner(), || self.processes().end(node, drop_rest));
        // Destructors may have spawned tasks.
        runtime.kill_node(node);
        runtime.resume_node(node);
        stores.crashed.is_crashing.set(false);
        files.restore();
        self.observer().trace.record(EventKind::NodeCrashed { node: NodeId(node), unflushed: 0 });
    }

    /// Runs everything that is ready at this instant. A node that crashes or panics meanwhile stops, and restarts after
    /// a short delay.
    pub(crate) fn settle(&self) {
        loop {
            self.processes().settle();
            if let Some((node, limit)) = self.processes().take_limit() {
                self.observer().record.report(Problem::of_limit(self.runtime().now(), node, limit));
            }
            self.check_sockets();
            let is_stopping = |(_, state): &(u16, &super::Node)| state.stores.host.is_stopping();
            let Some((node, _)) = self.nodes().find(is_stopping) else { return };
            self.stop_node(node);
            let (group, runtime) = (self.clone(), self.runtime());
            let has_exited = self.0.sockets.as_ref().is_some_and(|own| own.has_just_exited(node));
            let down = if has_exited { DOWN_AFTER_EXIT } else { DOWN };
            runtime.at(runtime.now() + down, Owner::WORLD, move || group.start_node(node));
        }
    }
}
