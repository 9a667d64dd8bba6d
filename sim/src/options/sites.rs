//! Where the nodes and clients of a run are. `far_nodes` form one more site than the option `sites` has.

use super::Options;
use shardscope_core::id::{ClientId, NodeId};

impl Options {
    /// Each node, and the number of its site.
    pub(crate) fn node_sites(&self) -> Vec<(NodeId, u16)> {
        let listed = &self.sites;
        let far = listed.iter().max().unwrap_or(&1) + 1;
        let site = |node: NodeId| match self.far_nodes.contains(&node) {
            true => far,
            false => listed.get(usize::from(node.0) - 1).copied().unwrap_or(1),
        };
        (1..=self.nodes).map(NodeId).map(|node| (node, site(node))).collect()
    }

    pub(crate) fn nodes_in_site(&self, site: u16) -> Vec<NodeId> {
        self.node_sites().into_iter().filter(|it| it.1 == site).map(|it| it.0).collect()
    }

    /// The nodes of each site that has any.
    pub(crate) fn nodes_by_site(&self) -> Vec<Vec<NodeId>> {
        let sites = (1..=Self::NODES_MAX + 1).map(|site| self.nodes_in_site(site));
        sites.filter(|nodes| !nodes.is_empty()).collect()
    }

    /// The clients whose home is in this site. Those without a home are in site 1.
    pub(crate) fn clients_in_site(&self, site: u16) -> Vec<ClientId> {
        let nodes = self.nodes_in_site(site);
        let is_there = |client: &ClientId| {
            self.client_homes.get(client.position()).map_or(site == 1, |home| nodes.contains(home))
        };
        (1..=self.clients.into()).map(ClientId).filter(is_there).collect()
    }

    pub(super) fn check_sites(&self) -> Result<(), String> {
        let sites = &self.sites;
        if sites.is_empty() {
            Ok(())
        } else if sites.len() != usize::from(self.nodes)
            || sites.iter().any(|site| !(1..=Self::NODES_MAX).contains(site))
        {
            Err(format!(
                "sites must have one number from 1 to {} for each of the {} nodes",
                Self::NODES_MAX,
                self.nodes
            ))
        } else {
            Ok(())
        }
    }
}
