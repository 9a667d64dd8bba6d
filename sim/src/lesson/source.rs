//! Prepares the text of a lesson for the Markdown parser: it removes the author's notes, and keeps every line at its number.

use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag};

use super::file::is_shown;
use crate::error::ScriptError;

/// The page opens no longer file.
const BYTES_MAX: usize = 100_000;

/// A text without comments and front matter.
pub(super) struct Source {
    pub(super) text: String,
    /// The line and the text of each note.
    pub(super) notes: Vec<(u32, String)>,
}

impl Source {
    pub(super) fn read(text: &str) -> Result<Self, ScriptError> {
        let text = with_plain_line_ends(text);
        if text.len() > BYTES_MAX {
            return Err(mistake_at(&text, BYTES_MAX, "a lesson has at most 100 KB"));
        }
        let text = text.lines().map(with_plain_spaces).collect();
        let mut source = Self { text, notes: Vec::new() };
        source.remove(comments(&source.text)?);
        source.remove(Vec::from_iter(front_matter(&source.text)));
        // Markdown has no comments of its own, so authors hide notes in the definition of a link to nowhere.
        let parser = Parser::new(&source.text);
        for (_, definition) in parser.reference_definitions().iter() {
            if matches!(&*definition.dest, "" | "#") {
                let Range { start, end } = definition.span;
                source.notes.push((line_at(&source.text, start), source.text[start..end].into()));
            }
        }
        Ok(source)
    }

    fn remove(&mut self, ranges: Vec<Range<usize>>) {
        for range in ranges.into_iter().rev() {
            let note = self.text[range.clone()].to_owned();
            self.text.replace_range(range.clone(), &"\n".repeat(note.matches('\n').count()));
            self.notes.push((line_at(&self.text, range.start), note));
        }
    }
}

pub(crate) fn with_plain_line_ends(text: &str) -> String {
    text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n")
}

/// Some keyboards put a no-break space after `#`. Markdown takes it for a letter.
fn with_plain_spaces(line: &str) -> String {
    let words = line.trim_end().trim_start_matches('#');
    match words.strip_prefix(char::is_whitespace).filter(|_| line.starts_with('#')) {
        Some(heading) => format!("{} {heading}\n", line.trim_end().trim_end_matches(words)),
        None => format!("{}\n", line.trim_end()),
    }
}

/// The comments of HTML and of Obsidian, except in code that the reader sees.
fn comments(text: &str) -> Result<Vec<Range<usize>>, ScriptError> {
    let is_code = |event: &Event<'_>| match event {
        Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) => is_shown(info),
        event => matches!(event, Event::Code(_)),
    };
    let events = Parser::new(text).into_offset_iter();
    let code: Vec<_> = events.filter(|it| is_code(&it.0)).map(|it| it.1).collect();
    let mut all: Vec<Range<usize>> = Vec::new();
    for (start, _) in text.match_indices(['<', '%']) {
        let (before, rest) = text.split_at(start);
        let is_word_start = before.chars().next_back().is_none_or(char::is_whitespace);
        let (opening, closing) = match rest {
            _ if rest.starts_with("<!--") && !before.ends_with('\\') => ("<!--", "-->"),
            _ if rest.starts_with("%%") && is_word_start => ("%%", "%%"),
            _ => continue,
        };
        if all.last().into_iter().chain(&code).any(|it| it.contains(&start)) {
            continue;
        }
        match rest[opening.len()..].split_once(closing) {
            Some((note, _)) if !note.contains(opening) => {
                all.push(start..start + opening.len() + note.len() + closing.len());
            }
            _ => return Err(mistake_at(text, start, &format!("end this comment with {closing}"))),
        }
    }
    Ok(all)
}

/// Only the first block of a file can be front matter. Elsewhere, `---` is a rule.
fn front_matter(text: &str) -> Option<Range<usize>> {
    let parser = Parser::new_ext(text, Options::ENABLE_YAML_STYLE_METADATA_BLOCKS);
    let (event, range) = parser.into_offset_iter().next()?;
    let is_metadata = matches!(event, Event::Start(Tag::MetadataBlock(_)));
    (is_metadata && !super::Lesson::is_lesson(&text[range.clone()])).then_some(range)
}

pub(crate) fn line_at(text: &str, offset: usize) -> u32 {
    text.bytes().take(offset).filter(|it| *it == b'\n').count() as u32 + 1
}

pub(super) fn mistake_at(text: &str, offset: usize, reason: &str) -> ScriptError {
    ScriptError { line: line_at(text, offset), reason: reason.into() }
}
