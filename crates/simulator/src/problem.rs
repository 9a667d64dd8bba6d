//! The problems that a run can find.

use serde::{Deserialize, Serialize};
use shardscope_runtime::runtime::Time;

use crate::rule::{DefectId, Rule};
use crate::system::Limit;

/// A failed check, or another reason why a run fails.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Problem {
    pub(crate) time: Time,
    pub(crate) id: DefectId,
    /// A sentence without a full stop.
    pub(crate) text: String,
}

const ONE_THREAD: &str = "one-thread";

impl Problem {
    pub(crate) fn of_limit(time: Time, node: u16, limit: Limit) -> Self {
        let who = if node == 0 { "the test".to_owned() } else { format!("n{node}") };
        let id = Rule::Unsupported.at(if limit == Limit::OneThread { ONE_THREAD } else { "" });
        let text = format!(
            "{who} {limit}. This is a limit of the simulator, and not a defect of your application"
        );
        Self { time, id, text }
    }

    pub(crate) fn is_limit(&self) -> bool {
        self.id.rule == Rule::Unsupported
    }

    pub(crate) fn needs_workers(&self) -> bool {
        self.id == Rule::Unsupported.at(ONE_THREAD)
    }
}
