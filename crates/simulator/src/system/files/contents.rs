//! The contents of a file, without its holes. Databases often reserve many megabytes, and write a few kilobytes.

use std::collections::BTreeMap;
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
