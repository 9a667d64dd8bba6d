//! Writes the students' copy of a homework from its parsed [`Lesson`].
//!
//! The copy has what a student's page shows and runs. This module never sees the teacher's text, so whatever it does not
//! write by name stays private.

use super::task::{Item, split_word};
use super::{Goal, Lesson, Prose, Question, ScriptBlock, Section, Stop, Style, markdown};

impl Lesson {
    /// The copy, which gives out the variants that are set in `variants`.
    pub(crate) fn copy_for_students(&self, variants: u32) -> String {
        // The name of a stop can tell an answer. The copy needs it only for a figure, a goal or a switch.
        let unnamed = self.write_copy(variants, &|_| false).to_lowercase();
        let is_used = |id: &str| {
            let has = |words: String| unnamed.contains(&words);
            self.switch.is_some() || has(format!(" at {id}}}")) || has(format!("% of {id}"))
        };
        self.write_copy(variants, &is_used)
    }

    fn write_copy(&self, variants: u32, is_used: &dyn Fn(&str) -> bool) -> String {
        let mut setup = vec!["homework".into(), format!("variants {variants:x}")];
        setup.extend(match self.style {
            Style::Article => None,
            Style::Story => Some("style story".into()),
            Style::Classroom => Some("style classroom".into()),
        });
        setup.extend((!self.hidden.is_empty()).then(|| format!("hide {}", self.hidden.join(", "))));
        let title = markdown::line(&[Prose::Text(self.title.clone())]);
        let mut parts = vec![format!("# {title}"), fenced("setup", &setup)];
        for (index, section) in self.sections.iter().enumerate() {
            let stops = &self.runs[section.run].stops;
            let name = |at: usize| match &stops[at].id {
                id if is_used(id) => id.clone(),
                _ => Stop::default_id(at),
            };
            if !self.follows_goal(index) {
                let heading = markdown::line(&section.heading);
                parts.extend((!heading.is_empty()).then(|| format!("## {heading}")));
                parts.push(markdown::blocks(&section.body));
            }
            for ScriptBlock { kind, lines } in &section.blocks {
                match section.stop.filter(|_| kind == "run") {
                    Some(stop) => parts.push(fenced(&format!("run {}", name(stop)), lines)),
                    None if index > 0 || !lines.is_empty() => parts.push(fenced(kind, lines)),
                    None => {}
                }
            }
            if let Some(question) = &section.question {
                let info = format!("ask {}", name(question.deciding));
                parts.push(fenced(&info, &question_lines(question)));
            }
            parts.extend(self.goal_of(section).map(|it| fenced("goal", &goal_lines(it))));
        }
        parts.retain(|it| !it.is_empty());
        parts.join("\n\n") + "\n"
    }

    /// Whether a section comes after the goal of its run. Its text may give the solution away.
    pub(super) fn follows_goal(&self, section: usize) -> bool {
        let run = self.sections[section].run;
        self.sections[..section].iter().any(|it| it.run == run && it.has_goal)
    }

    /// The introduction, and the headings and paragraphs of a run, that a student reads before a section's task.
    pub(crate) fn text_above(&self, section: usize) -> String {
        let is_read = |at: &usize| {
            self.sections[*at].run == self.sections[section].run && !self.follows_goal(*at)
        };
        let all = (0..=section).filter(|at| *at == 0 || is_read(at)).map(|at| &self.sections[at]);
        all.map(|it| Prose::caption(&it.heading) + &Prose::caption(&it.body)).collect()
    }

    /// What a student sees of a section's task, and the commands that lead to its last stop. The order of the answers
    /// does not count.
    pub(crate) fn task_lines(&self, section: &Section) -> Vec<String> {
        let stops = &self.runs[section.run].stops;
        let deciding = section.question.as_ref().map(|it| it.deciding);
        // A stop that waits for an event can come after later commands.
        let last = deciding.filter(|at| stops[*at].is_at_mark()).unwrap_or(stops.len());
        let leads_there = |it: &&Section| match it.run == section.run {
            true => it.stop.is_none_or(|at| at <= last),
            false => it.run == self.setup_of(section.run),
        };
        let blocks = self.sections.iter().filter(leads_there).flat_map(|it| &it.blocks);
        let mut lines: Vec<String> = blocks.flat_map(|it| it.lines.clone()).collect();
        // These lines only change how the page presents the run.
        lines.retain(|it| !matches!(split_word(it).0, "picture" | "differs" | "rule" | "choice"));
        lines.push(format!("{:?} {deciding:?}", section.stop));
        if let Some(question) = &section.question {
            lines.extend([
                question.text.clone(),
                question.premise.clone(),
                question.takes_several.to_string(),
            ]);
            lines.extend(question.sorted().into_iter().map(|at| question.answers[at].text.clone()));
        }
        lines.extend(self.goal_of(section).map(demands).unwrap_or_default());
        lines
    }
}

fn question_lines(question: &Question) -> Vec<String> {
    let mut lines = vec![question.text.clone()];
    lines.extend((!question.premise.is_empty()).then(|| format!("> {}", question.premise)));
    lines.extend(question.takes_several.then(|| "several".into()));
    lines.extend(question.answers.iter().map(|it| format!("- {}", it.text)));
    lines
}

/// The student's page judges a goal after each move, so it needs the claims.
fn goal_lines(goal: &Goal) -> Vec<String> {
    let mut lines = demands(goal);
    lines.extend(goal.dead_ends.iter().flat_map(|it| with_claim("dead-end", it)));
    lines.extend((!goal.hint.is_empty()).then(|| format!("hint {}", goal.hint)));
    lines
}

fn demands(goal: &Goal) -> Vec<String> {
    let mut lines: Vec<String> = goal.items.iter().flat_map(|it| with_claim("-", it)).collect();
    lines.extend((!goal.tool_names.is_empty()).then(|| format!("tools {}", goal.tool_names)));
    lines.extend(goal.moves_max.map(|it| format!("moves {it}")));
    lines
}

fn with_claim(word: &str, item: &Item) -> [String; 2] {
    [format!("{word} {}", item.text), format!("  if {}", item.claim)]
}

fn fenced(info: &str, lines: &[String]) -> String {
    format!("```{info}\n{}```", lines.iter().map(|it| format!("{it}\n")).collect::<String>())
}
