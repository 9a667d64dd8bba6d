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

/// The comments of HTML, of Obsidian and of Markdown, except in code that the reader sees.
fn comments(text: &str) -> Result<Vec<Range<usize>>, ScriptError> {
    let is_code = |event: &Event<'_>| match event {
        Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) => is_shown(info),
        event => matches!(event, Event::Code(_)),
    };
    let events = Parser::new(text).into_offset_iter();
    let code: Vec<_> = events.filter(|it| is_code(&it.0)).map(|it| it.1).collect();
    let mut all: Vec<Range<usize>> = Vec::new();
    for (start, _) in text.match_indices(['<', '%', '[']) {
        if !all.last().into_iter().chain(&code).any(|it| it.contains(&start)) {
            let (before, rest) = text.split_at(start);
            let length = comment_at(before, rest).map_err(|it| mistake_at(text, start, &it))?;
            all.extend(length.map(|it| start..start + it));
        }
    }
    Ok(all)
}

/// The length of the comment with which `rest` begins, if it does.
fn comment_at(before: &str, rest: &str) -> Result<Option<usize>, String> {
    let previous = before.chars().next_back().unwrap_or('\n');
    let (opening, closing) = match rest {
        _ if previous == '\\' => return Ok(None),
        _ if rest.starts_with("<!--") => ("<!--", "-->"),
        _ if rest.starts_with("<!—") || rest.starts_with("<!–") => {
            return Err("begin a comment with <!-- and two hyphens, not with a dash".into());
        }
        _ if rest.starts_with("%%") && previous.is_whitespace() => ("%%", "%%"),
        _ if rest.starts_with('[') && previous == '\n' => return Ok(link_to_nowhere(rest)),
        _ => return Ok(None),
    };
    let split = rest[opening.len()..].split_once(closing).filter(|it| !it.0.contains(opening));
    let (note, after) = split.ok_or_else(|| format!("end this comment with {closing}"))?;
    let paragraph = after.split("\n\n").next().and_then(|it| it.split(opening).next());
    if paragraph.is_some_and(|it| it.contains(closing)) {
        return Err(format!(
            "this comment ends at its first {closing}, so readers would see its rest"
        ));
    }
    Ok(Some(opening.len() + note.len() + closing.len()))
}

/// Markdown has no comments of its own, so authors write `[//]: # (a note)`. The length of such a line, with its further
/// lines while a parenthesis or a quotation is open.
fn link_to_nowhere(text: &str) -> Option<usize> {
    let target = text.lines().next()?.split_once("]:")?.1.split_whitespace().next()?;
    if !matches!(target, "#" | "<>") {
        return None;
    }
    let is_open = |it: &str| {
        it.matches('(').count() > it.matches(')').count() || it.matches('"').count() % 2 == 1
    };
    let mut ends = text.match_indices('\n').map(|it| it.0);
    ends.find(|end| !is_open(&text[..*end]) || text[*end..].starts_with("\n\n"))
        .or(Some(text.len()))
}

/// Only the first block of a file can be front matter. Elsewhere, `---` is a rule.
fn front_matter(text: &str) -> Option<Range<usize>> {
    let styles = Options::ENABLE_YAML_STYLE_METADATA_BLOCKS
        | Options::ENABLE_PLUSES_DELIMITED_METADATA_BLOCKS;
    let parser = Parser::new_ext(text, styles);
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
