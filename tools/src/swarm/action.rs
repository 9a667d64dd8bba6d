//! An action of a run, with the commands that undo it later.

use shardscope_sim::{Command, Options};

use super::fault::end_of;

/// Commands that belong together, and the commands that undo them.
pub(super) struct Action {
    pub(super) begin: Vec<Command>,
    /// Empty if there is nothing to undo.
    pub(super) end: Vec<Command>,
}

impl Action {
    pub(super) fn fault(begin: Vec<Command>, options: &Options) -> Self {
        Self { end: begin.iter().filter_map(|it| end_of(it, options)).collect(), begin }
    }

    pub(super) fn until(begin: Command, end: Command) -> Self {
        Self { begin: vec![begin], end: vec![end] }
    }
}
