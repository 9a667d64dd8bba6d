//! Finds requests that got no response or a late one, although neither node had a known fault.
//!
//! Requests are reported if they fail for 250 ms, fail intermittently, or are late for a second. The network is blamed
//! only if the records show that the receiver could have answered.
//!
//! OpenRaft backs off before it retries, so a short link fault may not show, and a link is seen to recover only when it
//! is next used. A link whose latency exceeds the request timeout looks cut while no entries are sent.

use std::collections::BTreeMap;

use openraft_recorder::{Outcome, QuorumAck, State};
use shardscope_runtime::id::NodeId;
use shardscope_runtime::traffic::MessageKind;

use super::{Hindrances, Observation, Presence, Seen, Traffic, any_meets, overlap};
use crate::timeline::{Fact, Flight, MS, NOTABLE_NS, Period, Timeline};

/// An answer is late after this time, or after [`LATE_FACTOR`] times the usual time of its link.
const LATE_NS: u64 = 100 * MS;
const LATE_FACTOR: u64 = 4;
/// A request without an ending counts as unanswered after this time.
const UNANSWERED_NS: u64 = 500 * MS;
/// A request that is dropped sooner than this was cancelled, because no timeout is that short.
const CANCELLED_NS: u64 = 10 * MS;
/// A leader that needs a link tries it again within this time, and a candidate with its next election.
const UNUSED_NS: u64 = 1_200 * MS;
/// Late responses are reported if they continue for this long. A few are normal on a busy machine.
const LATE_FOR_NS: u64 = 1_000 * MS;
/// A link is lossy if it has this many bursts of failures that are shorter, and closer together, than [`BURST_NS`].
const BURSTS_MIN: usize = 4;
const BURST_NS: u64 = 1_000 * MS;
/// Requests to several nodes that begin to fail within this time have one cause.
const TOGETHER_NS: u64 = 300 * MS;
/// Peers close their connections to a node that does not run, and reconnect within this time after it is back.
const RECONNECT_NS: u64 = 1_000 * MS;
/// A node waits for its disk if a flush takes this long.
const FLUSH_NS: u64 = 50 * MS;
/// A leader that sends nothing for this long, and for five heartbeats, is stuck.
const SILENT_NS: u64 = 1_000 * MS;

pub(super) fn observe(
    timeline: &Timeline<'_>,
    presence: &Presence,
    all: &mut Vec<Observation>,
    hindrances: &Hindrances,
) {
    for node in timeline.nodes() {
        all.extend(silences(timeline, presence, node, &hindrances.of(node)));
    }
    let mut links: BTreeMap<(NodeId, NodeId), Vec<&Flight>> = BTreeMap::new();
    for flight in timeline.sent(0, presence.end) {
        if timeline.members(flight.sent).is_none_or(|members| members.has(flight.to)) {
            links.entry((flight.from, flight.to)).or_default().push(flight);
        }
    }
    let mut found: Vec<Observation> = Vec::new();
    for ((from, to), flights) in links {
        let link = Link {
            timeline,
            presence,
            from,
            to,
            late_ns: late_ns(&flights),
            hindrances: [from, to].map(|node| hindrances.of(node)),
            known: all,
        };
        let mut own = link.losses(&flights);
        for (traffic, kind) in [
            (Traffic::All, None),
            (Traffic::Entries, Some(MessageKind::Append)),
            (Traffic::Snapshots, Some(MessageKind::Snapshot)),
        ] {
            let mut flights = flights.clone();
            flights.retain(|one| {
                kind.map_or(one.kind != MessageKind::Snapshot, |kind| one.kind == kind)
            });
            // Do not report a subset of the requests for a period that is already reported.
            let covered: Vec<Period> = own.iter().map(|one| one.period).collect();
            own.extend(link.runs(&flights, traffic, &covered));
        }
        found.append(&mut own);
    }
    found.sort_by_key(|one| (one.node, one.period.from));
    found.dedup_by(|next, first| first.absorb(next));
    all.append(&mut found);
}

fn late_ns(flights: &[&Flight]) -> u64 {
    let mut times: Vec<u64> =
        flights.iter().filter_map(|one| Some(one.answered()? - one.sent)).collect();
    times.sort_unstable();
    // If all responses are slow, that is the link's normal latency.
    LATE_NS.max(LATE_FACTOR * times.get(times.len() / 100).copied().unwrap_or(0))
}

/// The requests of one node to another.
struct Link<'a> {
    timeline: &'a Timeline<'a>,
    presence: &'a Presence,
    from: NodeId,
    to: NodeId,
    late_ns: u64,
    hindrances: [Vec<Period>; 2],
    /// What is known about processes and stores.
    known: &'a [Observation],
}

#[derive(Clone, Copy, PartialEq)]
enum Fate {
    InTime,
    Late,
    Unanswered,
    /// It says nothing about the link.
    Excused,
}

impl Link<'_> {
    /// When the sender stopped waiting.
    fn until(flight: &Flight) -> u64 {
        flight.ended.map_or(flight.sent + UNANSWERED_NS, |(at, _)| at)
    }

    fn fate(&self, flight: &Flight, covered: &[Period]) -> Fate {
        let (sent, until) = (flight.sent, Self::until(flight));
        let is_snapshot = flight.kind == MessageKind::Snapshot;
        let is_hindered = self.hindrances.iter().any(|periods| any_meets(periods, sent, until));
        let is_lost_with_sender = flight.ended.is_none()
            && (is_snapshot
                || until > self.presence.end
                || !self.presence.is_known(self.timeline, self.from, until));
        // A leader that steps down or falls asleep drops its requests.
        let is_cancelled = || {
            let facts = self.timeline.between(self.from, sent, sent + NOTABLE_NS);
            matches!(flight.ended, Some((at, Outcome::TimedOut)) if at - sent < CANCELLED_NS)
                || facts
                    .filter_map(Fact::raft_state)
                    .any(|raft| raft.quorum_ack == QuorumAck::Asleep)
        };
        match flight.answered() {
            Some(at) if is_snapshot || at - sent <= self.late_ns => Fate::InTime,
            _ if is_hindered
                || is_cancelled()
                || is_lost_with_sender
                || covered.iter().any(|one| one.meets(sent, until)) =>
            {
                Fate::Excused
            }
            Some(_) => Fate::Late,
            None => Fate::Unanswered,
        }
    }

    /// Finds the times in which requests failed in many short bursts, with answers between them.
    fn losses(&self, flights: &[&Flight]) -> Vec<Observation> {
        let fates: Vec<(&Flight, Fate)> =
            flights.iter().map(|one| (*one, self.fate(one, &[]))).collect();
        let bursts =
            fates.chunk_by(|a, b| a.1 == b.1).filter(|burst| burst[0].1 == Fate::Unanswered);
        let bursts = bursts
            .map(|burst| (burst[0].0.sent, Self::until(burst[burst.len() - 1].0), burst.len()));
        let bursts: Vec<(u64, u64, usize)> = bursts.collect();
        let is_short = |burst: &(u64, u64, usize)| burst.1 - burst.0 < BURST_NS;
        let series = bursts.chunk_by(|a, b| is_short(a) && is_short(b) && b.0 < a.1 + BURST_NS);
        let observation = |series: &[(u64, u64, usize)]| {
            let period = Period::new(series[0].0, series[series.len() - 1].1);
            let sent = flights.iter().filter(|one| period.has(one.sent)).count();
            let seen = Seen::Lossy {
                peers: vec![self.to],
                failed: series.iter().map(|burst| burst.2).sum(),
                sent,
            };
            Observation { node: self.from, period, seen }
        };
        series.filter(|series| series.len() >= BURSTS_MIN).map(observation).collect()
    }

    /// Finds the runs of requests of which none was answered in time.
    fn runs(&self, flights: &[&Flight], traffic: Traffic, covered: &[Period]) -> Vec<Observation> {
        let mut fates: Vec<(&Flight, Fate)> =
            flights.iter().map(|one| (*one, self.fate(one, covered))).collect();
        let is_bad = |fate| matches!(fate, Fate::Late | Fate::Unanswered);
        // A brief fault of either node does not end a run of failures that continues afterwards.
        let parts: Vec<&[(&Flight, Fate)]> =
            fates.chunk_by(|a, b| (a.1 == Fate::Excused) == (b.1 == Fate::Excused)).collect();
        let is_bridged = |i: usize| {
            let around = i
                .checked_sub(1)
                .and_then(|before| parts[before].last())
                .zip(parts.get(i + 1).map(|next| &next[0]));
            parts[i][0].1 == Fate::Excused
                && around.is_some_and(|(a, b)| {
                    is_bad(a.1) && is_bad(b.1) && b.0.sent < Self::until(a.0) + UNUSED_NS
                })
        };
        fates =
            (0..parts.len()).filter(|i| !is_bridged(*i)).flat_map(|i| parts[i]).copied().collect();
        // Nothing is known of a link while nobody uses it.
        let unused_ns = UNUSED_NS.max(self.timeline.election_ns.unwrap_or(0) + NOTABLE_NS);
        let continues = |(one, fate): &(&Flight, Fate), (next, _): &(&Flight, Fate)| {
            let is_same_attempt = traffic == Traffic::All || one.term == next.term;
            is_bad(*fate) && is_same_attempt && next.sent < Self::until(one) + unused_ns
        };
        let observation = |run: &[(&Flight, Fate)]| {
            let bad: Vec<&Flight> =
                run.iter().filter(|one| is_bad(one.1)).map(|one| one.0).collect();
            let (first, last) = (bad.first()?, Self::until(bad.last()?));
            if self.was_reconnecting(first.sent, bad.last()?.sent) {
                return None;
            }
            let is_last = flights.last().is_some_and(|one| one.sent == run[run.len() - 1].0.sent);
            let to = match run[run.len() - 1] {
                (answered, Fate::InTime) => {
                    Some(answered.sent.min(last + self.timeline.patience()))
                }
                (next, _) if is_last && self.is_still_needed(next, last) => None,
                _ => Some(last),
            };
            let period = Period { from: first.sent, to };
            let failed_ns = last.min(to.unwrap_or(last)).saturating_sub(first.sent);
            let is_notable =
                failed_ns >= if bad.len() > 1 { NOTABLE_NS } else { 2 * UNANSWERED_NS };
            let seen = is_notable.then(|| {
                self.describe(&bad, traffic, Period::new(first.sent, first.sent + failed_ns))
            })?;
            let is_brief = matches!(seen, Seen::Delayed { .. }) && failed_ns < LATE_FOR_NS;
            (!is_brief).then_some(Observation { node: self.from, period, seen })
        };
        fates.chunk_by(continues).filter_map(observation).collect()
    }

    /// Whether the time from `first` to `last` directly follows a long absence of either node.
    fn was_reconnecting(&self, first: u64, last: u64) -> bool {
        self.known.iter().any(|Observation { node, period, seen }| {
            [self.from, self.to].contains(node)
                && seen.is_absence()
                && period.to.is_some_and(|back| {
                    (period.from + RECONNECT_NS..=first).contains(&back)
                        && last < back + RECONNECT_NS
                })
        })
    }

    /// Whether the last request on this link was sent so late that the next one would come after the recordings end.
    fn is_still_needed(&self, last: &Flight, failed: u64) -> bool {
        // A candidate that has heard from a leader since then sends no further request.
        let has_leader = || {
            let mut later = self.timeline.sent(last.sent, self.presence.end).iter();
            later.any(|one| one.to == self.from && one.is_append() && one.answered().is_some())
        };
        if last.is_campaign() && has_leader() {
            return false;
        }
        let interval = if last.is_campaign() {
            self.timeline.election_ns.unwrap_or(0)
        } else {
            self.timeline.patience()
        };
        let is_hindered =
            self.hindrances.iter().any(|periods| any_meets(periods, failed, self.presence.end));
        let mut later = self.timeline.sent(failed, self.presence.end).iter();
        let is_reached =
            later.any(|one| (one.from, one.to) == (self.to, self.from) && one.answered().is_some());
        !is_hindered && !is_reached && failed + interval.max(2 * UNANSWERED_NS) > self.presence.end
    }

    fn describe(&self, bad: &[&Flight], traffic: Traffic, period: Period) -> Seen {
        let (peers, were_peers_well) = (vec![self.to], self.was_receiver_well(period));
        // When each late request was carried out, and how long that took.
        let answered = |one: &&Flight| one.answered().map(|at| (at, at - one.sent));
        let mut late: Vec<(u64, u64)> = bad.iter().filter_map(answered).collect();
        let count = bad.len() - late.len();
        // An entry that is stored after its request timed out, and before the link has recovered, was only slow.
        let mut stored: BTreeMap<u64, u64> = BTreeMap::new();
        for flight in bad.iter().filter(|one| one.answered().is_none()) {
            if let Some(done) = flight.done.filter(|done| period.has(done + self.late_ns)) {
                stored.entry(done).or_insert(done.saturating_sub(flight.sent));
            }
        }
        late.extend(stored.into_iter().filter(|(_, delay)| *delay > self.late_ns));
        // A node that comes back answers the last requests late. That does not make the earlier ones slow.
        let middle = period.from + period.length(self.presence.end) / 2;
        let was_gone = count > 1 && late.iter().all(|(at, delay)| at - delay > middle);
        let mut delays: Vec<u64> = late.iter().map(|(_, delay)| *delay).collect();
        delays.sort_unstable();
        match delays.get(delays.len() / 2).filter(|_| !was_gone) {
            Some(&delay_ns) if delays.len() > 1 || bad.len() == 1 => {
                Seen::Delayed { peers, delay_ns, were_peers_well }
            }
            _ => Seen::Unanswered {
                peers,
                traffic,
                count: count.try_into().unwrap_or(u32::MAX),
                were_peers_well,
            },
        }
    }

    /// Whether the records show that the receiver could have answered: none of its calls hung, or its raft was active.
    fn was_receiver_well(&self, period: Period) -> bool {
        let (timeline, to) = (self.timeline, period.to.unwrap_or(period.from));
        // A state machine that hangs can block raft too.
        let is_sick = self.known.iter().filter(|one| one.node == self.to).any(|one| {
            one.period.has(period.from) || 4 * overlap(one.period, period, to) > period.length(to)
        });
        // Replication goes on while raft is blocked, but elections and answers do not.
        let is_sign = |one: &Flight| {
            one.from == self.to && one.is_campaign()
                || one.to == self.to
                    && one.answered().is_some_and(|at| at <= one.sent + self.late_ns && at < to)
        };
        let step =
            (timeline.election_ns.unwrap_or(0) + NOTABLE_NS).min(period.length(to) / 2).max(1);
        let mut parts = (0..period.length(to) / step).map(|i| period.from + i * step);
        let is_known =
            [period.from, to].iter().all(|at| self.presence.is_known(timeline, self.to, *at));
        // It must have answered since it was last hindered, and must not wait for its disk.
        let hindered = self.hindrances[1]
            .iter()
            .rfind(|one| one.from < period.from)
            .and_then(|one| one.to)
            .unwrap_or(0);
        let mut earlier = timeline.sent(hindered, period.from).iter().rev();
        let has_recovered =
            earlier.any(|one| one.to == self.to && one.answered().is_some() || one.from == self.to);
        let states = timeline.between(self.to, period.from, to);
        let states: Vec<_> =
            states.filter_map(|fact| Some((fact.at, fact.raft_state()?))).collect();
        let waits = states
            .chunk_by(|(_, a), (_, b)| a.on_disk < a.last && a.on_disk == b.on_disk)
            .any(|same| same[same.len() - 1].0 - same[0].0 >= FLUSH_NS);
        let is_unblocked = timeline.records_calls(self.to, to)
            || parts.all(|from| timeline.sent(from, from + step).iter().any(is_sign));
        is_known && !is_sick && has_recovered && !waits && is_unblocked
    }
}

impl Observation {
    /// Merges the same observation about another peer into this one. Returns whether it did.
    fn absorb(&mut self, other: &Self) -> bool {
        let ends_alike = match (self.period.to, other.period.to) {
            (Some(one), Some(end)) => {
                one.abs_diff(end) <= TOGETHER_NS && one.min(end) >= other.period.from + NOTABLE_NS
            }
            (one, other) => one == other,
        };
        let is_other_peer = other.seen.peers().iter().all(|peer| !self.seen.peers().contains(peer));
        if self.node != other.node
            || other.period.from > self.period.from + TOGETHER_NS
            || !ends_alike
            || !is_other_peer
        {
            return false;
        }
        let peers = match (&mut self.seen, &other.seen) {
            (
                Seen::Unanswered { peers, traffic, count, were_peers_well },
                Seen::Unanswered { traffic: same, count: more, were_peers_well: alike, .. },
            ) if (&*traffic, &*were_peers_well) == (same, alike) => {
                *count = count.saturating_add(*more);
                peers
            }
            (
                Seen::Delayed { peers, delay_ns, were_peers_well },
                Seen::Delayed { delay_ns: other, were_peers_well: alike, .. },
            ) if were_peers_well == alike && delay_ns.abs_diff(*other) < *delay_ns / 4 => peers,
            _ => return false,
        };
        peers.extend(other.seen.peers());
        peers.sort_unstable();
        // It is true of all peers only while it was true of each.
        self.period = Period { from: other.period.from, to: self.period.to.min(other.period.to) };
        true
    }
}

/// The periods in which a running leader sent no request, although its last ones were answered. Format 1 does not show
/// the call in which it hangs.
fn silences(
    timeline: &Timeline<'_>,
    presence: &Presence,
    node: NodeId,
    hindrances: &[Period],
) -> Vec<Observation> {
    let Some(heartbeat_ns @ 1..) = timeline.heartbeat_ns else { return Vec::new() };
    let sent: Vec<&Flight> = timeline.flights.iter().filter(|one| one.from == node).collect();
    let silence = |(i, last): (usize, &&Flight)| {
        let next = sent.get(i + 1).map_or(u64::MAX, |next| next.sent);
        let least_ns = SILENT_NS.max(5 * heartbeat_ns);
        if next - last.sent < least_ns || !last.is_append() || last.answered().is_none() {
            return None;
        }
        let states = timeline
            .between(node, last.sent, next)
            .filter_map(|fact| Some((fact.at, fact.raft_state()?)));
        let leads = states.take_while(|(at, raft)| {
            raft.state == State::Leader
                && raft.quorum_ack != QuorumAck::Asleep
                && timeline.voters(*at).len() > 1
                && !any_meets(hindrances, last.sent, *at)
        });
        let (until, _) = leads.last().filter(|(until, _)| until - last.sent > least_ns)?;
        let period =
            Period { from: last.sent, to: (until + NOTABLE_NS < presence.end).then_some(until) };
        Some(Observation { node, period, seen: Seen::NoRequests })
    };
    sent.iter().enumerate().filter_map(silence).collect()
}
