//! Sentences about a cluster, simulated or real: its headline, and what is stuck and why.

mod circumstances;
mod explanations;
mod headline;
mod obstacle;
mod own_captions;
mod wording;

pub use explanations::explanations;
pub(crate) use headline::joined;
pub use headline::{Story, current_state, leaders, newest_caption, set_headline};
pub use own_captions::add_own_captions;
pub use wording::leaders_text;
pub(crate) use wording::{BEGAN_IN_MERGE, keys_text, number};

#[doc(hidden)]
pub use crate::status::LEARNER_LAG_MAX as CAUGHT_UP_WITHIN;
