//! Collects the load that nodes report, and finds hot and cold shards. A crash of placement loses the collected load.

use std::time::Duration;

use litemap::LiteMap;

use super::OperatorRequest;
use super::balance::{Activity, Move};
use super::demand::Demand;
use super::health::Evidence;
use super::hot::{Advice, AutoSplit, HotStreak};
use super::large::SizeCheck;
use super::leaders::UNREPORTED_MAX;
use super::policy::Policy;
use super::schedule::{SplitCause, SplitWish};
use super::state::State;
use crate::event::{EventKind, HOT_SPOT_MOVES};
use crate::id::{NodeId, ShardId};
use crate::key::{Descriptor, Key, KeyRange};
use crate::message::{LedShard, SAMPLES_MAX, ShardLoad};
use crate::runtime::Time;

/// Minimum time between a change by placement and the next balancing move: two heartbeat intervals,
/// so that the reports show the effect.
const MOVE_COOLDOWN: Duration = Duration::from_secs(1);

/// How long balancing waits after placement has started. Until then it knows the leaders of only some sleeping shards,
/// which report in turns over two seconds.
const FIRST_MOVE_DELAY: Duration = Duration::from_millis(2_500);

/// Balancing is at rest when it could have made a move for this long, and has made none.
const AT_REST_AFTER: Duration = Duration::from_secs(5);

/// Roughly how many reports a shard's load is averaged over: eight seconds' worth. With a shorter window, noise would
/// keep making one node seem busier than another.
const REPORTS_AVERAGED: u32 = 16;

/// A follower's report counts for this long. Heartbeats arrive every half a second.
const FOLLOWER_LOAD_TTL: Duration = Duration::from_millis(750);

/// A shard is cold while its average load is at most a tenth of the threshold for a hot shard, and no report exceeds
/// half of that threshold. So two cold shards together are far from hot.
const COLD_PART: u32 = 10;

/// After each futile freeze, a shard must stay cold this many times longer, up to the maximum (cockroach#171648).
const PATIENCE_FACTOR: u32 = 4;
const PATIENCE_MAX: u32 = 64;

/// The reported load.
#[derive(Default)]
pub(super) struct LoadTracker {
    pub(super) demand: Demand,
    shards: LiteMap<ShardId, ShardLoadTracker>,
    /// No balancing move is made before this time.
    next_move_at: Option<Time>,
    last_move: Option<Move>,
}

impl LoadTracker {
    /// Whether the shard has been cold for `after` at its current version.
    pub(super) fn is_cold(&self, shard: &Descriptor, after: Duration) -> bool {
        self.shards.get(&shard.shard).is_some_and(|entry| {
            let patience = PATIENCE_FACTOR.saturating_pow(entry.futile_freezes).min(PATIENCE_MAX);
            entry.version == shard.epoch.version
                && entry.cold.is_some_and(|(first, last)| {
                    last.since(first) >= after.saturating_mul(patience)
                })
        })
    }

    /// Records how a merge of the shard has ended after its freeze.
    pub(super) fn record_freeze(&mut self, shard: ShardId, is_merged: bool) {
        let count = &mut self.shards.entry(shard).or_default().futile_freezes;
        *count = if is_merged { 0 } else { count.saturating_add(1) };
    }

    pub(super) fn average(&self, shard: ShardId) -> u32 {
        self.shards.get(&shard).map_or(0, |entry| entry.average.get())
    }

    pub(super) fn record_proposal(&mut self, shard: ShardId, key: Key) {
        self.shards.entry(shard).or_default().advice = Some(Advice::SplitAt(key));
    }

    pub(super) fn size_check(&mut self, shard: ShardId) -> Option<&mut SizeCheck> {
        self.shards.get_mut(&shard).map(|entry| &mut entry.size_check)
    }

    /// Resets the time for which the shard has been cold.
    pub(super) fn restart_cold_time(&mut self, shard: ShardId) {
        if let Some(entry) = self.shards.get_mut(&shard) {
            entry.cold = None;
        }
    }

    pub(super) fn forget(&mut self, shard: ShardId) {
        self.shards.remove(&shard);
    }
}

#[derive(Default)]
struct ShardLoadTracker {
    /// The epoch version that `streak` belongs to. A split or a merge resets it.
    version: u64,
    streak: HotStreak,
    average: AverageLoad,
    /// The operations per second in the last report.
    latest: u32,
    size_check: SizeCheck,
    futile_freezes: u32,
    /// What placement has announced since the shard became hot.
    advice: Option<Advice>,
    /// The times of the first and the last of the consecutive reports in which the shard was cold.
    cold: Option<(Time, Time)>,
    /// The last report of each follower, and when it arrived.
    followers: LiteMap<NodeId, (Time, ShardLoad)>,
}

/// A moving average of a shard's operations per second.
#[derive(Default)]
struct AverageLoad {
    /// The average, times `reports`.
    sum: u32,
    reports: u32,
}

impl AverageLoad {
    fn add(&mut self, operations_per_second: u32) {
        if self.reports < REPORTS_AVERAGED {
            self.reports += 1;
        } else {
            self.sum -= self.get();
        }
        self.sum = self.sum.saturating_add(operations_per_second);
    }

    /// Rounds up, so that the average of an unused shard reaches zero.
    fn get(&self) -> u32 {
        self.sum.div_ceil(self.reports.max(1))
    }
}

impl LoadTracker {
    /// Records the load of shards that `node` only follows. It counts with the leader's next report.
    pub(super) fn record_followers(
        &mut self,
        node: NodeId,
        of: &[(ShardId, ShardLoad)],
        now: Time,
    ) {
        plant!(FollowerLoadIgnored => return);
        for (shard, load) in of {
            // Only the leader's report adds a shard. Without one, the shard may no longer exist.
            if let Some(entry) = self.shards.get_mut(shard) {
                entry.followers.insert(node, (now, load.clone()));
            }
        }
    }

    /// Records a shard's load. If the shard is hot, returns that load and any advice that is new.
    pub(super) fn record(
        &mut self,
        descriptor: &Descriptor,
        load: &ShardLoad,
        &Policy { auto_split, hot_operations_per_second, .. }: &Policy,
        now: Time,
    ) -> Option<(u32, Advice)> {
        let (shard, version) = (descriptor.shard, descriptor.epoch.version);
        let entry = self.shards.entry(shard).or_default();
        if version < entry.version {
            // This leader has not applied the last split yet.
            return None;
        }
        if version > entry.version {
            let futile_freezes = entry.futile_freezes;
            *entry = ShardLoadTracker { version, futile_freezes, ..Default::default() };
        }
        entry.followers.retain(|_, (at, _)| now.since(*at) <= FOLLOWER_LOAD_TTL);
        let load = &sum_loads(load, entry.followers.values().map(|(_, load)| load));
        entry.average.add(load.operations_per_second);
        entry.latest = load.operations_per_second;
        let is_cold = entry.average.get() <= hot_operations_per_second / COLD_PART
            && load.operations_per_second <= hot_operations_per_second / 2;
        entry.cold = is_cold.then(|| (entry.cold.map_or(now, |(first, _)| first), now));
        if !entry.streak.add(load, hot_operations_per_second) || auto_split == AutoSplit::Off {
            entry.advice = None;
            return None;
        }
        let advice = entry.streak.advice(&descriptor.range)?;
        let is_new = match advice {
            // The scheduler records it, unless the shard is busy with another change.
            Advice::SplitAt(_) => !matches!(entry.advice, Some(Advice::SplitAt(_))),
            Advice::HotSpotMoves => entry.advice.replace(advice) != Some(advice),
        };
        is_new.then_some((load.operations_per_second, advice))
    }
}

impl State {
    /// Restarts the cold time of all shards if they may only look cold.
    pub(super) fn update_cold_times(&mut self) {
        let (now, known) = (self.now(), self.store.shards());
        let lacks_report = known.iter().any(|it| self.unreported_for(it.shard) >= UNREPORTED_MAX);
        let LoadTracker { demand, shards, .. } = &mut self.work.load;
        let total = shards.values().map(|entry| u64::from(entry.latest)).sum();
        if demand.check(total, now) || lacks_report {
            shards.iter_mut().for_each(|(_, entry)| entry.cold = None);
        }
    }

    pub(super) fn record_move(&mut self, chosen: Move) {
        self.work.load.last_move = Some(chosen);
        self.work.load.next_move_at = Some(self.now() + MOVE_COOLDOWN);
    }

    /// Records the outcome of the last balancing move. Returns `None` unless it is time for another one.
    pub(super) fn update_balancing(&mut self) -> Option<Activity> {
        if !self.policy.balance {
            return None;
        }
        // A shard may be stuck for ever, so it must not block the others.
        let is_busy = |shard| !self.is_reconciled(shard) && !self.is_stuck(shard);
        let must_wait = self.store.shards().iter().any(|it| is_busy(it.shard))
            || self
                .open_requests()
                .iter()
                .any(|it| matches!(it.request, OperatorRequest::Transfer(..)));
        let now = self.now();
        let next_move_at = self.work.load.next_move_at.get_or_insert(now + FIRST_MOVE_DELAY);
        if must_wait {
            *next_move_at = (*next_move_at).max(now + MOVE_COOLDOWN);
        }
        if now < *next_move_at {
            return None;
        }
        let is_at_rest = now.since(*next_move_at) >= AT_REST_AFTER;
        if let Some(Move::Leader { shard, from, to }) = self.work.load.last_move.take() {
            let has_failed = self.leader(shard) == Some(from);
            self.record(to, if has_failed { Evidence::Failed } else { Evidence::Succeeded });
        }
        Some(if is_at_rest { Activity::AtRest } else { Activity::Moving })
    }

    /// Records the load of a shard that its leader has reported. Returns a split if the shard needs one.
    pub(super) fn record_load(&mut self, led: &LedShard) -> Option<SplitWish> {
        let (shard, now) = (led.descriptor.shard, self.now());
        let (operations_per_second, advice) =
            self.work.load.record(&led.descriptor, &led.load, &self.policy, now)?;
        let Advice::SplitAt(key) = advice else {
            self.trace.record(EventKind::HotSpotMoves { shard, operations_per_second });
            return None;
        };
        Some(SplitWish { shard, key, cause: SplitCause::Hot { operations_per_second } })
    }

    /// A sentence about each hot shard that placement does not split by itself.
    pub(super) fn proposals(&self) -> Vec<String> {
        let proposal = |(shard, entry): (&ShardId, &ShardLoadTracker)| match entry.advice? {
            Advice::SplitAt(key) => (self.policy.auto_split == AutoSplit::Propose)
                .then(|| format!("{shard} is hot: a split at {key} would balance it")),
            Advice::HotSpotMoves => Some(format!("{shard} is hot: {HOT_SPOT_MOVES}")),
        };
        self.work.load.shards.iter().filter_map(proposal).collect()
    }
}

/// The load of a shard on all its nodes. The number of samples from each node is proportional to the node's
/// load.
fn sum_loads<'a>(
    leader: &'a ShardLoad,
    followers: impl Iterator<Item = &'a ShardLoad>,
) -> ShardLoad {
    let loads: Vec<&ShardLoad> = std::iter::once(leader).chain(followers).collect();
    let total =
        loads.iter().fold(0_u32, |sum, load| sum.saturating_add(load.operations_per_second));
    let share = |load: &&ShardLoad| {
        let share = u64::from(load.operations_per_second) * SAMPLES_MAX as u64;
        let count = share.div_ceil(u64::from(total.max(1)));
        load.samples.iter().take(usize::try_from(count).unwrap_or(SAMPLES_MAX)).copied().collect()
    };
    let samples = match loads.as_slice() {
        [only] => only.samples.clone(),
        _ => loads.iter().flat_map(|load| -> Vec<KeyRange> { share(load) }).collect(),
    };
    ShardLoad { operations_per_second: total, samples }
}
