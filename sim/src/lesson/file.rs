//! Turns the Markdown of a lesson into blocks, each with its line.

use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag, TextMergeWithOffset};

use super::Prose;
use super::facts::names_in;
use crate::error::ScriptError;

/// The page opens no longer file.
const BYTES_MAX: usize = 100_000;
/// Lists and quotations within each other. A deeper tree could overflow the stack.
const DEPTH_MAX: usize = 16;

pub(super) enum Block {
    /// A heading, a paragraph, a list or the like, and the line and the name of each figure in it.
    Prose(Prose, Vec<(u32, String)>),
    /// A fenced block for the run: the words after its backticks, and its lines.
    Fenced(String, String),
    /// The place of a comment or of front matter, which are their author's notes.
    Note(std::ops::Range<usize>),
}

/// Line ends must be `\n`.
pub(super) fn blocks(text: &str) -> Result<Vec<(u32, Block)>, ScriptError> {
    let ends: Vec<usize> = text.match_indices('\n').map(|it| it.0).collect();
    let line_at = |offset| ends.partition_point(|end| *end < offset) as u32 + 1;
    let mistake =
        |offset, reason: &str| ScriptError { line: line_at(offset), reason: reason.into() };
    if text.len() > BYTES_MAX {
        return Err(mistake(BYTES_MAX, "a lesson has at most 100 KB"));
    }
    let (mut blocks, mut figures) = (Vec::new(), Vec::new());
    let mut open: Vec<(Tag<'_>, Vec<Prose>)> = Vec::new();
    let extensions = Options::ENABLE_TABLES | Options::ENABLE_YAML_STYLE_METADATA_BLOCKS;
    let events = Parser::new_ext(text, extensions).into_offset_iter();
    for (event, range) in TextMergeWithOffset::new(events) {
        let prose = match event {
            Event::Start(_) if open.len() == DEPTH_MAX => {
                return Err(mistake(range.start, "too many lists or quotations within each other"));
            }
            Event::Start(tag) => {
                open.push((tag, Vec::new()));
                continue;
            }
            Event::End(_) => match open.pop().expect("each end has its start") {
                (Tag::CodeBlock(CodeBlockKind::Fenced(info)), lines) if &*info != "text" => {
                    let block = fenced(&info, &lines, &text[range.clone()], open.len());
                    blocks.push((
                        line_at(range.start),
                        block.map_err(|it| mistake(range.start, it))?,
                    ));
                    continue;
                }
                (tag @ (Tag::MetadataBlock(_) | Tag::HtmlBlock), _)
                    if tag != Tag::HtmlBlock
                        || text[range.clone()].trim_start().starts_with("<!--") =>
                {
                    blocks.push((0, Block::Note(range)));
                    continue;
                }
                (tag, children) => {
                    let is_in_head = matches!(open.last(), Some((Tag::TableHead, _)));
                    Prose::element(&tag, is_in_head, children)
                }
            },
            Event::InlineHtml(html) if html.starts_with("<!--") => {
                blocks.push((0, Block::Note(range)));
                continue;
            }
            Event::Code(code) => Prose::code(&code),
            Event::Text(text) | Event::Html(text) | Event::InlineHtml(text) => {
                if !matches!(
                    open.last(),
                    Some((Tag::CodeBlock(_) | Tag::HtmlBlock | Tag::MetadataBlock(_), _))
                ) {
                    figures.extend(names_in(&text).map(|it| (line_at(range.start), it.into())));
                }
                Prose::Text(text.into_string())
            }
            Event::SoftBreak | Event::HardBreak => Prose::Text(" ".into()),
            _ => continue,
        };
        match open.last_mut() {
            Some((_, children)) => match (children.last_mut(), prose) {
                (Some(Prose::Text(before)), Prose::Text(text)) => before.push_str(&text),
                (_, prose) => children.push(prose),
            },
            None => {
                let block = Block::Prose(prose, std::mem::take(&mut figures));
                blocks.push((line_at(range.start), block));
            }
        }
    }
    Ok(blocks)
}

/// `source` is the block with its fences, and `depth` the number of lists and quotations around it.
fn fenced(info: &str, lines: &[Prose], source: &str, depth: usize) -> Result<Block, &'static str> {
    let lines = Prose::caption(lines);
    if depth > 0 {
        return Err("a block must not be indented");
    }
    if lines.contains("```") || !source.trim_end().ends_with(['`', '~']) {
        return Err("end this block with a line that has only ```");
    }
    Ok(Block::Fenced(info.to_lowercase(), lines))
}
