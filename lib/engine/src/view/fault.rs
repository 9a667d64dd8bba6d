//! The active faults, as the page draws them.

use serde::{Deserialize, Serialize};

use super::{Fault, View};
use crate::command::Command;
use crate::fault::{Effect, Health};
use crate::id::{NodeId, ShardId};
use shardscope_runtime::order::Order as _;

/// An active fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "ActiveFault"))]
pub struct FaultView {
    /// What has failed.
    pub fault: Fault,
    /// The name of its kind, such as `disk stuck`.
    pub name: String,
    /// The node that it affects, if it is a single one.
    pub node: Option<NodeId>,
    /// The shard, if it affects a single replica.
    pub shard: Option<ShardId>,
    /// What it does.
    pub effects: Vec<Effect>,
    /// The label and the command of a button that ends it, if it can block a phase.
    pub remedy: Option<(String, Command)>,
}

impl From<Fault> for FaultView {
    fn from(fault: Fault) -> Self {
        let row = fault.row();
        Self {
            name: row.name.into(),
            node: fault.node(),
            shard: fault.shard(),
            effects: fault.effects().to_vec(),
            remedy: row.remedy.zip(row.repair.map(|button| button.command)),
            fault,
        }
    }
}

impl View {
    /// Lists the given faults, and adds the network's faults from the view's nodes and links.
    pub fn set_faults<'a>(&mut self, active: impl Iterator<Item = &'a Fault>) {
        let mut faults: Vec<Fault> = active.filter(|it| !it.is_of_links()).cloned().collect();
        let isolated = self.nodes.iter().filter(|node| node.isolated);
        faults.extend(isolated.map(|node| Fault::Isolation { node: node.id }));
        let broken = self.links.iter().filter(|link| link.cut || link.held);
        let links: Vec<_> = broken.map(|link| (link.from, link.to)).collect();
        faults.extend((!links.is_empty()).then_some(Fault::Links { links }));
        faults.order_by_key(|fault| (fault.node().is_none(), fault.node(), fault.position()));
        self.faults = faults.into_iter().map(FaultView::from).collect();
    }

    /// The health of a node, including all its replicas.
    #[must_use]
    pub fn health(&self, node: u16) -> Health {
        Health::of(
            self.faults.iter().filter(|it| it.node == Some(NodeId(node))).map(|it| &it.fault),
        )
    }

    /// Whether this fault is active.
    #[must_use]
    pub fn has_fault(&self, fault: &Fault) -> bool {
        self.faults.iter().any(|it| it.fault == *fault)
    }
}
