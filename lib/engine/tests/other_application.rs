//! Runs a minimal application other than the sharding layer on the engine, and tests what the engine provides: scripts,
//! going back in time, branches, comparisons, recordings, replays with other seeds, and exports.
//!
//! The leader sends heartbeats. A node that hears none for a random timeout takes over.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use shardscope_engine::cluster::{Recording, RunLog, RunOptions, SimulatedCluster};
use shardscope_engine::command::Command;
use shardscope_engine::error::{CommandError, Error};
use shardscope_engine::export::Export;
use shardscope_engine::history::OutageHistory;
use shardscope_engine::moment::SeekTarget;
use shardscope_engine::replay::{Question, ReplayPlan};
use shardscope_engine::run::{Run, StopConditions, StopReason};
use shardscope_engine::script::Script;
use shardscope_engine::session;
use shardscope_engine::view::{Fault, IncidentView, OutcomeView, ShardView, View};
use shardscope_runtime::checker::Violation;
use shardscope_runtime::event::{EntryKind, EventKind, Role};
use shardscope_runtime::id::{NodeId, ReplicaId, ShardId};
use shardscope_runtime::key::{Key, KeyRange};
use shardscope_runtime::network::{Dispatcher, Envelope, HEADER_BYTES, Network, Payload};
use shardscope_runtime::runtime::{Owner, Runtime, Time, WakeOrder};
use shardscope_runtime::trace::Trace;
use shardscope_runtime::traffic::{Endpoint, MessageKind};
use shardscope_runtime::wire::{LinkOptions, Locations, SimulatedWire};

const GROUP: ShardId = ShardId(1);
/// The group has no keys: it is writable either as a whole or not at all.
const ALL: KeyRange = KeyRange { start: Key(1), end: Key(2) };
const HEARTBEAT: Duration = Duration::from_millis(100);
const SECOND_NS: u64 = 1_000_000_000;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Options {
    seed: u64,
    nodes: u16,
}

impl Default for Options {
    fn default() -> Self {
        Self { seed: 7, nodes: 3 }
    }
}

impl RunOptions for Options {
    type Cluster = Group;

    const LIBRARY: (&'static str, &'static str) = ("group", r#"group = { path = "../group" }"#);

    fn build() -> String {
        "group 1".into()
    }

    fn start(&self) -> Result<Group, Error> {
        self.validate()?;
        Ok(Group::new(self))
    }

    fn validate(&self) -> Result<(), Error> {
        let is_valid = (1..=9).contains(&self.nodes);
        is_valid.then_some(()).ok_or_else(|| Error::Options("nodes must be 1 to 9".into()))
    }

    fn seed(&self) -> u64 {
        self.seed
    }

    fn with_seed(&self, seed: u64) -> Self {
        Self { seed, ..self.clone() }
    }

    fn nodes(&self) -> u16 {
        self.nodes
    }
}

/// A leader's message: its term.
#[derive(Clone)]
struct Heartbeat(u64);

impl Payload for Heartbeat {
    fn kind(&self) -> MessageKind {
        MessageKind::Heartbeat
    }
    fn bytes(&self) -> u64 {
        HEADER_BYTES
    }
    fn summary(&self) -> String {
        format!("term {}", self.0)
    }
    fn ok(&self) -> bool {
        true
    }
}

/// What a node knows.
#[derive(Clone, Copy, Default)]
struct State {
    is_up: bool,
    leads: bool,
    term: u64,
    /// When the node last heard from a leader.
    heard: Time,
}

/// What all nodes share.
#[derive(Clone)]
struct Shared {
    runtime: Runtime,
    trace: Trace,
    network: Network<Heartbeat>,
    states: Rc<RefCell<Vec<State>>>,
}

struct Group {
    options: Options,
    log: RunLog,
    shared: Shared,
    wire: SimulatedWire<Heartbeat>,
    events: Observer,
}

/// State that is derived from the events.
struct Observer {
    history: OutageHistory,
    /// The sequence number of the last event read.
    seen: u64,
}

impl Shared {
    fn start(&self, node: u16) {
        let now = self.runtime.now();
        let (shared, at) = (self.clone(), usize::from(node) - 1);
        let before = self.states.borrow()[at];
        self.states.borrow_mut()[at] = State { is_up: true, leads: false, heard: now, ..before };
        self.trace.record(EventKind::NodeStarted { node: NodeId(node), replicas: 1 });
        let receiver = self.clone();
        let receive =
            move |envelope: Envelope<Heartbeat>| receiver.receive(node, envelope.payload.0);
        self.network.attach(Endpoint::Node(NodeId(node)), Rc::new(receive));
        self.runtime.spawn(Owner { node, scope: 0 }, async move { shared.run(node).await });
    }

    fn receive(&self, node: u16, term: u64) {
        let mut states = self.states.borrow_mut();
        let state = &mut states[usize::from(node) - 1];
        if term >= state.term {
            *state = State { leads: false, term, heard: self.runtime.now(), ..*state };
        }
    }

    async fn run(&self, node: u16) {
        let at = usize::from(node) - 1;
        loop {
            let state = self.states.borrow()[at];
            if state.leads {
                for to in (1..=self.states.borrow().len() as u16).filter(|to| *to != node) {
                    let [from, to] = [node, to].map(|node| Endpoint::Node(NodeId(node)));
                    let heartbeat = Heartbeat(state.term);
                    self.network.send(Envelope::new(from, to, Some(GROUP), heartbeat));
                }
                self.runtime.sleep(HEARTBEAT).await;
                continue;
            }
            let mut rng = self.runtime.rng("timeout", &[node.into(), state.heard.as_nanos()]);
            let timeout = Duration::from_millis(300 + rng.below(600));
            self.runtime.sleep(timeout).await;
            let mut states = self.states.borrow_mut();
            if states[at].heard == state.heard {
                states[at] = State { leads: true, term: state.term + 1, ..states[at] };
                self.record_leader(node, state.term + 1);
            }
        }
    }

    /// A leader that has applied an entry of its term can take writes.
    fn record_leader(&self, node: u16, term: u64) {
        let (node, shard, replica) = (NodeId(node), GROUP, ReplicaId(node.into()));
        self.trace.record(EventKind::RoleChanged {
            node,
            shard,
            replica,
            role: Role::Leader,
            term,
        });
        let (index, kind, digest) = (term, EntryKind::Blank, 0);
        self.trace.record(EventKind::Applied { node, shard, replica, index, term, kind, digest });
    }

    fn leader(&self) -> Option<NodeId> {
        let states = self.states.borrow();
        let leaders = (1..).zip(&*states).filter(|(_, state)| state.is_up && state.leads);
        leaders.max_by_key(|(_, state)| state.term).map(|(node, _)| NodeId(node))
    }
}

impl Group {
    fn new(options: &Options) -> Self {
        let (runtime, trace) = (Runtime::new(options.seed, WakeOrder::Fifo), Trace::default());
        let links = LinkOptions {
            seed: options.seed,
            latency_ns: (1_000_000, 3_000_000),
            jitter_ns: 100_000,
            ns_per_byte: 0,
            places: Locations::default(),
        };
        let arrivals = Rc::new(Dispatcher::default());
        let wire = SimulatedWire::new(runtime.clone(), trace.clone(), links, Rc::clone(&arrivals));
        let network = Network::new(Rc::new(wire.clone()), arrivals);
        let states = Rc::new(RefCell::new(vec![State::default(); options.nodes.into()]));
        let shared = Shared { runtime: runtime.clone(), trace: trace.clone(), network, states };
        runtime.enter(Owner::WORLD, || (1..=options.nodes).for_each(|node| shared.start(node)));
        let log = RunLog::start(runtime, trace);
        let events = Observer { history: OutageHistory::new(ALL, None), seen: 0 };
        let mut group = Self { options: options.clone(), log, shared, wire, events };
        group.events.read(&group.shared);
        group
    }
}

impl Observer {
    fn read(&mut self, shared: &Shared) {
        shared.trace.for_each_since(self.seen, |event| self.history.note(event));
        self.seen = shared.trace.seq();
        self.history
            .update(shared.runtime.now(), |node, _| (shared.leader() == Some(node)).then_some(ALL));
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        self.shared.runtime.shutdown();
        self.shared.network.shutdown();
        self.wire.shutdown();
    }
}

impl SimulatedCluster for Group {
    type Options = Options;

    fn options(&self) -> &Options {
        &self.options
    }

    fn submit(&mut self, command: Command) -> Result<(), CommandError> {
        let shared = &self.shared;
        let is_up = |node: NodeId| Some(shared.states.borrow().get(usize::from(node.0) - 1)?.is_up);
        self.log.submit(command, |command| match *command {
            Command::Crash { node } if is_up(node) == Some(true) => {
                shared.runtime.kill_node(node.0);
                shared.network.detach(Endpoint::Node(node));
                shared.states.borrow_mut()[usize::from(node.0) - 1].is_up = false;
                shared.trace.record(EventKind::NodeCrashed { node, unflushed: 0 });
                Ok(())
            }
            Command::Crash { node } => Err(CommandError::NotUp(node)),
            Command::Restart { node } if is_up(node) == Some(false) => {
                shared.start(node.0);
                Ok(())
            }
            Command::Restart { node } => Err(CommandError::NotDown(node)),
            Command::Luck { salt } => {
                shared.runtime.reseed(salt);
                Ok(())
            }
            _ => Err(CommandError::not_here()),
        })?;
        self.events.read(&self.shared);
        Ok(())
    }

    fn fire(&mut self, limit: Time) -> Option<Time> {
        let Self { log, shared, events, .. } = self;
        log.fire(limit, || events.read(shared))
    }

    fn log(&self) -> &RunLog {
        &self.log
    }

    fn view_with(&self, _logs: bool) -> View {
        let moment = self.log.moment();
        let leader = self.shared.leader().map(|node| node.0);
        let shard =
            ShardView { id: GROUP.0, name: "the group".into(), leader, ..ShardView::default() };
        View {
            time_ns: moment.time_ns,
            steps: moment.steps,
            event_seq: moment.event,
            digest: self.log.digest().to_string(),
            shards: vec![shard],
            ..View::default()
        }
    }

    fn history(&self) -> &OutageHistory {
        &self.events.history
    }

    fn outcome_view(&self) -> OutcomeView {
        self.events.history.outcome()
    }

    fn violations(&self) -> Vec<Violation> {
        Vec::new()
    }

    fn in_flight(&self, kind: MessageKind, _: bool, from: Endpoint, to: Endpoint) -> Vec<u64> {
        self.wire.in_flight(|messages| {
            let of_link = messages.map(|(e, _)| e).filter(|e| (e.from, e.to) == (from, to));
            of_link.filter(|e| e.payload.kind() == kind).map(|e| e.id).collect()
        })
    }

    fn shards(&self) -> Vec<ShardId> {
        vec![GROUP]
    }

    fn leader_of(&self, _group: ShardId) -> Option<NodeId> {
        self.shared.leader()
    }

    fn follower_of(&self, _group: ShardId) -> Option<NodeId> {
        let states = self.shared.states.borrow();
        let follower = states.iter().position(|state| state.is_up && !state.leads)?;
        Some(NodeId(u16::try_from(follower + 1).expect("there are few nodes")))
    }
}

type Session = session::Session<Group>;

fn advance(session: &mut Session, seconds: u64) {
    let target = SeekTarget::Time(seconds * SECOND_NS);
    let stop = session.advance(target, StopConditions::default(), || true);
    assert_eq!(stop, Ok(StopReason::TargetReached));
}

/// A session in which the leader crashes after two seconds, advanced to six seconds.
fn crashed(seed: u64) -> Session {
    let mut session = Session::new(&Options { seed, ..Options::default() }).expect("valid options");
    let script = Script::parse("at 2 s crash leader").expect("the script is valid");
    session.run_script(script).expect("there is room for it");
    advance(&mut session, 6);
    session
}

fn leader(session: &Session) -> Option<u16> {
    session.view(false).shards[0].leader
}

/// Given a crash of the leader, when the user goes back and gives another command, then the run has a second branch,
/// and the first one is unchanged.
#[test]
fn one_can_go_back_and_try_something_else() {
    let mut session = Session::new(&Options::default()).expect("valid options");
    advance(&mut session, 2);
    let first = leader(&session).expect("the group has a leader");
    session.submit(Command::Crash { node: NodeId(first) }).expect("it is up");
    advance(&mut session, 6);
    let (end, after) = (session.view(false), leader(&session).expect("another node took over"));
    session.rerun_to(0, SeekTarget::Time(SECOND_NS)).expect("the branch exists");
    assert!(session.is_in_past() && leader(&session) == Some(first) && first != after);

    session.submit(Command::Crash { node: NodeId(after) }).expect("it is up");
    advance(&mut session, 6);
    assert_eq!(leader(&session), Some(first), "only a follower crashed");
    let names: Vec<String> = session.branches().into_iter().map(|branch| branch.name).collect();
    assert_eq!(names, ["Original run".to_owned(), format!("Crash n{after} (1.000 s)")]);
    let difference = session.compare(0).expect("the branch exists");
    assert!(difference.outcomes[0].outage_ns < difference.outcomes[1].outage_ns);

    session.rerun_to(0, SeekTarget::Time(6 * SECOND_NS)).expect("the branch exists");
    assert_eq!(session.view(false), end);
}

#[test]
fn a_recording_gives_the_same_run() {
    let recording = crashed(8).recording();
    let read = Recording::<Options>::from_text(&recording.to_text()).expect("it was just written");
    let run: Run<Group> = Run::replay(&read).expect("no command is refused");
    assert_eq!(run.simulation().recording(), recording);
    assert_eq!(run.diverged_after_ns(), None);
    let text = Export::Text.render(run.simulation(), 0..=recording.end.time_ns);
    assert!(text.starts_with("group 1, seed 8") && text.contains("crashed"), "{text}");
}

/// Given a crash of the leader, a replay with another seed has another outage, and crashes whichever node leads then.
#[test]
fn replays_with_other_seeds_have_other_outages() {
    let session = crashed(7);
    let run = session.run().simulation();
    let plan = ReplayPlan::<Options>::from_run(run);
    let crash =
        run.log().major_events_since(0).into_iter().rfind(|e| e.kind.name() == "node_crashed");
    let causes = run.log().causes_of(crash.expect("the leader crashed").seq);
    assert!(causes[0].text.starts_with("a command was given: crash n"), "{causes:?}");

    let faults = run.history().incidents(run.log().time());
    assert!(matches!(
        faults[..],
        [IncidentView { fault: Fault::Crash { .. }, outage_ns: Some(_), .. }]
    ));

    let replays: Vec<_> = (8..16).map(|seed| plan.replay(seed).expect("valid options")).collect();
    assert!(replays.iter().all(|replay| !replay.is_refused && replay.is_recovered));
    let mut outages: Vec<u64> = replays.iter().map(|replay| replay.outage_ns).collect();
    outages.dedup();
    assert!(outages.len() > 4, "{outages:?}");
    let own = plan.replay(7).expect("valid options");
    assert!(matches!(Question::about(&own, &replays), Question::Outage { .. }));
}

#[test]
fn a_command_that_an_application_does_not_have_is_refused() {
    let mut session = crashed(7);
    let refused = session.submit(Command::CrashPlacement).expect_err("there is no placement");
    assert_eq!(refused.to_string(), "this application has no such command");
    assert_eq!(session.recording().commands.len(), 1);
}
