//! What happened, by one clock: which processes ran, which messages were answered, and when somebody could write. All of it is known
//! afterwards, so each fault has the time at which it began, and not that at which it was noticed.

mod outages;

use std::collections::BTreeMap;

use openraft_recorder::{Content, Members, Outcome, RaftState, Record, Request, State, TICK};
use shardscope_runtime::id::NodeId;
use shardscope_runtime::traffic::MessageKind;

use crate::clocks::{Clocks, Done, Effects};
use crate::sources::Sources;

const MS: u64 = 1_000_000;
/// A process that records nothing for so long does not run.
const SILENCE_NS: u64 = 5 * TICK.as_nanos() as u64;
/// A leader can write if a majority has answered it within this time, or within three heartbeats if these are rarer.
const ANSWERED_WITHIN_NS: u64 = 250 * MS;
/// If a log store does not get on for so long, the others may get no answers in time.
const STALL_NS: u64 = 50 * MS;
/// After this time, it is a fault of its own.
const SLOW_CALL_NS: u64 = 250 * MS;
/// Nobody records for so many years. All sums of times stay in range.
const LONGEST_NS: u64 = 1 << 60;
/// A process that has just started may not listen yet.
const STARTING_NS: u64 = 1_000 * MS;
/// Nobody may have missed a node that ended so shortly before the last recording was copied.
const COPYING_NS: u64 = 2_000 * MS;
/// A node that needs a link tries it again within this time.
const UNUSED_NS: u64 = 2_500 * MS;
/// Faults that begin within this time have one cause.
const TOGETHER_NS: u64 = 300 * MS;

/// A period in nanoseconds since the start. `None` if its end is not recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Period {
    pub(crate) from: u64,
    pub(crate) to: Option<u64>,
}

impl Period {
    fn has(&self, at: u64) -> bool {
        self.from <= at && self.to.is_none_or(|to| at < to)
    }

    fn meets(&self, from: u64, to: u64) -> bool {
        self.from <= to && self.to.is_none_or(|end| from < end)
    }
}

/// A record with its node, by the common clock.
pub(crate) struct Fact<'a> {
    pub(crate) at: u64,
    pub(crate) node: NodeId,
    /// How often its process had started.
    start: u16,
    pub(crate) content: Content<'a>,
    /// The other node that it names.
    pub(crate) peer: Option<NodeId>,
    /// When it ended, and how.
    pub(crate) ended: Option<(u64, Outcome)>,
}

impl<'a> Fact<'a> {
    fn raft_state(&self) -> Option<RaftState> {
        if let Content::State(state) = self.content { Some(state) } else { None }
    }

    fn is_in_state(&self, state: State) -> bool {
        self.raft_state().is_some_and(|raft| raft.state == state)
    }

    fn members(&self) -> Option<Members<'a>> {
        if let Content::Members(members) = self.content { Some(members) } else { None }
    }
}

/// A request to another node, and what became of it.
pub(crate) struct Flight {
    pub(crate) kind: MessageKind,
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    pub(crate) term: u64,
    pub(crate) sent: u64,
    /// When the receiver had recorded it.
    pub(crate) done: Option<u64>,
    /// Whether the receiver had done before what it asks for. Then nothing shows whether it has arrived.
    is_repeated: bool,
    pub(crate) ended: Option<(u64, Outcome)>,
    /// The entries that it brings: the one before them, and the last one.
    pub(crate) entries: (u64, u64),
}

impl Flight {
    pub(crate) fn is_answered(&self) -> bool {
        matches!(self.ended, Some((_, Outcome::Done | Outcome::Refused)))
    }

    fn until(&self) -> u64 {
        self.ended.map_or(self.sent + SILENCE_NS, |(at, _)| at)
    }
}

/// A time in which a process did not run.
pub(crate) struct Absence {
    pub(crate) node: NodeId,
    pub(crate) period: Period,
    /// Whether the same process went on afterwards.
    pub(crate) was_frozen: bool,
    /// Whether raft had been shut down before.
    pub(crate) was_shut_down: bool,
}

/// A time in which messages from one node to another did not arrive.
pub(crate) struct Cut {
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    pub(crate) period: Period,
    /// When the last message got lost that is known of.
    seen_until: u64,
}

/// A time in which the log store of a node did not get on.
pub(crate) struct SlowCall {
    pub(crate) node: NodeId,
    pub(crate) period: Period,
}

/// Everything that the recordings tell together.
pub(crate) struct Facts<'a> {
    /// Nanoseconds since 1970 at time 0.
    pub(crate) start_ns: u64,
    pub(crate) end: u64,
    pub(crate) facts: Vec<Fact<'a>>,
    pub(crate) flights: Vec<Flight>,
    /// When a process had started, and raft did not run yet.
    starts: Vec<(NodeId, Period)>,
    pub(crate) absences: Vec<Absence>,
    pub(crate) cuts: Vec<Cut>,
    /// When the log stores did not get on, also for a moment.
    stalls: BTreeMap<NodeId, Vec<Period>>,
    pub(crate) slow_calls: Vec<SlowCall>,
    /// When no entry could be committed.
    pub(crate) outages: Vec<Period>,
    pub(crate) notes: Vec<String>,
}

impl<'a> Facts<'a> {
    pub(crate) fn new(sources: &'a Sources, effects: &Effects, clocks: &Clocks) -> Self {
        let aligned = |node, record: &Record| clocks.time((node, record.start), record.time_ns);
        let all =
            || sources.all.iter().flat_map(|s| s.recording.records.iter().map(move |r| (s, r)));
        let start_ns =
            all().map(|(source, record)| aligned(source.node, record)).min().unwrap_or(0);
        let (mut facts, mut flights) = (Vec::new(), Vec::new());
        for (source, record) in all() {
            let at = aligned(source.node, record) - start_ns;
            // A file of somebody else can contain anything.
            if at > LONGEST_NS {
                continue;
            }
            let content = record.content();
            let has_ending = matches!(
                content,
                Content::Vote { .. }
                    | Content::Append { .. }
                    | Content::Applied { .. }
                    | Content::Exchange { .. }
                    | Content::SnapshotInstalled { .. }
                    | Content::SlowFlush
            );
            let ending = record.ending().filter(|_| has_ending);
            let ended = ending.map(|ending| (at + ending.took_ns, ending.outcome));
            let peer = source.peer(record.peer);
            if let Content::Exchange { request, term, before, last, .. } = content {
                let Some(to) = peer else { continue };
                let found = effects.of(source, record).map_or(&[][..], |(_, found)| found);
                let at_receiver = |(start, time_ns): &Done| {
                    clocks
                        .time((to, *start), *time_ns)
                        .saturating_sub(start_ns)
                        .saturating_add(MS / 2)
                };
                let end = ended.map_or(u64::MAX, |(at, _)| at);
                let found = found.iter().map(at_receiver);
                let done = found.clone().find(|done| (at..=end).contains(done));
                let flight = Flight {
                    kind: kind_of(request, last > before),
                    from: source.node,
                    to,
                    term,
                    sent: at,
                    done: done.map(|done| done - MS / 2),
                    is_repeated: done.is_none() && found.min().is_some_and(|done| done < at),
                    ended,
                    entries: (before, last),
                };
                flights.push(flight);
            }
            facts.push(Fact { at, node: source.node, start: record.start, content, peer, ended });
        }
        facts.sort_by_key(|fact| fact.at);
        flights.sort_by_key(|flight| flight.sent);
        let mut facts = Self {
            start_ns,
            end: 0,
            facts,
            flights,
            starts: Vec::new(),
            absences: Vec::new(),
            cuts: Vec::new(),
            stalls: BTreeMap::new(),
            slow_calls: Vec::new(),
            outages: Vec::new(),
            notes: Vec::new(),
        };
        facts.find_starts();
        facts.find_absences(sources);
        facts.find_stalls();
        facts.find_cuts();
        facts.find_outages();
        facts.note_refused_writes();
        facts
    }

    /// When each node has certainly run.
    fn signs_of_life(&self) -> BTreeMap<NodeId, Vec<(u64, u16)>> {
        let mut signs: BTreeMap<NodeId, Vec<(u64, u16)>> = BTreeMap::new();
        for Fact { at, node, start, ended, .. } in &self.facts {
            let signs = signs.entry(*node).or_default();
            signs.push((*at, *start));
            signs.extend(ended.map(|(at, _)| (at, *start)));
        }
        signs.values_mut().for_each(|signs| signs.sort_unstable());
        // A node that answers at once runs, also if it records nothing of it. A late answer can come after a pause, or from the
        // next process.
        for (node, signs) in &mut signs {
            let answered = self.flights.iter().filter(|flight| {
                flight.to == *node
                    && flight.is_answered()
                    && flight.until() - flight.sent <= STALL_NS
            });
            let more = answered.filter_map(|flight| {
                let next = signs.partition_point(|(at, _)| *at <= flight.sent);
                let (at, start) = signs[next.checked_sub(1)?];
                (flight.sent - at <= SILENCE_NS).then_some((flight.sent, start))
            });
            let more: Vec<(u64, u16)> = more.collect();
            signs.extend(more);
            signs.sort_unstable();
        }
        signs
    }

    fn find_absences(&mut self, sources: &Sources) {
        let signs = self.signs_of_life();
        let last = |node: &NodeId| signs[node].last().map_or(0, |(at, _)| *at);
        self.end = signs.keys().map(last).max().unwrap_or(0);
        // Without its states, a gap in a recording proves nothing.
        let is_watched = |node: NodeId| {
            self.facts.iter().any(|fact| fact.node == node && fact.raft_state().is_some())
        };
        // Files can be copied one after the other, while their nodes run on. What comes later is not known of all.
        for node in signs.keys().copied().filter(|node| sources.all.len() > 1 && is_watched(*node))
        {
            let end = last(&node);
            if self.end > end + SILENCE_NS && self.runs_after(node, end) {
                self.notes.push(format!(
                    "the recording of {node} ends first, so the others are shown up to there"
                ));
                self.end = end;
            }
        }
        // The files were not copied at the same moment. What only some of them have tells nothing about the others.
        let ends = signs.keys().map(last).filter(|end| end + SILENCE_NS >= self.end);
        self.end = ends.min().unwrap_or(self.end);
        for (node, signs) in &signs {
            let (node, is_watched) = (*node, is_watched(*node));
            let was_shut_down = |at: u64| {
                let mut before =
                    self.facts.iter().rev().filter(|fact| fact.node == node && fact.at <= at);
                before.next().is_some_and(|fact| fact.is_in_state(State::Stopped))
            };
            for pair in signs.windows(2) {
                let [(from, start), (to, next)] = [pair[0], pair[1]];
                let was_frozen = start == next;
                // It may record nothing while it reads its stores.
                let is_usual =
                    to - from <= SILENCE_NS || !is_watched || self.is_starting(node, from, from);
                if was_frozen && is_usual || from >= self.end {
                    continue;
                }
                let period = Period { from: from + 1, to: Some(to) };
                let was_shut_down = !was_frozen && was_shut_down(from);
                self.absences.push(Absence { node, period, was_frozen, was_shut_down });
            }
            let from = last(&node);
            if self.end > from + SILENCE_NS && is_watched {
                let period = Period { from: from + 1, to: None };
                let was_shut_down = was_shut_down(from);
                self.absences.push(Absence { node, period, was_frozen: false, was_shut_down });
            }
        }
        self.absences.sort_by_key(|absence| absence.period.from);
    }

    /// Whether a node ran on after its last record: it answered, the others followed it for long, or nobody has missed it so soon.
    fn runs_after(&self, node: NodeId, end: u64) -> bool {
        let later = || self.flights.iter().filter(|one| one.to == node && one.sent > end);
        let answers = later().any(|one| one.sent > end + SILENCE_NS && one.is_answered());
        // What was sent at the very end can still be on its way.
        let is_missed = later().any(|one| !one.is_answered() && one.until() < self.end);
        let follows =
            |fact: &Fact<'_>| fact.is_in_state(State::Follower) && fact.peer == Some(node);
        let mut long_after = self.facts.iter().filter(|fact| fact.at > end + 2 * SILENCE_NS);
        let campaigns = |fact: &Fact<'_>| {
            matches!(fact.content, Content::Vote { .. }) && fact.peer != Some(node) && fact.at > end
        };
        let is_replaced = self.facts.iter().any(campaigns);
        let is_close = !is_missed && self.end < end + COPYING_NS;
        answers || (is_close || long_after.any(follows)) && !is_replaced
    }

    /// Finds out when processes had started, and raft did not run yet.
    fn find_starts(&mut self) {
        let is_step =
            |fact: &&Fact<'_>| matches!(fact.content, Content::Started | Content::State(_));
        let mut begun: BTreeMap<NodeId, u64> = BTreeMap::new();
        for fact in self.facts.iter().filter(is_step) {
            let period = |from| (fact.node, Period { from, to: Some(fact.at) });
            self.starts.extend(begun.remove(&fact.node).map(period));
            if fact.content == Content::Started {
                begun.insert(fact.node, fact.at);
            }
        }
        let open = begun.into_iter().map(|(node, from)| (node, Period { from, to: None }));
        self.starts.extend(open);
    }

    fn is_starting(&self, node: NodeId, from: u64, to: u64) -> bool {
        self.starts.iter().any(|(starting, period)| *starting == node && period.meets(from, to))
    }

    fn is_away(&self, node: NodeId, from: u64, to: u64) -> bool {
        let mut absences = self.absences.iter().filter(|absence| absence.node == node);
        absences.any(|absence| absence.period.meets(from, to))
    }

    fn find_cuts(&mut self) {
        let mut first_records = BTreeMap::new();
        for fact in &self.facts {
            first_records.entry(fact.node).or_insert(fact.at);
        }
        let mut pairs: BTreeMap<(NodeId, NodeId), Vec<&Flight>> = BTreeMap::new();
        for flight in self.flights.iter().filter(|flight| flight.sent < self.end) {
            let (from, to) = (flight.from, flight.to);
            // Neither a process that is gone nor a frozen one says anything about the link.
            let is_away = |node| {
                let (from, to) = (flight.sent.saturating_sub(STARTING_NS), flight.until());
                self.is_away(node, from, to) || self.is_starting(node, from, to)
            };
            let is_stalled = |node| self.is_stalled(node, flight.sent, flight.until());
            let is_late = !flight.is_answered() && (is_stalled(from) || is_stalled(to));
            // A node without a recording may have been down as well.
            let is_recorded = first_records.get(&to).is_some_and(|at| *at <= flight.sent);
            if is_recorded && !is_away(from) && !is_away(to) && !is_late {
                pairs.entry((from.min(to), from.max(to))).or_default().push(flight);
            }
        }
        let mut cuts = Vec::new();
        for ((a, b), flights) in pairs {
            // Nothing is known of a link while nobody uses it.
            let goes_on = |one: &&Flight, next: &&Flight| {
                !one.is_answered() && next.sent < one.until() + UNUSED_NS
            };
            for run in flights.chunk_by(goes_on) {
                let answered = run.last().filter(|flight| flight.is_answered());
                let failed = &run[..run.len() - usize::from(answered.is_some())];
                let Some((first, last)) = failed.first().zip(failed.last()) else { continue };
                let to = answered.map(|flight| flight.done.unwrap_or(flight.sent));
                let long = to.unwrap_or(last.until()).saturating_sub(first.sent);
                if failed.len() < 2 || long < ANSWERED_WITHIN_NS {
                    continue;
                }
                let (period, seen_until) = (Period { from: first.sent, to }, last.until());
                // Requests that were carried out have arrived: only their answers got lost. One alone can have been on its way.
                let arrives = |from, to| {
                    let shows = |one: &&&Flight| {
                        one.from == from
                            && !one.is_repeated
                            && matches!(one.kind, MessageKind::Append | MessageKind::Vote)
                    };
                    let all = failed.iter().filter(shows).count();
                    let done = failed.iter().filter(shows).filter(|one| one.done.is_some()).count();
                    done > 1 && 2 * done > all || self.has_heard(to, from, period)
                };
                for (from, to) in [(a, b), (b, a)] {
                    if !arrives(from, to) {
                        cuts.push(Cut { from, to, period, seen_until });
                    }
                }
            }
        }
        cuts.sort_by_key(|cut: &Cut| cut.period.from);
        // A node that loses its network notices it with each of its requests.
        for i in 1..cuts.len() {
            let (before, from) = (cuts[i - 1].period.from, cuts[i].period.from);
            if from - before <= TOGETHER_NS {
                cuts[i].period.from = before;
            }
        }
        cuts.sort_by_key(|cut| (cut.period.from, cut.from, cut.to));
        // Two followers send each other nothing. Their link works again when the others do.
        let ends: Vec<(u64, Option<u64>)> =
            cuts.iter().map(|cut| (cut.period.from, cut.period.to)).collect();
        for cut in cuts.iter_mut().filter(|cut| cut.period.to.is_none()) {
            let same = ends.iter().filter(|(from, _)| *from == cut.period.from);
            let known = same.filter_map(|(_, to)| *to).max();
            let is_over = cut.seen_until + SILENCE_NS < self.end;
            cut.period.to = known.or(Some(cut.seen_until).filter(|_| is_over));
        }
        self.cuts = cuts;
    }

    /// Whether a node followed its leader for so long, at the end of a period, that it must have heard of it.
    fn has_heard(&self, follower: NodeId, leader: NodeId, period: Period) -> bool {
        let of_follower = || self.facts.iter().rev().filter(|fact| fact.node == follower);
        let members = of_follower().find_map(Fact::members);
        let campaigns_after_ms = members.map_or(0, |members| members.election_timeout_ms);
        let differs = |fact: &&Fact<'_>| match fact.content {
            // A learner never asks for votes.
            Content::State(raft) => fact.peer != Some(leader) || raft.state != State::Follower,
            Content::Vote { .. } => fact.peer != Some(leader),
            _ => false,
        };
        let last = of_follower().filter(|fact| period.has(fact.at)).find(differs);
        let since = last.map_or(period.from, |fact| fact.at);
        let length = period.to.unwrap_or(self.end).saturating_sub(since);
        campaigns_after_ms > 0 && length > campaigns_after_ms.saturating_mul(MS)
    }

    /// Finds out when log stores did not get on: a call did not return, or nothing reached the disk.
    fn find_stalls(&mut self) {
        let mut stalls: BTreeMap<NodeId, Vec<Period>> = BTreeMap::new();
        let mut states: BTreeMap<(NodeId, u16), (&Fact<'_>, RaftState)> = BTreeMap::new();
        // Term and index of the last entry that each process has appended. OpenRaft does not tell when older ones reach the disk.
        let mut appended: BTreeMap<(NodeId, u16), (u64, u64)> = BTreeMap::new();
        for fact in &self.facts {
            let process = (fact.node, fact.start);
            if let Content::Append { term, last, .. } = fact.content {
                appended.insert(process, (term, last));
            }
            let (from, to) = match fact.content {
                Content::Append { continues: false, .. }
                | Content::Vote { .. }
                | Content::SlowFlush => (fact.at, fact.ended.map(|(at, _)| at)),
                Content::State(raft @ RaftState { term, last, on_disk, .. }) => {
                    let is_waiting = on_disk < last
                        && fact.peer.is_some()
                        && appended.get(&process) == Some(&(term, last));
                    let is_same = |(before, then): &(&Fact<'_>, RaftState)| {
                        (then.on_disk, then.term, before.peer) == (on_disk, term, fact.peer)
                    };
                    let before = states.insert(process, (fact, raft));
                    match before.filter(|before| is_waiting && is_same(before)) {
                        Some((before, _)) => (before.at, Some(fact.at)),
                        None => continue,
                    }
                }
                _ => continue,
            };
            // A call that the process did not survive says nothing about the disk.
            let is_lost = to.is_none() && self.is_away(fact.node, from, self.end);
            if is_lost || self.is_away(fact.node, from, to.unwrap_or(from)) {
                continue;
            }
            if to.unwrap_or(self.end).saturating_sub(from) > STALL_NS {
                let all = stalls.entry(fact.node).or_default();
                match all.last_mut().filter(|last| last.to.is_none_or(|end| end + STALL_NS >= from))
                {
                    Some(last) => last.to = last.to.zip(to).map(|(one, other)| one.max(other)),
                    None => all.push(Period { from, to }),
                }
            }
        }
        for (node, all) in &stalls {
            let long = |period: &&Period| {
                period.to.unwrap_or(self.end).saturating_sub(period.from) > SLOW_CALL_NS
            };
            let slow =
                all.iter().filter(long).map(|period| SlowCall { node: *node, period: *period });
            self.slow_calls.extend(slow);
        }
        self.stalls = stalls;
    }

    fn is_stalled(&self, node: NodeId, from: u64, to: u64) -> bool {
        let stalls = self.stalls.get(&node).map(Vec::as_slice).unwrap_or_default();
        // They are in order, and do not overlap.
        let before = stalls.partition_point(|stall| stall.from <= to);
        before.checked_sub(1).is_some_and(|last| stalls[last].meets(from, to))
    }

    /// Whether some entry could be committed.
    pub(crate) fn is_writable(&self, at: u64) -> bool {
        !self.outages.iter().any(|outage| outage.has(at))
    }
}

fn kind_of(request: Request, has_entries: bool) -> MessageKind {
    match request {
        Request::Vote => MessageKind::Vote,
        Request::PreVote => MessageKind::PreVote,
        Request::Append if has_entries => MessageKind::Append,
        Request::Append => MessageKind::Heartbeat,
        Request::Snapshot => MessageKind::Snapshot,
        Request::Transfer => MessageKind::Transfer,
    }
}
