//! Prints the events of a run as they happen, and compares them with those of a trace.

use std::cell::RefCell;
use std::fs::File;
use std::io::{BufRead, BufReader, BufWriter, Read, Write};
use std::path::Path;
use std::rc::Rc;

use shardscope_sim::{Command, Event, Happening, Simulation};

use super::ReplayArgs;
use super::named_operations::{NamedOperations, describe};

/// How many events are kept to show where a run differs.
const RECENT_MAX: usize = 20;
/// No event of a trace is this long.
const EVENT_BYTES_MAX: u64 = 16 << 20;
/// How many characters of a trace a message quotes.
const EXCERPT_MAX: usize = 1_000;

pub(super) struct Printer {
    /// The number of the last event.
    pub(super) seen: u64,
    /// The first events since the caller has emptied this list.
    pub(super) recent: Vec<Event>,
    nodes: u16,
    pub(super) named: NamedOperations,
    prints_events: bool,
    prints_all: bool,
    /// The first error in reading or writing a trace.
    pub(super) failure: Option<String>,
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
            event if event.starts_with("{\"seq\"") && rest.limit() > 0 => {
                return Ok(Some(event.into()));
            }
            _ => return Err("the file for --compare is not a trace: write one with --keep".into()),
        }
    }
}

fn excerpt(line: &str) -> String {
    let end = line.char_indices().nth(EXCERPT_MAX);
    end.map_or_else(|| line.into(), |(end, _)| format!("{}…", &line[..end]))
}

impl Printer {
    /// Creates a printer that follows `simulation` from its start.
    pub(super) fn attach(
        args: &ReplayArgs,
        simulation: &mut Simulation,
    ) -> Result<Rc<RefCell<Self>>, String> {
        let keep = args.keep.as_deref();
        let keep = keep.map(|path| File::create(path).map_err(io_error("write", path)));
        let compare = args.compare.as_deref();
        let compare = compare.map(|path| File::open(path).map_err(io_error("read", path)));
        let printer = Rc::new(RefCell::new(Self {
            seen: 0,
            recent: Vec::new(),
            nodes: simulation.options().nodes,
            named: NamedOperations::default(),
            prints_events: args.prints_events(),
            prints_all: args.all,
            failure: None,
            keep: keep.transpose()?.map(BufWriter::new),
            compare: compare.transpose()?.map(BufReader::new),
            difference: None,
        }));
        let listener = Rc::clone(&printer);
        simulation.set_listener(Rc::new(move |happening| listener.borrow_mut().note(&happening)));
        Ok(printer)
    }

    /// Writes an event to the file of `--keep`, and compares it with the one of `--compare`.
    fn keep_and_compare(&mut self, event: &Event) -> Result<(), String> {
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

    /// Finishes both files. Returns the first difference to the trace.
    pub(super) fn finish(&mut self) -> Result<Option<String>, String> {
        self.failure.take().map_or(Ok(()), Err)?;
        if let Some(keep) = &mut self.keep {
            keep.flush().map_err(|e| e.to_string())?;
        }
        if self.difference.is_some() {
            return Ok(self.difference.take());
        }
        let left = self.compare.as_mut().map(next_event).transpose()?.flatten();
        Ok(left.map(|line| {
            format!("the run differs: it ends before this event of the trace\n  {}", excerpt(&line))
        }))
    }

    fn note(&mut self, happening: &Happening<'_>) {
        match *happening {
            Happening::Command(time, Command::Title { text } | Command::Say { text })
                if self.prints_events =>
            {
                let text = text.replace("**", "").replace('\n', " ");
                println!("{:>8} {time} │{} │ “{text}”", "", "  ".repeat(self.nodes.into()));
            }
            Happening::Command(time, command) => self.named.note_command(time, command),
            Happening::Event(event) => {
                self.seen = event.seq;
                if self.failure.is_none() {
                    self.failure = self.keep_and_compare(event).err();
                }
                let is_listed = self.named.note(event) || event.kind.is_major();
                if self.prints_events && (self.prints_all || is_listed) {
                    println!("{}", self.format(event));
                }
                if self.recent.len() < RECENT_MAX {
                    self.recent.push(event.clone());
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
