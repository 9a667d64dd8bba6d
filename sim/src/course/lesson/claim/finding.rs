//! What a run says about a claim.

use serde::Serialize;

/// Whether a claim holds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub enum Truth {
    /// It holds.
    True,
    /// Its negation holds.
    False,
    /// The run cannot tell, so neither holds.
    #[default]
    Undecided,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Finding {
    pub(crate) truth: Truth,
    /// What is the case, in sentences.
    pub(crate) text: String,
    /// What a search has assumed, in a sentence; may be empty.
    pub(crate) assumed: String,
    /// A script that shows it, from the moment of the claim on.
    pub(crate) script: String,
    /// An earlier moment that shows it.
    pub(crate) past_ns: Option<u64>,
    /// The answer to a query for a figure.
    pub(crate) figure: u64,
}

impl Truth {
    /// `None` is undecided.
    pub(crate) fn of(holds: impl Into<Option<bool>>) -> Self {
        holds.into().map_or(Self::Undecided, |holds| if holds { Self::True } else { Self::False })
    }
}

impl Finding {
    pub(crate) fn new(holds: impl Into<Option<bool>>, text: String) -> Self {
        Self { truth: Truth::of(holds), text, ..Self::default() }
    }

    pub(crate) fn holds(&self) -> bool {
        self.truth == Truth::True
    }

    /// Its text, and what that assumes.
    pub(crate) fn reason(&self) -> String {
        format!("{} {}", self.text, self.assumed).trim_end().into()
    }

    pub(super) fn negated(self) -> Self {
        let truth = match self.truth {
            Truth::True => Truth::False,
            Truth::False => Truth::True,
            Truth::Undecided => Truth::Undecided,
        };
        Self { truth, ..self }
    }

    /// The first false one, or else the first undecided one, or else both together.
    pub(super) fn and(self, other: Self) -> Self {
        match (self.truth, other.truth) {
            (Truth::False, _) | (Truth::Undecided, Truth::True | Truth::Undecided) => self,
            (_, Truth::False | Truth::Undecided) => other,
            (Truth::True, Truth::True) => {
                let join = |own: String, other: String| match own.contains(&other) {
                    true => own,
                    false => format!("{own} {other}").trim_start().into(),
                };
                let (text, assumed) =
                    (join(self.text, other.text), join(self.assumed, other.assumed));
                Self { text, assumed, ..self }
            }
        }
    }
}
