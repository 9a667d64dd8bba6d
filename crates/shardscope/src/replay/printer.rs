//! Prints the events of a run while it is repeated, and compares them with those of a trace.

use std::fs::File;
use std::io::{BufRead, BufReader, BufWriter, Read, Write};
use std::path::Path;

use shardscope_sim::{
    Checkpoint, Command, Event, Moment, Recording, Run, SeekTarget, StopConditions, Time,
    TimedCommand,
};

use super::ReplayArgs;
use super::named_operations::{NamedOperations, describe};

/// How many timers fire between two reads of the trace, which keeps only the newest events.
const POLL_INTERVAL: u64 = 64;
/// No event of a trace is this long.
const EVENT_BYTES_MAX: u64 = 16 << 20;
/// How many characters of a trace a message quotes.
const EXCERPT_MAX: usize = 1_000;

pub(super) struct Printer<'a> {
    /// The number of the last printed event.
    pub(super) seen: u64,
    /// How many commands were searched for captions.
    commands: usize,
    nodes: u16,
    pub(super) named: NamedOperations,
    args: &'a ReplayArgs,
    keep: Option<BufWriter<File>>,
    compare: Option<BufReader<File>>,
    /// The first event that differs from the file given with `--compare`.
    pub(super) difference: Option<String>,
}

fn io_error<'a>(verb: &'a str, path: &'a Path) -> impl Fn(std::io::Error) -> String + 'a {
    move |e| format!("cannot {verb} {}: {e}", path.display())
}

/// The next line of a trace that is not blank, without the spaces that an editor may have added.
fn next_event(trace: &mut BufReader<File>) -> Result<Option<String>, String> {
    let (mut rest, mut line) = (trace.take(EVENT_BYTES_MAX), String::new());
    loop {
        line.clear();
        let length =
            rest.read_line(&mut line).map_err(|e| format!("cannot read the trace: {e}"))?;
        match line.trim_start_matches('\u{feff}').trim() {
            "" if length == 0 && rest.limit() > 0 => return Ok(None),
            "" if rest.limit() > 0 => {}
            event if event.starts_with('{') && rest.limit() > 0 => return Ok(Some(event.into())),
            _ => return Err("the file for --compare is not a trace: write one with --keep".into()),
        }
    }
}

fn excerpt(line: &str) -> String {
    let end = line.char_indices().nth(EXCERPT_MAX);
    end.map_or_else(|| line.into(), |(end, _)| format!("{}…", &line[..end]))
}

impl<'a> Printer<'a> {
    pub(super) fn new(args: &'a ReplayArgs, recording: &Recording) -> Result<Self, String> {
        let keep = args.keep.as_deref();
        let keep = keep.map(|path| File::create(path).map_err(io_error("write", path)));
        let compare = args.compare.as_deref();
        let compare = compare.map(|path| File::open(path).map_err(io_error("read", path)));
        Ok(Self {
            seen: 0,
            commands: 0,
            nodes: recording.options.nodes,
            named: NamedOperations::of(recording),
            args,
            keep: keep.transpose()?.map(BufWriter::new),
            compare: compare.transpose()?.map(BufReader::new),
            difference: None,
        })
    }

    /// Writes an event to the file of `--keep`, and compares it with the one of `--compare`.
    pub(super) fn keep_and_compare(&mut self, event: &Event) -> Result<(), String> {
        if self.keep.is_none() && self.compare.is_none() {
            return Ok(());
        }
        let line = serde_json::to_string(event).map_err(|e| e.to_string())?;
        if let Some(keep) = &mut self.keep {
            writeln!(keep, "{line}").map_err(|e| e.to_string())?;
        }
        let Some(compare) = &mut self.compare else {
            return Ok(());
        };
        let kept = next_event(compare)?;
        if kept.as_ref() == Some(&line) || self.difference.is_some() {
            return Ok(());
        }
        let was = kept.map_or_else(|| "missing: the trace ends here".into(), |it| excerpt(&it));
        self.difference = Some(format!(
            "the run differs: event {} is the first that differs\n  trace:    {was}\n  this run: {line}\n            {}",
            event.seq, event.kind
        ));
        Ok(())
    }

    /// Finishes both files. Returns the first event that is missing from this run.
    pub(super) fn finish(&mut self) -> Result<Option<String>, String> {
        if let Some(keep) = &mut self.keep {
            keep.flush().map_err(|e| e.to_string())?;
        }
        let left = self.compare.as_mut().map(next_event).transpose()?.flatten();
        Ok(left.map(|line| {
            format!("the run differs: it ends before this event of the trace\n  {}", excerpt(&line))
        }))
    }

    /// Runs to `checkpoint` and prints the events. Returns the first ones.
    pub(super) fn follow(
        &mut self,
        replay: &mut Run,
        last: Option<Checkpoint>,
        checkpoint: &Checkpoint,
        recording: &Recording,
    ) -> Result<Vec<Event>, String> {
        let mut first = Vec::new();
        let mut fired = last.map_or(0, |last| last.fired);
        // A run that differs may need much longer for as many timers.
        while fired < checkpoint.fired
            && replay.simulation().time().as_nanos() <= checkpoint.time_ns
        {
            fired = (fired + POLL_INTERVAL).min(checkpoint.fired);
            self.print_captions(replay, fired, recording, &mut first)?;
            self.advance(replay, SeekTarget::Timers(fired), &mut first)?;
        }
        if *checkpoint == recording.end {
            self.print_captions(replay, u64::MAX, recording, &mut first)?;
            self.advance(replay, recording.end_target(), &mut first)?;
        }
        Ok(first)
    }

    /// Prints the title and the captions up to a number of fired timers, each after the events before it.
    fn print_captions(
        &mut self,
        replay: &mut Run,
        fired: u64,
        recording: &Recording,
        first: &mut Vec<Event>,
    ) -> Result<(), String> {
        let is_due = |timed: &&TimedCommand| timed.fired <= fired;
        while let Some(timed) = recording.commands.get(self.commands).filter(is_due) {
            if let Command::Title { text } | Command::Say { text } = &timed.command {
                let &TimedCommand { fired, time_ns, .. } = timed;
                let at = Moment { fired, time_ns, commands: self.commands, ..Moment::default() };
                self.advance(replay, SeekTarget::Moment(at), first)?;
                if self.args.prints_events() {
                    let (time, text) =
                        (Time::from_nanos(time_ns), text.replace("**", "").replace('\n', " "));
                    println!("{:>8} {time} │{} │ “{text}”", "", "  ".repeat(self.nodes.into()));
                }
            }
            self.commands += 1;
        }
        Ok(())
    }

    fn advance(
        &mut self,
        replay: &mut Run,
        to: SeekTarget,
        first: &mut Vec<Event>,
    ) -> Result<(), String> {
        replay.advance(to, StopConditions::default(), || true).map_err(|e| e.to_string())?;
        self.print_events(replay, first)
    }

    fn print_events(&mut self, replay: &Run, first: &mut Vec<Event>) -> Result<(), String> {
        loop {
            let events = replay.simulation().events_since(self.seen);
            let Some(newest) = events.last() else {
                return Ok(());
            };
            self.seen = newest.seq;
            for event in events {
                self.keep_and_compare(&event)?;
                let is_listed = self.named.note(&event) || event.kind.is_major();
                if self.args.prints_events() && (self.args.all || is_listed) {
                    println!("{}", self.format(&event));
                }
                if first.len() < 64 {
                    first.push(event);
                }
            }
        }
    }

    /// Formats an event: its number, its time, a column for each node, and its text.
    fn format(&self, event: &Event) -> String {
        let here = event.kind.node().map(|n| n.0);
        let columns = (1..=self.nodes).map(|n| if here == Some(n) { " ●" } else { " ·" });
        let columns: String = columns.collect();
        format!("{:>8} {} │{columns} │ {}", event.seq, event.time, describe(&event.kind))
    }
}
