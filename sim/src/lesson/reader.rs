//! Builds a [`Lesson`] from the blocks of its file, and names the line of each mistake.

use super::facts::{Known, names_in};
use super::file::{Block, blocks};
use super::task::{Item, Lines, at, put_line, split_word};
use super::{
    Claim, Cue, Goal, Lesson, LessonRun, Prose, Question, Section, Stop, Style, Switch, Words,
};
use crate::command::Command;
use crate::error::ScriptError;
use crate::options::Options;
use crate::phase::PhasePlan;
use crate::script::{Script, ScriptFile};
use crate::stage::Subject;
use shardscope_core::id::ClientId;

/// The parts of the stage that `hide` can name.
const PARTS: [&str; 5] = ["roles", "log", "terms", "variables", "fields"];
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
    /// The lines that would give a solution away.
    secret_lines: Vec<u32>,
}

impl Lesson {
    /// Reads the text of a lesson's file.
    ///
    /// # Errors
    /// [`ScriptError`] names a line with a mistake and says how to correct it.
    pub fn parse(text: &str) -> Result<Self, ScriptError> {
        let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n");
        let mut reader = Reader::default();
        reader.start_run();
        reader.start_section(Vec::new());
        let mut notes = Vec::new();
        let blocks = blocks(&text)?;
        let starts: Vec<u32> = blocks.iter().map(|it| it.0).collect();
        for (line, block) in blocks {
            match block {
                Block::Note(place) => notes.push(place),
                Block::Prose(prose, figures) => {
                    reader.add_prose(prose, figures).map_err(at(line))?;
                    if reader.run().goal.is_some() && reader.section().heading.is_empty() {
                        let next = starts.iter().copied().find(|it| *it > line);
                        reader
                            .secret_lines
                            .extend(line..next.unwrap_or(text.lines().count() as u32 + 1));
                    }
                }
                Block::Fenced(info, lines) => reader.add_block(line, &info, &lines)?,
            }
        }
        reader.lesson.shared_text = match reader.lesson.is_homework {
            true => without_secrets(&text, &notes, &reader.secret_lines),
            false => text,
        };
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

    fn add_prose(&mut self, prose: Prose, figures: Vec<(u32, String)>) -> Result<(), String> {
        match prose {
            Prose::Element { tag: "h1", .. } if !self.lesson.title.is_empty() => {
                return Err("a lesson has one title; begin the heading of a stop with ##".into());
            }
            Prose::Element { tag: "h1", children, .. } => {
                self.lesson.title = Prose::caption(&children).replace("**", "");
            }
            Prose::Element { tag: "h2", children, .. } => self.start_section(children),
            prose => {
                self.pass_task();
                self.section().body.push(prose);
            }
        }
        let section = self.lesson.sections.len() - 1;
        self.figures.extend(figures.into_iter().map(|(line, name)| (section, line, name)));
        Ok(())
    }

    fn add_block(&mut self, line: u32, info: &str, text: &str) -> Result<(), ScriptError> {
        let (kind, id) = split_word(info);
        let lines = (line + 1..).zip(text.lines().map(str::trim)).filter(|it| !it.1.is_empty());
        let lines: Vec<_> = lines.collect();
        let mut stop = Stop { id: id.into(), line, ..Stop::default() };
        match kind {
            "ask" | "goal" => return self.add_task(kind, line, id, &lines),
            "solution" => {
                self.secret_lines.extend(line..=line + 1 + text.lines().count() as u32);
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
        for (line, text) in lines {
            self.add_line(kind, line, text, &mut stop).map_err(at(line))?;
        }
        if kind == "run" {
            stop.words = Words::Own { text: String::new(), details: String::new() };
            self.add_stop(stop, line + 1 + text.lines().count() as u32).map_err(at(line))?;
            (self.section().stop, self.section().is_stop) =
                (Some(self.run().stops.len() - 1), true);
        }
        Ok(())
    }

    /// `stop` is that of a run block.
    fn add_line(
        &mut self,
        kind: &str,
        line: u32,
        text: &str,
        stop: &mut Stop,
    ) -> Result<(), String> {
        let (word, rest) = split_word(text);
        let name = rest.split('#').next().unwrap_or_default().trim().to_lowercase();
        let (lesson, word) = (&mut self.lesson, word.to_lowercase());
        match (kind, &*word) {
            ("setup", "paper") => lesson.paper = rest.into(),
            ("setup", "checks") => lesson.properties = rest.into(),
            ("setup", "violates") => lesson.violates = rest.into(),
            ("setup", "cluster") => {
                self.run().is_large = choose(&name, &[("small", false), ("large", true)])?;
            }
            ("setup", "homework") => lesson.is_homework = true,
            ("setup", "given") if name == "random" => self.run().has_random_logs = true,
            ("setup", "style") => {
                use Style::{Article, Classroom, Story};
                let styles = [("article", Article), ("story", Story), ("classroom", Classroom)];
                lesson.style = choose(&name, &styles)?;
            }
            ("setup", "hide") => {
                for part in name.split([',', ' ']).filter(|it| !it.is_empty()) {
                    lesson.hidden.push(choose(part, &PARTS.map(|it| (it, it)))?.into());
                }
            }
            ("switch", "rule" | "choice") if !rest.is_empty() => {
                let label = rest.trim_matches(['"', '“', '”']).into();
                lesson.switch = Some(Switch { label, is_rule: word == "rule" });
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
                let named = serde_json::from_value(name.into());
                stop.deviation = Some(named.map_err(|it| it.to_string().replace('`', "\""))?);
            }
            ("run", "measure") => {
                self.add_stop(Stop { id: name, line, ..Stop::default() }, line)?;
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
            _ => self.add_commands(line, text)?,
        }
        Ok(())
    }

    fn put(&mut self, part: usize, line: u32, text: &str) {
        let lines = &mut self.lines.last_mut().expect("each run has them")[part];
        lines.resize(line as usize - 1, String::new());
        lines.push(text.into());
    }

    fn add_commands(&mut self, line: u32, text: &str) -> Result<(), String> {
        let script = Script::parse(text).map_err(|it| it.reason)?;
        let Some(first) = script.steps.first() else { return Ok(()) };
        // The stop before needs a moment of its own, at which this command has not happened yet.
        let is_at_once = first.after_ns == 0 && first.at_ns.is_none() && first.when.is_none();
        let is_after_stop =
            self.lines[self.lines.len() - 1][0].last().is_some_and(|it| it == "mark");
        let delay = if is_at_once && is_after_stop { "after 10 us " } else { "" };
        self.commands += script.steps.iter().filter(|it| it.command.is_some()).count();
        self.put(0, line, &format!("{delay}{text}"));
        Ok(())
    }

    /// A stop without a cue comes after its commands, and gets a mark on `last_line`.
    fn add_stop(&mut self, mut stop: Stop, last_line: u32) -> Result<(), String> {
        if stop.id.is_empty() {
            stop.id = format!("stop-{}", self.run().stops.len() + 1);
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
            let question = Question::parse(line, id, lines)?;
            self.secret_lines.extend(question.answers.iter().flat_map(|it| &it.reason_lines));
            self.section().question = Some(question);
            return Ok(());
        }
        let is_free = self.switch_line == 0 && self.run().goal.is_none();
        if !is_free || self.run().stops.last().is_some_and(|it| it.cues != [Cue::Mark]) {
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
        let Self { mut lesson, figures, switch_line, .. } = self;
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
            if let Some(question) =
                section.question.as_ref().filter(|it| it.takes_several && !lesson.is_homework)
            {
                return Err(at(question.line)("only homework takes several answers".into()));
            }
            let options = &options[section.run];
            complete(section, &mut lesson.runs[section.run].stops, about, options)?;
        }
        Ok(lesson)
    }
}

/// Checks the nodes and the claims in the commands and the goal of a run.
fn check_run(run: &LessonRun, options: &Options) -> Result<(), ScriptError> {
    Script::parse(&run.script)?.check(options)?;
    if run.has_random_logs
        && (options.voters < 3 || options.initial_shards > 1 || !options.given.is_empty())
    {
        let reason =
            "random logs need one shard with at least three voters, and no other given line";
        return Err(at(run.stops[0].line)(reason.into()));
    }
    let Some(Goal { items, dead_ends, solution, .. }) = &run.goal else { return Ok(()) };
    let stops = Known { stops: &run.stops, facts: &[] };
    for item in items.iter().chain(dead_ends) {
        Claim::parse(&item.claim, options, stops).map_err(at(item.line))?;
    }
    Script::parse(solution)?.check(options)
}

/// A text without its notes and these lines. No gap shows where they were.
fn without_secrets(text: &str, notes: &[std::ops::Range<usize>], lines: &[u32]) -> String {
    let mut line = 1;
    let is_kept = |&(place, character): &(usize, char)| {
        let is_secret = lines.contains(&line) || notes.iter().any(|it| it.contains(&place));
        line += u32::from(character == '\n');
        !is_secret
    };
    text.char_indices().filter(is_kept).map(|it| it.1).collect()
}

/// Gives a section's words to its stop, and checks its question.
fn complete(
    section: &mut Section,
    stops: &mut [Stop],
    about: &str,
    options: &Options,
) -> Result<(), ScriptError> {
    let Some(index) = section.stop else { return Ok(()) };
    if section.is_stop {
        let details = Prose::caption(&section.body);
        let details = if details.is_empty() { about } else { details.trim() }.into();
        stops[index].words = Words::Own { text: Prose::caption(&section.heading), details };
    }
    let Some(Question { line, text, decided_at, script, answers, .. }) = &mut section.question
    else {
        return Ok(());
    };
    let deciding = match decided_at.as_str() {
        "" if script.is_empty() => Some((index + 1).min(stops.len() - 1)),
        "" => Some(index),
        id => (index..stops.len()).find(|at| stops[*at].id == id),
    };
    let missing = || at(*line)(format!("no stop \"{decided_at}\" follows in this run"));
    let deciding = deciding.ok_or_else(missing)?;
    Script::parse(script)?.check(options)?;
    decided_at.clone_from(&stops[deciding].id);
    let check_figures = |text: &str, stop| {
        names_in(text).try_for_each(|name| known(stops, Some(stop)).figure(name).map(drop))
    };
    check_figures(text, index).map_err(at(*line))?;
    for Item { line, text, claim, reason, .. } in answers {
        let claimed = Claim::parse(claim, options, known(stops, Some(deciding)));
        claimed
            .and(check_figures(text, index))
            .and(check_figures(reason, deciding))
            .map_err(at(*line))?;
    }
    Ok(())
}

fn known(stops: &[Stop], last: Option<usize>) -> Known<'_> {
    Known { stops: &stops[..last.map_or(0, |it| it + 1)], facts: &[] }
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
        ("voters", Some(Subject::Voters(first))),
        ("ranges", Some(Subject::Ranges(first, second))),
        ("routes", Some(Subject::Routes(ClientId(1), 1))),
        ("same", None),
    ];
    choose(name, &all)
}
