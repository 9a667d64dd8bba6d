//! Detects changes of the page's sources.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, SystemTime};

/// The sources of the engine, relative to the checkout.
const ENGINE: [&str; 9] = [
    "Cargo.toml",
    "Cargo.lock",
    "lib/runtime",
    "lib/engine",
    "core",
    "sim",
    "course",
    "crates/submissions",
    "web/src",
];
/// The sources that the browser loads without a build.
const PAGE: &str = "www";
/// Names of build output, which is not watched.
const BUILT: [&str; 4] = ["pkg", "pkg.partial", "node_modules", "target"];
/// The time between two checks. One check of some 500 files takes a few milliseconds.
const POLL_INTERVAL: Duration = Duration::from_millis(300);

/// What has to be done after a change.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Change {
    /// Build the engine, then reload.
    Engine,
    /// Reload.
    Page,
}

/// When each source file was written last.
type Files = BTreeMap<PathBuf, SystemTime>;

/// The sources as they were at the last change.
pub(crate) struct Watch {
    root: PathBuf,
    engine: Files,
    page: Files,
}

impl Watch {
    /// Watches the checkout at `root`.
    pub(crate) fn new(root: &Path) -> Self {
        let mut watch = Self { root: root.to_owned(), engine: Files::new(), page: Files::new() };
        watch.change();
        watch
    }

    /// Waits for the next change. Returns at once if there was one since the last call.
    pub(crate) fn wait(&mut self) -> Change {
        loop {
            if let Some(change) = self.change() {
                return change;
            }
            thread::sleep(POLL_INTERVAL);
        }
    }

    fn change(&mut self) -> Option<Change> {
        let mut engine = Files::new();
        ENGINE.iter().for_each(|name| read(&self.root.join(name), &mut engine));
        let mut page = Files::new();
        read(&self.root.join(PAGE), &mut page);
        let changed = (engine != self.engine, page != self.page);
        (self.engine, self.page) = (engine, page);
        match changed {
            (true, _) => Some(Change::Engine),
            (false, true) => Some(Change::Page),
            (false, false) => None,
        }
    }
}

/// Adds the file `path`, or all files below the folder `path`.
fn read(path: &Path, files: &mut Files) {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    if BUILT.contains(&&*name) || name.starts_with('.') {
        return;
    }
    if let Ok(entries) = path.read_dir() {
        entries.flatten().for_each(|entry| read(&entry.path(), files));
    } else if let Ok(written) = fs::metadata(path).and_then(|metadata| metadata.modified()) {
        files.insert(path.to_owned(), written);
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::{Change, Watch};

    #[test]
    fn tells_a_change_of_the_engine_from_one_of_the_page_and_ignores_builds() {
        let root = tempfile::tempdir().expect("a temporary folder");
        for folder in ["core/src", "www/pkg"] {
            fs::create_dir_all(root.path().join(folder)).expect("a folder");
        }
        let write = |name: &str| fs::write(root.path().join(name), name).expect("a file");
        let mut watch = Watch::new(root.path());
        write("www/pkg/engine.wasm");
        assert_eq!(watch.change(), None);
        write("www/main.js");
        assert_eq!(watch.change(), Some(Change::Page));
        write("core/src/lib.rs");
        assert_eq!(watch.wait(), Change::Engine);
        assert_eq!(watch.change(), None);
    }
}
