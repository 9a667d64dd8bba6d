//! The world of a run: the settings besides its faults that differ between seeds.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::RangeInclusive;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::fault::{FAULT_MAX_MS, StoreCall};
use crate::tcp::{BUFFER_BYTES, SEGMENT_BYTES};

/// The settings of a run. A missing one has its default, so the empty world is that of `repeat`.
///
/// Saved failures and regression tests rely on the defaults, which therefore never change.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "Vec<(String, String)>", try_from = "Vec<(String, String)>")]
pub(crate) struct World(BTreeMap<Setting, Value>);

/// [`Simulation::world`](crate::Simulation::world) describes these.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Setting {
    SnapshotEvery,
    KeptEntries,
    PurgeBatch,
    AppendBatch,
    BuildDelayMs,
    Clients,
    Burst,
    PauseMs,
    RequestBytes,
    ErrorsIn,
    CompareOnRestart,
    EndMs,
    StateBytes,
    ResetPermille,
    RecoveryMs,
    SegmentBytes,
    BufferBytes,
    WorkerThreads,
    PowerLoss,
    RealSockets,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Value {
    Number(u64),
    Never,
    On,
    /// As in the application's configuration.
    Own,
    Call(StoreCall),
}

/// A setting, its name, and the values that it can have.
type Row = (Setting, &'static str, Option<RangeInclusive<u64>>, &'static [Value]);

/// The upper limits keep a mistyped number from making a run endless.
const SETTINGS: [Row; 20] = {
    use StoreCall::*;
    use Value::{Call, Never, On, Own};
    const CALLS: [Value; 8] = [
        Call(Open),
        Call(SaveVote),
        Call(Append),
        Call(Truncate),
        Call(Purge),
        Call(Apply),
        Call(BuildSnapshot),
        Call(InstallSnapshot),
    ];
    [
        (Setting::SnapshotEvery, "snapshot_every", Some(1..=1_000_000), &[Never, Own]),
        (Setting::KeptEntries, "kept_entries", Some(0..=1_000_000), &[Own]),
        (Setting::PurgeBatch, "purge_batch", Some(1..=1_000_000), &[]),
        (Setting::AppendBatch, "append_batch", Some(1..=1_000_000), &[]),
        (Setting::BuildDelayMs, "build_delay_ms", Some(0..=600_000), &[]),
        (Setting::Clients, "clients", Some(0..=64), &[]),
        (Setting::Burst, "burst", Some(1..=1_000), &[]),
        (Setting::PauseMs, "pause_ms", Some(1..=60_000), &[]),
        (Setting::RequestBytes, "request_bytes", Some(0..=REQUEST_BYTES_MAX), &[]),
        (Setting::ErrorsIn, "errors_in", None, &CALLS),
        (Setting::CompareOnRestart, "compare_on_restart", None, &[On]),
        (Setting::EndMs, "end_ms", Some(100..=FAULT_MAX_MS), &[]),
        (Setting::StateBytes, "state_bytes", Some(STATE_BYTES), &[]),
        (Setting::ResetPermille, "reset_permille", Some(0..=1_000), &[]),
        (Setting::RecoveryMs, "recovery_ms", Some(30_000..=FAULT_MAX_MS), &[]),
        (Setting::SegmentBytes, "segment_bytes", Some(1..=SEGMENT_BYTES as u64), &[]),
        (Setting::BufferBytes, "buffer_bytes", Some(1..=BUFFER_BYTES as u64), &[]),
        (Setting::WorkerThreads, "worker_threads", Some(1..=16), &[]),
        (Setting::PowerLoss, "power_loss", None, &[On, Never]),
        (Setting::RealSockets, "real_sockets", None, &[On]),
    ]
};

/// A run holds hundreds of requests in memory, once for each node.
pub(crate) const REQUEST_BYTES_MAX: u64 = 16 << 20;
/// The number of requests that write a large state, and the sizes that it can have.
pub(crate) const STATE_PARTS: u64 = 64;
pub(crate) const STATE_BYTES: RangeInclusive<u64> = STATE_PARTS..=256 << 20;

impl World {
    pub(crate) fn get(&self, setting: Setting) -> Option<Value> {
        self.0.get(&setting).copied()
    }

    pub(crate) fn number(&self, setting: Setting) -> Option<u64> {
        match self.get(setting)? {
            Value::Number(number) => Some(number),
            _ => None,
        }
    }

    pub(crate) fn is_on(&self, setting: Setting) -> bool {
        self.get(setting) == Some(Value::On)
    }

    /// The number of clients that write while there are faults.
    pub(crate) fn clients(&self) -> u64 {
        self.number(Setting::Clients).unwrap_or(3)
    }

    pub(crate) fn burst(&self) -> u64 {
        self.number(Setting::Burst).unwrap_or(3)
    }

    pub(crate) fn pause_ms(&self) -> u64 {
        self.number(Setting::PauseMs).unwrap_or(55)
    }

    pub(crate) fn end_ms(&self) -> u64 {
        self.number(Setting::EndMs).unwrap_or(8_000)
    }

    /// The time that a cluster has to recover from all faults, unless its election timeouts are long.
    pub(crate) fn recovery_ms(&self) -> u64 {
        self.number(Setting::RecoveryMs).unwrap_or(30_000)
    }

    /// This world, for an application that has turned out to need a multi-threaded runtime.
    pub(crate) fn with_workers(&self) -> Self {
        Self([(Setting::WorkerThreads, Value::Number(2))].into()).with(self)
    }

    /// `None` restores the default.
    pub(crate) fn set(&mut self, setting: Setting, value: Option<Value>) {
        match value {
            Some(value) => self.0.insert(setting, value),
            None => self.0.remove(&setting),
        };
    }

    /// The settings that do not have their defaults.
    pub(crate) fn settings(&self) -> impl Iterator<Item = Setting> {
        self.0.keys().copied()
    }

    pub(crate) fn is_default(&self) -> bool {
        self.0.is_empty()
    }

    /// Overrides settings of this world with those of `other`.
    pub(crate) fn with(mut self, other: &Self) -> Self {
        self.0.extend(&other.0);
        self
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Number(number) => write!(f, "{number}"),
            Self::Never => f.write_str("never"),
            Self::On => f.write_str("on"),
            Self::Own => f.write_str("own"),
            Self::Call(call) => {
                let name = serde_json::to_value(call).unwrap_or_default();
                f.write_str(name.as_str().unwrap_or_default())
            }
        }
    }
}

impl From<World> for Vec<(String, String)> {
    fn from(world: World) -> Self {
        let pair = |(setting, name, ..): &Row| {
            Some(((*name).to_owned(), world.get(*setting)?.to_string()))
        };
        SETTINGS.iter().filter_map(pair).collect()
    }
}

impl TryFrom<Vec<(String, String)>> for World {
    type Error = String;

    fn try_from(pairs: Vec<(String, String)>) -> Result<Self, String> {
        let mut world = Self::default();
        for (name, text) in pairs {
            let Some((setting, _, numbers, words)) = SETTINGS.iter().find(|row| row.1 == name)
            else {
                let names = SETTINGS.map(|row| row.1).join(", ");
                return Err(format!("a world has no setting {name:?}; its settings are {names}"));
            };
            let is_allowed =
                |number: &u64| numbers.as_ref().is_some_and(|all| all.contains(number));
            let number = text.parse().ok().filter(is_allowed).map(Value::Number);
            let word = words.iter().copied().find(|word| word.to_string() == text);
            let Some(value) = number.or(word) else {
                let numbers = numbers.iter().map(|all| format!("{} to {}", all.start(), all.end()));
                let allowed: Vec<_> = numbers.chain(words.iter().map(Value::to_string)).collect();
                return Err(format!("{name} cannot be {text:?}; it can be {}", allowed.join(", ")));
            };
            if world.0.insert(*setting, value).is_some() {
                return Err(format!("{name} is set twice"));
            }
        }
        Ok(world)
    }
}

impl FromStr for World {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let pair = |word: &str| match word.split_once('=') {
            Some((name, value)) => Ok((name.to_owned(), value.to_owned())),
            None => Err(format!("{word:?} is not a setting such as \"clients=5\"")),
        };
        let words = text.split(|letter: char| letter.is_whitespace() || letter == ',');
        words.filter(|word| !word.is_empty()).map(pair).collect::<Result<Vec<_>, _>>()?.try_into()
    }
}

impl fmt::Display for World {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let pairs = Vec::from(self.clone()).into_iter();
        let words: Vec<_> = pairs.map(|(name, value)| format!("{name}={value}")).collect();
        f.write_str(&words.join(" "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrong_setting_is_refused_with_what_is_allowed() {
        for (text, error) in [
            ("client=1", "a world has no setting \"client\"; its settings are snapshot_every, "),
            (
                "snapshot_every=0",
                "snapshot_every cannot be \"0\"; it can be 1 to 1000000, never, own",
            ),
            ("errors_in=7", "errors_in cannot be \"7\"; it can be open, save_vote, "),
            ("clients = 1", "\"clients\" is not a setting such as \"clients=5\""),
            ("burst=1 burst=2", "burst is set twice"),
        ] {
            let found = text.parse::<World>().expect_err(text);
            assert!(found.starts_with(error), "{found}");
        }
    }
}
