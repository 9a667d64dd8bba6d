//! Draws the faults of a seed, as a sequence of episodes. An episode is a fault with what leads to it and its end.

use shardscope_runtime::runtime::Rng;

use super::{Bounds, pick};
use crate::fault::{Fault, StoreCall, TimedFault};
use crate::situation::{LogState, Situation};

/// No episode begins this close to the end of all faults.
const LAST_MS: u64 = 700;
/// After this long, the others have replaced a leader that is cut off, and the new one has got requests.
const ELECTION_MS: u64 = 750;

/// The kinds of episodes. A seed uses about half of them.
#[derive(Clone, Copy)]
enum Kind {
    Crash,
    Isolation,
    Cut,
    Loss,
    SlowDisk,
    Pause,
    Clock,
    Demotion,
    FileError,
    /// It provokes one of these situations.
    Aimed(&'static [Situation]),
}

/// Each with its weight.
const KINDS: [(Kind, usize); 12] = {
    use Situation::{Blackout, CrashIn, FullDisk};
    use StoreCall::*;
    [
        (Kind::Crash, 6),
        (Kind::Isolation, 2),
        (Kind::Cut, 1),
        (Kind::Loss, 2),
        (Kind::SlowDisk, 2),
        (Kind::Pause, 1),
        (Kind::Clock, 1),
        (Kind::Demotion, 1),
        (Kind::FileError, 3),
        (Kind::Aimed(&[FullDisk]), 1),
        (Kind::Aimed(&[Blackout]), 1),
        (
            Kind::Aimed(&[
                CrashIn(Append),
                CrashIn(Apply),
                CrashIn(Purge),
                CrashIn(BuildSnapshot),
                CrashIn(Open),
            ]),
            6,
        ),
    ]
};

/// The faults so far.
pub(super) struct Episodes {
    rng: Rng,
    member_count: u16,
    /// When the next episode begins.
    now_ms: u64,
    faults: Vec<TimedFault>,
}

impl Episodes {
    /// The faults of a run that aims at these situations. They are not sorted.
    pub(super) fn draw(
        mut rng: Rng,
        aims: &[Situation],
        bounds: &Bounds,
        end_ms: u64,
    ) -> Vec<TimedFault> {
        let kinds = KINDS.into_iter().filter(|_| rng.chance(1, 2));
        let kinds: Vec<_> = kinds.flat_map(|(kind, weight)| [kind].repeat(weight)).collect();
        let (gap_ms, last_ms) = (pick(&mut rng, &[50, 200, 500]), end_ms.saturating_sub(LAST_MS));
        let mut all =
            Self { rng, member_count: bounds.member_count, now_ms: 0, faults: Vec::new() };
        for node in bounds.member_count + 1..=bounds.node_count {
            let at_ms = all.rng.below(last_ms.max(1));
            all.add(at_ms, Fault::Join(node));
        }
        all.provoke_at_start(aims[0]);
        // During the bootstrap, during the first entries, or in a cluster that has settled.
        let start_ms = pick(&mut all.rng, &[10, 300, 300, 1_000]);
        all.now_ms += 1 + all.rng.below(start_ms);
        // The aims and the other episodes take turns.
        let mut turn = all.rng.index(aims.len() + 1);
        while all.now_ms < last_ms {
            match aims.get(turn) {
                Some(aim) => all.provoke(*aim),
                None if kinds.is_empty() => {}
                None => {
                    for _ in 0..=all.rng.below(3) {
                        let kind = pick(&mut all.rng, &kinds);
                        all.add_episode(kind);
                        all.now_ms += all.rng.below(gap_ms);
                    }
                }
            }
            all.now_ms += 20 + all.rng.below(100);
            turn = (turn + 1) % (aims.len() + 1);
        }
        all.faults
    }

    fn add(&mut self, after_ms: u64, fault: Fault) {
        self.faults.push(TimedFault { at_ms: self.now_ms + after_ms, fault });
    }

    fn member(&mut self) -> u16 {
        super::pick_member(&mut self.rng, self.member_count)
    }

    /// Later episodes can overlap with this one, unless it is aimed.
    fn add_episode(&mut self, kind: Kind) {
        let (one, other) = (self.member(), self.member());
        // Half of the faults end before the nodes elect another leader.
        let longest_ms = pick(&mut self.rng, &[120, 1_200]);
        let lasts_ms = 5 + self.rng.below(longest_ms);
        let (fault, end) = match kind {
            Kind::Crash => (Fault::Crash(one), Fault::Restart(one)),
            Kind::Isolation => (Fault::Isolate(one), Fault::HealLinks),
            Kind::Cut if one != other => (Fault::Cut(one, other), Fault::HealLinks),
            Kind::Cut | Kind::Loss => (Fault::LoseMessages(50), Fault::HealLinks),
            Kind::SlowDisk => (Fault::SlowDisk(one, 40), Fault::SlowDisk(one, 1)),
            Kind::Pause => (Fault::Pause(one), Fault::Resume(one)),
            Kind::Demotion if self.member_count > 2 => (Fault::Demote(one), Fault::Join(one)),
            Kind::Demotion | Kind::Clock => return self.add(0, Fault::MoveClock(one, 300)),
            Kind::FileError if self.rng.chance(1, 4) => return self.add(0, Fault::FailSnapshot),
            Kind::FileError => {
                self.add(0, Fault::FailFile(one));
                // Most stores read their files only when they start.
                self.now_ms += 100;
                (Fault::Crash(one), Fault::Restart(one))
            }
            Kind::Aimed(situations) => {
                let situation = pick(&mut self.rng, situations);
                return self.provoke(situation);
            }
        };
        self.add(0, fault);
        self.add(lasts_ms, end);
    }

    /// Adds the faults for what happens only once, at the start of a run.
    fn provoke_at_start(&mut self, situation: Situation) {
        use StoreCall::{AppendMembership, ApplyMembership};
        match situation {
            Situation::CrashInFirst(call) => {
                (0..self.member_count).for_each(|_| self.crash_in(call));
                self.now_ms += 500;
            }
            Situation::CrashIn(call @ (AppendMembership | ApplyMembership)) => self.crash_in(call),
            Situation::Restart(LogState::Empty) => {
                for node in 1..=self.member_count {
                    let (at_ms, lasts_ms) = (1 + self.rng.below(4), self.rng.below(50));
                    self.add(at_ms, Fault::Crash(node));
                    self.add(at_ms + lasts_ms, Fault::Restart(node));
                }
            }
            _ => {}
        }
    }

    /// Adds an episode that is likely to reach this situation. The next one begins after it.
    fn provoke(&mut self, situation: Situation) {
        let node = self.member();
        match situation {
            Situation::CrashIn(call) | Situation::CrashInFirst(call) => {
                // A node that has crashed makes the call again, and so do the other nodes.
                let count = 1 + self.rng.below(3);
                self.provoke_call(call, node, |all| (0..count).for_each(|_| all.crash_in(call)));
            }
            Situation::CrashAfterTruncation => {
                let crash = Fault::CrashAfter(StoreCall::Truncate);
                self.provoke_call(StoreCall::Truncate, node, |all| all.add(0, crash));
            }
            // The error waits for the call, because the world has `errors_in`.
            Situation::ErrorIn(call) => self.provoke_call(call, node, |all| match call {
                // It is not known which node leads.
                StoreCall::Truncate => {
                    (1..=all.member_count).for_each(|node| all.add(0, Fault::FailFile(node)));
                }
                _ => all.add(0, Fault::FailFile(node)),
            }),
            Situation::Restart(_) => self.provoke_call(StoreCall::Open, node, |_| ()),
            // It is not known which nodes are building, or when the leader purges its log.
            Situation::InstallDuringBuild => {
                let minority = usize::from((self.member_count - 1) / 2).max(1);
                let mut nodes = (1..=self.member_count).rev().cycle();
                for _ in 0..10 {
                    nodes
                        .by_ref()
                        .take(minority)
                        .for_each(|node| self.add(0, Fault::Isolate(node)));
                    self.now_ms += 300;
                    self.add(0, Fault::HealLinks);
                    self.now_ms += 50;
                }
            }
            Situation::FullDisk => {
                // Often, the last record that fits is cut off.
                let (bytes, lasts_ms) = (self.rng.below(2_000), 50 + self.rng.below(300));
                self.during(Fault::FillDisk(node, bytes as u16), lasts_ms, Fault::FreeDisk(node));
                // A store that has ignored the error shows that only after a restart.
                self.now_ms += self.rng.below(100);
                self.provoke_call(StoreCall::Open, node, |_| ());
            }
            Situation::Blackout => {
                for node in 1..=self.member_count {
                    let lasts_ms = 1 + self.rng.below(200);
                    self.add(0, Fault::Crash(node));
                    self.add(lasts_ms, Fault::Restart(node));
                }
                self.now_ms += ELECTION_MS;
            }
        }
    }

    /// Makes a node call its store, and lets `hit` add a fault just before that. It is `node` if the episode can choose.
    fn provoke_call(&mut self, call: StoreCall, node: u16, hit: impl Fn(&mut Self)) {
        let away_ms = ELECTION_MS + self.rng.below(200);
        match call {
            StoreCall::SaveVote => {
                hit(self);
                self.during(Fault::IsolateLeader, ELECTION_MS, Fault::HealLinks);
            }
            StoreCall::Truncate => {
                self.during(Fault::IsolateLeader, away_ms, Fault::HealLinks);
                hit(self);
            }
            StoreCall::InstallSnapshot => {
                self.during(Fault::Crash(node), away_ms, Fault::Restart(node));
                hit(self);
            }
            StoreCall::Open => {
                let down_ms = 1 + self.rng.below(100);
                hit(self);
                self.during(Fault::Crash(node), down_ms, Fault::Restart(node));
            }
            StoreCall::AppendMembership | StoreCall::ApplyMembership if self.member_count > 2 => {
                hit(self);
                self.during(Fault::Demote(node), 300, Fault::Join(node));
                hit(self);
            }
            // The load leads to the others.
            _ => hit(self),
        }
        self.now_ms += 150;
    }

    /// Adds a fault and its end, and continues from there.
    fn during(&mut self, fault: Fault, lasts_ms: u64, end: Fault) {
        self.add(0, fault);
        self.now_ms += lasts_ms;
        self.add(0, end);
    }

    fn crash_in(&mut self, call: StoreCall) {
        // Most calls have a few steps, and some have one for each entry.
        let crash = match pick(&mut self.rng, &[0, 1, 2, 4, 4, 8, 8, 8, 16, 64]) {
            0 => Fault::CrashAfter(call),
            steps => Fault::CrashIn(call, self.rng.below(steps) as u16),
        };
        self.add(0, crash);
    }
}
