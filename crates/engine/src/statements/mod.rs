//! Sentences about a cluster, simulated or real: its headline, and what is stuck and why.
//!
//! All follow from the view, so readers can check them against the page.

mod explanations;
mod obstacle;
mod own_captions;
mod present;
mod wording;

pub use explanations::explanations;
pub use own_captions::add_own_captions;
pub use present::{add_headline, caption, leaders, newest_statement, present};
pub(crate) use wording::{keys_text, list};
pub use wording::{leaders_text, texts};

#[doc(hidden)]
pub use crate::status::LEARNER_LAG_MAX as CAUGHT_UP_WITHIN;
