//! What has become of an operator's request.

use serde::{Deserialize, Serialize};

/// How a request has ended, and why.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum RequestResult {
    /// The request was carried out.
    Done,
    /// The request turned out to be impossible or unsafe.
    Refused(String),
    /// Placement has given up.
    Cancelled(String),
    /// Another change has taken its place.
    Replaced(String),
    /// Placement has lost its record of the request, or has not seen whether a transfer took place.
    Unknown,
}

impl RequestResult {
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
            Self::Unknown => ("unknown", Some("placement has lost track of the command")),
        }
    }
}
