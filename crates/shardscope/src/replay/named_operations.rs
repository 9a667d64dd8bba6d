//! Finds the events with the results of the operations that commands have asked for, among those of the load.

use std::collections::VecDeque;

use shardscope_sim::{
    Answer, Change, ClientId, Command, Event, EventKind, Operation, Time, WriteAnswer,
};

use super::report::script_line;

/// The client that carries out commands, in their order.
const CLIENT: ClientId = ClientId(1);

#[derive(Default)]
pub(super) struct NamedOperations {
    /// The operations that have not begun, each with the time of its command.
    waiting: VecDeque<(u64, Command)>,
    /// The operation that has begun, until its first result.
    unanswered: Option<(u64, Command)>,
    is_under_way: bool,
    pub(super) results: Vec<Event>,
}

impl NamedOperations {
    pub(super) fn note_command(&mut self, time: Time, command: &Command) {
        if command.operation().is_some() {
            self.waiting.push_back((time.as_nanos(), command.clone()));
        }
    }

    /// The operations that have no result yet, as lines of a script.
    pub(super) fn without_result(&self) -> Vec<String> {
        self.unanswered.iter().chain(&self.waiting).map(script_line).collect()
    }

    /// Returns whether the event is such a result.
    pub(super) fn note(&mut self, event: &Event) -> bool {
        match event.kind {
            EventKind::Invoked { client: CLIENT, key, operation, .. } => {
                let is_it = |(_, command): &mut (u64, Command)| {
                    command.operation() == Some((key, operation))
                };
                self.unanswered = self.waiting.pop_front_if(is_it);
                self.is_under_way = self.unanswered.is_some();
                false
            }
            EventKind::Completed { client: CLIENT, .. }
            | EventKind::Scanned { client: CLIENT, .. }
                if self.is_under_way =>
            {
                self.unanswered = None;
                self.results.push(event.clone());
                true
            }
            _ => false,
        }
    }
}

/// The text of an event, with the values that an operation wrote or read.
pub(super) fn describe(event: &EventKind) -> String {
    let value =
        |value: Option<u64>| value.map_or_else(|| "no value".into(), |it| format!("value {it}"));
    let result = match *event {
        EventKind::Scanned { ref pairs, .. } => {
            pairs.iter().map(|(key, value)| format!(", {key} = {value}")).collect()
        }
        EventKind::Completed { operation, answer: Some(answer), .. } => match (answer, operation) {
            (Answer::Value(found), _) => format!(", {}", value(found)),
            (Answer::Written(WriteAnswer::Unequal { found }), _) => {
                format!(", not written, found {}", value(found))
            }
            (_, Operation::Write(Change::Put { value } | Change::CompareAndSet { value, .. })) => {
                format!(", value {value}")
            }
            _ => String::new(),
        },
        _ => String::new(),
    };
    format!("{event}{result}")
}
