//! A run as a single file: the page, with the film of the run inside. It opens in any browser, without a server.
//!
//! The page consists of many modules, which a local file cannot import. So each module becomes a data URL, and an
//! import map names them.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use serde_json::Map;
use shardscope_single_file::{SingleFile, data_address, pack, style_sheets};

use crate::report::ReportView;
use crate::runtime::Time;

/// The folders of the page that only a server needs.
const LEFT_OUT: [&str; 2] = ["pkg", "clients"];
/// The prefix of module names in the import map.
const PREFIX: &str = "page/";
/// The content security policy: only code in the file may run, and it can send nothing.
const POLICY: &str = "default-src 'none'; script-src 'unsafe-inline' data:; style-src 'unsafe-inline'; \
                      img-src data: blob:; base-uri 'none'; form-action 'none'";

/// The files of the page, by their paths.
#[derive(Default)]
pub struct PageFiles(BTreeMap<String, String>);

/// The film that the page shows instead of running a simulation.
pub struct FilmPage<'a> {
    /// Its title.
    pub title: &'a str,
    /// The parts of the film, as returned by [`Film::take`](crate::cluster::Film::take).
    pub parts: &'a [String],
    /// The moment at which it opens.
    pub opens_at: Time,
    /// Whether it was recorded from real processes.
    pub is_recorded: bool,
    /// The report that it shows beside the film.
    pub report: Option<ReportView>,
}

/// How the page of a recording names its nodes and its times.
#[derive(serde::Serialize)]
#[serde(rename_all = "camelCase")]
pub struct RecordedLabels {
    /// The name of each node, by its number.
    pub nodes: BTreeMap<u16, String>,
    /// The time 0 of the film, in nanoseconds since midnight UTC.
    pub start_of_day_ns: u64,
}

impl PageFiles {
    /// The files in the page's folder.
    ///
    /// # Errors
    /// If they cannot be read.
    pub fn read(folder: &Path) -> io::Result<Self> {
        let mut files = Self::default();
        files.add_folder(folder, "")?;
        Ok(files)
    }

    /// Adds the files in a folder, which has this path below the page's folder.
    fn add_folder(&mut self, folder: &Path, path: &str) -> io::Result<()> {
        for entry in std::fs::read_dir(folder)? {
            let entry = entry?;
            let name = format!("{path}{}", entry.file_name().to_string_lossy());
            if !entry.file_type()?.is_dir() {
                self.add(&name, &std::fs::read(entry.path())?);
            } else if !LEFT_OUT.contains(&name.as_str()) {
                self.add_folder(&entry.path(), &format!("{name}/"))?;
            }
        }
        Ok(())
    }

    /// Adds a file with this path, if it is text that the page needs.
    pub fn add(&mut self, path: &str, content: &[u8]) {
        let is_needed = !LEFT_OUT.iter().any(|folder| path.starts_with(&format!("{folder}/")));
        let text = std::str::from_utf8(content).ok().filter(|_| is_needed);
        self.0.extend(text.map(|text| (path.to_owned(), text.to_owned())));
    }

    /// The page with a film, as a single file. `None` if a file of the page is missing.
    #[must_use]
    pub fn with_film(&self, film: &FilmPage<'_>) -> Option<String> {
        self.with_recording(film, None)
    }

    /// Like [`with_film`](Self::with_film), but the page shows the names of recorded nodes, and times of day.
    #[must_use]
    pub fn with_recording(
        &self,
        film: &FilmPage<'_>,
        labels: Option<&RecordedLabels>,
    ) -> Option<String> {
        let read = |name: &str| self.0.get(name);
        let modules =
            self.0.iter().filter(|(name, _)| name.ends_with(".js")).map(|(name, source)| {
                let folder = name.rfind('/').map_or("", |end| &name[..=end]);
                let source = with_full_names(source, folder);
                let address = data_address("text/javascript", source.as_bytes());
                (format!("{PREFIX}{name}"), address.into())
            });
        let modules: Map<_, _> = modules.collect();
        let map = serde_json::json!({ "imports": modules });
        let scripts = format!(
            "<script type=\"importmap\">{map}</script>\n<script type=\"module\">import '{PREFIX}main.js';</script>"
        );
        let packed = pack(format!("[{}]", film.parts.join(",")).as_bytes());
        // User text must not be able to close the script element.
        let report = serde_json::to_string(&film.report).ok()?.replace('<', "\\u003c");
        let labels = serde_json::to_string(&labels).ok()?.replace('<', "\\u003c");
        let data = format!(
            "<script type=\"text/plain\" id=\"film\" data-opens-at-ns=\"{}\">{packed}</script>\n\
             <script type=\"application/json\" id=\"film-report\">{report}</script>\n\
             <script type=\"application/json\" id=\"film-labels\">{labels}</script>",
            film.opens_at.as_nanos()
        );
        let index = read("index.html")?;
        let style: Option<String> = style_sheets(index).map(|name| read(name).cloned()).collect();
        let file = SingleFile {
            attribute: Some(if film.is_recorded { "data-recorded" } else { "data-application" }),
            title: Some(film.title),
            policy: POLICY,
            icon: read("favicon.svg")?,
            style: &style?,
            scripts: &scripts,
            data: &data,
        };
        file.write(index).ok()
    }
}

/// Replaces relative imports of a module in the folder `path` by the names of the import map.
fn with_full_names(source: &str, path: &str) -> String {
    let parts: Vec<&str> = source.split_inclusive(['\'', '"']).collect();
    let mut text = String::new();
    for part in parts {
        let before = text.trim_end_matches(['\'', '"']).trim_end();
        let is_import = text.len() > before.len()
            && ["from", "import", "import("].iter().any(|word| before.ends_with(word));
        let folder = path
            .trim_end_matches('/')
            .rsplit_once('/')
            .map_or(String::new(), |(above, _)| format!("{above}/"));
        let name = match (part.strip_prefix("./"), part.strip_prefix("../")) {
            (Some(name), _) => Some(format!("{PREFIX}{path}{name}")),
            (_, Some(name)) => Some(format!("{PREFIX}{folder}{name}")),
            _ => None,
        };
        text += &name.filter(|_| is_import).unwrap_or_else(|| part.to_owned());
    }
    text
}

#[cfg(test)]
mod tests {
    use super::with_full_names;

    #[test]
    fn relative_imports_get_full_names() {
        let source = "import { a } from './a.js';\nimport b from '../dom.js';\nawait import('./c.js');\n'./text'";
        assert_eq!(
            with_full_names(source, "view/"),
            "import { a } from 'page/view/a.js';\nimport b from 'page/dom.js';\nawait import('page/view/c.js');\n\
             './text'"
        );
        // As a bundler writes it.
        let source = "import{a as b}from\"./c.js\";import(\"../d.js\");b(\"./text\")";
        let full = "import{a as b}from\"page/view/c.js\";import(\"page/d.js\");b(\"./text\")";
        assert_eq!(with_full_names(source, "view/"), full);
    }
}
