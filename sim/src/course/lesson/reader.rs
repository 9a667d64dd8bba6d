//! Builds a [`Lesson`] from the blocks of its file, and names the line of each mistake.

use super::checks::{check_run, complete, known};
use super::file::{Block, blocks};
use super::source::Source;
use super::task::{Lines, at, put_line, split_comment, split_word};
use super::{
    Cue, Goal, Lesson, LessonRun, Prose, Question, ScriptBlock, Section, Stop, Style, Switch, Words,
};
use crate::command::Command;
use crate::course::stage::Subject;
use crate::error::ScriptError;
use crate::phase::PhasePlan;
use crate::script::{Script, ScriptFile};
use shardscope_core::id::ClientId;

/// The parts of the stage that `hide` can name.
const PARTS: [&str; 6] = ["roles", "log", "terms", "variables", "fields", "placement"];
/// The page plays each run before it shows a lesson.
const RUNS_MAX: usize = 20;

#[derive(Default)]
struct Reader {
    lesson: Lesson,
    /// For each run, the lines of its commands and those of its options, at their places in the file.
    lines: Vec<[Vec<String>; 2]>,
    /// The number of commands of the last run so far.
    commands: usize,
    /// The section, the line and the name of each figure.
    figures: Vec<(usize, u32, String)>,
    switch_line: u32,
    /// The section, the line and the words of each heading and paragraph.
    paragraphs: Vec<(usize, u32, String)>,
}

impl Lesson {
    /// Reads the text of a lesson's file.
    ///
    /// # Errors
    /// [`ScriptError`] names a line with a mistake and says how to correct it.
    pub fn parse(text: &str) -> Result<Self, ScriptError> {
        let mut lesson = Self::read(text)?;
        lesson.shared_text = match lesson.is_homework {
            true => lesson.copy_for_students(lesson.variants.unwrap_or(0)),
            false => super::with_plain_line_ends(text),
        };
        if lesson.is_homework && lesson.variants.is_none() {
            // The copy can be longer than the file, and so pass a limit.
            let in_copy = |it: ScriptError| format!("in the students' copy, {}", it.reason);
            Self::read(&lesson.shared_text).map_err(in_copy).map_err(at(1))?;
        }
        Ok(lesson)
    }

    fn read(text: &str) -> Result<Self, ScriptError> {
        let Source { text, notes } = Source::read(text)?;
        let mut reader = Reader::default();
        reader.lesson.left_out = notes;
        reader.start_run();
        reader.start_section(Vec::new());
        for (line, block) in blocks(&text)? {
            match block {
                Block::Prose(prose, figures) => {
                    reader.add_prose(line, prose, figures).map_err(at(line))?;
                }
                Block::Fenced(info, lines) => reader.add_block(line, &info, &lines)?,
            }
        }
        reader.finish()
    }
}

impl Reader {
    fn run(&mut self) -> &mut LessonRun {
        self.lesson.runs.last_mut().expect("a lesson begins with one")
    }

    fn section(&mut self) -> &mut Section {
        self.lesson.sections.last_mut().expect("a lesson begins with one")
    }

    fn start_run(&mut self) {
        self.lesson.runs.push(LessonRun::default());
        self.lines.push(Default::default());
        self.commands = 0;
    }

    fn start_section(&mut self, heading: Vec<Prose>) {
        let (run, stop) = (self.lesson.runs.len() - 1, self.run().stops.len().checked_sub(1));
        self.lesson.sections.push(Section { run, stop, heading, ..Section::default() });
    }

    /// Begins a section without a heading, if a question or a goal has ended the last one.
    fn pass_task(&mut self) {
        if self.section().question.is_some() || self.section().has_goal {
            self.start_section(Vec::new());
        }
    }

    fn add_prose(
        &mut self,
        line: u32,
        prose: Prose,
        figures: Vec<(u32, String)>,
    ) -> Result<(), String> {
        let words = Prose::caption(std::slice::from_ref(&prose)).replace("**", "");
        match prose {
            Prose::Element { tag: "h1", .. } if !self.lesson.title.is_empty() => {
                return Err("a lesson has one title; begin the heading of a stop with ##".into());
            }
            Prose::Element { tag: "h1", .. } => self.lesson.title = words.trim().into(),
            Prose::Element { tag: "h2", children, .. } => self.start_section(children),
            prose => {
                self.pass_task();
                self.section().body.push(prose);
            }
        }
        let section = self.lesson.sections.len() - 1;
        self.paragraphs.push((section, line, words));
        self.figures.extend(figures.into_iter().map(|(line, name)| (section, line, name)));
        Ok(())
    }

    fn add_block(&mut self, line: u32, info: &str, text: &str) -> Result<(), ScriptError> {
        let (kind, id) = split_word(info);
        let lines = (line + 1..).zip(text.lines().map(str::trim)).filter(|it| !it.1.is_empty());
        let (comments, lines): (Vec<_>, Vec<_>) = lines.partition(|it| is_comment(it.1));
        self.lesson.left_out.extend(comments.into_iter().map(|it| (it.0, it.1.into())));
        let mut stop = Stop { id: id.into(), line, ..Stop::default() };
        match kind {
            "ask" | "goal" => return self.add_task(kind, line, id, &lines),
            "solution" => {
                self.lesson.left_out.push((line, "the solution".into()));
                let goal = self.run().goal.as_mut().filter(|it| it.solution.is_empty());
                let goal =
                    goal.ok_or_else(|| at(line)("each solution follows a goal of its own".into()))?;
                lines.iter().for_each(|(line, text)| put_line(&mut goal.solution, *line, text));
                return Ok(());
            }
            "setup" if self.run().stops.is_empty() => Ok(()),
            "setup" | "switch"
                if self.switch_line > 0 || kind == "switch" && self.lines.len() > 1 =>
            {
                Err("a lesson with a switch has no other switch, and only one setup".into())
            }
            "setup" if self.lines.len() == RUNS_MAX => Err("a file has at most 20 setups".into()),
            "run" | "switch" | "setup"
                if self.section().heading.is_empty() || self.section().is_stop =>
            {
                Err(format!("each {kind} block needs a heading of its own, which begins with ##"))
            }
            "run" | "switch" if self.run().goal.is_some() => {
                Err("a goal ends its run: begin the next one with a setup block".into())
            }
            "run" => Ok(()),
            "switch" | "setup" => {
                self.start_run();
                (self.section().run, self.section().stop) = (self.lines.len() - 1, None);
                self.switch_line = if kind == "switch" { line } else { 0 };
                Ok(())
            }
            _ => Err(
                "a block begins with ```setup, ```run, ```ask, ```switch, ```goal or ```solution; \
                      ```text shows its lines to the reader"
                    .into(),
            ),
        }
        .map_err(at(line))?;
        let mut block = ScriptBlock { kind: kind.into(), lines: Vec::new() };
        for (line, text) in lines {
            let kept = self.add_line(kind, line, text, &mut stop).map_err(at(line))?;
            block.lines.extend(kept.filter(|it| !it.is_empty()));
            self.lesson.left_out.extend(split_comment(text).1.map(|it| (line, it.into())));
        }
        self.section().blocks.push(block);
        if kind == "run" {
            stop.words = Words::Own { text: String::new(), details: String::new() };
            self.add_stop(stop, line + 1 + text.lines().count() as u32).map_err(at(line))?;
            (self.section().stop, self.section().is_stop) =
                (Some(self.run().stops.len() - 1), true);
        }
        Ok(())
    }

    /// `stop` is that of a run block. Returns the line for its [`ScriptBlock`], unless it is about the whole lesson.
    fn add_line(
        &mut self,
        kind: &str,
        line: u32,
        text: &str,
        stop: &mut Stop,
    ) -> Result<Option<String>, String> {
        let (word, rest) = split_word(text);
        let (word, name) = (word.to_lowercase(), split_comment(rest).0.to_lowercase());
        if kind == "setup" && self.set_for_lesson(&word, &name, rest)? {
            return Ok(None);
        }
        let lesson = &mut self.lesson;
        match (kind, &*word) {
            ("setup", "cluster") => {
                self.run().is_large = choose(&name, &[("small", false), ("large", true)])?;
            }
            ("setup", "given") if name == "random" => self.run().has_random_logs = true,
            ("switch", "rule" | "choice") if !rest.is_empty() => {
                let label = rest.split(" # ").next().unwrap_or(rest).trim_end();
                let label = label.trim_matches(['"', '“', '”']);
                lesson.switch = Some(Switch { label: label.into(), is_rule: word == "rule" });
                return Ok(Some(format!("{word} {label}")));
            }
            ("setup" | "switch", "option" | "given") => self.put(1, line, text),
            ("run", "option" | "given") => {
                return Err("an option belongs in the setup block, or in the switch block".into());
            }
            ("run", "show") if !stop.cues.is_empty() => {
                return Err("a stop shows one moment: give the next one its own heading".into());
            }
            ("run", "show") => {
                (stop.cues, stop.after, stop.line) = (Cue::parse_all(&name)?, self.commands, line);
            }
            ("run", "picture") => stop.picture = Some(picture(&name)?),
            ("run", "differs") => {
                let named = serde_json::from_value(name.as_str().into());
                stop.deviation = Some(named.map_err(|it| it.to_string().replace('`', "\""))?);
            }
            ("run", "measure") => {
                self.add_stop(Stop { id: name.clone(), line, ..Stop::default() }, line)?;
            }
            ("run", "tell" | "maybe") if lesson.style == Style::Story => {
                let (step, id) = name.split_once(" as ").unwrap_or((&name, &name));
                let (id, cues) = (id.into(), vec![Cue::parse_step(step)?]);
                let (after, is_optional, words) = (self.commands, word == "maybe", Words::OfStep);
                let told = Stop { id, line, after, cues, is_optional, words, ..Stop::default() };
                self.add_stop(told, line)?;
            }
            ("run", "until") => return Err("write \"show\" for the moment of a stop".into()),
            (_, "say" | "title") => return Err("a lesson says this in a heading".into()),
            _ => return self.add_commands(line, text).map(Some),
        }
        Ok(Some(format!("{word} {name}")))
    }

    /// Returns whether this line of a setup block is about the whole lesson. `name` is `rest` in lower case, without
    /// its comment.
    fn set_for_lesson(&mut self, word: &str, name: &str, rest: &str) -> Result<bool, String> {
        use Style::{Article, Classroom, Story};
        let lesson = &mut self.lesson;
        match word {
            "paper" => lesson.paper = rest.into(),
            "checks" => lesson.properties = rest.into(),
            "violates" => lesson.violates = rest.into(),
            "homework" => lesson.is_homework = true,
            "variants" => {
                let reason = "only the students' copy has this line: remove it";
                lesson.variants = Some(u32::from_str_radix(name, 16).map_err(|_| reason)?);
            }
            "style" => {
                let styles = [("article", Article), ("story", Story), ("classroom", Classroom)];
                lesson.style = choose(name, &styles)?;
            }
            "hide" => {
                for part in name.split([',', ' ']).filter(|it| !it.is_empty()) {
                    lesson.hidden.push(choose(part, &PARTS.map(|it| (it, it)))?.into());
                }
            }
            _ => return Ok(false),
        }
        Ok(true)
    }

    fn put(&mut self, part: usize, line: u32, text: &str) {
        let lines = &mut self.lines.last_mut().expect("each run has them")[part];
        lines.resize(line as usize - 1, String::new());
        lines.push(text.into());
    }

    /// Returns the line as it is run, without its comment and its claim.
    fn add_commands(&mut self, line: u32, text: &str) -> Result<String, String> {
        let script = Script::parse(text).map_err(|it| it.reason)?;
        let Some(first) = script.steps.first() else { return Ok(String::new()) };
        // The stop before needs a moment of its own, at which this command has not happened yet.
        let is_at_once = first.after_ns == 0 && first.at_ns.is_none() && first.when.is_none();
        let is_after_stop =
            self.lines[self.lines.len() - 1][0].last().is_some_and(|it| it == "mark");
        let delay = if is_at_once && is_after_stop { "after 10 us " } else { "" };
        self.commands += script.steps.iter().filter(|it| it.command.is_some()).count();
        let text = format!("{delay}{text}");
        self.put(0, line, &text);
        Script::bare_line(&text)
    }

    /// A stop without a cue comes after its commands, and gets a mark on `last_line`.
    fn add_stop(&mut self, mut stop: Stop, last_line: u32) -> Result<(), String> {
        if stop.id.is_empty() {
            stop.id = Stop::default_id(self.run().stops.len());
        }
        if !stop.id.chars().all(|it| it.is_ascii_alphanumeric() || it == '-') {
            return Err("the name of a stop has only letters, digits and hyphens".into());
        }
        if let Some(other) = self.run().stops.iter().find(|it| it.id == stop.id) {
            return Err(format!("line {} has the stop \"{}\" already", other.line, stop.id));
        }
        if self.switch_line > 0 && self.commands == 0 {
            // The second run repeats the first one's commands, so it can have the same stops.
            let same = self.lesson.runs[0].stops.iter().find(|it| it.id == stop.id);
            if let Some(same) = same.filter(|_| stop.cues.is_empty()) {
                (stop.after, stop.cues) = (same.after, same.cues.clone());
                stop.picture = stop.picture.or(same.picture);
            } else if stop.cues.is_empty() {
                return Err(format!(
                    "the first run has no stop \"{}\": name one after ```run, or add a line with \"show\"",
                    stop.id
                ));
            }
        } else if stop.cues.is_empty() {
            self.add_commands(last_line, "mark")?;
            (stop.after, stop.cues) = (self.commands, vec![Cue::Mark]);
        }
        self.run().stops.push(stop);
        Ok(())
    }

    fn add_task(
        &mut self,
        kind: &str,
        line: u32,
        id: &str,
        lines: &Lines<'_>,
    ) -> Result<(), ScriptError> {
        if self.lesson.style != Style::Article || self.section().stop.is_none() {
            let reason = "a question or a goal belongs below a stop: a heading with a ```run block";
            return Err(at(line)(reason.into()));
        }
        self.pass_task();
        if kind == "ask" {
            let question = Question::parse(line, id, lines, self.lesson.variants.is_none())?;
            let reasons = question.answers.iter().filter(|it| !it.reason.is_empty());
            self.lesson.left_out.extend(reasons.map(|it| (it.line + 1, it.reason.clone())));
            self.section().question = Some(question);
            return Ok(());
        }
        let is_free = self.switch_line == 0 && self.run().goal.is_none();
        if !is_free || self.run().stops.last().is_some_and(|it| !it.is_at_mark()) {
            let reason = "a run has one goal, below a stop without \"show\", and no switch";
            return Err(at(line)(reason.into()));
        }
        (self.run().goal, self.section().has_goal) = (Some(Goal::parse(line, lines)?), true);
        Ok(())
    }

    fn finish(mut self) -> Result<Lesson, ScriptError> {
        if self.lesson.title.is_empty() {
            return Err(at(1)("a lesson begins with its title, such as: # Why vote once?".into()));
        }
        let mut script = String::new();
        for (run, [commands, options]) in self.lesson.runs.iter_mut().zip(&self.lines) {
            if run.stops.is_empty() {
                let reason = "a run needs a stop: a heading with ##, and a ```run block below it";
                return Err(at(self.switch_line.max(1))(reason.into()));
            }
            if !commands.is_empty() || self.switch_line == 0 {
                // The wait makes a reader's next command newer than the last stop.
                script = commands.join("\n") + "\nwait 10 us";
            }
            let steps = Script::parse(&script)?.steps.into_iter();
            run.commands = steps.filter_map(|it| it.command).collect::<Vec<Command>>();
            (run.script, run.options) = (script.clone(), ScriptFile::parse(&options.join("\n"))?);
        }
        let Self { mut lesson, figures, switch_line, paragraphs, .. } = self;
        let after_goals = paragraphs.into_iter().filter(|it| lesson.follows_goal(it.0));
        let after_goals: Vec<_> = after_goals.map(|it| (it.1, it.2)).collect();
        lesson.left_out.extend(after_goals);
        if switch_line > 0 && lesson.switch.is_none() {
            return Err(at(switch_line)("name the switch, such as: rule Vote once".into()));
        }
        let mut options = Vec::new();
        for (index, run) in lesson.runs.iter().enumerate() {
            options.push(lesson.options(index, 0)?);
            check_run(run, &options[index])?;
        }
        if lesson.lacks_rule(&options[0]) {
            return Err(at(switch_line)("a rule needs an option that switches it off".into()));
        }
        if let [first, second] = &lesson.runs[..]
            && switch_line > 0
            && first.script == second.script
            && options[0] == options[1]
        {
            return Err(at(switch_line)("a choice needs an option, or commands of its own".into()));
        }
        for (section, line, name) in figures {
            let Section { run, stop, .. } = lesson.sections[section];
            known(&lesson.runs[run].stops, stop).figure(&name).map_err(at(line))?;
        }
        let first = lesson.sections[0].body.get(..1).unwrap_or_default();
        lesson.about = Prose::caption(first).trim().replace("**", "");
        // An article's reader has that paragraph on screen already.
        let about = if lesson.style == Style::Article { "" } else { &lesson.about };
        for section in &mut lesson.sections {
            let (run, options) = (&mut lesson.runs[section.run], &options[section.run]);
            complete(section, run, about, options, lesson.is_homework)?;
        }
        Ok(lesson)
    }
}

/// As in a script. A wrapped line of a question can begin with `#2`, though.
fn is_comment(line: &str) -> bool {
    line.starts_with("//")
        || line.strip_prefix('#').is_some_and(|it| !it.starts_with(|it: char| it.is_ascii_digit()))
}

fn choose<T: Copy>(name: &str, all: &[(&str, T)]) -> Result<T, String> {
    all.iter().find(|it| it.0 == name).map(|it| it.1).ok_or_else(|| {
        let names: Vec<_> = all.iter().map(|it| it.0).collect();
        format!("\"{name}\" must be one of: {}", names.join(", "))
    })
}

fn picture(name: &str) -> Result<Option<Subject>, String> {
    let (first, second) = (PhasePlan::PARENT, PhasePlan::CHILD);
    let all = [
        ("plain", Some(Subject::Load)),
        ("log", Some(Subject::Log(first))),
        ("logs", Some(Subject::Logs(first, second))),
        ("majority", Some(Subject::Majority)),
        ("voters", Some(Subject::Voters(first))),
        ("ranges", Some(Subject::Ranges(first, second))),
        ("routes", Some(Subject::Routes(ClientId(1)))),
        ("same", None),
    ];
    choose(name, &all)
}
