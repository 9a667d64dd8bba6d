//! Writes ShardScope's page as one HTML file that opens from disk, by inlining everything that `index.html` would load.
//!
//! The published page contains the engine. The page of a failed test or of an incident contains the film of its run.

#![forbid(unsafe_code)]

use std::io::Write as _;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use flate2::Compression;
use flate2::write::GzEncoder;

/// The element of `index.html` that loads the page's code.
pub const SCRIPT: &str = "<script type=\"module\" src=\"main.js\"></script>";
const STYLESHEET: &str = "<link rel=\"stylesheet\" href=\"";
const PRELOAD: &str = "<link rel=\"modulepreload\"";
const POLICY: &str = "http-equiv=\"Content-Security-Policy\" content=\"";

/// What a single file contains besides `index.html`.
pub struct SingleFile<'a> {
    /// An attribute of `<html>`, which tells the page where its run comes from.
    pub attribute: Option<&'a str>,
    /// Text that is put before the page's title.
    pub title: Option<&'a str>,
    /// The Content Security Policy. It should allow only what the file contains.
    pub policy: &'a str,
    /// The icon, as SVG.
    pub icon: &'a str,
    /// The content of all [`style_sheets`].
    pub style: &'a str,
    /// The elements that replace [`SCRIPT`].
    pub scripts: &'a str,
    /// Elements with data, for the end of the body.
    pub data: &'a str,
}

/// `index.html` lacks a piece of markup that must be replaced.
#[derive(Debug, thiserror::Error)]
#[error("index.html has no {0}")]
pub struct MissingPlace(&'static str);

impl SingleFile<'_> {
    /// Builds the file from the text of `index.html`.
    ///
    /// # Errors
    /// If `index` lacks the markup that one of the parts replaces.
    pub fn write(&self, index: &str) -> Result<String, MissingPlace> {
        let is_link = |line: &&str| line.contains(STYLESHEET) || line.contains(PRELOAD);
        let mut style = index.lines().find(|line| line.contains(STYLESHEET));
        let lines = index.lines().filter_map(|line| match style.take_if(|first| *first == line) {
            Some(_) => Some(STYLESHEET),
            None => Some(line).filter(|line| !is_link(line)),
        });
        let page: String = lines.flat_map(|line| [line, "\n"]).collect();

        let attribute = self.attribute.map_or(String::new(), |name| format!("{name} "));
        let title = self.title.map_or(String::new(), |title| format!("{} · ", escape(title)));
        let icon = data_address("image/svg+xml", self.icon.as_bytes());
        let parts = [
            ("<html ", format!("<html {attribute}")),
            ("<title>", format!("<title>{title}")),
            (POLICY, format!("{POLICY}{}", self.policy)),
            ("href=\"favicon.svg\"", format!("href=\"{icon}\"")),
            (STYLESHEET, format!("<style>{}</style>", self.style)),
            (SCRIPT, self.scripts.to_owned()),
            ("</body>", format!("{}\n</body>", self.data)),
        ];
        // Find all positions before replacing any, because an inserted part can contain the markup that another one
        // replaces.
        let mut edits = Vec::new();
        for (place, part) in parts {
            let start = page.find(place).ok_or(MissingPlace(place))?;
            let mut end = start + place.len();
            if place == POLICY {
                end += page[end..].find('"').ok_or(MissingPlace(place))?;
            }
            edits.push((start..end, part));
        }
        edits.sort_by_key(|(range, _)| range.start);
        let mut page = page;
        for (range, part) in edits.into_iter().rev() {
            page.replace_range(range, &part);
        }
        Ok(page)
    }
}

/// The URLs of the style sheets in the text of `index.html`, in order.
pub fn style_sheets(index: &str) -> impl Iterator<Item = &str> {
    index.lines().filter_map(|line| line.split_once(STYLESHEET)?.1.split('"').next())
}

/// A `data:` URL with this content.
#[must_use]
pub fn data_address(media_type: &str, content: &[u8]) -> String {
    format!("data:{media_type};base64,{}", BASE64_STANDARD.encode(content))
}

/// Compresses data with gzip and encodes it in Base64, as the page expects.
#[must_use]
pub fn pack(content: &[u8]) -> String {
    let mut packed = GzEncoder::new(Vec::new(), Compression::default());
    let packed = packed.write_all(content).and_then(|()| packed.finish());
    BASE64_STANDARD.encode(packed.expect("a vector takes everything"))
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;")
}

#[cfg(test)]
mod tests {
    use super::*;

    const INDEX: &str = "<html lang=\"en\"><title>ShardScope</title>
  <meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'self'\">
  <link rel=\"icon\" href=\"favicon.svg\">
  <link rel=\"stylesheet\" href=\"style/a.css\">
  <link rel=\"stylesheet\" href=\"style/b.css\">
  <link rel=\"modulepreload\" href=\"early.js\">
  <script type=\"module\" src=\"main.js\"></script>
<body></body>";

    const FILE: SingleFile<'static> = SingleFile {
        attribute: Some("data-recorded"),
        title: Some("<Seed> 7"),
        policy: "default-src 'none'",
        icon: "<svg/>",
        style: "p{}",
        scripts: "<script>write('</body>')</script>",
        data: "<script id=\"film\"></script>",
    };

    #[test]
    fn the_file_contains_all_parts_and_loads_nothing() {
        let file = FILE.write(INDEX).expect("the page has all places");
        for part in [
            "<html data-recorded lang",
            "<title>&lt;Seed> 7 · ShardScope",
            "content=\"default-src 'none'\">",
            "<style>p{}</style>",
            "<script>write('</body>')</script>",
            "<body><script id=\"film\"></script>\n</body>",
        ] {
            assert!(file.contains(part), "{part} is not in {file}");
        }
        for address in ["a.css", "b.css", "early.js", "main.js", "favicon.svg", "'self'"] {
            assert!(!file.contains(address), "{address} is still in {file}");
        }
    }

    #[test]
    fn a_page_without_a_place_for_a_part_is_an_error() {
        let error = FILE.write(&INDEX.replace("main.js", "start.js")).expect_err("no script");
        assert!(error.to_string().contains("main.js"), "{error}");
    }

    #[test]
    fn style_sheets_keep_their_order() {
        assert_eq!(style_sheets(INDEX).collect::<Vec<_>>(), ["style/a.css", "style/b.css"]);
    }
}
