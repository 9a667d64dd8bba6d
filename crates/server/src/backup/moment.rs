//! Makes the leaders copy their shards at one moment of the cluster.
//!
//! In a *round*, every node copies the shards that it leads, each with a linearizable read. If a shard's copy is the same
//! in two rounds, the shard had that state in between. So copies that cover all keys and are the same in both rounds are a
//! state that the cluster had, whatever splits, moves or elections took place.
//!
//! Under load, two rounds are the same only if writes wait. The nodes hold them only after a round has reached every
//! shard, so a shard that is down pauses no other one.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use shardscope_core::key::Key;
use thiserror::Error;
use tokio::time::{Instant, sleep, timeout};

use super::source::Source;
use crate::addresses::Addresses;
use crate::copies::HOLD_MAX;
use crate::create::ALL_KEYS;
use crate::frame::backup::{BackupRequest, BackupResponse, CopySummary};
use crate::frame::identity::Identity;

/// A node that has not answered by then is left out. It waits half as long for its followers.
const ROUND_TIMEOUT: Duration = Duration::from_secs(1);
const RETRY_DELAY: Duration = Duration::from_millis(20);
/// After a failed attempt, writes run for this many times as long as they have waited.
const PAUSE_FACTOR: u32 = 4;
/// The backup gives up if it reaches no further shard for this long. Clients try as long.
const PATIENCE: Duration = Duration::from_secs(30);

/// The copies of a round in key order, each with the position of its node.
type Round = BTreeMap<CopySummary, usize>;

/// Copies of all keys at one moment.
pub(super) struct Moment {
    /// The connections to all nodes. A node keeps its copies until its connection ends.
    pub(super) sources: Vec<Source>,
    /// The copies in key order, each with the position of its source.
    pub(super) copies: Vec<(CopySummary, usize)>,
}

#[derive(Debug, Error)]
pub(super) enum MomentError {
    #[error("no node serves key {0}, so no backup was written. Run `status` to see what is wrong")]
    Unavailable(Key),
    #[error(
        "the leaders could not all copy their shards within {HOLD_MAX:?}, so no backup was written. Run `status` to see what is wrong"
    )]
    Unsteady,
}

impl Moment {
    pub(super) async fn take(
        addresses: &Addresses,
        cluster: Identity,
    ) -> Result<Self, MomentError> {
        let open =
            |address: &_| Source::open(Clone::clone(address), addresses.secret.clone(), cluster);
        let mut sources: Vec<_> = addresses.nodes.iter().map(open).collect();
        let (mut most_shards, mut advanced_at) = (0, Instant::now());
        loop {
            sleep(RETRY_DELAY).await;
            let first = copy_all(&mut sources, false).await;
            if first.len() > most_shards {
                (most_shards, advanced_at) = (first.len(), Instant::now());
            }
            let error = match cover(&first) {
                Err(key) => MomentError::Unavailable(key),
                Ok(_) => {
                    let started = Instant::now();
                    let copies = repeat_until_same(&mut sources, first).await;
                    sources.iter_mut().for_each(|it| _ = it.send(BackupRequest::Release));
                    if let Some(copies) = copies {
                        return Ok(Self { sources, copies });
                    }
                    sleep(started.elapsed().min(HOLD_MAX) * PAUSE_FACTOR).await;
                    MomentError::Unsteady
                }
            };
            if advanced_at.elapsed() >= PATIENCE {
                return Err(error);
            }
            for (source, address) in sources.iter_mut().zip(&addresses.nodes) {
                if source.is_closed() {
                    *source = open(address);
                }
            }
        }
    }
}

/// Holds writes until two rounds agree. Gives up as soon as a shard has no leader.
async fn repeat_until_same(
    sources: &mut [Source],
    mut before: Round,
) -> Option<Vec<(CopySummary, usize)>> {
    let started = Instant::now();
    while started.elapsed() < HOLD_MAX {
        let now = copy_all(sources, true).await;
        cover(&now).ok()?;
        let mut same = now.clone();
        same.retain(|copy, _| before.contains_key(copy));
        if let Ok(copies) = cover(&same) {
            return Some(copies);
        }
        before = now;
    }
    None
}

async fn copy_all(sources: &mut [Source], holds_writes: bool) -> Round {
    let copy = async |(position, source): (usize, &mut Source)| {
        match timeout(ROUND_TIMEOUT, source.ask(BackupRequest::Copy { holds_writes })).await {
            Ok(Some(BackupResponse::Copies(all))) => {
                return all.into_iter().map(|copy| (copy, position)).collect();
            }
            Ok(None) => {}
            _ => source.close(),
        }
        Vec::new()
    };
    join_all(sources.iter_mut().enumerate().map(copy)).await.into_iter().flatten().collect()
}

/// Chooses copies that hold every key once. The error is the first key without one.
fn cover(round: &Round) -> Result<Vec<(CopySummary, usize)>, Key> {
    let (mut chosen, mut next) = (Vec::new(), ALL_KEYS.start);
    for (copy, source) in round {
        if copy.range.start == next {
            chosen.push((*copy, *source));
            next = copy.range.end;
        }
    }
    if next == ALL_KEYS.end { Ok(chosen) } else { Err(next) }
}
