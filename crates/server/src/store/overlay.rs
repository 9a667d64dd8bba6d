//! A copy-on-write view of a file, in which redb can repair and migrate a database without changing the file.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::io::{self, ErrorKind};
use std::ops::Range;
use std::sync::{Mutex, MutexGuard};

use redb::{BackendError, StorageBackend};

/// The size of redb's smallest pages.
const PAGE_BYTES: usize = 4 << 10;

/// Reads from a file, and keeps all writes in memory.
#[derive(Debug)]
pub(super) struct Overlay<F>(Mutex<View<F>>);

#[derive(Debug)]
struct View<F> {
    file: F,
    length: u64,
    /// The shortest length so far. The file's bytes from here on read as zeros.
    visible_bytes: u64,
    /// The written pages, by their offset.
    pages: BTreeMap<u64, Vec<u8>>,
}

impl<F: StorageBackend> Overlay<F> {
    pub(super) fn new(file: F) -> Result<Self, BackendError> {
        let length = file.len()?;
        Ok(Self(Mutex::new(View { file, length, visible_bytes: length, pages: BTreeMap::new() })))
    }

    fn view(&self) -> MutexGuard<'_, View<F>> {
        self.0.lock().expect("a panic ends the process")
    }
}

impl<F: StorageBackend> StorageBackend for Overlay<F> {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(self.view().length)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        let view = self.view();
        if offset.saturating_add(out.len() as u64) > view.length {
            return Err(io::Error::from(ErrorKind::UnexpectedEof).into());
        }
        read_padded(&view.file, view.visible_bytes, offset, out)?;
        for (start, in_page, in_buffer) in split_by_page(offset, out.len()) {
            if let Some(page) = view.pages.get(&start) {
                out[in_buffer].copy_from_slice(&page[in_page]);
            }
        }
        Ok(())
    }

    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        let view = &mut *self.view();
        (view.length, view.visible_bytes) = (length, view.visible_bytes.min(length));
        drop(view.pages.split_off(&length));
        let (start, at) = locate(length);
        if let Some(page) = view.pages.get_mut(&start) {
            page[at..].fill(0);
        }
        Ok(())
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        let view = &mut *self.view();
        for (start, in_page, in_buffer) in split_by_page(offset, data.len()) {
            let page = match view.pages.entry(start) {
                Entry::Occupied(entry) => entry.into_mut(),
                Entry::Vacant(entry) => {
                    let mut page = vec![0; PAGE_BYTES];
                    read_padded(&view.file, view.visible_bytes, start, &mut page)?;
                    entry.insert(page)
                }
            };
            page[in_page].copy_from_slice(&data[in_buffer]);
        }
        view.length = view.length.max(offset + data.len() as u64);
        Ok(())
    }

    fn close(&self) -> Result<(), BackendError> {
        self.view().file.close()
    }
}

/// Reads from `file` as if it had only zeros from `end` on.
fn read_padded(
    file: &impl StorageBackend,
    end: u64,
    offset: u64,
    out: &mut [u8],
) -> Result<(), BackendError> {
    let available = usize::try_from(end.saturating_sub(offset)).unwrap_or(usize::MAX);
    let (stored, padding) = out.split_at_mut(available.min(out.len()));
    padding.fill(0);
    if stored.is_empty() { Ok(()) } else { file.read(offset, stored) }
}

/// For each page that a buffer at `offset` overlaps: its offset, and the overlap in the page and in the buffer.
fn split_by_page(
    offset: u64,
    length: usize,
) -> impl Iterator<Item = (u64, Range<usize>, Range<usize>)> {
    let mut done = 0;
    std::iter::from_fn(move || {
        let (start, at) = locate(offset + done as u64);
        let count = (PAGE_BYTES - at).min(length - done);
        done += count;
        (count > 0).then_some((start, at..at + count, done - count..done))
    })
}

/// The offset of a byte's page, and its index in that page.
fn locate(offset: u64) -> (u64, usize) {
    let at = (offset % PAGE_BYTES as u64) as usize;
    (offset - at as u64, at)
}
