//! Placement's one view of a node. [`Health::state`] derives its state from the evidence, and [`NodeState::rights`] says
//! what each state allows.
//!
//! The evidence comes from the node's heartbeats, from the leaders that replicate to it, and from the outcome of orders.
//! A crash of placement loses it.

use std::fmt;
use std::time::Duration;

use litemap::LiteMap;
use serde::{Deserialize, Serialize};

use crate::id::{NodeId, ShardId};
use crate::key::Descriptor;
use crate::runtime::Time;

/// A node's heartbeats have stopped after this time, which is four intervals.
pub(super) const HEARTBEAT_TTL: Duration = Duration::from_secs(2);
/// How long a report counts. A sleeping shard reports every two seconds.
pub(super) const REPORT_TTL: Duration = Duration::from_millis(2_500);
/// A silence counts once two heartbeats have reported it, because a new leader or learner has had no answer yet.
const SILENCE_MIN: Duration = Duration::from_millis(400);
/// A silence continues across a gap of this length in the reports, such as an election.
const REPORT_GAP_MAX: Duration = Duration::from_secs(10);
/// The pause after a node has failed to take a replica or a leadership. It doubles with each further failure.
const PAUSE_MIN: Duration = Duration::from_secs(2);
const PAUSE_MAX: Duration = Duration::from_secs(60);
/// A node that returns from two outages within this time may be in a crash loop (redpanda#18497).
const CRASH_LOOP: Duration = Duration::from_secs(120);
/// Returns within this time count once: a node announces its restart, and then ends the gap in its heartbeats.
const SAME_RETURN: Duration = Duration::from_secs(1);
/// An operator who takes a leadership from a node has this long to stop it (cockroach#96519).
const RELIEVED_FOR: Duration = Duration::from_secs(30);

/// What placement thinks of a node, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum NodeState {
    /// Nothing is known against it.
    Healthy,
    /// An operator has recently taken a leadership from it.
    Relieved,
    /// It answers a leader slowly or not at all, or it was down twice in two minutes.
    Suspect,
    /// It has recently failed to take a replica or a leadership.
    BackingOff,
    /// An operator has taken it out of service.
    Draining,
    /// Placement does not hear from it, but a leader does.
    Unreachable,
    /// It reports that it cannot store or apply entries.
    Stuck,
    /// Neither placement nor a leader hears from it.
    Down,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Allowed {
    No,
    /// Only if an operator asks for it, or there is no better node.
    IfNeeded,
    Yes,
}

/// What a node may do.
pub(super) struct Rights {
    /// If not, its replicas are replaced after `Policy::replace_after`, or at once if the node is being drained.
    pub(super) keeps_replicas: bool,
    pub(super) gets_replicas: Allowed,
    pub(super) leads: Allowed,
    /// Even then, a replica counts only while it answers its leader.
    pub(super) counts_for_quorum: bool,
}

impl NodeState {
    #[rustfmt::skip]
    pub(super) fn rights(self) -> Rights {
        use Allowed::{IfNeeded, No, Yes};
        let (keeps_replicas, gets_replicas, leads, counts_for_quorum) = match self {
            Self::Healthy     => (true,  Yes,      Yes,      true),
            Self::Relieved    => (true,  Yes,      IfNeeded, true),
            Self::Suspect     => (true,  IfNeeded, IfNeeded, true),
            Self::BackingOff  => (true,  No,       IfNeeded, true),
            Self::Draining    => (false, IfNeeded, IfNeeded, true),
            Self::Unreachable => (false, No,       No,       true),
            Self::Stuck       => (false, No,       No,       true),
            Self::Down        => (false, No,       No,       false),
        };
        Rights { keeps_replicas, gets_replicas, leads, counts_for_quorum }
    }

    /// Whether placement has no reason to avoid the node's replicas.
    pub(super) fn is_sound(self) -> bool {
        self.rights().gets_replicas == Allowed::Yes
    }
}

/// The rest of a sentence that begins with the node.
impl fmt::Display for NodeState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Healthy => "is healthy",
            Self::Relieved => "has just handed over a leadership",
            Self::Suspect => "answers slowly, or was down twice in two minutes",
            Self::BackingOff => "recently failed to take a replica or a leadership",
            Self::Draining => "is being drained",
            Self::Unreachable => "answers its leaders, but not placement",
            Self::Stuck => "cannot store or apply entries",
            Self::Down => "does not answer",
        })
    }
}

/// Something that placement learns about a node.
#[derive(Clone, Copy, Debug)]
pub(super) enum Evidence {
    Heartbeat {
        is_stuck: bool,
    },
    Restarted,
    /// It answers a leader, but slowly.
    Slow,
    /// It has not taken a replica or a leadership.
    Failed,
    /// It has taken a leadership.
    Succeeded,
    /// An operator has moved a leadership to another node.
    Relieved,
}

/// The evidence about all nodes.
#[derive(Default)]
pub(super) struct Health {
    /// Until the nodes have had time to report, all count as healthy.
    started_at: Time,
    nodes: LiteMap<NodeId, Record>,
}

#[derive(Default)]
struct Record {
    heartbeat_at: Option<Time>,
    /// The last heartbeat in which the node was not stuck.
    worked_at: Option<Time>,
    /// The last time that it answered a leader although its heartbeats had stopped.
    answered_at: Option<Time>,
    returned_at: Option<Time>,
    /// For each shard whose leader it does not answer: the first and the last report of that.
    silences: LiteMap<ShardId, (Time, Time)>,
    suspect_until: Time,
    relieved_until: Time,
    pause: Duration,
    paused_until: Time,
}

impl Health {
    pub(super) fn new(started_at: Time) -> Self {
        Self { started_at, ..Self::default() }
    }

    /// The first state whose condition holds. A node leaves a state when its evidence expires.
    pub(super) fn state(&self, node: NodeId, is_draining: bool, now: Time) -> NodeState {
        let unknown = Record::default();
        let record = self.nodes.get(&node).unwrap_or(&unknown);
        let is_live = self.is_live(node, now);
        let answers = record.answered_at.is_some_and(|at| now.since(at) <= REPORT_TTL);
        let is_silent = record.silences.values().any(|silence| length(*silence, now).is_some());
        let states = [
            (NodeState::Down, !is_live && !answers),
            (NodeState::Unreachable, !is_live),
            (NodeState::Stuck, record.worked_at < record.heartbeat_at),
            (NodeState::Draining, is_draining),
            (NodeState::BackingOff, now < record.paused_until),
            (NodeState::Suspect, is_silent || now < record.suspect_until),
            (NodeState::Relieved, now < record.relieved_until),
        ];
        states.into_iter().find(|(_, holds)| *holds).map_or(NodeState::Healthy, |(state, _)| state)
    }

    pub(super) fn record(&mut self, node: NodeId, evidence: Evidence, now: Time) {
        let was_live = self.is_live(node, now);
        let record = self.nodes.entry(node).or_default();
        match evidence {
            Evidence::Heartbeat { is_stuck } => {
                if !was_live {
                    record.note_return(now);
                }
                record.heartbeat_at = Some(now);
                record.worked_at = if is_stuck { record.worked_at } else { Some(now) };
            }
            Evidence::Restarted => {
                record.note_return(now);
                record.relieved_until = now;
            }
            Evidence::Slow => record.suspect_until = record.suspect_until.max(now + REPORT_TTL),
            Evidence::Failed if now < record.paused_until => {}
            Evidence::Failed => {
                let is_repeated = now.since(record.paused_until) < PAUSE_MAX;
                let pause = if is_repeated { record.pause * 2 } else { PAUSE_MIN };
                record.pause = pause.clamp(PAUSE_MIN, PAUSE_MAX);
                record.paused_until = now + record.pause;
            }
            Evidence::Succeeded => (record.pause, record.paused_until) = (Duration::ZERO, now),
            Evidence::Relieved => record.relieved_until = now + RELIEVED_FOR,
        }
    }

    /// Records a leader's report. All members except the `silent` ones answer it.
    pub(super) fn record_report(&mut self, shard: &Descriptor, silent: &[NodeId], now: Time) {
        for (_, record) in self.nodes.iter_mut().filter(|(node, _)| !silent.contains(node)) {
            record.silences.remove(&shard.shard);
        }
        for node in shard.members.iter().map(|member| member.node) {
            let is_live = self.is_live(node, now);
            let record = self.nodes.entry(node).or_default();
            if silent.contains(&node) {
                let known = record.silences.get(&shard.shard);
                let known = known.filter(|(_, last)| now.since(*last) <= REPORT_GAP_MAX);
                record.silences.insert(shard.shard, (known.map_or(now, |(first, _)| *first), now));
            } else if !is_live {
                record.answered_at = Some(now);
            }
        }
    }

    /// The nodes that have ever sent a heartbeat.
    pub(super) fn nodes(&self) -> Vec<NodeId> {
        let heard = self.nodes.iter().filter(|(_, record)| record.heartbeat_at.is_some());
        heard.map(|(node, _)| *node).collect()
    }

    pub(super) fn is_live(&self, node: NodeId, now: Time) -> bool {
        let last = self.nodes.get(&node).and_then(|record| record.heartbeat_at);
        now.since(last.unwrap_or(self.started_at)) <= HEARTBEAT_TTL
    }

    /// How long ago the node last said that it works, or placement started.
    pub(super) fn failing_for(&self, node: NodeId, now: Time) -> Duration {
        let last = self.nodes.get(&node).and_then(|record| record.worked_at);
        now.since(last.unwrap_or(self.started_at))
    }

    /// For how long the node's replica has not answered the leader of `shard`; `None` if it answers.
    pub(super) fn silence(&self, node: NodeId, shard: ShardId, now: Time) -> Option<Duration> {
        length(*self.nodes.get(&node)?.silences.get(&shard)?, now)
    }
}

fn length((first, last): (Time, Time), now: Time) -> Option<Duration> {
    Some(last.since(first)).filter(|length| *length >= SILENCE_MIN && now.since(last) <= REPORT_TTL)
}

impl Record {
    /// A node that placement has not heard from before may be new.
    fn note_return(&mut self, now: Time) {
        let since = self.returned_at.map_or(Duration::MAX, |at| now.since(at));
        if self.heartbeat_at.is_some() && since > SAME_RETURN {
            self.returned_at = Some(now);
            if since < CRASH_LOOP {
                self.suspect_until = now + PAUSE_MAX;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NODE: NodeId = NodeId(2);

    /// Records the evidence, and then a heartbeat each second. Returns how many seconds the node takes to be healthy.
    fn recovery_seconds(health: &mut Health, now: &mut Time, evidence: &[Evidence]) -> u64 {
        let since = *now;
        evidence.iter().for_each(|it| health.record(NODE, *it, since));
        loop {
            health.record(NODE, Evidence::Heartbeat { is_stuck: false }, *now);
            if health.state(NODE, false, *now) == NodeState::Healthy {
                return now.since(since).as_secs();
            }
            *now = *now + Duration::from_secs(1);
        }
    }

    #[test]
    fn the_pause_grows_until_the_node_succeeds() {
        use Evidence::{Failed, Succeeded};
        let (health, now) = (&mut Health::default(), &mut Time::default());
        let pauses = [(); 7].map(|()| recovery_seconds(health, now, &[Failed, Failed]));
        assert_eq!(pauses, [2, 4, 8, 16, 32, 60, 60]);
        assert_eq!(recovery_seconds(health, now, &[Succeeded, Failed]), 2);
        *now = *now + PAUSE_MAX;
        assert_eq!(recovery_seconds(health, now, &[Failed]), 2);
    }

    #[test]
    fn a_node_is_suspect_for_a_minute_after_its_second_outage() {
        let (health, now) = (&mut Health::default(), &mut Time::default());
        let pauses = [0, 10, 100, 200].map(|down_seconds| {
            *now = *now + Duration::from_secs(down_seconds);
            recovery_seconds(health, now, &[Evidence::Restarted])
        });
        assert_eq!(pauses, [0, 0, 60, 0]);
    }
}
