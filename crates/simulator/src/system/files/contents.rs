//! The contents of a file, without its holes. Databases often reserve many megabytes, and write a few kilobytes.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::ops::Range;
use std::path::Path;

pub(super) const PAGE_BYTES: u64 = 4_096;

/// The length of a file, and some of its pages.
#[derive(Clone, Default)]
pub(super) struct Contents {
    pub(super) length: u64,
    /// Keyed by offset. A page may omit trailing zeros.
    pub(super) pages: BTreeMap<u64, Vec<u8>>,
}

impl Contents {
    /// Reads all pages of a file, except for holes.
    pub(super) fn read(path: &Path) -> io::Result<Self> {
        let file = File::open(path)?;
        let length = file.metadata()?.len();
        let page = |offset| Ok((offset, read_page(&file, offset)?));
        let pages = pages_with_data(&file, 0..length).into_iter().map(page);
        Ok(Self { length, pages: pages.collect::<io::Result<_>>()? })
    }

    /// Creates a file with these contents.
    pub(super) fn write(&self, path: &Path) -> io::Result<()> {
        let mut file = File::create(path)?;
        for (offset, page) in self.pages.range(..self.length) {
            if page.iter().any(|byte| *byte != 0) {
                file.seek(SeekFrom::Start(*offset))?;
                file.write_all(page)?;
            }
        }
        file.set_len(self.length)
    }

    /// Zeroes the bytes from this offset on, and keeps their pages.
    pub(super) fn clear_from(&mut self, from: u64) {
        for (offset, page) in self.pages.range_mut(from / PAGE_BYTES * PAGE_BYTES..) {
            page.truncate(from.saturating_sub(*offset) as usize);
        }
    }

    pub(super) fn resize(&mut self, length: u64) {
        self.clear_from(length);
        self.length = length;
    }

    /// Overwrites bytes within one page, and extends the file if they end after it.
    pub(super) fn put(&mut self, offset: u64, bytes: &[u8]) {
        let page = self.pages.entry(offset / PAGE_BYTES * PAGE_BYTES).or_default();
        let start = (offset % PAGE_BYTES) as usize;
        page.resize(page.len().max(start + bytes.len()), 0);
        page[start..start + bytes.len()].copy_from_slice(bytes);
        if !bytes.is_empty() {
            self.length = self.length.max(offset + bytes.len() as u64);
        }
    }

    /// Up to `count` bytes within one page.
    pub(super) fn bytes_at(&self, offset: u64, count: u64) -> Vec<u8> {
        let page = self.pages.get(&(offset / PAGE_BYTES * PAGE_BYTES));
        let rest = page.and_then(|page| page.get((offset % PAGE_BYTES) as usize..));
        let mut bytes = rest.unwrap_or_default().to_vec();
        bytes.resize(count.min(self.length.saturating_sub(offset)) as usize, 0);
        bytes
    }

    /// The offsets of the pages that either has.
    pub(super) fn offsets_with(&self, other: &Self) -> BTreeSet<u64> {
        self.pages.keys().chain(other.pages.keys()).copied().collect()
    }

    pub(super) fn equals(&self, other: &Self) -> bool {
        let is_equal = |at| self.bytes_at(at, PAGE_BYTES) == other.bytes_at(at, PAGE_BYTES);
        self.length == other.length && self.offsets_with(other).into_iter().all(is_equal)
    }
}

pub(super) fn read_page(mut file: &File, offset: u64) -> io::Result<Vec<u8>> {
    let mut page = Vec::with_capacity(PAGE_BYTES as usize);
    file.seek(SeekFrom::Start(offset))?;
    file.take(PAGE_BYTES).read_to_end(&mut page)?;
    Ok(page)
}

/// The offsets of the pages that these bytes are in.
pub(super) fn pages_of(bytes: Range<u64>) -> impl Iterator<Item = u64> {
    let first = if bytes.is_empty() { bytes.end } else { bytes.start / PAGE_BYTES * PAGE_BYTES };
    (first..bytes.end).step_by(PAGE_BYTES as usize)
}

/// Like [`pages_of`], without holes.
#[cfg(any(target_os = "linux", target_os = "macos"))]
pub(super) fn pages_with_data(file: &File, bytes: Range<u64>) -> Vec<u64> {
    use std::os::fd::AsRawFd;
    let find = |from: u64, what| {
        // SAFETY: the file is open, and the call takes no pointer.
        u64::try_from(unsafe { libc::lseek(file.as_raw_fd(), from.try_into().ok()?, what) }).ok()
    };
    let (mut pages, mut from) = (Vec::new(), bytes.start);
    while let Some(data) = find(from, libc::SEEK_DATA).filter(|data| *data < bytes.end) {
        from = find(data, libc::SEEK_HOLE).unwrap_or(u64::MAX).min(bytes.end);
        pages.extend(pages_of(data..from));
    }
    pages
}

#[cfg(not(any(target_os = "linux", target_os = "macos")))]
pub(super) fn pages_with_data(_: &File, bytes: Range<u64>) -> Vec<u64> {
    pages_of(bytes).collect()
}
