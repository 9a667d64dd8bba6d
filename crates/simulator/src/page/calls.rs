//! Answers the calls that the page's worker makes to its engine. They are the calls of all hosts
//! (`shardscope_engine::calls`), and a few that replace keyframes.
//!
//! The page seeks back by itself, using the film of the run. So there are no keyframes, and each response includes the
//! newly recorded part of the film.

use std::time::{Duration, Instant};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use shardscope_engine::calls::prelude::*;
use shardscope_engine::moment::Moment;
use shardscope_engine::replay::Question;
use shardscope_engine::script::{CommandReference, Script};
use shardscope_engine::session;
use shardscope_runtime::runtime::Time;

use super::{film_page, opening_before};
use crate::cluster::commands;
use crate::run::Run;
use crate::run::options::{Options, application};
use crate::system::catch_panic;

type Session = session::Session<Run>;
type Recording = shardscope_engine::cluster::Recording<Options>;
type ReplayPlan = shardscope_engine::replay::ReplayPlan<Options>;
type ScriptFile = shardscope_engine::script::ScriptFile<Options>;

/// How far the initial timeline extends past the failure, so that it includes the failure.
const AFTER_FAILURE: Duration = Duration::from_millis(1);
/// How long after the end of all faults the page opens if the run does not fail. The clients write again by then.
const CALM: Duration = Duration::from_millis(500);

/// How to start a run, as the page asks for it.
#[derive(Deserialize)]
pub(super) struct StartOptions {
    seed: String,
}

/// The run that the page shows, with its branches.
pub(super) struct Player {
    /// The options of the run with which the page opened.
    first: Options,
    /// The page first advances to the first target, and then opens at the second.
    opening: [SeekTarget; 2],
    session: Session,
    /// The number of the film. Each new run gets a new number.
    film: u64,
    /// All parts of the film, for a file.
    parts: Vec<String>,
}

/// The answer to a call, as JSON.
type Answer = Result<Value, CallError>;
type Arguments = std::vec::IntoIter<Value>;

/// Declares the two functions that answer calls by their names. Both return `None` for other names.
macro_rules! dispatch {
    (
        with_run { $($(#[$_doc:meta])* fn $method:ident(&mut $self:ident $(, $parameter:ident: $of:ty)*) -> $result:ty $code:block)* }
        without_run { $($(#[$_about:meta])* fn $function:ident($($argument:ident: $type:ty),*) -> $answer:ty $body:block)* }
    ) => {
        #[allow(non_snake_case, reason = "the names are those of JavaScript")]
        impl Player {
            $(fn $method(&mut $self $(, $parameter: $of)*) -> Answer {
                write::<$result>(&$code)
            })*

            fn answer_with_run(&mut self, name: &str, arguments: Vec<Value>) -> Option<Answer> {
                let call: fn(&mut Self, &mut Arguments) -> Answer = match name {
                    $(stringify!($method) => |player, _arguments| player.$method($(read::<$of>(_arguments)?),*),)*
                    _ => return None,
                };
                Some(call(self, &mut arguments.into_iter()))
            }
        }

        #[allow(non_snake_case, reason = "the names are those of JavaScript")]
        pub(super) fn answer_without_run(name: &str, arguments: Vec<Value>) -> Option<Answer> {
            let call: fn(&mut Arguments) -> Answer = match name {
                $(stringify!($function) => |_arguments| {
                    $(let $argument: $type = read(_arguments)?;)*
                    write::<$answer>(&$body)
                },)*
                _ => return None,
            };
            Some(call(&mut arguments.into_iter()))
        }
    };
}

fn read<T: DeserializeOwned>(arguments: &mut Arguments) -> Result<T, String> {
    serde_json::from_value(arguments.next().unwrap_or_default())
        .map_err(|e| format!("invalid argument: {e}"))
}

fn write<T: Serialize>(answer: &T) -> Answer {
    Ok(serde_json::to_value(answer)?)
}

/// Splits a call into its name and its arguments.
pub(super) fn parse(call: &str) -> Option<(String, Vec<Value>)> {
    let mut call: Vec<Value> = serde_json::from_str(call).ok()?;
    let name = call.first()?.as_str()?.to_owned();
    Some((name, call.split_off(1)))
}

/// Serializes a response for the page.
pub(super) fn written(answer: Answer, film: &str) -> String {
    match answer {
        Ok(value) if film.is_empty() => format!("{{\"value\":{value}}}"),
        Ok(value) => format!("{{\"value\":{value},\"film\":{film}}}"),
        Err(error) => json!({ "error": error.to_string() }).to_string(),
    }
}

shardscope_engine::declare_calls! {
    dispatch;

    with_run {
        /// The target to which the page first advances, and the one at which it opens.
        fn opening(&mut self) -> [SeekTarget; 2] {
            self.opening
        }

        /// Goes back to the start of a branch.
        fn rerun(&mut self, branch: u32) -> () {
            self.session.rerun(branch)?;
            self.begin_film();
        }

        /// The moment before the last command, seen from the moment of the film that the page shows.
        fn lastCommandBefore(&mut self, moment: Moment) -> Option<SeekTarget> {
            self.session.last_command_before(moment)
        }

        /// Compares the branch that the page shows with another one.
        fn compareBranches(&mut self, branch: u32, with: u32) -> Comparison {
            self.session.compare_branches(branch, with)?
        }

        /// The run so far as a standalone page.
        fn page(&mut self) -> String {
            let title = format!("Seed {}", self.simulation().options().seed());
            film_page(&title, &self.parts, self.simulation().log().time())
        }
    }

    without_run {
        /// The versions of this crate and of OpenRaft.
        fn versions() -> Value {
            json!({ "shardscope": env!("CARGO_PKG_VERSION"), "engine": "", "openraft": application().setup().version })
        }

        /// The commands that work with this application.
        fn commands() -> Vec<&str> {
            commands::names(&application().setup())
        }

        /// An example of each of these commands.
        fn commandReference() -> Vec<Value> {
            let names = commands::names(&application().setup());
            let known = |line: &&CommandReference| {
                names.contains(&line.example.split(' ').next().unwrap_or_default())
            };
            let lines = Script::reference().iter().filter(known).map(|line| {
                let own = |text: &str| text.replace("shard_a", "group");
                json!({ "topic": line.topic, "example": own(line.example), "does": own(line.does) })
            });
            lines.collect()
        }

        /// An application has no built-in scenarios.
        fn scenarios() -> Vec<Value> {
            Vec::new()
        }

        /// The plan of a recording, and the experiments that fit it.
        fn readRecording(recording: String) -> Value {
            let plan = ReplayPlan::from_run(at_end(&recording)?.run().simulation());
            let experiments = plan.experiments();
            json!({ "recording": recording, "plan": plan.to_text(), "experiments": experiments, "branch": 0 })
        }

        /// Runs a recording up to a moment, and the rest of a plan from there with another seed.
        fn outcomeFrom(recording: String, plan: String, from: SeekTarget, seedOffset: u32) -> ReplayOutcome {
            let mut run = Session::open(&Recording::from_text(&recording)?)?;
            run.advance(from, StopConditions::default(), || true)?;
            run.replay_from_here(&ReplayPlan::from_text(&plan)?, seedOffset.into())?
        }

        /// Starts the search for the moment at which the outcome of a recording was decided.
        fn startDecisionSearchIn(recording: String, question: Question) -> Option<DecisionSearchView> {
            DecisionSearchView::start(question, at_end(&recording)?.run().simulation())
        }
    }
}

/// The run of a recording at its end.
fn at_end(recording: &str) -> Result<Session, Error> {
    let recording = Recording::from_text(recording)?;
    let mut session = Session::open(&recording)?;
    session.advance(recording.end_target(), StopConditions::default(), || true)?;
    Ok(session)
}

impl Player {
    /// Creates a player whose run is at its start.
    pub(super) fn new(first: Options, failed: Option<Time>) -> Self {
        let session = Session::new(&first).expect("the test has run it");
        let opening = match failed {
            Some(time) => [time + AFTER_FAILURE, opening_before(time)],
            None => [Time::ZERO + first.plan().end() + CALM; 2],
        };
        let opening = opening.map(|time| SeekTarget::Time(time.as_nanos()));
        Self { first, opening, session, film: 1, parts: Vec::new() }
    }

    /// Answers a call.
    pub(super) fn answer(&mut self, call: &str) -> String {
        let Some((name, arguments)) = parse(call) else {
            return written(Err("a call is a list that begins with its name".into()), "");
        };
        let answer = match catch_panic(|| self.answer_with_run(&name, arguments)) {
            Ok(Some(answer)) => answer,
            Ok(None) => Err(format!("your own application has no {name} here").into()),
            Err(text) => Err(format!("the simulator panicked: {text}").into()),
        };
        let part = self.simulation().take_film();
        let branch = self.session.tree().current().id;
        let film = format!("{{\"id\":{},\"branch\":{branch},\"part\":{part}}}", self.film);
        self.parts.push(part);
        written(answer, &film)
    }

    fn begin_film(&mut self) {
        self.film += 1;
        self.parts.clear();
    }
}

impl Host for Player {
    type Options = Options;
    type StartOptions = StartOptions;

    fn session(&self) -> &Session {
        &self.session
    }

    fn session_mut(&mut self) -> &mut Session {
        &mut self.session
    }

    /// The first seed keeps the faults with which the page was opened.
    fn options_of(&self, start: StartOptions) -> Result<Options, CallError> {
        let seed = read_seed(&start.seed)?;
        Ok(if seed == self.first.seed { self.first.clone() } else { Options::new(seed, None) })
    }

    fn timer(limit_ms: f64) -> impl FnMut() -> bool + 'static {
        let started = Instant::now();
        move || started.elapsed().as_secs_f64() * 1e3 < limit_ms
    }

    fn replace(&mut self, session: Session) {
        self.session = session;
        self.begin_film();
    }
}
