//! Draws the world of a seed.

use shardscope_runtime::runtime::Rng;

use super::{Bounds, pick};
use crate::fault::StoreCall;
use crate::situation::{LogState, Situation};
use crate::world::Value::{self, Never, Number, Own};
use crate::world::{Setting, World};

/// The values from which a setting is drawn. `None` is its default, and a repeated value is more likely.
type Choices = (Setting, &'static [Option<Value>]);

const fn number(number: u64) -> Option<Value> {
    Some(Number(number))
}

const ANY: [Choices; 8] = [
    (
        Setting::SnapshotEvery,
        &[Some(Never), Some(Own), number(7), number(20), number(50), number(50), number(150)],
    ),
    (Setting::KeptEntries, &[number(0), number(1), number(10), number(10), Some(Own)]),
    (Setting::PurgeBatch, &[None, None, number(1), number(30)]),
    (Setting::AppendBatch, &[None, None, None, number(1), number(4)]),
    (Setting::BuildDelayMs, &[None, None, number(60)]),
    (Setting::Clients, &[number(0), number(1), None, None, None, number(4)]),
    (Setting::Burst, &[number(1), None, None, None, number(8)]),
    (Setting::PauseMs, &[None, None, None, number(200)]),
];

/// Some seeds need connections that last. Ethernet carries 1,448 bytes in a segment, and the smaller sizes do to a test's
/// short messages what that does to long ones.
const SOCKETS: [Choices; 3] = [
    (Setting::ResetPermille, &[None, None, number(2), number(20)]),
    (Setting::SegmentBytes, &[None, None, number(1_448), number(100), number(3)]),
    (Setting::BufferBytes, &[None, number(65_536), number(4_096), number(100)]),
];

/// Clients write enough that a leader always has new entries.
const BUSY: [Choices; 2] = [(Setting::Clients, &[None]), (Setting::PauseMs, &[None])];

/// A node that misses half a second needs a snapshot.
const COMPACTING: [Choices; 3] = [
    (Setting::SnapshotEvery, &[number(15), number(40), number(50)]),
    (Setting::KeptEntries, &[number(0), number(10), number(10)]),
    (Setting::PurgeBatch, &[number(1)]),
];

/// A former leader must get entries, and not a snapshot, so that it truncates its log.
const LONG_LOG: [Choices; 1] = [(Setting::KeptEntries, &[Some(Own), number(150)])];

const UNPURGED: [Choices; 1] = [(Setting::SnapshotEvery, &[Some(Never), Some(Own)])];

/// Nearly every entry is purged at once.
const PURGING: [Choices; 5] = [
    (Setting::SnapshotEvery, &[number(1), number(2)]),
    (Setting::KeptEntries, &[number(0)]),
    (Setting::PurgeBatch, &[number(1)]),
    (Setting::Clients, &[number(1)]),
    (Setting::PauseMs, &[number(200)]),
];

/// Followers are nearly always building, and need a snapshot before they would campaign.
const SLOW_BUILDS: [Choices; 3] = [
    (Setting::BuildDelayMs, &[number(1_200)]),
    (Setting::SnapshotEvery, &[number(10)]),
    (Setting::KeptEntries, &[number(0)]),
];

/// The settings without which a run would seldom reach this situation.
fn needed_for(aim: Situation) -> Vec<Choices> {
    match aim {
        Situation::Restart(LogState::Unpurged) => UNPURGED.to_vec(),
        Situation::Restart(LogState::FullyPurged) => PURGING.to_vec(),
        Situation::InstallDuringBuild => [&BUSY[..], &COMPACTING, &SLOW_BUILDS].concat(),
        _ if aim.needs_snapshots() => [&BUSY[..], &COMPACTING].concat(),
        Situation::CrashIn(StoreCall::Truncate)
        | Situation::ErrorIn(StoreCall::Truncate)
        | Situation::CrashAfterTruncation => [&BUSY[..], &LONG_LOG].concat(),
        Situation::CrashIn(StoreCall::Append | StoreCall::Apply)
        | Situation::ErrorIn(StoreCall::Append | StoreCall::Apply)
        | Situation::FullDisk => BUSY.to_vec(),
        _ => Vec::new(),
    }
}

/// The first aim gets the settings that it needs.
pub(super) fn draw(rng: &mut Rng, aims: &[Situation], bounds: &Bounds) -> World {
    let mut world = World::default();
    for (setting, choices) in ANY.into_iter().chain(aims.iter().rev().copied().flat_map(needed_for))
    {
        world.set(setting, pick(rng, choices));
    }
    world.set(Setting::EndMs, number(pick(rng, &[4_000, 5_000, 6_000])));
    // It is not the default only because reading the state can change the course of a saved run.
    world.set(Setting::CompareOnRestart, Some(Value::On));
    if let [Situation::ErrorIn(call), ..] = *aims {
        world.set(Setting::ErrorsIn, Some(Value::Call(call)));
    }
    if let Some(bytes_max) = bounds.request_bytes_max.filter(|_| rng.chance(1, 2)) {
        world.set(Setting::RequestBytes, number(bytes_max >> pick(rng, &[0, 0, 3, 6])));
    }
    world
}

pub(super) fn draw_sockets(rng: &mut Rng, world: &mut World) {
    SOCKETS.into_iter().for_each(|(setting, choices)| world.set(setting, pick(rng, choices)));
}

/// Multiplies all times by `stretch`.
pub(super) fn stretched(mut world: World, stretch: u64) -> World {
    if stretch > 1 {
        world.set(Setting::PauseMs, number(world.pause_ms()));
        for setting in [Setting::BuildDelayMs, Setting::PauseMs, Setting::EndMs] {
            world.set(setting, world.number(setting).map(|ms| Number(ms * stretch)));
        }
    }
    world
}
