//! The files of the page. The build script puts them into the program, each compressed with gzip.

use std::io::{self, Read};

use flate2::read::GzDecoder;
use shardscope_page_server::media_type;

/// The path of each file below the page's folder, and its compressed content. Empty for builds inside the checkout.
static FILES: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/files.rs"));

/// A file of the page.
#[derive(Clone, Copy)]
pub struct PageFile {
    /// Its content, compressed with gzip.
    pub gzipped: &'static [u8],
    /// Its media type.
    pub media_type: &'static str,
}

/// Whether this program contains the page.
#[must_use]
pub(crate) fn is_included() -> bool {
    !FILES.is_empty()
}

/// All files, with their paths.
pub fn all() -> impl Iterator<Item = (&'static str, PageFile)> {
    FILES.iter().map(|(name, gzipped)| (*name, PageFile { gzipped, media_type: media_type(name) }))
}

/// The file for the path of a URL.
#[must_use]
pub fn find(path: &str) -> Option<PageFile> {
    find_in(FILES, path)
}

fn find_in(files: &'static [(&str, &[u8])], path: &str) -> Option<PageFile> {
    let path = path.strip_prefix('/')?;
    let path = if path.is_empty() { "index.html" } else { path };
    let (name, gzipped) = files.iter().find(|(name, _)| *name == path)?;
    Some(PageFile { gzipped, media_type: media_type(name) })
}

impl PageFile {
    /// The decompressed content, for the few clients that do not accept gzip.
    ///
    /// # Errors
    /// If it is damaged.
    pub(crate) fn unpacked(&self) -> io::Result<Vec<u8>> {
        let mut content = Vec::new();
        GzDecoder::new(self.gzipped).read_to_end(&mut content)?;
        Ok(content)
    }
}

#[cfg(test)]
mod tests {
    use super::find_in;

    #[test]
    fn files_are_found_by_their_address() {
        let files: &[(&str, &[u8])] = &[("index.html", b"1"), ("pkg/engine_bg.wasm", b"2")];
        let found = |path| find_in(files, path).map(|file| (file.gzipped, file.media_type));
        assert_eq!(found("/"), Some((&b"1"[..], "text/html; charset=utf-8")));
        assert_eq!(found("/index.html"), found("/"));
        assert_eq!(found("/pkg/engine_bg.wasm"), Some((&b"2"[..], "application/wasm")));
        for absent in ["", "index.html", "/pkg", "/pkg/", "/../index.html"] {
            assert!(found(absent).is_none(), "{absent}");
        }
    }
}
