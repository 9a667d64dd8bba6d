//! A recording: the build, the options and the commands of a run with their times. It replays
//! anywhere.
//!
//! The page shares them as text.

use serde::de::{DeserializeOwned, IgnoredAny};
use serde::{Deserialize, Serialize};
use serde_json::error::Category;

use super::RunOptions;
use crate::command::Command;
use crate::error::Error;
use crate::moment::{Moment, SeekTarget};
use crate::trace::Digest;
use crate::typed_text::{shorten, to_plain};

/// Maximum number of commands in a recording. People and the swarm give far fewer, and a recording of this
/// size still loads at once.
pub(super) const COMMANDS_MAX: usize = 100_000;
/// Maximum number of checkpoints in a recording: enough to locate a difference, few enough for a link.
pub(super) const CHECKPOINTS_MAX: usize = 32;
/// The initial number of timers between two checkpoints. It doubles whenever there are too many checkpoints.
const FIRST_DISTANCE: u64 = 512;
/// Maximum size of a recording's text, in bytes: 16 MiB.
pub(super) const TEXT_MAX: usize = 16 << 20;
/// Maximum length of a run: a hundred days, which no script reaches.
const DAYS_MAX: u64 = 100;
pub(crate) const DURATION_MAX_NS: u64 = DAYS_MAX * 24 * 3_600_000_000_000;

/// A run as data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Recording<O> {
    /// The build that made it, such as `shardscope 0.1.0 (1a2b3c4d), openraft 0.10.0-alpha.37`.
    pub build: String,
    /// The options of the run.
    pub options: O,
    /// The commands, in order.
    pub commands: Vec<TimedCommand>,
    /// Digests at evenly spaced moments of the run.
    #[serde(default)]
    pub checkpoints: Vec<Checkpoint>,
    /// The digest at the end of the recording.
    pub end: Checkpoint,
}

/// The text of a recording. The page's links and files have one more field, which only a `Session` reads.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RecordingText<O> {
    build: String,
    options: O,
    commands: Vec<TimedCommand>,
    #[serde(default)]
    checkpoints: Vec<Checkpoint>,
    end: Checkpoint,
    #[serde(default, rename = "session")]
    _session: IgnoredAny,
}

/// Reads JSON, even if an editor has replaced its quotes and spaces. Intact JSON keeps the typography of its texts.
pub(crate) fn read_json<T: DeserializeOwned>(text: &str) -> serde_json::Result<T> {
    serde_json::from_str(text.trim_start_matches('\u{feff}'))
        .or_else(|_| serde_json::from_str(&to_plain(text)))
}

/// Says what is wrong with a stored text that cannot be parsed.
pub(crate) fn damage(error: &serde_json::Error) -> Error {
    let place = format!("line {}, at character {}", error.line(), error.column());
    Error::Recording(match error.classify() {
        Category::Eof => "its end is missing. Save or copy it again".into(),
        Category::Syntax | Category::Io => format!("it is damaged in {place}"),
        // The syntax is right, so somebody has edited a value, and needs to know what is wrong with it.
        Category::Data => format!("a value is not valid: {}", shorten(&error.to_string())),
    })
}

/// A command and when it was given.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TimedCommand {
    /// How many timers had fired.
    pub fired: u64,
    /// The virtual time.
    pub time_ns: u64,
    /// The command.
    pub command: Command,
}

impl TimedCommand {
    /// Whether it belongs to the same click as the command before it, such as one that moves or removes a wall.
    #[must_use]
    #[doc(hidden)]
    pub fn continues(&self, before: &Self) -> bool {
        use Command::{Heal, HealLink, HealNode, Reconnect, Separate};
        (before.fired, before.time_ns) == (self.fired, self.time_ns)
            && matches!(
                (&before.command, &self.command),
                (Heal | HealNode { .. }, Separate { .. })
                    | (HealLink(_), HealLink(_))
                    | (Reconnect { .. }, Reconnect { .. })
            )
    }
}

/// The digest at a moment of a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Checkpoint {
    /// How many timers had fired.
    pub fired: u64,
    /// The virtual time.
    pub time_ns: u64,
    /// The digest.
    pub digest: Digest,
}

/// The checkpoints of a run so far. They are evenly spaced, and further apart in a longer run.
#[derive(Clone, Debug)]
pub(super) struct Checkpoints {
    distance: u64,
    taken: Vec<Checkpoint>,
}

impl Default for Checkpoints {
    fn default() -> Self {
        Self { distance: FIRST_DISTANCE, taken: Vec::new() }
    }
}

impl Checkpoints {
    /// Whether a checkpoint is due after this many timers.
    pub(super) fn is_due(&self, fired: u64) -> bool {
        fired.is_multiple_of(self.distance)
    }

    pub(super) fn push(&mut self, checkpoint: Checkpoint) {
        self.taken.push(checkpoint);
        if self.taken.len() > CHECKPOINTS_MAX {
            self.distance *= 2;
            let distance = self.distance;
            self.taken.retain(|c| c.fired.is_multiple_of(distance));
        }
    }

    pub(super) fn as_slice(&self) -> &[Checkpoint] {
        &self.taken
    }
}

impl<O: RunOptions> Recording<O> {
    /// The name of this build.
    #[must_use]
    pub fn this_build() -> String {
        O::build()
    }

    /// The digest of the sources of the build that made the recording. It stands in parentheses in that build's name.
    #[must_use]
    pub fn source_digest(&self) -> &str {
        self.build.split(['(', ')']).nth(1).unwrap_or_default()
    }

    /// Whether this build made the recording. A different build may replay it differently.
    #[must_use]
    pub fn is_of_this_build(&self) -> bool {
        self.build == O::build()
    }

    /// The same recording with one more command at its end.
    #[must_use]
    pub fn with_command(mut self, command: Command) -> Self {
        let Checkpoint { fired, time_ns, .. } = self.end;
        self.commands.push(TimedCommand { fired, time_ns, command });
        self
    }

    /// The end of the recording as a target to advance to.
    #[must_use]
    pub fn end_target(&self) -> SeekTarget {
        let Checkpoint { fired, time_ns, .. } = self.end;
        let commands = self.commands.len();
        SeekTarget::Moment(Moment { fired, time_ns, commands, ..Moment::default() })
    }

    /// The recording as text, on one line.
    #[must_use]
    pub fn to_text(&self) -> String {
        serde_json::to_string(self).expect("plain data without maps always has a JSON form")
    }

    /// Reads and checks the text of [`to_text`](Self::to_text).
    ///
    /// # Errors
    /// [`Error::Recording`] says where the text is damaged. [`Error::Version`] means that another
    /// build made the recording and this build cannot read it.
    pub fn from_text(text: &str) -> Result<Self, Error> {
        if text.len() > TEXT_MAX {
            return Err(Error::Recording(format!("it is longer than {TEXT_MAX} bytes")));
        }
        #[derive(Deserialize)]
        struct Build {
            build: String,
        }
        let read = read_json(text).map_err(|damaged| {
            // A recording from another build may use a different format for everything but the build's name.
            match read_json(text) {
                Ok(Build { build }) if build != Self::this_build() => {
                    Error::Version { recorded: shorten(&build), ours: Self::this_build() }
                }
                Err(other) if other.is_data() => Error::Recording(
                    "it is another kind of file. Open one that ShardScope has saved, a script or a lesson".into(),
                ),
                _ => damage(&damaged),
            }
        })?;
        let RecordingText { build, options, commands, checkpoints, end, .. } = read;
        let recording = Self { build, options, commands, checkpoints, end };
        recording.check()?;
        Ok(recording)
    }

    /// Checks the options, the size and the order of the commands.
    ///
    /// # Errors
    /// [`Error::Recording`] or [`Error::Options`] says what is wrong.
    pub fn check(&self) -> Result<(), Error> {
        self.options.validate()?;
        if self.commands.len() > COMMANDS_MAX {
            return Err(Error::Recording(format!("it has more than {COMMANDS_MAX} commands")));
        }
        if self.checkpoints.len() > CHECKPOINTS_MAX {
            return Err(Error::Recording(format!(
                "it has more than {CHECKPOINTS_MAX} checkpoints"
            )));
        }
        if self.end.time_ns > DURATION_MAX_NS {
            return Err(Error::Recording(format!("it lasts for more than {DAYS_MAX} days")));
        }
        let times = self.commands.iter().map(|c| (c.fired, c.time_ns));
        let times: Vec<_> = times.chain([(self.end.fired, self.end.time_ns)]).collect();
        let is_out_of_order = |w: &[(u64, u64)]| w[0].0 > w[1].0 || w[0].1 > w[1].1;
        if let Some(at) = times.windows(2).position(is_out_of_order) {
            let text = format!("the entry after command {} lies before it", at + 1);
            return Err(Error::Recording(text));
        }
        let checkpoints = self.checkpoints.iter().chain([&self.end]).map(|c| (c.fired, c.time_ns));
        if !checkpoints.is_sorted() {
            return Err(Error::Recording("its checkpoints are out of order".into()));
        }
        Ok(())
    }
}
