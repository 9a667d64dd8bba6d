//! The public API of `shardscope_sim` 0.1 keeps compiling and working. Names that have changed
//! since then are deprecated aliases; this module uses every export by its first name, as a test in
//! another repository does.
#![allow(deprecated, reason = "the deprecated names are what is tested")]

use std::time::Duration;

use shardscope_sim::view::{self, View};
use shardscope_sim::{
    Answer, Ask, AutoSplit, Awaited, BRANCHES_MAX, Band, Begun, Beside, Branch, BranchView, Budget,
    Captions, Cast, Change, Checkpoint, ClientId, Command, CommandError, Condition, Decided,
    Descriptor, Difference, Digest, DropReason, EVENTS_MAX, Endpoint, EntryKind, Epoch, Error,
    Event, EventKind, Experiment, Export, Given, Goal, Happened, Held, Histories, InFlight, Judged,
    Key, KeyRange, Lossy, Member, MessageKind, Misplaced, Moment, Narration, NodeId, NodeUsage,
    OPENRAFT_VERSION, Operation, Options, Origin, Outcome, Outside, Past, Plan, Plant, PlantError,
    Point, Present, Progress, Question, ReadFrom, ReadPolicy, Recording, Refusal, ReplicaId,
    Retold, Role, Run, RunOutcome, STORIES, Script, ScriptError, ScriptStep, Seat, Separating,
    Session, ShardId, Simulation, Step, Stop, Stops, Story, Summary, Tale, Time, Timed, Timeline,
    Traffic, Tree, Usage, VERSION, Violation, WakeOrder, Wanted, Way, Whoever, WriteAnswer,
};

/// The Rust test that the page exported before.
#[path = "../golden/copied_test_0_1.rs"]
mod copied_test;

const LIMIT: Duration = Duration::from_secs(30);
const MS: u64 = 1_000_000;
const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);
const SHARD: ShardId = ShardId(1);

/// A run in which the leader crashes and another node takes over.
fn crashed() -> Simulation {
    let mut run = Simulation::new(&Options::seeded(7)).expect("the defaults are valid");
    let script = Script::parse("phase 1\nafter 100 ms crash n1").expect("valid script");
    script.run(&mut run, LIMIT).expect("no command is refused");
    run.advance(Duration::from_secs(4), Budget::UNBOUNDED);
    run
}

#[test]
fn a_simulation_is_driven_and_observed() {
    let mut run = Simulation::new(&Options::default()).expect("the defaults are valid");
    run.submit(Command::NextPhase).expect("phase 1 comes first");
    let time: Time = run.run_until(Condition::Phase(1), LIMIT).expect("phase 1 completes");
    assert!(time > Time::ZERO && run.time() == time && run.phase() == 1);
    run.run_until(Condition::NextCommit, LIMIT).expect("clients write");
    run.run_until(Condition::Event("message_sent"), LIMIT).expect("leaders send heartbeats");
    run.submit(Command::Load { on: false }).expect("the load can be stopped");
    run.run_until(Condition::Settled, LIMIT).expect("nothing is left to do");
    let budget = Budget { timers: 5, stops_early: true };
    let progress = run.advance(LIMIT, budget);
    let Progress { time, steps, done, violations } = progress;
    assert_eq!((time, steps, done, violations), (run.time(), run.steps(), false, 0));
    assert!(run.step() >= Some(time));

    let Moment { fired, time_ns, commands, steps, event } = run.moment();
    assert!(fired >= steps && time_ns == run.time().as_nanos() && event > 0);
    assert_eq!((commands, run.options()), (2, &Options::default()));
    let RunOutcome { outage_ns, not_done, violations } = run.outcome();
    assert!(outage_ns < 100 * MS && not_done == 0 && violations == 0);
    assert_eq!(run.violations(), Vec::<Violation>::new());
    assert!(run.property_counts().iter().any(|(id, name, compared)| {
        (*id, *name) == ("R1", "election safety") && *compared > 0
    }));

    let Usage { nodes, in_flight: _, placement_tasks, placement_rows } = run.usage();
    let NodeUsage { tasks, timers, rows } = nodes[0];
    assert!(nodes.len() == 5 && tasks > 0 && timers > 0 && rows > 0);
    assert!(placement_tasks < 100 && placement_rows > 0);
    assert_eq!(run.shard_without_quorum(&[N1]), Some(SHARD));
    assert!(run.is_as_wanted(SHARD));

    let events: Vec<Event> = run.events_since(event - 5);
    assert!(events.len() >= 5 && events.len() <= EVENTS_MAX);
    assert!(run.major_events_since(0).iter().all(|event| event.kind.is_major()));
    assert_eq!(run.event_views_since(0).len(), run.major_events_since(0).len());
    assert!(!run.causes_of(event).is_empty());
    assert!(!run.crossings(1_000 * MS).crossings.is_empty());
    assert_eq!(run.operations(100 * MS).clients, 6);
    assert_eq!(run.availability_since(0).first().map(|change| change.number), Some(0));

    let mut recording = run.recording();
    run.step().expect("the cluster runs on");
    run.go_on_with(&mut recording);
    assert_eq!(recording, run.recording());

    let unchecked = Simulation::unchecked(&Options::default()).expect("the defaults are valid");
    assert!(unchecked.property_counts().is_empty());
}

#[test]
fn the_types_of_the_cluster_are_re_exported() {
    let mut run = crashed();
    run.submit(Command::Split { shard: SHARD, key: Key(101) }).expect("a shard can be split");
    run.run_until(Condition::Event("split_applied"), LIMIT).expect("placement splits it");
    let shards: Vec<Descriptor> = run.descriptors();
    let Descriptor { shard, range, epoch, ref members, joint } = shards[0];
    assert_eq!((shard, range, joint), (SHARD, KeyRange::inclusive(1, 100), false));
    assert_eq!(epoch, Epoch { version: 2, conf_ver: epoch.conf_ver });
    let (low, all) = (KeyRange::inclusive(1, 9), KeyRange::inclusive(1, 200));
    assert_eq!(low.both(&all), Some(low));
    assert_eq!(all.without(&low).collect::<Vec<_>>(), [KeyRange::inclusive(10, 200)]);
    assert_eq!(members[0], Member { replica: ReplicaId(1), node: N1, voter: true });

    let started = |event: &Event| match event.kind {
        EventKind::ReplicaStarted { origin, .. } => Some(origin),
        _ => None,
    };
    let events = run.major_events_since(0);
    assert_eq!(events.iter().find_map(started), Some(Origin::Bootstrap));
    let is_step = |event: &Event| {
        matches!(event.kind, EventKind::PlacementStep { step: Step::Split { .. }, .. })
    };
    assert!(events.iter().any(is_step));
    let leads = |event: &Event| {
        matches!(event.kind, EventKind::RoleChanged { role: Role::Leader, node: N1, .. })
    };
    assert!(events.iter().any(leads));
    assert_ne!(EntryKind::Data, EntryKind::Split);
    assert_ne!(DropReason::Lost, DropReason::LinkCut);
    assert_ne!(Refusal::Silent, Refusal::Learner);
    assert_ne!(Outcome::Ok, Outcome::Failed);

    let put = Change::Put { value: 5 };
    assert_eq!(put.applied_to(None), (Some(5), WriteAnswer::Done));
    assert!(Operation::Write(put).is_write());
    assert_ne!(Answer::Value(None), Answer::Written(WriteAnswer::Done));
    let link = Traffic::between(N1, N2).of_shard(SHARD).of_kind(MessageKind::Append);
    assert!(Traffic::between(N1, N2).includes(&link));
    assert!(Outside::Clients.is(Endpoint::Client(ClientId(1))));
    assert_eq!(Lossy::default().loss_permille, 0);
    let options = Options::default();
    assert_eq!((options.auto_split, options.wake_order), (AutoSplit::Off, WakeOrder::Fifo));
    assert_eq!((options.read_policy, options.read_from), (ReadPolicy::ReadIndex, ReadFrom::Leader));
    assert_eq!(options.plant, None::<Plant>);
    let unknown = "no_such_bug".parse::<Plant>();
    assert!(matches!(unknown, Err(PlantError::Unknown(_) | PlantError::NotInThisBuild(_))));
}

#[test]
fn a_run_is_recorded_replayed_and_exported() {
    let run = crashed();
    let recording = run.recording();
    let text = recording.to_text();
    let read = Recording::from_text(&text).expect("this build wrote it");
    assert_eq!(read.check(), Ok(()));
    let build = Recording::this_build();
    assert!(build.contains(VERSION) && build.contains(OPENRAFT_VERSION));
    let Timed { command, .. } = &recording.commands[1];
    assert_eq!(command, &Command::Crash { node: N1 });
    let Checkpoint { digest, .. } = recording.end;
    let digest: Digest = digest;
    assert_eq!(digest, run.digest());

    let replayed: Run = Run::replay(&recording).expect("no command is refused");
    assert_eq!(replayed.parted_ns(), None);
    assert_eq!(replayed.into_simulation().digest(), digest);
    let mut from_start = Run::of(&recording).expect("the recording is valid");
    let stop = from_start.advance(recording.end(), Stops::default(), || true);
    assert_eq!((stop, from_start.simulation().digest()), (Ok(Stop::There), digest));
    let longer = recording.clone().and(Command::Restart { node: N1 });
    assert_eq!(Run::replay(&longer).map(|run| run.simulation().moment().commands), Ok(3));
    assert!(recording.to_test().contains("fn the_run_of_seed_7()"));

    let window = 0..=run.time().as_nanos();
    assert!(Export::Text.of(&run, window.clone()).contains("n1 crashed"));
    assert!(Export::Json.of(&run, window.clone()).starts_with('['));
    assert!(Export::Perfetto.of(&run, window.clone()).contains("traceEvents"));
    assert!(Export::Mermaid.of(&run, window).starts_with("sequenceDiagram"));
}

#[test]
fn a_run_follows_a_script_and_what_was_done_on_a_branch() {
    let mut run = Run::new(&STORIES[0].options(7)).expect("the scenario is valid");
    assert!(run.is_scripted());
    let stops = Stops { at_phase_end: true, at_findings: true, at_events: false };
    assert_eq!(run.advance(Goal::Time(20_000 * MS), stops, || true), Ok(Stop::PhaseEnd));
    run.submit(Command::Read { key: Key(3) }).expect("the key exists");
    let given: Vec<Given> = run.given_since(0);
    assert_eq!(given.iter().map(|given| given.by_script).collect::<Vec<_>>(), [true, false]);
    let by_hand = Given::by_hand(given[0].timed.clone());
    assert!(!by_hand.by_script);

    let mut tree = Tree::new(&run, "first");
    tree.note(&run);
    tree.note_drawn(&run);
    let mut again = run.again(tree.current()).expect("the options are valid");
    again.look_ahead(tree.current());
    assert_eq!(
        again.advance(Goal::Moment(tree.current().head), Stops::default(), || true),
        Ok(Stop::There)
    );
    assert_eq!(again.simulation().digest(), run.simulation().digest());
    again.forget_ahead();
    again.follow(Script::parse("wait 1 ms").expect("valid script"));
    let retold = again.retold(&Tale::of(run.simulation()), 0).expect("there is room");
    assert!(!retold.is_refused);

    let recording = run.simulation().recording();
    let replay = Run::of(&recording).expect("the recording is valid");
    let mut tree = Tree::of_recording(&replay, "replay", &recording);
    assert!(tree.is_back(&replay) && tree.branch(0).is_some());
    let keyframe = tree.add_keyframe(&replay);
    assert_eq!(tree.go(0, &recording.end()).map(|(id, _)| id), Some(keyframe));
    assert_eq!(tree.thin(), None);
    tree.leave(&replay).expect("there is room for a branch");
    tree.return_to(0);
    assert!(tree.switch(0) && !tree.switch(9) && tree.remove(0).is_err());
    tree.rename(None, "renamed");
    assert_eq!(Tree::from_text(&tree.to_text()), Ok(tree));
}

#[test]
fn a_session_moves_in_time_and_between_branches() {
    let mut session = Session::new(&Options::seeded(7)).expect("the defaults are valid");
    let keyframe = session.add_keyframe();
    let script = Script::parse("phase 1\nafter 20 ms crash n2").expect("valid script");
    session.follow(script.clone()).expect("there is room");
    session.advance(Goal::Time(2_000 * MS), Stops::default(), || true).expect("nothing is refused");
    session.submit(Command::Crash { node: N1 }).expect("n1 is up");
    session.advance(Goal::Time(3_000 * MS), Stops::default(), || true).expect("nothing is refused");
    let (head, digest) = (session.head(), session.run().simulation().digest());
    let before = session.before_last_act().expect("n1 was crashed");

    let Way { keyframe: first, tree } =
        session.leave_for(0, &Goal::Time(1_000 * MS)).expect("the branch exists");
    assert_eq!(first, Some(keyframe));
    session.resume(&tree).expect("the text is unchanged");
    assert_eq!(session.go_again(0, before), Ok(Stop::There));
    assert!(session.is_back());
    session.leave_out().expect("there is room for a branch");
    session.advance(Goal::Time(3_000 * MS), Stops::default(), || true).expect("nothing is refused");
    let branches: Vec<BranchView> = session.branches();
    assert_eq!(branches.iter().map(|branch| branch.current).collect::<Vec<_>>(), [false, true]);
    assert!(branches.len() < BRANCHES_MAX);
    let first: &Branch = session.tree().branch(0).expect("it was not removed");
    let Begun { at, script: begun } = &first.scripts[0];
    assert_eq!((at.fired, begun), (0, &script));

    let Difference { rows, outcomes, gaps, ends_ns } = session.compare(0).expect("it exists");
    let crash = rows.iter().find(|row| row.texts[1].starts_with("n1 crashed"));
    let Beside { at_ns, texts: _, shard } = crash.expect("n1 crashed on the first branch");
    assert!(at_ns[0].is_none() && shard.is_none());
    assert!(outcomes[0].outage_ns < outcomes[1].outage_ns && !gaps[1].is_empty());
    assert_eq!(ends_ns, [3_000 * MS; 2]);
    let here: Summary = session.run().simulation().summary();
    let here = Summary::from_text(&here.to_text()).expect("this build wrote it");
    assert!(session.beside(&here).rows.is_empty());
    assert!(Difference::between(&here, &here).rows.is_empty());

    assert_eq!(session.go_again(0, Goal::Moment(head)), Ok(Stop::There));
    assert_eq!(session.run().simulation().digest(), digest);
    session.tree_mut().remove(branches[1].id).expect("the run is on the other branch");
    let Timeline { marks, changes } = session.timeline();
    assert!(!marks.is_empty() && !changes.is_empty());
    assert_eq!(session.recording().end.digest, digest);
    assert_eq!(session.afresh().expect("the options are valid").head().fired, 0);
    let recording = session.recording();
    assert_eq!(Session::open(&recording).expect("it is valid").head().fired, head.fired);

    let tale = Tale::of(session.run().simulation());
    assert!(!session.retold(&tale, 0).expect("there is room").is_refused);
    let mut session = Session::new(&Options::seeded(7)).expect("the defaults are valid");
    session.try_luck(&tale, 1).expect("there is room");
    assert!(session.run().is_scripted());
}

#[test]
fn a_run_is_told_again_with_other_luck() {
    let run = crashed();
    let tale = Tale::of(&run);
    let tale = Tale::from_text(&tale.to_text()).expect("this build wrote it");
    let (options, script) = tale.with(8);
    assert_eq!((options.seed, script.steps.len()), (8, 2));
    assert!(tale.after(&run.moment()).steps.is_empty());
    let mine = Retold::of(&run, 0);
    let futures: Vec<Retold> = (8..12).map(|seed| tale.retold(seed).expect("valid")).collect();
    let Retold { outage_ns, is_over, violations, not_done: _, is_refused, happened } = &futures[0];
    assert!(*outage_ns > 1_000 * MS && *is_over && *violations == 0 && !is_refused);
    let Happened { time_ns, text } = &happened[0];
    assert_eq!((*time_ns, text.as_str()), (0, "n1 started with 1 replica from its disk"));
    let mut start = Simulation::new(&Options::seeded(7)).expect("the defaults are valid");
    assert_eq!(tale.retold_from(&mut start, 0).map(|own| own.outage_ns), Ok(mine.outage_ns));
    assert!(!tale.summary(8).expect("the options are valid").events.is_empty());

    let question = Question::about(&mine, &futures);
    assert!(question.is_true_of(&mine));
    let known_ns = question.came_about(&run).expect("it took that long");
    let mut decided = Decided::at(question, known_ns);
    let Ask { at_ns, from, count } = decided.wanted()[0];
    assert_eq!((at_ns, from), (None, 1));
    for _ in 0..count {
        decided.note(at_ns, &mine);
    }
    let Point { asked, such, told, band, .. } = decided.points()[0];
    assert_eq!((asked, such, told), (count, count, count));
    let Band { low, high } = band;
    assert_eq!((band, high), (Band::of(count, count), 1_000));
    assert!(low < high && decided.no_return_ns().is_none());

    let violation = Retold { violations: 1, happened: Vec::new(), ..mine.clone() };
    let apart = Separating::of(&[mine, violation], |retold| retold.violations > 0);
    let Separating { text: _, times, such, others } = apart.expect("only one has events");
    assert_eq!((times, such, others), (1, (0, 1), (1, 1)));

    let experiments = tale.experiments();
    let Experiment { name, asks, change } = &experiments[0];
    assert!(!name.is_empty() && asks.ends_with('?'));
    assert_ne!(tale.but(change).expect("the change is valid"), tale);
}

#[test]
fn a_script_is_read_and_written() {
    let text = "when split_applied on n1 after 5 ms crash leader of shard_a\n\
                transfer_leader shard_a follower of shard_a\nat 7 ms heal";
    let script = Script::parse(text).expect("valid script");
    let ScriptStep { line, after_ns, at_ns, when, cast, message, command } = &script.steps[0];
    assert_eq!((*line, *after_ns, *at_ns, *message), (1, 5 * MS, None, None::<InFlight>));
    let awaited = Awaited { name: "split_applied".into(), node: Some(N1) };
    assert_eq!(when.as_ref(), Some(&awaited));
    assert!(!awaited.is(&EventKind::NodePaused { node: N1 }));
    assert!(matches!(cast, Some(Cast { is: Whoever::Leads(SHARD), .. })) && command.is_some());
    assert!(matches!(script.steps[1].cast, Some(Cast { is: Whoever::Follows(SHARD), .. })));
    let message = InFlight {
        kind: MessageKind::Append,
        reply: false,
        from: Endpoint::Node(N1),
        to: Endpoint::Placement,
        before: 0,
    };
    assert_eq!(message, message.clone());
    assert!(Script::commands().contains(&"crash"));
    assert_eq!(Script::line(&Command::Crash { node: N1 }), "crash n1");
    assert!(Script::of(&crashed().recording()).starts_with("phase 1\nat "));
    let error: ScriptError = Script::parse("heal\ncrush n1").expect_err("no such command");
    assert_eq!((error.line, error.reason.is_empty()), (2, false));

    let story: &Story = Story::named("leader-crash").expect("links name it");
    assert_eq!((story.name, story.finds, story.speeds_up), ("leader-crash", None, false));
    let texts = [story.title, story.about, story.property, story.script];
    assert!(texts.iter().all(|text| !text.is_empty()));
    assert_eq!(view::ScenarioView::from(story).name, story.name);
}

#[test]
fn errors_are_values() {
    let mut run = Simulation::new(&Options::default()).expect("the defaults are valid");
    let refused = run.submit(Command::Crash { node: NodeId(9) });
    assert_eq!(refused, Err(CommandError::NoSuchNode(NodeId(9), NodeId(5))));
    let options = Options { nodes: 0, ..Options::default() };
    assert!(matches!(options.validate(), Err(Error::Options(_))));
    assert!(options.raft().heartbeat_ms == 200 && !options.fit_the_phases());
    assert!(matches!(Recording::from_text("{}"), Err(Error::Recording(_))));
    assert!(Goal::Steps(5).lies_ahead_of(&Moment::default()));
}

/// The view of a real cluster is built from these types.
#[test]
fn a_view_is_made_of_facts_from_anywhere() {
    let space = KeyRange::inclusive(1, 200);
    let plan = Plan { space };
    assert_eq!((Plan::PARENT, Plan::CHILD, plan.middle()), (SHARD, ShardId(2), Key(101)));
    assert_eq!((Plan::FIRST.len(), Plan::NEWCOMERS.len(), Plan::names().len()), (3, 2, 4));
    let held: [Held<'_>; 0] = [];
    let missing = plan.misplaced(1, &held).expect("no replica exists");
    assert!(!missing.to_string().is_empty());
    let Misplaced::Missing(Wanted { node, shard, range, voter }) = missing else {
        panic!("{missing} is not a missing replica");
    };
    assert_eq!((node, shard, range, voter), (N1, SHARD, space, true));

    let mut captions = Captions::default();
    let started = EventKind::NodeStarted { node: N1, replicas: 1 };
    let event = Event { seq: 1, time: Time::ZERO, kind: started };
    captions.note(&event, 1);
    let mut past = Past::new(space);
    past.note(&event);
    past.doubt();
    past.look(Time::ZERO, |_, _| None);
    past.forget_gaps();
    assert_eq!((past.longest_gap(Time::ZERO), past.unwritable()), (0, Some(space)));
    assert!(!past.is_hot(SHARD, Time::ZERO) && past.availability_since(0).len() < 2);
    let phase = view::PhaseView {
        completed: 0,
        running: 1,
        names: Plan::names(),
        next: plan.next(0),
        waiting_for: missing.to_string(),
        costs: vec![past.cost(view::PhaseCostView::default(), Time::ZERO)],
    };
    let narration = Narration { phase, scenario: None, captions: captions.captions(1) };
    let histories = Histories::default();
    let judged = Judged::of([histories.compared()].into_iter(), None);
    let clients: Vec<Seat> = Vec::new();
    let present = Present {
        time: Time::ZERO,
        steps: 0,
        event_seq: 1,
        digest: String::new(),
        seed: "7".into(),
        key_space: space,
        election_timeout_ms: (600, 1_200),
        nodes: Vec::new(),
        shards: Vec::new(),
        replicas: Vec::new(),
        asleep: Vec::new(),
        destroyed: Vec::new(),
        logs: Vec::new(),
        messages: Vec::new(),
        messages_total: 0,
        links: Vec::new(),
        clients,
        placement_note: String::new(),
        placement_down: false,
        proposals: Vec::new(),
        traffic: Vec::new(),
    };
    let view: View = past.view(present, narration, judged);
    assert!(view.safety.holds && view.captions[0].told_ns == Some(0));
    assert_eq!((view.safety.properties, view.phase.running), (1, 1));
}

#[test]
fn the_view_has_its_fields() {
    let view: View = crashed().view();
    assert_eq!(view, crashed().view_with(true));
    assert!(crashed().view_with(false).logs.is_empty());
    let shard: &view::ShardView = &view.shards[0];
    assert_eq!(
        (shard.first, shard.last, shard.availability),
        (1, 200, view::Availability::Writable)
    );
    let node: &view::NodeView = &view.nodes[0];
    assert_eq!((node.name.as_str(), node.status), ("n1", view::NodeStatus::Down));
    let incident: &view::IncidentView = &view.incidents[0];
    assert!(incident.what.starts_with("n1 crashed") && incident.recovered_ns.is_some());
    assert!(view.replicas.iter().any(|replica| replica.role == view::RoleView::Leader));
    assert!(view.messages.len() <= View::MESSAGES_MAX);
    assert!(view.logs.iter().all(|log| log.entries.len() <= View::LOG_ENTRIES_MAX));
}
