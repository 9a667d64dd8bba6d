//! What an operator and placement say to each other, as plain data. Processes send and store it, so a change here changes
//! their formats. The public paths are in `placement`.

mod drain_progress;
mod layout;
mod merge_error;
mod request;

pub use drain_progress::DrainProgress;
pub use layout::Layout;
pub use merge_error::{MERGED_KEYS_MAX, MergeError};
pub use request::{OperatorRequest, RequestRecord, RequestRefusal};

pub use crate::event::RequestResult;
