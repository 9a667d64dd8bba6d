//! Scans in progress, and which value of each key had been observed when the next part of a scan
//! began.
//!
//! A part reads all its keys at one instant after the previous part was returned. Storing the
//! observed value of every key at that time would cost as much as the range is wide. So
//! observations made during a scan are logged, and undone when a part is checked. Used by
//! `client_histories`.

use std::collections::BTreeMap;

use litemap::LiteMap;
use shardscope_core::id::ClientId;
use shardscope_core::key::Key;

/// All scans in progress.
#[derive(Default)]
pub(super) struct Scans {
    in_progress: LiteMap<ClientId, Scan>,
    /// The observations of each key since the oldest part in progress began: the event, and the
    /// position that had been observed before.
    observations: BTreeMap<Key, Vec<(u64, u64)>>,
}

/// A scan in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Scan {
    pub(super) serial: u64,
    /// Where its next part starts.
    pub(super) next: Key,
    pub(super) end: Key,
    /// How many pairs it has returned.
    pub(super) pairs: u64,
    /// The event at which its next part began.
    since: u64,
}

impl Scans {
    pub(super) fn any(&self) -> bool {
        !self.in_progress.is_empty()
    }

    pub(super) fn begin(&mut self, client: ClientId, serial: u64, range: (Key, Key), seq: u64) {
        let (next, end) = range;
        let scan = Scan { serial, next, end, pairs: 0, since: seq };
        self.in_progress.insert(client, scan);
    }

    /// The client's scan.
    pub(super) fn get(&self, client: ClientId) -> Option<Scan> {
        self.in_progress.get(&client).copied()
    }

    /// The client's scan has returned `pairs` more pairs and continues at `next`.
    pub(super) fn advance(&mut self, client: ClientId, next: Key, pairs: u64, seq: u64) {
        if let Some(scan) = self.in_progress.get_mut(&client) {
            (scan.next, scan.since) = (next, seq);
            scan.pairs += pairs;
        }
    }

    pub(super) fn end(&mut self, client: ClientId) -> Option<Scan> {
        let ended = self.in_progress.remove(&client);
        let oldest = self.in_progress.values().map(|scan| scan.since).min();
        match oldest {
            None => self.observations.clear(),
            Some(oldest) => self.observations.retain(|_, observations| {
                observations.retain(|(seq, _)| *seq > oldest);
                !observations.is_empty()
            }),
        }
        ended
    }

    /// At event `seq`, a value of `key` newer than the one at position `before` was observed.
    pub(super) fn record_observation(&mut self, key: Key, before: u64, seq: u64) {
        if self.any() {
            self.observations.entry(key).or_default().push((seq, before));
        }
    }

    /// The position of `key` that had been observed when the scan's next part began; `now` is the
    /// current one.
    pub(super) fn observed_at_start(&self, scan: &Scan, key: Key, now: u64) -> u64 {
        let mut observations = self.observations.get(&key).into_iter().flatten();
        observations.find(|(seq, _)| *seq > scan.since).map_or(now, |(_, before)| *before)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: Key = Key(5);

    fn scan(scans: &Scans, client: u64) -> Scan {
        scans.get(ClientId(client)).expect("the scan is in progress")
    }

    #[test]
    fn a_part_is_compared_with_the_observations_before_it_began() {
        let mut scans = Scans::default();
        scans.record_observation(KEY, 0, 1);
        scans.begin(ClientId(1), 1, (Key(1), Key(9)), 2);
        assert_eq!(scans.observed_at_start(&scan(&scans, 1), KEY, 1), 1);
        scans.record_observation(KEY, 1, 3);
        scans.begin(ClientId(2), 1, (Key(1), Key(9)), 4);
        scans.record_observation(KEY, 2, 5);
        let observed =
            |scans: &Scans, client| scans.observed_at_start(&scan(scans, client), KEY, 3);
        assert_eq!((observed(&scans, 1), observed(&scans, 2)), (1, 2));
        scans.advance(ClientId(1), Key(4), 2, 6);
        assert_eq!((observed(&scans, 1), observed(&scans, 2)), (3, 2));
    }

    #[test]
    fn observations_are_forgotten_when_no_scan_needs_them() {
        let mut scans = Scans::default();
        scans.begin(ClientId(1), 1, (Key(1), Key(9)), 1);
        scans.record_observation(KEY, 0, 2);
        scans.begin(ClientId(2), 1, (Key(1), Key(9)), 3);
        scans.record_observation(KEY, 1, 4);
        assert!(scans.end(ClientId(1)).is_some());
        assert_eq!(scans.observations.get(&KEY), Some(&vec![(4, 1)]));
        assert!(scans.end(ClientId(2)).is_some());
        assert!(scans.observations.is_empty() && !scans.any());
    }
}
