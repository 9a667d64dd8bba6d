//! Reports to the checkers the actual contents of a replica's state.

use super::StateMachine;
use crate::probe::{Fact, StateContents};

impl StateMachine {
    /// Reports the contents of the state, computed from every key. An uninitialized replica reports nothing.
    pub(crate) fn report_contents(&self) {
        let applied = self.0.applied.borrow();
        let Some(state) = &applied.shard else { return };
        self.0.probe.record(|| {
            let outermost = state.data.first().zip(state.data.last());
            let contents = StateContents {
                range: state.range,
                keys: state.data.len() as u64,
                outermost: outermost.map(|((first, _), (last, _))| (first, last)),
                digest: state.summed_data_digest(),
            };
            let index = applied.last.map_or(0, |id| id.index);
            Fact::StateContents { address: self.0.address, index, contents }
        });
    }
}
