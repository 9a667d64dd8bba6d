//! What has become of an accepted request.

use serde::{Deserialize, Serialize};

use super::{Layout, OperatorRequest};
use crate::checker::names;

/// An accepted request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestRecord {
    /// Tells it from all other requests.
    pub ticket: u64,
    /// What was asked for.
    pub request: OperatorRequest,
    /// `None` while the request is open.
    pub result: Option<RequestResult>,
}

/// How a request has ended, and why.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RequestResult {
    /// It was carried out.
    Done,
    /// It turned out to be impossible or unsafe.
    Refused(String),
    /// It was given up.
    Cancelled(String),
    /// Another change has taken its place.
    Replaced(String),
    /// Placement has lost the disk that knew.
    Unknown,
}

impl RequestResult {
    /// The result of a request that a later one contradicts.
    #[must_use]
    pub fn replaced_by(later: &OperatorRequest) -> Self {
        Self::Replaced(match later {
            OperatorRequest::Transfer(shard, node) => {
                format!("a later command transfers {shard} to {node}")
            }
            OperatorRequest::Move(shard, to) => {
                format!("a later command moves {shard} to {}", names(to.nodes()))
            }
            OperatorRequest::Undrain(node) => format!("a later command returns {node} to service"),
            _ => "a later command contradicts it".into(),
        })
    }

    pub(crate) fn redirected(to: &Layout) -> Self {
        let nodes = names(to.nodes());
        Self::Replaced(format!("placement avoids one of the nodes, and chose {nodes} instead"))
    }

    /// The state of a request, with its reason.
    #[must_use]
    pub fn describe(result: Option<&Self>) -> String {
        match result.map(Self::words) {
            Some((word, Some(reason))) => format!("{word}, because {reason}"),
            Some((word, None)) => word.into(),
            None => "no result yet".into(),
        }
    }

    /// The result in one word, and its reason.
    #[must_use]
    pub fn words(&self) -> (&'static str, Option<&str>) {
        match self {
            Self::Done => ("done", None),
            Self::Refused(reason) => ("refused", Some(reason)),
            Self::Cancelled(reason) => ("cancelled", Some(reason)),
            Self::Replaced(reason) => ("replaced", Some(reason)),
            Self::Unknown => ("unknown", Some("placement has lost its record of the command")),
        }
    }
}
