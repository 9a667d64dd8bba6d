//! The challenges: a load, a layout to start from, and the requirements that a reader's cluster must meet.
//!
//! This is data only, and it has no solution. `challenge_test` measures the requirements.

use super::load::{HotKeys, Load};
use crate::command::Command;
use crate::narrator::{ChallengeView, Goal};
use crate::options::Options;
use shardscope_core::id::NodeId;
use shardscope_core::runtime::Time;
use shardscope_engine::cluster::TimedCommand;

/// An upgrade takes a node off for at least this long.
const UPGRADE_NS: u64 = 1_000_000_000;

/// A task for the reader. The option `scenario` names it, so each recording of an attempt does too.
#[derive(Debug)]
pub struct Challenge {
    words: ChallengeView,
    /// Its options, without seed and name.
    options: fn() -> Options,
    /// The reader takes over at the end of this phase.
    phase: u8,
    /// In the order in which they are tested.
    pub(crate) requirements: &'static [Requirement],
}

/// Something that a test measures.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Requirement {
    /// The run has the challenge's options, and has violated no property.
    Fair,
    /// No fault is active, and placement finishes its changes.
    Healthy,
    /// The throughput exceeds that of the initial layout.
    Faster,
    /// All keys become writable again while this node is down.
    SurvivesCrash(NodeId),
    /// The same while all nodes of this site are down.
    SurvivesSiteLoss(u16),
    SplitsMax(usize),
    VotersMin(usize),
    LatencyMaxMs(u64),
    /// The same for the clients in one site.
    SiteLatencyMaxMs(u16, u64),
    /// The run so far had no write outage.
    NoOutage,
    /// Each node was switched off for a second.
    AllUpgraded,
}

/// The challenges, in the order in which the page offers them.
pub const CHALLENGES: &[Challenge] = &[
    Challenge {
        words: ChallengeView {
            name: "challenge-throughput",
            title: "Beat the story, and survive any crash",
            goal: "Serve **more requests** than the story's layout, and survive the **crash** of any one node.",
            method: "Twelve clients use the story's layout. The test measures yours for three seconds. Then it \
                     crashes each node in a replay of its own. An election may pause writes, but they must resume.",
            hint: "A shard needs three replicas to survive a crash. Its leader then serves 150 requests/s, and less if \
                   it also follows. So two leaders are not enough.",
        },
        options: || under(Load { clients: 12, keys: HotKeys::Middle, key: 0 }),
        phase: 4,
        requirements: &[
            Requirement::Fair,
            Requirement::Healthy,
            Requirement::SurvivesCrash(NodeId(1)),
            Requirement::SurvivesCrash(NodeId(2)),
            Requirement::SurvivesCrash(NodeId(3)),
            Requirement::SurvivesCrash(NodeId(4)),
            Requirement::SurvivesCrash(NodeId(5)),
            Requirement::Faster,
        ],
    },
    Challenge {
        words: ChallengeView {
            name: "challenge-latency",
            title: "Reach 36 ms with two splits",
            goal: "Reach a latency of **36 ms**, with at most **two splits** and three voters a shard.",
            method: "The hot keys lie at one end. The test measures the median latency of twelve clients for three seconds.",
            hint: "Cut where the requests divide into equal parts. Then give each shard its own leader, and let the \
                   idle nodes do the following.",
        },
        options: || under(Load { clients: 12, keys: HotKeys::OneRange, key: 180 }),
        phase: 1,
        requirements: &[
            Requirement::Fair,
            Requirement::Healthy,
            Requirement::SplitsMax(2),
            Requirement::VotersMin(3),
            Requirement::LatencyMaxMs(36),
        ],
    },
    Challenge {
        words: ChallengeView {
            name: "challenge-upgrade",
            title: "Upgrade all nodes without an outage",
            goal: "Switch **each node** off and on again, as in an upgrade, without a **write outage**.",
            method: "The test looks at your whole run. Each node must have been off for at least a second. The short \
                     pause of a leader transfer is no outage.",
            hint: "Before you switch a node off, give its crowns to other nodes. Each of its shards must also keep \
                   a majority without it, which two replicas do not.",
        },
        options: || under(Load { clients: 6, keys: HotKeys::Middle, key: 0 }),
        phase: 4,
        requirements: &[
            Requirement::Fair,
            Requirement::NoOutage,
            Requirement::AllUpgraded,
            Requirement::Healthy,
        ],
    },
    Challenge {
        words: ChallengeView {
            name: "challenge-sites",
            title: "Survive the loss of any site",
            goal: "Survive the loss of **any site**, and answer the clients near site 2 **within 70\u{a0}ms**.",
            method: "Most clients are near site 2, and the test measures their median latency for three seconds. It also \
                     switches each site off in a replay of its own. An election may pause writes, but they must resume.",
            hint: "Each site must have fewer than half of the voters, so every write needs a round trip to another site. \
                   If the leader is far from the client, it needs two.",
        },
        options: || Options {
            clients: 6,
            client_homes: [3, 4, 3, 4, 1, 5].map(NodeId).to_vec(),
            last_key: 60,
            think_ns: 30_000_000,
            ..in_sites()
        },
        phase: 1,
        requirements: &[
            Requirement::Fair,
            Requirement::Healthy,
            Requirement::SurvivesSiteLoss(1),
            Requirement::SurvivesSiteLoss(2),
            Requirement::SurvivesSiteLoss(3),
            Requirement::SiteLatencyMaxMs(2, 70),
        ],
    },
];

/// All links have the same latency, so that the seed does not decide the result.
fn under(load: Load) -> Options {
    Options { link_latency_ns: (2_500_000, 2_500_000), ..load.options(0) }
}

impl Challenge {
    /// The challenge with this name.
    #[must_use]
    pub fn named(name: &str) -> Option<&'static Self> {
        CHALLENGES.iter().find(|it| it.name() == name)
    }

    /// Its name in links.
    #[must_use]
    pub fn name(&self) -> &'static str {
        self.words.name
    }

    /// The options of an attempt.
    #[must_use]
    pub fn options(&self, seed: u64) -> Options {
        Options { seed, ..(self.options)() }.with_scenario(self.name())
    }

    /// The script that builds the initial layout.
    #[must_use]
    pub fn opening(&self) -> String {
        format!("phase {}", self.phase)
    }

    /// Its words.
    #[must_use]
    pub fn view(&self) -> ChallengeView {
        self.words
    }

    pub(crate) fn goal(&self, commands: &[TimedCommand]) -> Goal {
        let opening = commands.iter().take_while(|it| matches!(it.command, Command::Phase { .. }));
        let time = |timed: &TimedCommand| Time::from_nanos(timed.time_ns);
        let began = opening.clone().last().map_or(Time::ZERO, time);
        Goal { challenge: self.view(), began, own_from: commands.get(opening.count()).map(time) }
    }

    /// The nodes that were switched off for a second and have come back, if this challenge asks for that.
    pub(crate) fn upgraded_nodes(&self, commands: &[TimedCommand]) -> Vec<u16> {
        let is_asked = self.requirements.iter().any(|it| matches!(it, Requirement::AllUpgraded));
        let upgraded =
            commands.iter().enumerate().filter(|_| is_asked).filter_map(|(at, crash)| {
                let Command::Crash { node } = crash.command else { return None };
                let restart =
                    commands[at..].iter().find(|it| it.command == Command::Restart { node })?;
                (restart.time_ns >= crash.time_ns + UPGRADE_NS).then_some(node.0)
            });
        upgraded.collect()
    }
}

/// Five nodes in three sites, which are 20 ms apart. One client near the first site writes. More would also wait for
/// each other, because a leader sends a follower one message at a time.
fn in_sites() -> Options {
    Options {
        clients: 1,
        client_homes: vec![NodeId(1)],
        far_latency_ns: 20_000_000,
        link_latency_ns: (1_000_000, 1_000_000),
        node_capacity: 0,
        write_percent: 100,
        think_ns: 90_000_000,
        replace_after_ms: 0,
        sites: vec![1, 1, 2, 2, 3],
        ..Options::default()
    }
}
