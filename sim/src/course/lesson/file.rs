//! Turns the Markdown of a lesson into blocks, each with its line.

use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag};

use super::facts::figures_in;
use super::source::mistake_at;
use super::{Lesson, Prose};
use crate::error::ScriptError;

/// Lists and quotations within each other. A deeper tree could overflow the stack.
const DEPTH_MAX: usize = 16;

pub(super) enum Block {
    /// A heading, a paragraph, a list or the like, and the line and the name of each figure in it.
    Prose(Prose, Vec<(u32, String)>),
    /// A fenced block for the run: the words after its backticks, and its lines.
    Fenced(String, String),
}

/// Whether the reader sees a fenced block that begins with these words.
pub(super) fn is_shown(info: &str) -> bool {
    matches!(info, "text" | "math")
}

/// `text` is that of a [`Source`](super::source::Source).
pub(super) fn blocks(text: &str) -> Result<Vec<(u32, Block)>, ScriptError> {
    let ends: Vec<usize> = text.match_indices('\n').map(|it| it.0).collect();
    let line_at = |offset| ends.partition_point(|end| *end < offset) as u32 + 1;
    let mut blocks = Vec::new();
    let mut open: Vec<(Tag<'_>, Vec<Prose>)> = Vec::new();
    let parser = Parser::new_ext(text, Options::ENABLE_TABLES | Options::ENABLE_MATH);
    for (event, range) in parser.into_offset_iter() {
        let mistake = |reason| mistake_at(text, range.start, reason);
        let is_in_code = matches!(open.last(), Some((Tag::CodeBlock(_), _)));
        let all = match event {
            Event::Start(_) if open.len() == DEPTH_MAX => {
                return Err(mistake("too many lists or quotations within each other"));
            }
            Event::Start(tag) => {
                check_hidden_blocks(&tag, text, range)?;
                open.push((tag, Vec::new()));
                continue;
            }
            Event::End(_) => match open.pop().expect("each end has its start") {
                (Tag::CodeBlock(CodeBlockKind::Fenced(info)), lines) if !is_shown(&info) => {
                    let block = fenced(&info, &lines, &text[range.clone()], open.len());
                    blocks.push((line_at(range.start), block.map_err(mistake)?));
                    continue;
                }
                (tag, children) => {
                    let is_in_head = matches!(open.last(), Some((Tag::TableHead, _)));
                    vec![Prose::element(&tag, is_in_head, children)]
                }
            },
            Event::Code(code) | Event::InlineMath(code) | Event::DisplayMath(code) => {
                vec![Prose::code(code.replace('\n', " "))]
            }
            Event::Text(words) if !is_in_code && text[..range.start].ends_with('\\') => {
                match words.strip_prefix('{') {
                    Some(rest) => vec![Prose::brace(), Prose::Text(rest.into())],
                    None => vec![Prose::Text(words.into_string())],
                }
            }
            Event::Text(text) | Event::Html(text) | Event::InlineHtml(text) => {
                vec![Prose::Text(text.into_string())]
            }
            Event::SoftBreak | Event::HardBreak => vec![Prose::Text(" ".into())],
            _ => continue,
        };
        for prose in all {
            let Some((_, children)) = open.last_mut() else {
                let place = |name| text[range.clone()].find(&format!("{{{name}")).unwrap_or(0);
                let names = prose.texts().into_iter().flat_map(figures_in);
                let figures = names.map(|it| (line_at(range.start + place(it)), it.into()));
                blocks.push((line_at(range.start), Block::Prose(prose.clone(), figures.collect())));
                continue;
            };
            match (children.last_mut(), prose) {
                (Some(Prose::Text(before)), Prose::Text(text)) => before.push_str(&text),
                (_, prose) => children.push(prose),
            }
        }
    }
    Ok(blocks)
}

/// Refuses a heading or a fenced block that Markdown takes for text. The lesson would lose it, and show its lines.
fn check_hidden_blocks(tag: &Tag<'_>, text: &str, range: Range<usize>) -> Result<(), ScriptError> {
    let mut start = range.start;
    for line in text[range].split_inclusive('\n') {
        let (is_fence, is_heading) = (Lesson::is_lesson(line), line.trim_start().starts_with("##"));
        let reason = match tag {
            Tag::HtmlBlock if is_fence || is_heading => "put an empty line between HTML and this",
            Tag::CodeBlock(CodeBlockKind::Indented) if is_fence => "a block must not be indented",
            Tag::Paragraph if is_heading => "a heading has a space after ##, and none before it",
            Tag::Paragraph
                if matches!(line.trim(), "``ask" | "``goal" | "``solution" | "``run") =>
            {
                "a block begins with three backticks"
            }
            // Code within a line can begin with three backticks too, but then ends with them.
            Tag::Paragraph if is_fence && line.matches("```").count() < 2 => {
                "a block must not be indented"
            }
            Tag::HtmlBlock | Tag::CodeBlock(CodeBlockKind::Indented) | Tag::Paragraph => {
                start += line.len();
                continue;
            }
            _ => break,
        };
        return Err(mistake_at(text, start, reason));
    }
    Ok(())
}

/// `source` is the block with its fences, and `depth` the number of lists and quotations around it.
fn fenced(info: &str, lines: &[Prose], source: &str, depth: usize) -> Result<Block, &'static str> {
    let lines = Prose::caption(lines);
    if depth > 0 {
        return Err("a block must not be indented");
    }
    if lines.contains("```") || lines.contains("~~~") || !source.trim_end().ends_with(['`', '~']) {
        return Err("end this block with a line that has only ```, or ~~~ if it begins with that");
    }
    Ok(Block::Fenced(info.to_lowercase(), lines))
}
