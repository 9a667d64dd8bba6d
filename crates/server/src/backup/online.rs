//! Backs up a cluster while it serves, with one scan of all keys.
//!
//! Each page of the scan is a linearizable read, and goes to the file at once. So the backup needs no support from the
//! nodes, and follows splits, merges and elections like any client.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::error::Error;

use futures::channel::oneshot;
use shardscope_core::key::KeyRange;
use shardscope_core::operation::Operation;

use super::file::{Coverage, Ranges, Writer};
use crate::addresses::Addresses;
use crate::client::{self, OperationError};
use crate::create::ALL_KEYS;
use crate::status::Health;

/// How many keys a backup has saved, and about how many there are.
pub(crate) type Progress = Cell<(u64, u64)>;

pub(crate) async fn write(
    addresses: &Addresses,
    writer: &mut Writer,
    progress: &Progress,
) -> Result<Ranges, Box<dyn Error>> {
    let health = Health::read_once(addresses).await?;
    let starts = health.shards.iter().map(|shard| shard.descriptor.range.start);
    let borders: BTreeSet<_> = starts.chain([ALL_KEYS.start, ALL_KEYS.end]).collect();
    let range = |(&start, &end)| (KeyRange { start, end }, Coverage::Complete);
    let ranges = borders.iter().zip(borders.iter().skip(1)).map(range).collect();
    writer.begin(&ranges)?;

    let expected = health.shards.iter().filter_map(|shard| shard.keys).sum();
    let (report, mut failure) = oneshot::channel();
    let mut report = Some(report);
    let on_pair = |key, value| match writer.add(key, value) {
        Ok(()) => progress.set((writer.pairs, expected)),
        Err(error) => drop(report.take().map(|report| report.send(error))),
    };
    let scan =
        client::execute(addresses, ALL_KEYS.start, Operation::Scan { end: ALL_KEYS.end }, on_pair);
    let scanned = tokio::select! {
        Ok(error) = &mut failure => return Err(error.into()),
        scanned = scan => scanned,
    };
    match (scanned, failure.try_recv()) {
        (_, Ok(Some(error))) => Err(error.into()),
        (Err(OperationError::Failed(key)), _) => Err(format!(
            "no node serves key {key}, so no backup was written. Run `status` to see what is wrong"
        )
        .into()),
        (scanned, _) => Ok(scanned.map(|_| ranges)?),
    }
}
