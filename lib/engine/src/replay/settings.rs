//! The settings that users can edit, with their names and defaults in other systems.

use serde::Serialize;

use crate::cluster::RunOptions;
use crate::script::option_text;

/// An option of a run that other systems have too.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
pub struct Setting {
    /// The name of the option.
    pub name: &'static str,
    /// Its value in this run, in script syntax.
    pub value: String,
    /// The same setting in other systems.
    pub elsewhere: Vec<ForeignSetting>,
}

/// A setting of another system.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
pub struct ForeignSetting {
    /// The system.
    pub system: &'static str,
    /// The name of the setting there.
    pub name: &'static str,
    /// Its default there, as a value of the option here.
    pub default: &'static str,
}

/// Each option, and then system, name and default for each system that has it. A tick of TiKV takes a second. TiKV and
/// etcd draw an election timeout between the configured time and twice that.
const SETTINGS: [(&str, &[[&str; 3]]); 6] = [
    (
        "heartbeat_ms",
        &[
            ["TiKV", "raft-heartbeat-ticks", "2000"],
            ["etcd", "heartbeat-interval", "100"],
            ["OpenRaft", "heartbeat_interval", "50"],
        ],
    ),
    (
        "election_timeout_ms",
        &[
            ["TiKV", "raft-election-timeout-ticks", "10000, 20000"],
            ["etcd", "election-timeout", "1000, 2000"],
            ["OpenRaft", "election_timeout_min and _max", "150, 300"],
        ],
    ),
    (
        "pre_vote",
        &[
            ["TiKV", "prevote", "on"],
            ["etcd", "pre-vote", "on"],
            ["OpenRaft", "enable_pre_vote", "off"],
        ],
    ),
    (
        "read_policy",
        &[["TiKV", "lease read", "lease"], ["etcd", "linearizable read", "read_index"]],
    ),
    ("replace_after_ms", &[["TiKV", "max-store-down-time", "1800000"]]),
    ("node_capacity", &[]),
];

impl Setting {
    /// The settings that a run with these options has.
    #[must_use]
    pub fn all(options: &impl RunOptions) -> Vec<Self> {
        let foreign =
            |&[system, name, default]: &[&'static str; 3]| ForeignSetting { system, name, default };
        let setting = |(name, elsewhere): (&'static str, &[[&'static str; 3]])| {
            let value = option_text(options, name)?;
            Some(Self { name, value, elsewhere: elsewhere.iter().map(foreign).collect() })
        };
        SETTINGS.into_iter().filter_map(setting).collect()
    }
}
