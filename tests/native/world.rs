//! A simulated cluster for scenario tests: submits commands, waits for events, and checks the result.

use std::time::Duration;

use shardscope_sim::view::{MessageView, ReplicaView, RoleView};
use shardscope_sim::{
    Answer, Budget, Command, Condition, Event, EventKind, Key, MessageKind, NodeId,
    OperationOutcome, Options, Role, ShardId, Simulation, Traffic,
};

pub(crate) const A: ShardId = ShardId(1);
pub(crate) const B: ShardId = ShardId(2);
pub(crate) const C: ShardId = ShardId(3);
pub(crate) const N1: NodeId = NodeId(1);
pub(crate) const N2: NodeId = NodeId(2);
pub(crate) const N3: NodeId = NodeId(3);
pub(crate) const N4: NodeId = NodeId(4);
pub(crate) const N5: NodeId = NodeId(5);
pub(crate) const NODES: [NodeId; 5] = [N1, N2, N3, N4, N5];

/// Much longer than anything that these tests wait for.
const LIMIT: Duration = Duration::from_secs(60);
/// Many more steps than anything that these tests wait for.
const STEPS_MAX: usize = 100_000;

/// A simulated cluster with its events.
pub(crate) struct World {
    pub(crate) sim: Simulation,
    events: Vec<Event>,
    /// Index of the first event after the last command, or after the last event that a test waited for.
    cursor: usize,
}

impl World {
    /// Five nodes. `shard_a` has the keys 1 to 200 and is on `n1` (leader), `n2` and `n3`. All keys have a value.
    /// The clients are idle.
    pub(crate) fn idle() -> Self {
        let mut world = Self::under_load(&Options::seeded(7));
        world.submit(Command::Load { on: false });
        world.advance_ms(100);
        world
    }

    /// The same with other options, while clients read and write.
    pub(crate) fn under_load(options: &Options) -> Self {
        let mut world = Self::new(options);
        world.submit(Command::NextPhase);
        world.sim.run_until(Condition::Phase(1), LIMIT).expect("every key is written");
        world.read_events();
        assert_eq!(world.leader(A), Some(N1));
        world
    }

    /// A cluster that has just started.
    pub(crate) fn new(options: &Options) -> Self {
        let sim = Simulation::new(options).expect("the options are within their limits");
        Self { sim, events: Vec::new(), cursor: 0 }
    }

    /// Like [`idle`](Self::idle), but `shard_b` has the keys from 101.
    pub(crate) fn idle_and_split() -> Self {
        let mut world = Self::idle();
        world.split(A, 101);
        world.settle();
        world
    }

    /// Submits a command that must be accepted.
    pub(crate) fn submit(&mut self, command: Command) {
        let name = format!("{command:?}");
        self.cursor = self.events.len();
        self.sim.submit(command).unwrap_or_else(|e| panic!("{name}: {e}"));
        self.read_events();
    }

    pub(crate) fn split(&mut self, shard: ShardId, key: u64) {
        self.submit(Command::Split { shard, key: Key(key) });
    }

    /// Splits a shard as soon as placement has no other work for it.
    pub(crate) fn split_when_settled(&mut self, shard: ShardId, key: u64) {
        let command = Command::Split { shard, key: Key(key) };
        for _ in 0..STEPS_MAX {
            if self.sim.submit(command.clone()).is_ok() {
                return self.read_events();
            }
            self.step();
        }
        panic!("{shard} does not settle: {}", self.sim.view().placement_note);
    }

    pub(crate) fn move_to(&mut self, shard: ShardId, voters: &[NodeId], learners: &[NodeId]) {
        let (voters, learners) = (voters.to_vec(), learners.to_vec());
        self.submit(Command::Move { shard, voters, learners });
    }

    pub(crate) fn crash(&mut self, node: NodeId) {
        self.submit(Command::Crash { node });
    }

    pub(crate) fn restart(&mut self, node: NodeId) {
        self.submit(Command::Restart { node });
    }

    /// Triggers `node`'s election timeout until it leads. The other replicas refuse to vote until the old leader's
    /// lease has expired. If there is no leader and the node's log is behind, it waits for another leader to bring the
    /// log up to date.
    pub(crate) fn elect(&mut self, shard: ShardId, node: NodeId) {
        for _ in 0..100 {
            let last_log = |node| self.replica(node, shard).map(|replica| replica.last_log);
            let is_behind = NODES.into_iter().any(|other| last_log(other) > last_log(node));
            let can_win = self.leader(shard).is_some() || !is_behind;
            // Refused once it leads.
            if can_win && self.sim.submit(Command::Elect { shard, node }).is_err() {
                return self.read_events();
            }
            self.advance_ms(100);
        }
        panic!("{node} does not get {shard}: {}", self.placement_row(shard));
    }

    /// Drops all messages about `shard` that are sent to `node`.
    pub(crate) fn cut_off_shard(&mut self, node: NodeId, shard: ShardId) {
        for from in NODES.into_iter().filter(|from| *from != node) {
            self.submit(Command::Cut(Traffic::between(from, node).of_shard(shard)));
        }
    }

    pub(crate) fn advance_ms(&mut self, ms: u64) {
        for _ in 0..ms {
            self.sim.advance(Duration::from_millis(1), Budget::UNBOUNDED);
            self.read_events();
        }
    }

    /// Takes one step. Returns false if no timer is left.
    pub(crate) fn step(&mut self) -> bool {
        let has_stepped = self.sim.step().is_some();
        self.read_events();
        has_stepped
    }

    fn read_events(&mut self) {
        loop {
            let seen = self.events.last().map_or(0, |e| e.seq);
            let new = self.sim.events_since(seen);
            if new.is_empty() {
                return;
            }
            self.events.extend(new);
        }
    }

    /// The number of events so far, for [`events_since`](Self::events_since).
    pub(crate) fn event_count(&self) -> usize {
        self.events.len()
    }

    /// All events so far.
    pub(crate) fn events(&self) -> &[Event] {
        &self.events
    }

    /// The events after the first `start` ones.
    pub(crate) fn events_since(&self, start: usize) -> impl Iterator<Item = &EventKind> {
        self.events[start..].iter().map(|e| &e.kind)
    }

    /// Steps until an event matches, and returns it. Events before the last command, or up to the last one that was
    /// waited for, do not count.
    pub(crate) fn wait_for(&mut self, what: &str, matches: impl Fn(&EventKind) -> bool) -> Event {
        for _ in 0..STEPS_MAX {
            if let Some(at) = self.events[self.cursor..].iter().position(|e| matches(&e.kind)) {
                self.cursor += at + 1;
                return self.events[self.cursor - 1].clone();
            }
            self.cursor = self.event_count();
            assert!(self.step(), "no timer is left, but this has not happened: {what}");
        }
        panic!("this does not happen: {what}; {}", self.sim.view().placement_note);
    }

    /// Steps until a message in flight matches.
    pub(crate) fn wait_for_message(
        &mut self,
        matches: impl Fn(&MessageView) -> bool,
    ) -> MessageView {
        for _ in 0..STEPS_MAX {
            if let Some(message) = self.sim.view().messages.into_iter().find(|m| matches(m)) {
                return message;
            }
            assert!(self.step(), "no timer is left");
        }
        panic!("no such message is sent");
    }

    /// Waits until placement has no work left.
    pub(crate) fn settle(&mut self) {
        self.sim.run_until(Condition::Settled, LIMIT).unwrap_or_else(|e| panic!("{e}"));
        self.read_events();
        self.assert_safe();
    }

    /// Asserts that no property is violated.
    pub(crate) fn assert_safe(&self) {
        if let Some(v) = self.sim.violations().first() {
            panic!("{} ({}), at event {}: {}", v.id, v.name, v.event.seq, v.text);
        }
    }

    /// Writes a key, and waits for the reply.
    pub(crate) fn write(&mut self, key: u64, value: u64) {
        self.submit(Command::Write { key: Key(key), value });
        self.wait_for_reply(key);
    }

    /// Reads a key, and waits for the reply.
    pub(crate) fn read(&mut self, key: u64) -> Option<u64> {
        self.submit(Command::Read { key: Key(key) });
        self.wait_for_reply(key)
    }

    /// Waits until an operation on the key succeeds. Returns the value if it was a read.
    pub(crate) fn wait_for_reply(&mut self, wanted: u64) -> Option<u64> {
        let completes =
            |kind: &EventKind| matches!(kind, EventKind::Completed { key, .. } if key.0 == wanted);
        match self.wait_for("an operation completes", completes).kind {
            EventKind::Completed { outcome: OperationOutcome::Ok, answer, .. } => match answer {
                Some(Answer::Value(value)) => value,
                _ => None,
            },
            other => panic!("{other}"),
        }
    }

    pub(crate) fn leader(&self, shard: ShardId) -> Option<NodeId> {
        let view = self.sim.view();
        view.shards.iter().find(|s| s.id == shard.0).and_then(|s| s.leader).map(NodeId)
    }

    /// The nodes of the shard's voters.
    pub(crate) fn voters(&self, shard: ShardId) -> Vec<NodeId> {
        let found = self.sim.descriptors().into_iter().find(|d| d.shard == shard);
        let members = found.into_iter().flat_map(|d| d.members).filter(|m| m.voter);
        members.map(|m| m.node).collect()
    }

    /// The replica of `shard` on `node`.
    pub(crate) fn replica(&self, node: NodeId, shard: ShardId) -> Option<ReplicaView> {
        let replicas = self.sim.view().replicas;
        replicas.into_iter().find(|r| r.node == node.0 && r.shard == shard.0 && is_live(r))
    }

    /// The shard's row in the placement table: a letter for each node, such as `L F F – –`.
    pub(crate) fn placement_row(&self, shard: ShardId) -> String {
        let view = self.sim.view();
        let row = view.placement.iter().find(|row| row.shard == shard.0);
        row.map_or_else(|| "no such shard".into(), |row| row.cells.join(" "))
    }

    /// How many replicas became leader of `shard` after the first `start` events.
    pub(crate) fn elections(&self, shard: ShardId, start: usize) -> usize {
        let elected = |kind: &&EventKind| matches!(kind, EventKind::RoleChanged { shard: s, role: Role::Leader, .. } if *s == shard);
        self.events_since(start).filter(elected).count()
    }

    /// Ends all faults and waits until the cluster is idle. Then asserts that no property is violated, that all
    /// replicas of a shard are equal, that the shards cover the key space without gap or overlap, and that the first
    /// and the last key of each shard can be written and read.
    pub(crate) fn assert_recovers(mut self) {
        self.end_faults();
        self.settle();
        self.submit(Command::Load { on: false });
        // A leader waits up to 2.4 s for the reply to an append that it sent while its follower was down.
        self.advance_ms(3_000);
        let view = self.sim.view();
        let mut next = 1;
        for shard in &view.shards {
            assert_eq!(shard.first, next, "{} begins where the last one ends", shard.name);
            next = shard.last + 1;
            let of = view.replicas.iter().filter(|r| r.shard == shard.id && is_live(r));
            let seen: Vec<_> = of.map(|r| (r.node, r.applied, r.range, r.epoch, r.keys)).collect();
            let same = seen.iter().all(|r| {
                (r.1, r.2, r.3, r.4) == {
                    let first = seen[0];
                    (first.1, first.2, first.3, first.4)
                }
            });
            assert!(same, "{}'s replicas differ: {seen:?}", shard.name);
            for key in [shard.first, shard.last] {
                self.write(key, 1_000_000 + key);
                assert_eq!(self.read(key), Some(1_000_000 + key));
            }
        }
        assert_eq!(next, 201, "the last shard ends with the key space");
        self.assert_safe();
    }

    /// Ends all faults.
    pub(crate) fn end_faults(&mut self) {
        self.submit(Command::Heal);
        drop(self.sim.submit(Command::RestartPlacement));
        for node in NODES {
            // A node without that fault refuses the command.
            for command in [
                Command::ReleaseDisk { node },
                Command::FreeDisk { node },
                Command::Resume { node },
                Command::Restart { node },
            ] {
                drop(self.sim.submit(command));
            }
            for shard in 1..=8 {
                drop(self.sim.submit(Command::ReleaseApply { node, shard: ShardId(shard) }));
            }
        }
        self.read_events();
    }
}

/// Whether the replica exists. The view also has replicas that were destroyed a moment ago.
fn is_live(replica: &ReplicaView) -> bool {
    replica.role != RoleView::Tombstone
}

/// Matches requests of one kind about `shard` from one node to another.
pub(crate) fn request(
    kind: MessageKind,
    shard: ShardId,
    from: NodeId,
    to: NodeId,
) -> impl Fn(&MessageView) -> bool {
    let (from, to) = (from.to_string(), to.to_string());
    move |m| m.kind == kind && !m.reply && m.shard == Some(shard.0) && m.from == from && m.to == to
}

/// Matches the event that the replica on that node becomes leader.
pub(crate) fn leads(wanted: ShardId, on: NodeId) -> impl Fn(&EventKind) -> bool {
    move |kind| {
        matches!(kind, EventKind::RoleChanged { node, shard, role: Role::Leader, .. }
            if (*node, *shard) == (on, wanted))
    }
}

/// Matches the event that the node applies a split of the shard.
pub(crate) fn split_applied(shard: ShardId, on: NodeId) -> impl Fn(&EventKind) -> bool {
    move |kind| {
        matches!(kind, EventKind::SplitApplied { node, parent, .. }
            if (*node, parent.shard) == (on, shard))
    }
}
