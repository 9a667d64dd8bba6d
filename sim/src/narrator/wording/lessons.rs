//! The sentences of lessons: their own words, and the verdict from what the client got.

use std::time::Duration;

use super::{Hold, Sentence};
use crate::checker::display_value;
use crate::narrator::topic::Topic;
use crate::stage::Exchange;
use shardscope_core::id::NodeId;
use shardscope_core::operation::Answer;
use shardscope_core::runtime::{Time, nanos};
use shardscope_runtime::time_text::span;

/// In a lesson, a message is about halfway after this time, and no flush has ended yet.
pub(in crate::narrator) const HOLD: Hold = Hold::After(Duration::from_millis(1));

pub(in crate::narrator) fn own(text: &str, details: &str, node: Option<NodeId>) -> Sentence {
    let name = node.map(|node| node.to_string()).unwrap_or_default();
    Sentence { hold: HOLD, ..Sentence::new(Topic::Lesson, text.replace("{node}", &name), details) }
}

pub(in crate::narrator) fn verdict(last: &Exchange, details: &str, now: Time) -> Sentence {
    let text = match (last.answer, last.missed_value) {
        (Some(Answer::Value(Some(old))), Some(new)) => {
            format!("The client was told “done” for {new}, but reads **the old value** {old}.")
        }
        (Some(Answer::Value(None)), Some(new)) => {
            format!("The client was told “done” for {new}, but finds its key **empty**.")
        }
        (Some(Answer::Value(value)), None) => {
            format!("The client reads **{}**, the value that it wrote last.", display_value(value))
        }
        (Some(_), _) => format!("The client's write took **{}**.", span(last.took_ns)),
        (None, _) => {
            let (waited, request) = (span(nanos(now.since(last.since))), last.operation.verb());
            format!("After {waited}, the client's {request} still has **no answer**.")
        }
    };
    Sentence::new(Topic::Verdict, text, details)
}
