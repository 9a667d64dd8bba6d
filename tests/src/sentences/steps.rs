//! Checks each step of the narrator at the moment at which it appears: in the phases, in scenarios and after commands.
//!
//! It reads the nodes and numbers from the words, and compares them with the events and the view. A topic without a rule
//! counts as false. The quorums on the stage must agree with what it says about a majority.
//!
//! A headline remains on screen while the run continues, so the checker also compares its band, its figures and its
//! leaders each time that playback stops.

use std::collections::BTreeSet;
use std::time::Duration;

use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_runtime::time_text::span;
use shardscope_sim::view::{
    Availability, CaptionView, LogEntryKind, ReplicaView, RoleView, RouteView, ShardView, View,
};
use shardscope_sim::{
    Answer, Change, Command, Commentary, Endpoint, EntryKind, Event, EventKind, MessageKind,
    Operation, OperationOutcome, SeekTarget, Session, Simulation, StopConditions, StopReason,
};

use super::ledger::Ledger;
use super::{SentenceCheck, band, ending, figures, maps};

/// The page has room for three lines, so that the button below never moves.
const SENTENCE_MAX: usize = 75;

/// A step as a reader gets it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ToldStep {
    /// The kind of step.
    pub topic: &'static str,
    /// Its sentence, without markup.
    pub text: String,
    /// Its phase; 0 for none.
    pub phase: u8,
    /// Whether it was the headline when it appeared.
    pub is_headline: bool,
    shard: Option<u64>,
}

/// Follows a session from its start.
#[derive(Default)]
pub struct StepChecker {
    /// The steps so far.
    pub told: Vec<ToldStep>,
    /// The result so far.
    pub check: SentenceCheck,
    /// How many bands were checked.
    pub bands: u64,
    /// How many comparisons of figures were checked.
    pub comparisons: u64,
    /// How often the conclusion of the four phases was checked.
    pub endings: u64,
    /// How many outdated maps and replicas, tombstones and plans were checked.
    pub marks: u64,
    ids: BTreeSet<String>,
    maps: maps::MapChecker,
    ledger: Ledger,
    events: Vec<Event>,
}

impl StepChecker {
    /// Plays as the page does, to the end of the script or up to this time.
    pub fn play(&mut self, session: &mut Session, end_ns: u64) {
        let stops = StopConditions { at_events: true, at_findings: true, ..Default::default() };
        let trace = session.run().simulation().log().trace().clone();
        loop {
            let seen = self.events.last().map_or(0, |event| event.seq);
            trace.keep_after(seen);
            let stop = session.advance(SeekTarget::Time(end_ns), stops, || true);
            trace.for_each_since(seen, |event| {
                self.ledger.note(event);
                self.maps.note(event);
                self.events.push(event.clone());
            });
            self.look(session);
            match stop {
                Ok(StopReason::Event | StopReason::Violation) => {}
                end => return self.check.failures.extend(end.err().map(|error| error.to_string())),
            }
        }
    }

    /// Plays for this long, even after the end of the script.
    pub fn wait(&mut self, session: &mut Session, time: Duration) {
        let end = session.run().simulation().time() + time;
        self.play(session, end.as_nanos());
        while session.run().simulation().time() < end {
            self.play(session, end.as_nanos());
        }
    }

    fn look(&mut self, session: &Session) {
        let commentary = Simulation::commentary(session);
        self.check_headline(&commentary, session.run().simulation());
        self.check_ending(&commentary, session.run().simulation());
        let run = session.run().simulation();
        match self.maps.check(run, &self.ledger) {
            Ok(marks) => self.marks += marks,
            Err(why) => self.check.failures.push(format!("{}: {why}", run.time())),
        }
        let steps = commentary.steps;
        for step in &steps {
            // A statement can stand in for a step under its id. When the step returns, its moment has passed.
            if !self.ids.insert(step.caption.id.clone()) || step.topic.is_empty() {
                continue;
            }
            let told = ToldStep {
                topic: step.topic,
                text: step.caption.text.replace("**", ""),
                phase: step.caption.phase,
                is_headline: steps.last() == Some(step),
                shard: step.shard,
            };
            let quorums = step.focus.iter().flat_map(|it| &it.quorums);
            let reached: Vec<bool> = quorums.map(|it| it.counted.len() >= it.needed).collect();
            let is_drawn = match step.topic {
                "commit" | "majority" | "leave-joint" | "leader" | "child-leads" | "won" => {
                    reached == [true]
                }
                "joint" => reached == [true, true],
                "half-lost" | "campaign" => reached == [false],
                _ => true,
            };
            self.check.compared += 1;
            let is_authored =
                told.phase > 0 || !session.run().simulation().options().scenario.is_empty();
            if !is_drawn
                || is_authored && !is_well_formed(&step.caption)
                || !self.holds(&told, session)
            {
                self.check
                    .failures
                    .push(format!("{}: {told:?}", session.run().simulation().time()));
            }
            self.told.push(told);
        }
    }

    fn check_headline(&mut self, commentary: &Commentary, run: &Simulation) {
        let Some(headline) = commentary.steps.last() else { return };
        let (ledger, text) = (&self.ledger, headline.caption.text.replace("**", ""));
        let named: BTreeSet<u16> = nodes_in(&text).collect();
        let names_leaders = matches!(headline.topic, "hot" | "two-shards" | "won-back");
        let leaders = ledger.leaders();
        let is_outdated = names_leaders && !named.is_empty() && named != leaders;
        let has_figures = matches!(headline.topic, "moved" | "leads")
            && headline.holds_ns > headline.caption.shown_ns
            && headline.holds_ns <= Some(run.time().as_nanos())
            && run.scene_details().performance_before.is_some();
        let faults = [
            is_outdated.then(|| format!("the leaders are {leaders:?}")),
            band::fault(commentary, ledger),
            has_figures.then(|| figures::fault(run, ledger)).flatten(),
        ];
        self.bands += u64::from(headline.focus.iter().any(|it| !it.quorums.is_empty()));
        self.comparisons += u64::from(has_figures);
        let faults = faults.into_iter().flatten();
        self.check.failures.extend(faults.map(|why| format!("{}: {text} But {why}", run.time())));
    }

    /// Checks the conclusion of the four phases from the time of its figures until the next command, even if the end of an
    /// outage has become the headline meanwhile.
    fn check_ending(&mut self, commentary: &Commentary, run: &Simulation) {
        let Some(step) = commentary.steps.iter().find(|it| it.topic == "won-back") else { return };
        let commanded_ns = run.log().commands().last().map(|it| it.time_ns);
        if step.holds_ns > Some(run.time().as_nanos()) || commanded_ns > step.caption.shown_ns {
            return;
        }
        let text = step.caption.text.replace("**", "");
        let faults =
            [ending::fault(&text, run, &self.ledger), figures::fault_of_gain(run, &self.ledger)];
        self.endings += 1;
        let faults = faults.into_iter().flatten();
        self.check.failures.extend(faults.map(|why| format!("{}: {text} But {why}", run.time())));
    }

    /// Whether a step is true at the moment up to which the session was played.
    #[must_use]
    pub fn holds(&self, step: &ToldStep, session: &Session) -> bool {
        let view = &session.view(true);
        let claim = Claim {
            topic: step.topic,
            text: &step.text,
            nodes: nodes_in(&step.text).collect(),
            numbers: words(&step.text).filter_map(|word| word.parse().ok()).collect(),
            checker: self,
            run: session.run().simulation(),
            view,
        };
        let shard = view.shards.iter().find(|shard| Some(shard.id) == step.shard);
        let of_shard = || {
            claim
                .of_fault(shard?)
                .or_else(|| claim.of_change(shard?))
                .or_else(|| claim.of_request(shard?))
        };
        let of_routes = || claim.of_hop(step.shard).or_else(|| claim.of_catch_up(step.shard?));
        let verdict = claim.of_cluster(shard).or_else(|| claim.of_clients());
        verdict.or_else(of_routes).or_else(of_shard).unwrap_or(false)
    }
}

/// A sentence, and the run at its moment. The methods `of_…` return `None` for topics that they have no rule for.
pub(super) struct Claim<'a> {
    pub(super) topic: &'a str,
    pub(super) text: &'a str,
    pub(super) nodes: Vec<u16>,
    pub(super) numbers: Vec<u64>,
    checker: &'a StepChecker,
    run: &'a Simulation,
    pub(super) view: &'a View,
}

impl Claim<'_> {
    /// The events so far, newest first.
    pub(super) fn events(&self) -> impl Iterator<Item = &EventKind> {
        self.checker.events.iter().rev().map(|event| &event.kind)
    }

    pub(super) fn events_now(&self) -> impl Iterator<Item = &EventKind> {
        let all = self.checker.events.iter().rev();
        all.take_while(|event| event.time == self.run.time()).map(|event| &event.kind)
    }

    /// Whether such an event has happened at this instant, on the first node of the sentence if that names one.
    fn happens(&self, name: &str) -> bool {
        let is_there =
            |e: &EventKind| e.node().zip(self.nodes.first()).is_none_or(|(a, b)| a.0 == *b);
        self.events_now().any(|event| event.name() == name && is_there(event))
    }

    /// Whether an event sends a message from the first node of the sentence to the second one.
    fn is_sent_as_named(&self, event: &EventKind) -> bool {
        matches!(event, EventKind::MessageSent { from: Endpoint::Node(from), to: Endpoint::Node(to), .. }
            if self.nodes == [from.0, to.0])
    }

    fn was_commanded(&self, matches: impl Fn(&Command) -> bool) -> bool {
        self.run.log().commands().iter().any(|timed| matches(&timed.command))
    }

    pub(super) fn replica(&self, shard: u64, node: u16) -> Option<&ReplicaView> {
        let mut live = self.view.replicas.iter().filter(|r| r.role != RoleView::Tombstone);
        live.find(|r| (r.shard, r.node) == (shard, node))
    }

    fn of_cluster(&self, shard: Option<&ShardView>) -> Option<bool> {
        let Self { view, nodes, numbers, checker: StepChecker { ledger, .. }, .. } = self;
        let leaders: BTreeSet<u16> = view.shards.iter().filter_map(|it| it.leader).collect();
        let parent = self.events().find_map(|event| match event {
            EventKind::SplitProposed { shard, .. } => Some(shard.0),
            _ => None,
        });
        let open_splits = view.logs.iter().filter(|log| Some(log.shard) == parent).filter(|log| {
            let applied =
                view.replicas.iter().find(|r| r.id == log.replica).map_or(0, |r| r.applied);
            log.entries.iter().any(|it| it.kind == LogEntryKind::Split && it.index > applied)
        });
        Some(match self.topic {
            "start" => (view.nodes.len(), view.replicas.len()) == (5, 3),
            "commit" => {
                let committed = view.replicas.iter().map(|r| r.committed).max()?;
                let holders = view.replicas.iter().filter(|r| r.last_log >= committed);
                self.happens("write_applied") && holders.count() >= 2
            }
            "won-back" if self.text.contains("no split") => {
                let mut served = self.run.operations(1_000_000_000).operations.into_iter();
                served.all(|it| it.key == numbers[0])
            }
            "won-back" if self.text.contains("hot spot moves") => {
                let served = self.run.operations(1_000_000_000).operations;
                let mut keys: Vec<_> = served.iter().map(|it| (it.started_ns, it.key)).collect();
                keys.sort_unstable();
                // They may have begun again.
                keys.windows(2).filter(|it| it[1].1 < it[0].1).count() <= 1
            }
            "won-back" if self.text.contains("most of the requests") => {
                leaders.iter().eq(nodes.split_last()?.1)
            }
            "own-split" | "own-learners" => self.happens("phase_completed"),
            "hot" | "won-back" => leaders.iter().eq(nodes),
            "two-shards" if !nodes.is_empty() => view.shards.len() == 2 && leaders.iter().eq(nodes),
            "propose-split" => shard.is_none() && open_splits.count() == 1,
            "merge-absorb" | "merged" => shard.is_none(),
            "crash" => ledger.facts(nodes[0]).is_down,
            "restart" if self.text.contains("forgotten") => {
                self.happens("node_started") && self.replica(1, nodes[0]).is_none()
            }
            "restart" => self.happens("node_started") && !ledger.leads(nodes[0], None),
            "isolated" => ledger.is_cut_off(nodes[0]) && !ledger.facts(nodes[0]).is_hidden,
            "healed" => self.happens("links_healed") && view.links.is_empty(),
            "separated" => view.links.iter().any(|link| link.cut),
            "timers" => {
                let held = self.text.contains("held");
                self.was_commanded(|it| it.name() == if held { "hold_timers" } else { "release_timers" })
            }
            "clocks" => {
                let lease_ns = i64::try_from(self.run.options().election_timeout_ms.1 * 1_000_000).ok();
                view.nodes.iter().all(|it| (it.clock_offset_ns > lease_ns) == nodes.contains(&it.id))
            }
            "compacted" => self.happens("snapshot_taken"),
            "is-hot" => self.events_now().any(|event| {
                matches!(*event, EventKind::ShardHot { operations_per_second: rate, .. } if numbers[0] == u64::from(rate))
                    && numbers[0] >= numbers[1]
            }),
            "is-large" => self.events_now().any(|event| {
                matches!(*event, EventKind::ShardLarge { keys, .. } if *numbers == [keys, self.run.options().shard_keys_max])
            }),
            "placement-down" | "placement-back" => {
                let name = if self.text.contains("pauses") { "placement_crashed" } else { "placement_restarted" };
                self.happens(name) && self.run.scene_details().plan.is_some()
            }
            "woke" => self.happens("replica_woke"),
            "slept" => self.happens("replica_slept"),
            "balancing" => self.events_now().any(|event| {
                matches!(event, EventKind::BalanceMoves { from, to, replica, .. }
                    if *nodes == [from.0, to.0] && *replica == self.text.contains("A replica"))
                    && numbers[0] > numbers[1]
            }),
            "merge-start" => self.happens("merge_started"),
            "merge-propose" => self.happens("merge_proposed"),
            "refused" => self.happens("step_refused"),
            "drain" => self.was_commanded(|it| matches!(it, Command::Drain { node } if node.0 == nodes[0])),
            "split-requested" => {
                self.was_commanded(|it| matches!(it, Command::Split { key, .. } if key.0 == numbers[0]))
            }
            "move-requested" => self.was_commanded(|it| {
                matches!(it, Command::Move { voters, .. } if voters.iter().all(|it| nodes.contains(&it.0)))
            }),
            "transfer-requested" => {
                self.was_commanded(|it| matches!(it, Command::TransferLeader { node, .. } if node.0 == nodes[0]))
            }
            "not-carried-out" => {
                let mut results = self.run.command_results().into_iter().filter_map(|it| it.result);
                results.any(|it| it.words().1.is_some() && self.text.contains(it.words().0))
            }
            "dropped" => self.happens("message_dropped"),
            "resent" => self.events_now().any(|it| self.is_sent_as_named(it)),
            "not-resent" => self.was_commanded(|it| matches!(it, Command::DropMessage { .. })),
            "stuck" => !view.placement_note.is_empty(),
            "script-waits" => u64::from(view.phase.running) == numbers[0],
            _ => return None,
        })
    }

    fn of_clients(&self) -> Option<bool> {
        let Self { view, numbers, text, .. } = self;
        let completed = self.events_now().find_map(|event| match *event {
            EventKind::Completed { client, key, outcome, answer, .. } => {
                Some((client.0, key.0, outcome, answer))
            }
            _ => None,
        });
        Some(match self.topic {
            "load" => self.was_commanded(|it| *it == Command::Load { on: text.contains("start") }),
            // Under load, the client may be between two requests.
            "request" => {
                self.run.log().commands().last().is_some_and(|it| {
                    it.time_ns == view.time_ns
                        && it.command.operation().is_some_and(|(key, _)| {
                            numbers.contains(&key.0) || text.contains("scan")
                        })
                }) || view.clients.iter().any(|it| it.id == numbers[0] && !it.pending.is_empty())
            }
            "late" => view.clients.iter().any(|it| it.id == numbers[0] && !it.pending.is_empty()),
            "answer" => completed.is_some_and(|(client, key, _, answer)| {
                let is_failure = text.contains("could not") || text.contains("no answer");
                (!text.starts_with("Client") || client == numbers[0])
                    && numbers.contains(&key)
                    && answer.is_none() == is_failure
            }),
            "written" => {
                completed.is_some_and(|it| *numbers == [it.0, it.1] && it.2 == OperationOutcome::Ok)
            }
            "stale-read" => {
                let (_, key, _, Some(Answer::Value(Some(old)))) = completed? else { return None };
                *numbers == [1, key, old, self.last_written()?] && old != numbers[3]
            }
            "write-passes" => {
                let client = numbers[0];
                let is_write = |it: &EventKind| matches!(it, EventKind::WriteApplied { client: by, version: 2.., .. } if by.0 == client);
                let shown = view.clients.iter().find(|it| it.id == client);
                self.events_now().any(is_write)
                    && shown.is_none_or(|it| it.routes.iter().any(|route| route.stale))
            }
            "stale-route" => {
                // A view has only the first few clients.
                let shown = view.clients.iter().find(|it| it.id == numbers[0]);
                let is_repair = |it: &EventKind| matches!(it, EventKind::RouteRepaired { client, .. } if client.0 == numbers[0]);
                let (key, _) = self.request_of(numbers[0])?;
                let has_key =
                    |it: &RouteView| self.names(it.shard) && (it.first..=it.last).contains(&key);
                self.events_now().any(is_repair)
                    && shown
                        .is_none_or(|it| !it.last_error.is_empty() && it.routes.iter().any(has_key))
            }
            "ending" if text.starts_with("Throughput") => {
                numbers[1] == view.shards.iter().map(|it| u64::from(it.ops_per_second)).sum::<u64>()
            }
            "ending" if text.starts_with("The median latency") => {
                let client = view.clients.iter().find(|it| it.id == numbers[0])?;
                text.ends_with(&format!("to {}.", span(client.latency_ns)))
            }
            "ending" => self.of_ending()?,
            _ => return None,
        })
    }

    /// The way of the first client's request through its shard.
    fn of_request(&self, shard: &ShardView) -> Option<bool> {
        let named = || self.replica(shard.id, self.nodes[0]);
        let is_true = match self.topic {
            "logged" => named().is_some_and(|r| r.role == RoleView::Leader && r.last_log > r.committed),
            "copied" => named()?.role != RoleView::Leader && self.happens("message_delivered"),
            "majority" => {
                let committed = self.replica(shard.id, shard.leader?)?.committed;
                let voters = shard.voters.iter().filter_map(|node| self.replica(shard.id, *node));
                let ahead = voters.filter(|r| r.last_log > committed).count() as u64;
                let [flushed, all] = self.numbers[..] else { return None };
                all == shard.voters.len() as u64 && all < 2 * flushed && flushed <= ahead
            }
            "applied" => self.events_now().any(|event| {
                matches!(event, EventKind::WriteApplied { node, client, .. } if (node.0, client.0) == (self.nodes[0], 1))
            }),
            "minority" => {
                let leaders = self.view.replicas.iter().filter(|r| r.role == RoleView::Leader);
                let committed = leaders.map(|r| r.committed).min()?;
                let voters = shard.voters.iter().filter_map(|node| self.replica(shard.id, *node));
                let ahead = voters.filter(|r| r.last_log > committed).count() as u64;
                self.numbers[0] <= ahead && 2 * self.numbers[0] <= shard.voters.len() as u64
            }
            "confirming" => named()?.role == RoleView::Leader,
            _ => return None,
        };
        Some(is_true && !self.view.clients[0].pending.is_empty())
    }

    fn last_written(&self) -> Option<u64> {
        self.events().find_map(|event| match *event {
            EventKind::Completed {
                operation: Operation::Write(Change::Put { value }),
                answer: Some(_),
                ..
            } => Some(value),
            _ => None,
        })
    }

    fn has_refused_entries(&self, shard: &ShardView, refuser: u16) -> bool {
        let term_on = |node: u16| {
            let log =
                self.view.logs.iter().find(|log| (log.shard, log.node) == (shard.id, node))?;
            log.entries.iter().find(|it| it.index == self.numbers[0]).map(|it| it.term)
        };
        // OpenRaft has already deleted an entry of another term.
        term_on(refuser).is_none() && self.events_now().any(|event| {
            matches!(*event, EventKind::MessageSent { reply: true, from: Endpoint::Node(from), to: Endpoint::Node(to), .. }
                if from.0 == refuser && term_on(to.0).is_some())
        })
    }

    fn of_fault(&self, shard: &ShardView) -> Option<bool> {
        let Self { nodes, text, checker: StepChecker { ledger, .. }, .. } = self;
        let on = |node: u16| self.replica(shard.id, node);
        let is_silent = |node: &u16| {
            on(*node).is_some_and(|r| r.leader_heard_ns.is_none_or(|ns| ns >= 400_000_000))
        };
        let is_writable = shard.availability == Availability::Writable;
        Some(match self.topic {
            "stepped-down" => self.happens("stepped_down") && !ledger.leads(nodes[0], None),
            "lease-ended" => on(nodes[0]).is_some_and(|r| r.role == RoleView::Leader && r.election_left_permille == Some(0)),
            "deposed" => on(nodes[0]).is_some_and(|r| r.role != RoleView::Leader && r.term == self.numbers[0]),
            "split-vote" => {
                let has_lost = |r: &ReplicaView| {
                    (r.role, r.term) == (RoleView::Candidate, self.numbers[0])
                        && 2 * r.votes_granted.len() <= shard.voters.len()
                };
                nodes.len() > 1 && nodes.iter().all(|node| on(*node).is_some_and(has_lost))
            }
            "old-entry" => {
                let [has, all, index] = self.numbers[..] else { return Some(false) };
                let voters = || shard.voters.iter().filter_map(|node| on(*node));
                let term = voters().map(|r| r.term).max()?;
                let logs = self.view.logs.iter().flat_map(|log| &log.entries);
                let old = logs.filter(|it| it.index == index && it.term < term && it.kind == LogEntryKind::Data);
                all < 2 * has && has <= old.count() as u64 && voters().all(|r| r.committed < index)
            }
            "first-commit" => self.events_now().any(|event| {
                matches!(*event, EventKind::Applied { node, kind: EntryKind::Blank, .. } if node.0 == nodes[0])
            }),
            "mismatch" => self.has_refused_entries(shard, nodes[0]),
            "repaired" => {
                let log = self.view.logs.iter().find(|log| (log.shard, log.node) == (shard.id, nodes[0]))?;
                log.entries.iter().any(|it| it.index == self.numbers[0] && it.term != self.numbers[1])
            }
            "silence" | "held" => {
                !is_writable && nodes.iter().all(is_silent) && 2 * nodes.len() > shard.voters.len()
            }
            "half-lost" => {
                let is_half = shard.voters.len() == 2 && shard.voters.contains(&nodes[0]);
                !is_writable && is_half && ledger.facts(nodes[0]).is_down
            }
            "pre-vote" => is_silent(&nodes[0]),
            "campaign" => on(nodes[0])
                .is_some_and(|r| r.role == RoleView::Candidate && r.term == self.numbers[0]),
            "vote" => {
                let (voter, candidate) = (on(nodes[0])?, on(nodes[1])?);
                let is_for = |other: &u16| {
                    on(*other).is_none_or(|r| (r.role, r.term) != (RoleView::Candidate, voter.term) || r.votes_granted.contains(&voter.node))
                };
                let last = |node| {
                    let log = self.view.logs.iter().find(|log| (log.shard, log.node) == (shard.id, node))?;
                    log.entries.last().map(|it| (it.term, it.index))
                };
                let is_real = match text.split_once("because ").map(|it| it.1) {
                    None => true,
                    Some("it is the leader.") => voter.role == RoleView::Leader,
                    Some("it still hears a leader.") => !is_silent(&voter.node),
                    Some("it still waits for its last leader.") => voter.role == RoleView::Follower,
                    Some("its own log is newer.") => last(voter.node) > last(candidate.node),
                    Some("it has voted for itself.") => (voter.role, voter.term) == (RoleView::Candidate, candidate.term),
                    Some("it is in a later term.") => voter.term > candidate.term,
                    Some("the newest request has not reached it.") => voter.term < candidate.term,
                    Some(why) if why.contains("adopted") => voter.term == candidate.term && on(*nodes.get(2)?).is_none_or(|r| r.term > voter.term || !r.votes_granted.contains(&voter.node)),
                    Some(_) => voter.term == candidate.term && is_for(nodes.get(2)?),
                };
                is_real && candidate.votes_granted.contains(&voter.node) != text.contains("not")
            }
            "not-won" | "transfer-failed" => shard.leader != Some(nodes[0]),
            "won" | "leads" | "leader" => shard.leader == Some(nodes[0]),
            "diverged" => {
                let (own, leader) = (on(nodes[0])?, on(shard.leader?)?);
                let first = self.events().filter_map(|event| match *event {
                    EventKind::Applied { shard: of, index, term, .. }
                        if (of.0, term) == (shard.id, leader.term) =>
                    {
                        Some(index)
                    }
                    _ => None,
                });
                own.last_log + 1 == first.min()? + self.numbers[0]
            }
            "overwritten" => {
                let own = on(nodes[0])?;
                own.role == RoleView::Follower
                    && own.leader == shard.leader
                    && own.term == on(shard.leader?)?.term
            }
            "merge-cancelled" => self.view.shards.iter().all(|shard| shard.handover.is_none()),
            "learner-given-up" => shard.learners.contains(&nodes[0]),
            "replacing" => {
                ledger.facts(nodes[0]).is_down
                    && is_member(shard, nodes[0])
                    && !is_member(shard, nodes[1])
            }
            "split-lost" => shard.leader == Some(nodes[1]),
            _ => return None,
        })
    }

    fn of_change(&self, shard: &ShardView) -> Option<bool> {
        let Self { nodes, text, view, .. } = self;
        let on = |node: &u16| self.replica(shard.id, *node);
        let has_data =
            |node: &u16| on(node).is_some_and(|r| r.range == Some((shard.first, shard.last)));
        let is_writable = shard.availability == Availability::Writable;
        let are_learners = nodes.iter().all(|node| has_data(node) && shard.learners.contains(node));
        Some(match self.topic {
            "apply-split" => shard.voters.iter().filter(|node| has_data(node)).eq(&nodes[..1]),
            "split" => shard.voters.iter().all(has_data),
            "child-leads" => shard.leader.is_some(),
            "two-shards" => {
                is_writable && text.ends_with(&format!("has {}–{}.", shard.first, shard.last))
            }
            "room" => on(&nodes[0])?.keys == 0,
            "snapshot" => {
                let mut flying = view.messages.iter().filter(|it| it.kind == MessageKind::Snapshot);
                flying.any(|it| it.sent_ns == view.time_ns)
                    && !self.run.scene_details().snapshots.is_empty()
            }
            "add-learner" => {
                nodes.iter().all(|node| has_data(node) && !shard.voters.contains(node))
            }
            "promote" => are_learners,
            "caught-up" => {
                let last = on(&shard.leader?)?.last_log;
                are_learners
                    && nodes.iter().filter_map(on).all(|r| last - r.last_log <= self.numbers[0])
            }
            "joint" => shard.is_joint && self.happens("membership_applied"),
            "leave-joint" => !shard.is_joint && shard.voters.len() as u64 == self.numbers[0],
            "remove" => !nodes.iter().any(|node| is_member(shard, *node)),
            "destroy" => nodes.iter().all(|node| on(node).is_none()),
            "moved" => {
                let sorted =
                    |nodes: &[u16]| nodes.iter().copied().collect::<BTreeSet<_>>().into_iter();
                let members = sorted(&shard.voters).chain(sorted(&shard.learners));
                is_writable && members.chain(shard.leader).eq(nodes.iter().copied())
            }
            "transfer" | "merge-freeze" | "merge-confirm" | "merge-decide" => !is_writable,
            _ => return None,
        })
    }

    /// The answer of a scenario.
    fn of_ending(&self) -> Option<bool> {
        let Self { text, view, .. } = self;
        let count = |name| self.events().filter(|event| event.name() == name).count();
        let has_failed =
            self.events().any(|it| matches!(it, EventKind::Completed { answer: None, .. }));
        let read = self.events().find_map(|event| match event {
            EventKind::Completed { answer: Some(Answer::Value(value)), .. } => *value,
            _ => None,
        });
        let longest_ns = view.shards.iter().map(|shard| shard.longest_gap_ns).max()?;
        let has_pause = text.contains(&format!("for {},", span(longest_ns)));
        let has_all = |node| {
            let range = |it: &ShardView| self.replica(it.id, node)?.range;
            view.shards.len() == 2
                && view.shards.iter().all(|it| range(it) == Some((it.first, it.last)))
        };
        let is_true = match view.scenario.as_ref()?.name.as_str() {
            "leader-crash" | "minority" => has_pause && view.shards[0].leader? != 1,
            "split-under-load" => has_pause && has_all(1),
            "stale-route" => view.clients[0].routes.iter().all(|route| !route.stale),
            "lagging-learner" => {
                count("snapshot_installed") > 0 && self.replica(1, 4)?.catch_up_permille? == 1_000
            }
            "lost-disk" => self.replica(1, 3)?.id > 3 && view.shards[0].voters.contains(&3),
            "move-back" | "crash-in-split" => self.nodes.iter().all(|node| has_all(*node)),
            "merge" => {
                (view.shards.len(), count("merge_proposed"), count("snapshot_installed"))
                    == (1, 2, 0)
            }
            "read-after-restart" => read == self.last_written(),
            "stale-lease-read" => read? != self.last_written()?,
            "thousand-asleep" => {
                let awake: BTreeSet<u64> =
                    view.replicas.iter().filter(|r| !r.sleeps).map(|r| r.shard).collect();
                let recent = self
                    .checker
                    .events
                    .iter()
                    .filter(|it| it.time.as_nanos() + 400_000_000 > view.time_ns);
                awake.len() == 1
                    && recent.filter_map(|it| it.kind.shard()).all(|it| awake.contains(&it.0))
            }
            _ => return None,
        };
        Some(is_true && !(has_failed && text.contains("no request failed")))
    }
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split([' ', ',', '.', ':'])
}

pub(super) fn nodes_in(text: &str) -> impl Iterator<Item = u16> {
    words(text).filter_map(|word| word.strip_prefix('n')?.parse().ok())
}

fn is_member(shard: &ShardView, node: u16) -> bool {
    shard.voters.contains(&node) || shard.learners.contains(&node)
}

/// Whether a caption is short, marks its important words, and has an explanation.
fn is_well_formed(CaptionView { text, details, .. }: &CaptionView) -> bool {
    text.replace("**", "").chars().count() <= SENTENCE_MAX
        && text.ends_with(['.', '?'])
        && text.matches("**").count() >= 2
        && details.ends_with('.')
}
