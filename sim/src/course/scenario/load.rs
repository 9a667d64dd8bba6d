//! The load that a reader chooses for the four phases. It stands for the options `clients`, `client_keys` and
//! `key_pattern`.

use serde::{Deserialize, Serialize};

use crate::options::Options;
use shardscope_core::client::KeyPattern;
use shardscope_core::key::Key;

/// A hot range has this many keys on each side of its middle.
const HALF_WIDTH: u64 = 20;

/// How many clients there are, and which keys they use.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
pub struct Load {
    /// The number of clients.
    pub clients: u16,
    /// How their requests are spread.
    pub keys: HotKeys,
    /// The middle of the hot range, or the hot key.
    pub key: u64,
}

/// Where the hot keys are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub enum HotKeys {
    /// Around the middle of the key space.
    Middle,
    /// In one narrow range.
    OneRange,
    /// All requests are for the same key.
    OneKey,
    /// At the newest keys, which are timestamps.
    Increasing,
    /// Nowhere, because those timestamps are hashed.
    Hashed,
}

impl Load {
    /// The load that is closest to these options.
    #[must_use]
    pub fn of(options: &Options) -> Self {
        let (keys, first, last) = match options.client_keys.first() {
            None => (HotKeys::Middle, options.first_key, options.last_key),
            Some((first, last)) if first == last => (HotKeys::OneKey, first.0, last.0),
            Some((first, last)) => (HotKeys::OneRange, first.0, last.0),
        };
        let keys = match options.key_pattern {
            KeyPattern::Increasing => HotKeys::Increasing,
            KeyPattern::Hashed => HotKeys::Hashed,
            _ => keys,
        };
        Self { clients: options.clients, keys, key: first.midpoint(last) }
    }

    /// The options of the four phases under this load.
    #[must_use]
    pub fn options(self, seed: u64) -> Options {
        let options = Options { clients: self.clients, ..Options::seeded(seed) };
        let half = match self.keys {
            HotKeys::Middle => return options,
            HotKeys::Increasing => {
                return Options { key_pattern: KeyPattern::Increasing, ..options };
            }
            HotKeys::Hashed => return Options { key_pattern: KeyPattern::Hashed, ..options },
            HotKeys::OneRange => HALF_WIDTH,
            HotKeys::OneKey => 0,
        };
        let middle = self.key.clamp(options.first_key + half, options.last_key - half);
        Options {
            client_keys: vec![(Key(middle - half), Key(middle + half)); self.clients.into()],
            ..options
        }
    }
}
