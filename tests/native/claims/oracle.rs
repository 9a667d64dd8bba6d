//! Says what claims must be, from the commands and the events of a run. It shares no code with the product.
//!
//! No event says that an entry was appended, or what a reply contains. So the oracle judges claims about those only where
//! other events prove the result, for example because the entry was applied.

use std::collections::{BTreeMap, BTreeSet};

use shardscope_sim::{
    Answer, Change, ClientId, Command, Descriptor, Endpoint, Event, EventKind, Happening, Key,
    MessageKind, NodeId, Operation, OperationOutcome, Role, ShardId, WriteAnswer,
};

use super::Is::{self, False, True, Undecided};

const MS: u64 = 1_000_000;
const SHARD_A: ShardId = ShardId(1);
/// After a fault has ended, the cluster works again within this time.
const RECOVERY_NS: u64 = 6_000 * MS;

/// A claim, and the results that the events allow.
pub(super) type Expectation = (String, Vec<Is>);

#[derive(Default)]
pub(super) struct Oracle {
    pub(super) events: Vec<Event>,
    /// Each command with its time, and with the number of events before it.
    commands: Vec<(u64, usize, Command)>,
}

/// A client's operation. Its beginning and its end are positions among the events.
struct Call {
    client: ClientId,
    key: Key,
    operation: Operation,
    began: usize,
    end: Option<(usize, OperationOutcome, Option<Answer>)>,
}

/// What the events have said about a node since it last started.
#[derive(Clone, Copy, Default)]
struct Node {
    is_down: bool,
    is_paused: bool,
    role: Option<(Role, u64)>,
    applied: u64,
}

fn exactly(claim: impl Into<String>, holds: bool) -> Expectation {
    (claim.into(), vec![if holds { True } else { False }])
}

/// The expectation, if the events prove it.
fn if_proved(claim: impl Into<String>, is_true: bool, is_false: bool) -> Option<Expectation> {
    (is_true != is_false).then(|| exactly(claim, is_true))
}

impl Oracle {
    pub(super) fn note(&mut self, happening: &Happening<'_>) {
        match *happening {
            Happening::Event(event) => self.events.push(event.clone()),
            Happening::Command(time, command) => {
                self.commands.push((time.as_nanos(), self.events.len(), command.clone()));
            }
        }
    }

    fn time_ns(&self, position: usize) -> u64 {
        self.events[position].time.as_nanos()
    }

    fn kinds(&self) -> impl DoubleEndedIterator<Item = &EventKind> {
        self.events.iter().map(|it| &it.kind)
    }

    fn calls(&self) -> Vec<Call> {
        let mut calls: Vec<Call> = Vec::new();
        for (at, kind) in self.kinds().enumerate() {
            match *kind {
                EventKind::Invoked { client, key, operation, .. } => {
                    calls.push(Call { client, key, operation, began: at, end: None });
                }
                EventKind::Completed { client, outcome, answer, .. } => {
                    let call = calls.iter_mut().rfind(|it| it.client == client).expect("it began");
                    call.end = Some((at, outcome, answer));
                }
                _ => {}
            }
        }
        calls
    }

    fn node(&self, id: u16) -> Node {
        let mut node = Node::default();
        let own = self.kinds().filter(|it| it.node() == Some(NodeId(id)));
        for kind in own.filter(|it| it.shard().is_none_or(|shard| shard == SHARD_A)) {
            match *kind {
                EventKind::NodeCrashed { .. } => node = Node { is_down: true, ..Node::default() },
                EventKind::NodeStarted { .. } => node.is_down = false,
                EventKind::NodePaused { .. } => node.is_paused = true,
                EventKind::NodeResumed { .. } => node.is_paused = false,
                EventKind::RoleChanged { role, term, .. } => node.role = Some((role, term)),
                EventKind::SteppedDown { .. } | EventKind::ReplicaDestroyed { .. } => {
                    (node.role, node.applied) = (None, 0);
                }
                EventKind::Applied { index, .. } | EventKind::SnapshotInstalled { index, .. } => {
                    node.applied = index;
                }
                _ => {}
            }
        }
        node
    }

    /// The voters of each shard. Runs begin with one shard on three nodes, and have no merge.
    fn voters(&self) -> Vec<Vec<u16>> {
        let mut newest = BTreeMap::<ShardId, &Descriptor>::new();
        for kind in self.kinds() {
            let applied = match kind {
                EventKind::SplitApplied { parent, child, .. } => vec![&**parent, &**child],
                EventKind::MembershipApplied { descriptor, .. } => vec![descriptor],
                _ => Vec::new(),
            };
            for one in applied {
                let known = newest.entry(one.shard).or_insert(one);
                *known = if known.epoch < one.epoch { one } else { known };
            }
        }
        let voters = |it: &&Descriptor| {
            it.members.iter().filter(|it| it.voter).map(|it| it.node.0).collect()
        };
        if newest.is_empty() { vec![vec![1, 2, 3]] } else { newest.values().map(voters).collect() }
    }

    /// The term of each entry of shard_a that a replica has applied.
    fn applied_terms(&self) -> BTreeMap<u64, BTreeSet<u64>> {
        let mut terms = BTreeMap::<u64, BTreeSet<u64>>::new();
        for kind in self.kinds() {
            if let EventKind::Applied { shard: SHARD_A, index, term, .. } = *kind {
                terms.entry(index).or_default().insert(term);
            }
        }
        terms
    }

    fn has_fault(&self) -> bool {
        let last = self.kinds().rfind(|it| matches!(it.name(), "link_cut" | "links_healed"));
        last.is_some_and(|it| it.name() == "link_cut")
            || (1..=5).map(|id| self.node(id)).any(|it| it.is_down || it.is_paused)
    }

    /// When the last command came that was no request.
    fn disturbed_ns(&self) -> Option<u64> {
        let is_harmless =
            |it: &Command| it.operation().is_some() || matches!(it.name(), "client" | "load");
        self.commands.iter().rfind(|it| !is_harmless(&it.2)).map(|it| it.0)
    }

    fn is_calm(&self, now_ns: u64) -> bool {
        !self.has_fault() && self.disturbed_ns().map_or(100 * MS, |ns| ns + RECOVERY_NS) < now_ns
    }

    fn lacks_majority(&self, without: u16) -> bool {
        self.voters().iter().any(|voters| {
            let up = voters.iter().filter(|it| **it != without && !self.node(**it).is_down);
            2 * up.count() <= voters.len()
        })
    }

    /// The time of the last request's command, its operation, and its call once that has begun.
    fn last_request<'a>(&self, calls: &'a [Call]) -> Option<(u64, Operation, Option<&'a Call>)> {
        let (mut client, mut last, mut taken) = (ClientId(1), None, BTreeMap::new());
        for (time_ns, events, command) in &self.commands {
            if let Command::Client { number } = *command {
                client = ClientId(number);
            }
            let Some(request) = command.operation() else { continue };
            let from: usize = taken.get(&client).copied().unwrap_or(0).max(*events);
            let call = calls.iter().find(|it| {
                it.client == client && it.began >= from && (it.key, it.operation) == request
            });
            taken.insert(client, call.map_or(usize::MAX, |it| it.began + 1));
            last = Some((*time_ns, request.1, call));
        }
        last
    }

    pub(super) fn about_requests(&self, now_ns: u64) -> Vec<Expectation> {
        let calls = self.calls();
        let stale = exactly("stale read", calls.iter().any(|it| is_stale(it, &calls)));
        let claims = [
            "reads nothing",
            "reads 1",
            "reads 2",
            "reads 3",
            "written at once",
            "written late",
            "no answer",
        ];
        let Some((given_ns, operation, call)) = self.last_request(&calls) else {
            return claims
                .map(|it| (it.into(), vec![Undecided]))
                .into_iter()
                .chain([stale])
                .collect();
        };
        let end = call.and_then(|it| it.end);
        let is_late = end.map_or(now_ns, |it| self.time_ns(it.0)) - given_ns >= 250 * MS;
        let result = match end.and_then(|it| it.2) {
            None => "no answer".into(),
            Some(Answer::Value(None)) => "reads nothing".into(),
            Some(Answer::Value(Some(value))) => format!("reads {value}"),
            Some(Answer::Written(WriteAnswer::Done)) if is_late => "written late".into(),
            Some(Answer::Written(WriteAnswer::Done)) => "written at once".into(),
            Some(_) => String::new(),
        };
        let expect = |claim: &str| {
            let may_come = match claim {
                "written at once" => operation.is_write() && !is_late,
                "written late" => operation.is_write(),
                _ => claim.starts_with("reads") && operation == Operation::Read,
            };
            match end.is_none() && may_come {
                true => (claim.into(), vec![Undecided]),
                false => exactly(claim, claim == result),
            }
        };
        claims.into_iter().map(expect).chain([stale]).collect()
    }

    pub(super) fn about_load(&self, now_ns: u64) -> Vec<Expectation> {
        let calls = self.calls();
        let answered = calls.iter().filter_map(|call| {
            let (end_ns, _) = call.end.map(|it| self.time_ns(it.0)).zip(call.end?.2)?;
            (end_ns + 1_000 * MS >= now_ns).then(|| end_ns - self.time_ns(call.began))
        });
        let mut took_ns: Vec<u64> = answered.collect();
        took_ns.sort_unstable();
        let rate = took_ns.len();
        let mut all = vec![
            exactly(format!("rate above {rate}"), false),
            exactly(format!("rate below {}", rate + 1), true),
        ];
        match took_ns.get(rate.saturating_sub(1) / 2) {
            Some(ns) => {
                all.push(exactly(format!("latency below {} ms", ns / MS + 1), true));
                all.push(exactly(format!("latency below {} ms", ns / MS), false));
            }
            None => all.push(("latency below 5 ms".into(), vec![Undecided])),
        }
        let is_acknowledged = |from_ns, to_ns| {
            let mut ends =
                calls.iter().filter(|it| it.operation.is_write()).filter_map(|it| it.end);
            ends.any(|it| it.2.is_some() && (from_ns..to_ns).contains(&self.time_ns(it.0)))
        };
        let had_outage = calls.iter().filter(|it| it.operation.is_write()).any(|write| {
            let (from_ns, to_ns) =
                (self.time_ns(write.began), write.end.map_or(now_ns, |it| self.time_ns(it.0)));
            from_ns + 300 * MS < to_ns && !is_acknowledged(from_ns, to_ns)
        });
        all.extend(if_proved("no outage", self.disturbed_ns().is_none(), had_outage));
        all
    }

    pub(super) fn about_nodes(&self, now_ns: u64) -> Vec<Expectation> {
        let leaders: Vec<u16> =
            (1..=5).filter(|id| matches!(self.node(*id).role, Some((Role::Leader, _)))).collect();
        let (shards, fewest) =
            (self.voters().len(), self.voters().iter().map(Vec::len).min().unwrap_or(0));
        let mut all = vec![
            exactly("no leader", leaders.is_empty()),
            exactly("2 leaders", leaders.len() == 2),
            exactly(format!("at most {shards} shards"), true),
            exactly(format!("at most {} shards", shards - 1), false),
            exactly(format!("at least {fewest} voters"), true),
            exactly(format!("at least {} voters", fewest + 1), false),
        ];
        all.extend(if_proved(
            "writable",
            self.is_calm(now_ns),
            leaders.is_empty() || self.lacks_majority(0),
        ));
        for id in 1..=3 {
            all.push(exactly(format!("leader n{id}"), leaders == [id]));
            let mut own = self.events.iter().filter(|it| it.kind.node() == Some(NodeId(id)));
            let mut longest_ns = 0;
            while let Some(crash) = own.find(|it| it.kind.name() == "node_crashed") {
                let start = own.find(|it| it.kind.name() == "node_started").unwrap_or(crash);
                longest_ns = longest_ns.max(start.time.as_nanos() - crash.time.as_nanos());
            }
            all.push(exactly(format!("n{id} was down for 1 s"), longest_ns >= 1_000 * MS));
            all.extend(self.about_answer(id));
        }
        all
    }

    fn about_answer(&self, id: u16) -> Option<Expectation> {
        let claim = format!("n{id} accepts");
        let last = self.events.iter().enumerate().rev().find_map(|(at, event)| match event.kind {
            EventKind::MessageSent {
                kind: kind @ (MessageKind::Append | MessageKind::Vote),
                reply: true,
                from: Endpoint::Node(NodeId(from)),
                to: Endpoint::Node(NodeId(to)),
                shard,
                ..
            } if from == id => Some((at, kind, to, shard)),
            _ => None,
        });
        let Some((at, kind, asker, shard)) = last else { return Some((claim, vec![Undecided])) };
        let then = Self { events: self.events[..at].to_vec(), commands: Vec::new() };
        let (own, asker) = (then.node(id), then.node(asker));
        // The event of a new role can follow the reply that it has caused.
        let mut same_instant =
            self.events[at..].iter().take_while(|it| it.time == self.events[at].time);
        let changes_role = same_instant.any(|it| it.kind.name() == "role_changed");
        // A follower that has applied all that its leader has applied, in that leader's term, shares its log.
        let is_in_step = kind == MessageKind::Append
            && asker.role.is_some_and(|(role, term)| {
                role == Role::Leader
                    && own.role == Some((Role::Follower, term))
                    && own.applied == asker.applied
                    && then.applied_terms().get(&own.applied).is_some_and(|it| it.contains(&term))
            });
        // A node that keeps leading has accepted no other leader or candidate.
        let leads = matches!(own.role, Some((Role::Leader, _))) && self.node(id).role == own.role;
        let proved = if_proved(&claim, is_in_step && !changes_role, leads)
            .filter(|_| shard == Some(SHARD_A));
        proved.or(Some((claim, vec![True, False])))
    }

    /// Expectations about the entry at an index that `draw` chooses.
    pub(super) fn about_entry(&self, draw: u64) -> Vec<Expectation> {
        let terms = self.applied_terms();
        let beyond = self.events.len();
        let mut all = vec![
            exactly(format!("n1 has entry {beyond}"), false),
            exactly(format!("n1 has committed entry {beyond}"), false),
            (format!("entry {beyond} of term 1 is lost"), vec![Undecided]),
        ];
        let index = 1 + draw % (terms.len() as u64).max(1);
        let Some(&[term]) = terms.get(&index).map(Vec::from_iter).as_deref() else { return all };
        for id in (1..=5).filter(|id| self.node(*id).applied >= index) {
            // A replica keeps some entries before its own snapshot or split, and none before a snapshot that it installs.
            let own = self
                .kinds()
                .filter(|it| (it.node(), it.shard()) == (Some(NodeId(id)), Some(SHARD_A)));
            let snapshots = own.filter(|it| match it {
                EventKind::SnapshotTaken { index: last, .. }
                | EventKind::SplitApplied { index: last, .. }
                | EventKind::SnapshotInstalled { index: last, .. } => index <= *last,
                _ => false,
            });
            let snapshots: Vec<_> = snapshots.map(EventKind::name).collect();
            for claim in [
                format!("n{id} has entry {index}"),
                format!("n{id} has entry {index} of term {term}"),
            ] {
                all.extend(if_proved(
                    claim,
                    snapshots.is_empty(),
                    snapshots.contains(&"snapshot_installed"),
                ));
            }
            all.extend([
                exactly(format!("n{id} has entry {index} of term {}", term + 1), false),
                exactly(format!("n{id} has committed entry {index}"), true),
                exactly(format!("entry {index} of term {term} is lost"), false),
            ]);
        }
        let members =
            || (1..=5).map(|id| self.node(id)).filter(|it| it.is_down || it.role.is_some());
        if members().all(|it| it.applied >= index) && self.voters()[0] == [1, 2, 3] {
            all.push((
                format!("entry {index} of term {} is lost", term + 1),
                vec![True, Undecided],
            ));
        }
        all
    }

    /// Whether these events have happened in this order, each on its node. `won` is an event too.
    pub(super) fn about_chain(&self, chain: &[(&str, Option<NodeId>)]) -> Expectation {
        let is = |kind: &EventKind, &(name, node): &(&str, Option<NodeId>)| {
            let is_won = matches!(kind, EventKind::RoleChanged { role: Role::Leader, .. });
            (kind.name() == name || is_won && name == "won")
                && node.is_none_or(|_| kind.node() == node)
        };
        let mut events = self.kinds();
        let holds = chain.iter().all(|link| events.any(|it| is(it, link)));
        let words = chain
            .iter()
            .map(|(name, node)| node.map_or(name.to_string(), |it| format!("{name} on {it}")));
        let mut expectation =
            exactly(format!("happened {}", words.collect::<Vec<_>>().join(" then ")), holds);
        // The manual's limit: a run remembers the order of the first 100 events of a kind on a node.
        if chain.len() > 1
            && chain.iter().any(|link| self.kinds().filter(|it| is(it, link)).count() > 100)
        {
            expectation.1.push(Undecided);
        }
        expectation
    }

    /// The claims that continue a copy of the run.
    pub(super) fn about_futures(&self, now_ns: u64, node: u16) -> Vec<Expectation> {
        let (is_calm, lacks_majority) = (self.is_calm(now_ns), self.lacks_majority(node));
        // A move that is under way can still change the voters.
        let has_moved = self.commands.iter().any(|it| it.2.name() == "move");
        let survives = format!("survives the crash of n{node}");
        let mut all = Vec::from_iter(if_proved("healthy", is_calm, self.has_fault()));
        all.extend(if_proved(
            survives,
            is_calm && !lacks_majority,
            lacks_majority && (is_calm || !has_moved),
        ));
        if self.node(node).is_down {
            all.push((format!("n{node} can win"), vec![False, Undecided]));
        }
        if self.applied_terms().contains_key(&1) {
            all.push(("entry 1 of term 1 can be lost".into(), vec![False, Undecided]));
        }
        all
    }
}

/// Whether a write had been acknowledged before this read began, and every source of the value before that write began.
fn is_stale(read: &Call, all: &[Call]) -> bool {
    let Some((read_end, _, Some(Answer::Value(found)))) = read.end else { return false };
    let writes = || all.iter().filter(|it| it.key == read.key && it.operation.is_write());
    let done_at = |it: &Call| {
        it.end.filter(|it| it.2 == Some(Answer::Written(WriteAnswer::Done))).map(|it| it.0)
    };
    let is_source = |it: &&Call| {
        let value = match it.operation {
            Operation::Write(Change::Put { value } | Change::CompareAndSet { value, .. }) => {
                Some(value)
            }
            _ => None,
        };
        let is_void = it.end.is_some_and(|(at, outcome, _)| {
            at < read_end && outcome != OperationOutcome::Unknown && done_at(it).is_none()
        });
        value == found && it.began < read_end && !is_void
    };
    let mut earlier = writes().filter(|it| done_at(it).is_some_and(|at| at < read.began));
    earlier.any(|newer| {
        writes().filter(is_source).all(|it| done_at(it).is_some_and(|at| at < newer.began))
    })
}
