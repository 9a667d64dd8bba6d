//! Writes the commands of a run as a readable, editable script.

use std::fmt::Write as _;

use super::{MessageMatcher, quoted_text, syntax};
use crate::cluster::TimedCommand;
use crate::command::Command;
use shardscope_runtime::order::Order;

/// Readable scripts round times up to a millisecond. Rounding down could put a command before something that it needs,
/// such as the end of a phase.
const ROUNDED_TO_NS: u64 = 1_000_000;

/// The lines of a script, each with its exact time.
#[derive(Default)]
pub(crate) struct ScriptWriter {
    lines: Vec<(u64, String)>,
    /// The last phase that was started.
    phase: u8,
    /// Whether a split or a move may have completed a phase. The number of the next one is unknown then.
    may_skip_phases: bool,
    /// Whether the script must reproduce the run exactly. Otherwise it favours readability.
    is_exact: bool,
}

impl ScriptWriter {
    /// Writes a script that gives exactly the same run.
    pub(crate) fn exact() -> Self {
        Self { is_exact: true, ..Self::default() }
    }

    /// Adds a command. `message` describes the message that it is about.
    pub(crate) fn add(&mut self, timed: &TimedCommand, message: Option<MessageMatcher>) {
        let TimedCommand { time_ns, command, .. } = timed;
        self.may_skip_phases |= matches!(command, Command::Split { .. } | Command::Move { .. });
        let mut text = match command {
            Command::NextPhase | Command::Phase { .. }
                if !self.is_exact && !self.may_skip_phases =>
            {
                self.phase += 1;
                format!("phase {}", self.phase)
            }
            command => syntax::format(command),
        };
        let mut is_exact = self.is_exact || command.clone().message_mut().is_some();
        if let Some(described) = message.and_then(|message| syntax::with_message(&text, &message)) {
            // A message id is reproducible only if all times are exact.
            (text, is_exact) = (described, false);
        }
        self.lines.push((*time_ns, at(*time_ns, is_exact) + &text));
    }

    /// Adds a line that only waits for this time.
    pub(crate) fn wait_until(&mut self, time_ns: u64) {
        if time_ns > 0 {
            self.lines.push((time_ns, at(time_ns, true) + "wait 0 ms"));
        }
    }

    /// Adds a caption.
    pub(crate) fn say(&mut self, time_ns: u64, caption: &str) {
        let line = format!("{}say {}", at(time_ns, false), quoted_text::quote(caption));
        self.lines.push((time_ns, line));
    }

    /// The script, in the order of its times. `title` is '' if it has none.
    pub(crate) fn finish(mut self, title: &str) -> String {
        // The commands are in order, so only the few captions of a scenario move.
        self.lines.order_by_key(|(time_ns, _)| *time_ns);
        let mut text = String::new();
        if !title.is_empty() {
            writeln!(text, "title {}", quoted_text::quote(title)).expect("text");
        }
        for (_, line) in &self.lines {
            writeln!(text, "{line}").expect("text");
        }
        text
    }
}

/// The beginning of a line that runs at this time, such as `at 2.484 s `. A line without a time runs at once.
fn at(time_ns: u64, is_exact: bool) -> String {
    let ns = if is_exact { time_ns } else { time_ns.next_multiple_of(ROUNDED_TO_NS) };
    match ns {
        0 => String::new(),
        ns if ns < 1_000_000_000 && ns % ROUNDED_TO_NS == 0 => {
            format!("at {} ms ", ns / ROUNDED_TO_NS)
        }
        ns => {
            let fraction = format!("{:09}", ns % 1_000_000_000);
            let fraction = fraction.trim_end_matches('0');
            let point = if fraction.is_empty() { "" } else { "." };
            format!("at {}{point}{fraction} s ", ns / 1_000_000_000)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::at;

    #[test]
    fn times_are_rounded_up_and_short() {
        let cases = [
            (0, false, ""),
            (1, false, "at 1 ms "),
            (850_000_000, false, "at 850 ms "),
            (2_483_053_767, false, "at 2.484 s "),
            (3_000_000_000, false, "at 3 s "),
            (2_483_053_767, true, "at 2.483053767 s "),
        ];
        for (time_ns, is_exact, text) in cases {
            assert_eq!(at(time_ns, is_exact), text);
        }
    }
}
