//! Edits the generated blocks of `docs/figures.md`.
//!
//! A block stands between `<!-- bench: NAME -->` and `<!-- /bench -->`. Everything else in the document is written by
//! its authors, and never changes here.

use std::io;
use std::ops::Range;

const START: &str = "<!-- bench: ";
const END: &str = "<!-- /bench -->";

/// The text of a Markdown document.
pub(super) struct Document {
    pub(super) text: String,
}

impl Document {
    /// Fails if a block has no end marker, because replacing that block would delete the text after it.
    pub(super) fn new(text: String) -> io::Result<Self> {
        if let Some(block) = text.split(START).skip(1).find(|block| !block.contains(END)) {
            let marker = block.lines().next().unwrap_or_default();
            let why = format!("`{START}{marker}` has no end; add `{END}` after its table");
            return Err(io::Error::new(io::ErrorKind::InvalidData, why));
        }
        Ok(Self { text })
    }

    /// The text between the markers of a block.
    pub(super) fn block(&self, name: &str) -> Option<&str> {
        self.range(name).map(|range| self.text[range].trim())
    }

    /// Replaces a block. If the document has none with this name, appends it under a new heading.
    pub(super) fn set_block(&mut self, name: &str, content: &str) {
        let content = format!("\n\n{content}\n\n");
        match self.range(name) {
            Some(range) => self.text.replace_range(range, &content),
            None => self.text += &format!("\n## {name}\n\n{START}{name} -->{content}{END}\n"),
        }
    }

    fn range(&self, name: &str) -> Option<Range<usize>> {
        let marker = format!("{START}{name} -->");
        let start = self.text.find(&marker)? + marker.len();
        Some(start..start + self.text[start..].find(END)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn document(text: &str) -> Document {
        Document::new(text.to_owned()).expect("every block has an end")
    }

    #[test]
    fn only_the_text_between_the_markers_is_replaced() {
        let with = |content: &str| {
            format!("# Speed\n\nHow.\n\n<!-- bench: a -->\n\n{content}\n\n{END}\n\nA remark.\n")
        };
        let mut document = document(&with("old"));
        document.set_block("a", "new");
        assert_eq!(document.text, with("new"));
    }

    #[test]
    fn a_block_without_markers_is_appended() {
        let mut document = document("# Figures\n");
        document.set_block("a", "new");
        assert!(document.text.starts_with("# Figures\n\n## a\n"));
        assert_eq!(document.block("a"), Some("new"));
    }

    #[test]
    fn a_block_without_an_end_is_refused() {
        let text = format!("<!-- bench: a -->\nProse.\n<!-- bench: b -->\n{END}\n");
        assert!(Document::new(text).is_err());
    }

    #[test]
    fn the_committed_page_has_markers_for_every_section() {
        let document = document(include_str!("../../../docs/figures.md"));
        for section in crate::figures::Section::ALL {
            assert!(document.block(&section.name()).is_some(), "{section:?} has no markers");
        }
    }
}
