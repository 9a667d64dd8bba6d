//! Finds the events with the results of the operations that commands have asked for, among those of the load.

use std::collections::{BTreeMap, VecDeque};

use shardscope_sim::{
    Answer, Change, ClientId, Command, Event, EventKind, Operation, Time, WriteAnswer,
};

use super::report::script_line;

#[derive(Default)]
pub(super) struct NamedOperations {
    /// The client that the last `client` command has chosen.
    chosen: Option<ClientId>,
    clients: BTreeMap<ClientId, Queue>,
    pub(super) results: Vec<Event>,
}

/// The operations of one client, each with the time of its command.
#[derive(Default)]
struct Queue {
    /// Those that have not begun.
    waiting: VecDeque<(u64, Command)>,
    /// The one that has begun, until its first result.
    unanswered: Option<(u64, Command)>,
    is_under_way: bool,
}

impl NamedOperations {
    pub(super) fn note_command(&mut self, time: Time, command: &Command) {
        if let Command::Client { number } = *command {
            self.chosen = Some(ClientId(number));
        } else if command.operation().is_some() {
            let queue = self.clients.entry(self.chosen.unwrap_or(ClientId(1))).or_default();
            queue.waiting.push_back((time.as_nanos(), command.clone()));
        }
    }

    /// The operations that have no result yet, as lines of a script.
    pub(super) fn without_result(&self) -> Vec<String> {
        let all = self.clients.values().flat_map(|it| it.unanswered.iter().chain(&it.waiting));
        all.map(script_line).collect()
    }

    /// Returns whether the event is such a result.
    pub(super) fn note(&mut self, event: &Event) -> bool {
        let (EventKind::Invoked { client, .. }
        | EventKind::Completed { client, .. }
        | EventKind::Scanned { client, .. }) = event.kind
        else {
            return false;
        };
        let Some(queue) = self.clients.get_mut(&client) else { return false };
        if let EventKind::Invoked { key, operation, .. } = event.kind {
            let is_it =
                |(_, command): &mut (u64, Command)| command.operation() == Some((key, operation));
            queue.unanswered = queue.waiting.pop_front_if(is_it);
            queue.is_under_way = queue.unanswered.is_some();
            return false;
        }
        if queue.is_under_way {
            queue.unanswered = None;
            self.results.push(event.clone());
        }
        queue.is_under_way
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
