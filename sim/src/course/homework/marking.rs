//! Gives each task of a submission one point or none. A task that cannot be judged fairly gets no mark, and a note.

use super::first_format::file_digest;
use super::submission::{Format, NAME_MAX};
use super::{Homework, Marks, Submission, TaskWork};
use crate::course::article::{Article, ArticleQuestion, ArticleTask};
use crate::course::lesson::Section;
use crate::version::SOURCE_DIGEST;
use shardscope_engine::words::list;

/// The result of one task.
pub(super) struct Mark {
    /// `None` if the task gets no mark.
    pub(super) is_right: Option<bool>,
    /// What the student has done, and what is right.
    pub(super) text: String,
    /// Why it gets no mark; empty if it does, or if the student has left it out.
    pub(super) obstacle: String,
}

impl Mark {
    pub(super) fn new(is_right: bool, text: String) -> Self {
        Self { is_right: Some(is_right), text, obstacle: String::new() }
    }

    pub(super) fn withheld(self, obstacle: &str) -> Self {
        Self { is_right: None, obstacle: obstacle.into(), ..self }
    }
}

impl Homework {
    /// Marks the JSON of a submission. `source` says where it came from.
    #[must_use]
    pub fn mark(&self, source: &str, json: &str) -> Marks {
        let format = match Format::read(json) {
            Ok(format) => format,
            Err(reason) => return self.broken(source, &reason),
        };
        let (name, time) = format.author();
        let name = format!("{name:.NAME_MAX$}");
        let source = if time.is_empty() { source } else { &format!("{source}, {time:.23}") };
        let play = |seed| Article::with_answers(&self.scenario, seed);
        let (submission, article) = match format.open(&self.scenario, play) {
            Ok(opened) => opened,
            Err(reason) => return self.refused(name, source, &reason),
        };
        let mut marks = self.mark_tasks(&submission, &article);
        if matches!(&format, Format::First(it) if it.file != file_digest(&self.text)) {
            // That format does not say which tasks have changed. Moves that meet the goals are right in any case.
            let obstacle = "the student had another version of the file: mark with that one";
            let keep = |(mark, (_, section)): (Mark, (usize, &Section))| match mark.is_right {
                Some(is_right) if !(is_right && section.has_goal) => mark.withheld(obstacle),
                _ => mark,
            };
            marks = marks.into_iter().zip(self.scenario.lesson.tasks()).map(keep).collect();
        }
        Self::row(name, source, marks, self.notes_on(&submission, &article))
    }

    fn notes_on(&self, submission: &Submission, article: &Article) -> Vec<String> {
        let passed_over = self.scenario.passed_over(&submission.name, submission.variant);
        let is_other = passed_over.into_iter().any(|seed| self.mistake_in(seed).is_empty());
        let notes = [
            (submission.is_practice, "It comes from the practice sheet, which shows its answers."),
            (is_other, "The student had another variant than this name gets now."),
        ];
        let tasks = article.homework.iter().flat_map(|it| it.tasks.iter().zip(&it.texts));
        let has_other_text = |(id, text): (&String, &String)| {
            submission
                .tasks
                .iter()
                .any(|it| it.id == *id && !it.text.is_empty() && it.text != *text)
        };
        let numbers =
            (1..).zip(tasks).filter(|it| has_other_text(it.1)).map(|it| format!("task {}", it.0));
        let numbers = list(&numbers.collect::<Vec<_>>(), "and");
        let of_texts =
            (!numbers.is_empty()).then(|| format!("The student had another text above {numbers}."));
        notes.into_iter().filter(|it| it.0).map(|it| it.1.into()).chain(of_texts).collect()
    }

    fn mark_tasks(&self, submission: &Submission, article: &Article) -> Vec<Mark> {
        let ids = article.homework.iter().flat_map(|it| &it.tasks);
        let mark = |((index, section), id): ((usize, &Section), &String)| {
            let Some(given) = submission.tasks.iter().find(|it| it.id == *id) else {
                let mark = Mark::new(false, "The student did not have this task.".into());
                return mark.withheld(&match other_engine(submission) {
                    None => {
                        "the student had another version of the task, or none: mark with the file that they had".into()
                    }
                    Some(other) => format!("the task has changed, or {other}"),
                });
            };
            let played = &article.sections[index];
            let mark = match (&played.task, &played.question) {
                (Some(task), Some(question)) => mark_choice(task, question, &given.work),
                (Some(_), None) => Mark::new(false, article.mistake.clone()).withheld(UNDECIDED),
                (None, _) => self.mark_goal(section, submission, given),
            };
            if given.work.is_empty() && mark.obstacle.is_empty() { mark.withheld("") } else { mark }
        };
        self.scenario.lesson.tasks().zip(ids).map(mark).collect()
    }

    fn mark_goal(&self, section: &Section, submission: &Submission, given: &TaskWork) -> Mark {
        let run = self.scenario.with_run(section.run).expect("a section names its run");
        let mark = run.mark_attempt(submission.variant.seed, &given.work);
        match other_engine(submission) {
            Some(other) if given.is_solved && mark.is_right == Some(false) => mark.withheld(&other),
            _ => mark,
        }
    }
}

const UNDECIDED: &str = "the run cannot decide it";

/// Says that another engine has made a submission. Its runs may differ.
fn other_engine(submission: &Submission) -> Option<String> {
    let engine = super::on_one_line(&submission.engine);
    let text =
        format!("the student had another version of ShardScope ({engine:.20}): mark with that one");
    (!engine.is_empty() && engine != SOURCE_DIGEST).then_some(text)
}

/// `given` has the digit of each chosen answer.
fn mark_choice(task: &ArticleTask, question: &ArticleQuestion, given: &str) -> Mark {
    let ArticleQuestion { answers, undecided, .. } = question;
    let is_undecided = |at: usize| undecided.iter().any(|it| it.0 == at);
    let is_chosen = |at: usize| given.contains(&task.digits[at..=at]);
    let quote = |is_it: &dyn Fn(usize) -> bool| {
        let all =
            (0..answers.len()).filter(|at| is_it(*at)).map(|at| format!("“{}”", answers[at].0));
        Some(all.collect::<Vec<_>>().join(", "))
            .filter(|it| !it.is_empty())
            .unwrap_or("nothing".into())
    };
    let counted = || (0..answers.len()).filter(|at| task.takes_several || is_chosen(*at));
    let is_wrong = counted().any(|at| !is_undecided(at) && is_chosen(at) != answers[at].1)
        || !task.takes_several && (given.len(), counted().count()) != (1, 1);
    let mut reasons: Vec<&str> = Vec::new();
    for reason in answers.iter().map(|it| &*it.2).chain(undecided.iter().map(|it| &*it.1)) {
        reasons.extend(Some(reason).filter(|it| !reasons.contains(it)));
    }
    let open = if undecided.is_empty() {
        String::new()
    } else {
        format!(" Undecided: {}.", quote(&is_undecided))
    };
    let text = format!(
        "Chosen: {}. Right: {}.{open} {}",
        quote(&is_chosen),
        quote(&|at| answers[at].1),
        reasons.join(" ")
    );
    let mark = Mark::new(!is_wrong, text.trim_end().into());
    if !is_wrong && counted().any(is_undecided) {
        mark.withheld(UNDECIDED)
    } else if !answers.iter().any(|it| it.1) {
        mark.withheld("no answer is right in this variant")
    } else {
        mark
    }
}
