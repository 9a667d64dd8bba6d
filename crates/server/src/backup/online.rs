//! Backs up a cluster while it serves: the leaders copy their shards, and the copies go to the file page by page.

use std::cell::Cell;
use std::error::Error;

use super::file::{Coverage, FileError, Ranges, Writer};
use super::moment::Moment;
use crate::addresses::Addresses;
use crate::frame::backup::{BackupRequest, BackupResponse};
use crate::status::Health;

/// A node that stops takes its copies with it, and the backup starts again. It tries this many times.
const ATTEMPTS_MAX: u32 = 5;

/// How many keys a backup has saved, and how many there are.
pub(crate) type Progress = Cell<(u64, u64)>;

pub(crate) async fn write(
    addresses: &Addresses,
    writer: &mut Writer,
    progress: &Progress,
) -> Result<Ranges, Box<dyn Error>> {
    let cluster = Health::read_once(addresses).await?.identity;
    for _ in 0..ATTEMPTS_MAX {
        let moment = Moment::take(addresses, cluster).await?;
        let ranges = moment.copies.iter().map(|(it, _)| (it.range, Coverage::Complete)).collect();
        writer.begin(&ranges)?;
        if save(moment, writer, progress).await? {
            return Ok(ranges);
        }
        writer.discard()?;
    }
    Err("nodes keep failing during the backup, so none was written. Run `status` to see what is wrong".into())
}

/// Returns false if a node has failed.
async fn save(
    mut moment: Moment,
    writer: &mut Writer,
    progress: &Progress,
) -> Result<bool, FileError> {
    let total = moment.copies.iter().map(|(copy, _)| copy.keys).sum();
    for (copy, source) in moment.copies.into_iter().filter(|(copy, _)| copy.keys > 0) {
        let mut start = copy.range.start;
        while start < copy.range.end {
            let page = moment.sources[source].ask(BackupRequest::Read(copy.range, start)).await;
            let Some(BackupResponse::Page { pairs, next }) = page else { return Ok(false) };
            pairs.into_iter().try_for_each(|(key, value)| writer.add(key, value))?;
            progress.set((writer.pairs, total));
            start = next;
        }
    }
    Ok(true)
}
