//! What the page draws of a run.

use shardscope_engine::cluster::{RunOptions as _, SimulatedCluster as _};
use shardscope_engine::view::{SafetyView, View};

use crate::run::Run;

impl Run {
    pub(crate) fn view(&self, logs: bool) -> View {
        let now = self.log().time();
        let mut state = self.group.state(logs);
        for node in &mut state.nodes {
            node.ops_per_second = self.record.load(now, |one| one.node == node.id).per_second;
        }
        state.load = self.record.load(now, |_| true);
        state.clients = self.record.client_views(now, &self.group.clients_with_messages());
        state.safety = self.safety();
        let seed = self.options().seed().to_string();
        self.events.view(self.log(), seed, crate::version::OPENRAFT, state)
    }

    fn safety(&self) -> SafetyView {
        self.group.check();
        let (properties, checks) = self.group.check_counts();
        SafetyView::new(properties, checks, self.record.violation().as_ref())
    }
}
