//! Marks what students hand in, against the teacher's own file.
//!
//! A submission has only a name, answers and moves. The variant, the goals and the right answers all come from that file.

use serde::Deserialize;

use crate::article::{Article, ArticleQuestion};
use crate::exercise::Verdict;
use crate::scenario::Scenario;
use crate::simulation::{Futures, Simulation};
use shardscope_core::order::Order;

/// The format of a submission.
const FORMAT: u64 = 1;
const NAME_MAX: usize = 100;
/// A spreadsheet keeps no more digits of a number.
const DIGITS_MAX: usize = 15;

/// What a student hands in. Its link has this as JSON.
#[derive(Deserialize)]
struct Submission {
    homework: u64,
    title: String,
    /// The digest of the file that the student had.
    file: String,
    /// The digest of the logs that the student was given.
    variant: String,
    name: String,
    /// When the student has made it, by their own clock.
    #[serde(default)]
    time: String,
    /// For each task: nothing, the numbers of the chosen answers such as `13`, or an [attempt](Verdict::attempt).
    work: Vec<String>,
}

/// A row of the table, and for each task a sentence about its mark.
pub type Marks = (Vec<String>, Vec<String>);

/// A teacher's file.
pub struct Homework(Scenario);

impl Homework {
    /// # Errors
    /// Names a line with a mistake, or says that the file is no homework.
    pub fn parse(text: &str) -> Result<Self, String> {
        let scenario = Scenario::parse(text).map_err(|it| it.to_string())?;
        match scenario.lesson.is_homework {
            true => Ok(Self(scenario)),
            false => {
                Err("this is no homework: add the line \"homework\" to its first setup block"
                    .into())
            }
        }
    }

    /// The seed of a student's variant. Case and spaces do not count.
    #[must_use]
    pub fn seed_of(name: &str) -> u64 {
        crate::lesson::digest_of(&name.to_lowercase()) % 1_000_000_000
    }

    fn tasks(&self) -> usize {
        self.0.lesson.sections.iter().filter(|it| it.question.is_some() || it.has_goal).count()
    }

    /// The row of a submission that cannot be marked. `source` says where it came from.
    #[must_use]
    pub fn broken(&self, source: &str, reason: &str) -> Marks {
        let mut row = vec![String::new(); self.tasks() + 2];
        row.extend([reason.into(), source.into()]);
        (row, Vec::new())
    }

    /// Marks the JSON of a submission. Each task gives one point or none.
    #[must_use]
    pub fn mark(&self, source: &str, json: &str) -> Marks {
        let Ok(Submission { homework: FORMAT, title, file, variant, name, time, work }) =
            serde_json::from_str(json)
        else {
            return self.broken(source, "This is no submission, or one of a later version.");
        };
        let lesson = &self.0.lesson;
        let source = if time.is_empty() { source } else { &format!("{source}, {time:.20}") };
        let name: String = name.split_whitespace().collect::<Vec<_>>().join(" ");
        let is_same = file == self.0.digest();
        let seed = Self::seed_of(&name);
        let article = Article::with_answers(&self.0, seed);
        let refusal = if name.is_empty() || name.chars().count() > NAME_MAX {
            "It needs a name of at most 100 characters.".into()
        } else if !is_same && title != lesson.title {
            format!("It belongs to another homework: “{title:.80}”.")
        } else if variant != article.variant {
            "The student had other logs: the name, the file or ShardScope's version differs.".into()
        } else {
            String::new()
        };
        if !refusal.is_empty() {
            let mut marks = self.broken(source, &refusal);
            marks.0[0] = format!("{name:.NAME_MAX$}");
            return marks;
        }
        let (marks, mut notes) = self.mark_tasks(article, seed, &work);
        if !is_same {
            notes.insert(0, "The student had another version of the file.".into());
        }
        let points = marks.iter().filter(|it| it.0 == Some(true)).count();
        let mut row = vec![name, points.to_string()];
        row.extend(
            marks.iter().map(|it| it.0.map_or(String::new(), |it| u8::from(it).to_string())),
        );
        row.extend([notes.join(" "), source.into()]);
        (row, marks.into_iter().map(|it| it.1).collect())
    }

    /// Whether each task is solved, `None` if it was left out or is undecided, and why. Then what the teacher should know.
    fn mark_tasks(
        &self,
        article: Article,
        seed: u64,
        work: &[String],
    ) -> (Vec<(Option<bool>, String)>, Vec<String>) {
        let (mut marks, mut notes) = (Vec::new(), Vec::new());
        for (section, played) in self.0.lesson.sections.iter().zip(article.sections) {
            let given = work.get(marks.len()).map_or("", String::as_str);
            let (is_solved, text) = if section.has_goal {
                let (is_solved, text) = self.mark_attempt(section.run, seed, given);
                (Some(is_solved), text)
            } else if let Some(question) = &section.question {
                let (task, asked) = (marks.len() + 1, played.question.as_ref());
                let missed = (None, "The run does not reach the stop of this question.".into());
                let mark =
                    asked.map_or(missed, |it| mark_choice(it, question.takes_several, given));
                if mark.0.is_none() && !given.is_empty() {
                    notes.push(format!(
                        "Task {task} has no mark, because the run cannot decide it."
                    ));
                } else if asked.is_none_or(|it| !it.answers.iter().any(|it| it.1)) {
                    notes.push(format!("Task {task} has no right answer in this variant."));
                }
                mark
            } else {
                continue;
            };
            marks.push((is_solved.filter(|_| !given.is_empty()), text));
        }
        (marks, notes)
    }

    fn mark_attempt(&self, run: usize, seed: u64, attempt: &str) -> (bool, String) {
        if attempt.is_empty() {
            return (false, "No moves.".into());
        }
        let options = self.0.with_run(run).expect("a section names its run").options(seed);
        let run = Simulation::after_attempt(&options, attempt);
        match run.and_then(|it| Verdict::of_goals(&mut Futures::by_replays(&it))) {
            Ok(verdict) => {
                let result = verdict.failure().unwrap_or_else(|| "Solved.".into());
                (verdict.is_solved, format!("{result} Moves: {}.", verdict.moves.join(", ")))
            }
            Err(reason) => (false, reason),
        }
    }

    /// Returns the table of marks, as rows and as a CSV file. Rows are sorted by name, and a repeated name gets a note.
    #[must_use]
    pub fn table(&self, mut rows: Vec<Marks>) -> (Vec<Marks>, String) {
        let key = |row: &Marks| row.0[0].to_lowercase().split_whitespace().collect::<String>();
        rows.order_by_key(key);
        let keys: Vec<String> = rows.iter().map(key).collect();
        for (row, own) in rows.iter_mut().zip(&keys) {
            if !own.is_empty() && keys.iter().filter(|it| *it == own).count() > 1 {
                let note = &mut row.0[self.tasks() + 2];
                *note = format!("This name has handed in more than once. {note}").trim_end().into();
            }
        }
        let mut head = vec!["Name".into(), format!("Points of {}", self.tasks())];
        head.extend(
            (1..=self.tasks()).map(|it| it.to_string()).chain(["Note".into(), "Source".into()]),
        );
        rows.insert(0, (head, Vec::new()));
        let line =
            |row: &Marks| row.0.iter().map(|it| cell(it)).collect::<Vec<_>>().join(",") + "\r\n";
        // Excel needs the byte order mark to read UTF-8.
        let csv = ["\u{feff}".into()].into_iter().chain(rows.iter().map(line)).collect();
        (rows, csv)
    }
}

/// `given` has the number of each chosen answer. There is no mark if it would depend on an undecided answer.
fn mark_choice(
    question: &ArticleQuestion,
    takes_several: bool,
    given: &str,
) -> (Option<bool>, String) {
    let ArticleQuestion { answers, undecided, .. } = question;
    let is_undecided = |at: usize| undecided.iter().any(|it| it.0 == at);
    let is_chosen = |at: usize| given.contains(char::from(b'1' + at as u8));
    let quote = |is_it: &dyn Fn(usize) -> bool| {
        let all =
            (0..answers.len()).filter(|at| is_it(*at)).map(|at| format!("“{}”", answers[at].0));
        Some(all.collect::<Vec<_>>().join(", "))
            .filter(|it| !it.is_empty())
            .unwrap_or("nothing".into())
    };
    let counted = || (0..answers.len()).filter(|at| takes_several || is_chosen(*at));
    let is_wrong = counted().any(|at| !is_undecided(at) && is_chosen(at) != answers[at].1)
        || !takes_several && (given.len(), counted().count()) != (1, 1);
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
    ((is_wrong || !counted().any(is_undecided)).then_some(!is_wrong), text.trim_end().into())
}

/// A spreadsheet takes text for a formula, a date or a shorter number, unless an apostrophe precedes it.
fn cell(text: &str) -> String {
    let is_number =
        text.len() <= DIGITS_MAX && text.parse::<u64>().is_ok_and(|it| it.to_string() == text);
    let is_plain = is_number || text.chars().next().is_none_or(char::is_alphabetic);
    let text = text.replace(char::is_control, " ").replace('"', "\"\"");
    format!("\"{}{text}\"", if is_plain { "" } else { "'" })
}
