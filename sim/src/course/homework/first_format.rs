//! Migrates submissions of format 1, which name tasks and answers by their positions.

use pulldown_cmark::{CodeBlockKind, Event, HeadingLevel, Options, Parser, Tag};
use serde::Deserialize;

use super::{Submission, TaskWork, Variant};
use crate::course::article::Article;
use crate::course::lesson::{digest_of, line_at};

#[derive(Deserialize)]
pub(super) struct FirstFormat {
    homework: u64,
    pub(super) title: String,
    /// The [digest](file_digest) of the file that the student had.
    pub(super) file: String,
    /// The digest of the logs that the student was given.
    variant: String,
    pub(super) name: String,
    #[serde(default)]
    pub(super) time: String,
    /// For each task: nothing, the positions of the chosen answers such as `13`, or an attempt.
    work: Vec<String>,
}

impl FirstFormat {
    pub(super) fn read(json: &str) -> Option<Self> {
        serde_json::from_str(json).ok().filter(|it: &Self| it.homework == 1)
    }

    /// Takes the work for that on the tasks of this article.
    pub(super) fn convert(&self, article: &Article) -> Result<Submission, String> {
        let homework = article.homework.as_ref().filter(|it| it.logs == self.variant).ok_or(
            "The student had other logs: the name, the file or ShardScope's version differs.",
        )?;
        let sections = article.sections.iter().filter(|it| it.task.is_some() || it.goal.is_some());
        let tasks = sections.zip(&homework.tasks).enumerate().map(|(at, (section, id))| {
            let mut work = self.work.get(at).cloned().unwrap_or_default();
            if let Some(task) = &section.task {
                let digit =
                    |it: char| task.digits.chars().nth((it as usize).wrapping_sub('1' as usize));
                work = work.chars().map(|it| digit(it).unwrap_or('?')).collect();
            }
            TaskWork { id: id.clone(), work, ..TaskWork::default() }
        });
        Ok(Submission {
            title: self.title.clone(),
            name: self.name.clone(),
            variant: Variant::of_name(&self.name),
            time: self.time.clone(),
            tasks: tasks.collect(),
            ..Submission::default()
        })
    }
}

/// What format 1 says of a teacher's file: the digest of its text without comments, front matter, reasons, solutions and
/// the paragraphs right after a goal.
pub(super) fn file_digest(text: &str) -> String {
    let extensions = Options::ENABLE_TABLES | Options::ENABLE_YAML_STYLE_METADATA_BLOCKS;
    let (mut notes, mut secret_lines) = (Vec::new(), Vec::new());
    // Whether each block is secret as a whole, with its first line. It reaches to the next one.
    let mut blocks: Vec<(u32, bool)> = Vec::new();
    let (mut depth, mut has_goal, mut is_after_task) = (0, false, false);
    for (event, range) in Parser::new_ext(text, extensions).into_offset_iter() {
        let (source, is_outermost) = (&text[range.clone()], depth == 0);
        depth +=
            i32::from(matches!(event, Event::Start(_))) - i32::from(matches!(event, Event::End(_)));
        let line = || line_at(text, range.start);
        match event {
            Event::Start(Tag::MetadataBlock(_)) => notes.push(range),
            Event::Start(Tag::HtmlBlock) | Event::InlineHtml(_)
                if source.trim_start().starts_with("<!--") =>
            {
                notes.push(range);
            }
            Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) if &*info != "text" => {
                blocks.push((line(), false));
                let lines = (line()..).zip(source.lines());
                match &*info.split_whitespace().next().unwrap_or_default().to_lowercase() {
                    "solution" => secret_lines.extend(lines.map(|it| it.0)),
                    "ask" => {
                        secret_lines.extend(reason_lines(&lines.collect::<Vec<_>>()));
                        is_after_task = true;
                    }
                    "goal" => (has_goal, is_after_task) = (true, true),
                    "setup" => has_goal = false,
                    _ => {}
                }
            }
            Event::Start(tag) if is_outermost => {
                is_after_task &= !matches!(tag, Tag::Heading { level: HeadingLevel::H2, .. });
                blocks.push((line(), has_goal && is_after_task));
            }
            _ => {}
        }
    }
    let (mut kept, mut start) = (String::new(), 0);
    for (number, line) in (1..).zip(text.split_inclusive('\n')) {
        let is_secret = blocks.iter().rfind(|it| it.0 <= number).is_some_and(|it| it.1);
        if !is_secret && !secret_lines.contains(&number) {
            let is_kept = |at: usize| !notes.iter().any(|it| it.contains(&(start + at)));
            kept.extend(line.char_indices().filter(|it| is_kept(it.0)).map(|it| it.1));
        }
        start += line.len();
    }
    digest_of(&kept).to_string()
}

/// `lines` are those of an `ask` block, with its fences.
fn reason_lines(lines: &[(u32, &str)]) -> Vec<u32> {
    let (mut all, mut has_claim) = (Vec::new(), None);
    for (number, line) in lines.get(1..lines.len() - 1).unwrap_or_default() {
        match line.split_whitespace().next().unwrap_or_default() {
            word if word.starts_with('>') || line.trim().eq_ignore_ascii_case("several") => {}
            "-" | "*" | "–" | "—" | "•" => has_claim = Some(false),
            "if" | "If" if has_claim == Some(false) => has_claim = Some(true),
            _ => all.extend(has_claim.map(|_| *number)),
        }
    }
    all
}
