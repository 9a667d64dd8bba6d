//! Where clients and nodes are. It determines the latency of links (TiKV: store labels such as
//! `zone`).

use crate::id::NodeId;
use crate::traffic::Endpoint;

/// The location of clients and nodes. By default, all links have similar latencies.
#[derive(Clone, Debug, Default)]
pub struct Locations {
    /// The node that each client is next to, starting with client 1. Other clients are next to no
    /// node.
    pub homes: Vec<NodeId>,
    /// Nodes in a remote site.
    pub far: Vec<NodeId>,
    /// The extra one-way latency to or from the remote site.
    pub far_ns: u64,
}

/// The same for any number of sites, which are equally far from each other.
pub(super) struct Sites {
    homes: Vec<NodeId>,
    /// The site of each node that is listed. All other nodes, placement and clients without a home are in site 1.
    pub(super) of_nodes: Vec<(NodeId, u16)>,
    far_ns: u64,
}

impl From<Locations> for Sites {
    fn from(Locations { homes, far, far_ns }: Locations) -> Self {
        Self { homes, of_nodes: far.into_iter().map(|node| (node, 2)).collect(), far_ns }
    }
}

impl Sites {
    /// The node that a client is next to, or the endpoint itself.
    pub(super) fn locate(&self, endpoint: Endpoint) -> Endpoint {
        let Endpoint::Client(client) = endpoint else {
            return endpoint;
        };
        let home = self.homes.get(client.position());
        home.map_or(endpoint, |node| Endpoint::Node(*node))
    }

    /// The extra latency between two locations if they are in different sites.
    pub(super) fn extra_latency_ns(&self, from: Endpoint, to: Endpoint) -> u64 {
        let site = |at| {
            let listed = self.of_nodes.iter().find(|(node, _)| Endpoint::Node(*node) == at);
            listed.map_or(1, |(_, site)| *site)
        };
        if site(from) == site(to) { 0 } else { self.far_ns }
    }
}

#[cfg(test)]
mod tests {
    use super::super::link::Links;
    use super::*;
    use crate::id::ClientId;

    const FAR_NS: u64 = 40_000_000;

    fn links(locations: Locations) -> Links {
        Links::new(7, (1_000_000, 2_000_000), locations)
    }

    fn latency(links: &mut Links, from: Endpoint, to: Endpoint) -> u64 {
        links.between(from, to).latency_ns
    }

    #[test]
    fn a_client_has_the_latencies_of_its_home_node() {
        let (n1, n5) = (Endpoint::Node(NodeId(1)), Endpoint::Node(NodeId(5)));
        let (at_home, homeless) = (Endpoint::Client(ClientId(1)), Endpoint::Client(ClientId(2)));
        let homes = vec![NodeId(5)];
        let mut links = links(Locations { homes, far: vec![NodeId(5)], far_ns: FAR_NS });
        assert!(latency(&mut links, at_home, n5) < 1_000_000);
        for ends in [(at_home, n1), (n1, at_home)] {
            let as_node = |end| if end == at_home { n5 } else { end };
            let expected = latency(&mut links, as_node(ends.0), as_node(ends.1));
            assert_eq!(latency(&mut links, ends.0, ends.1), expected);
            assert!(expected > FAR_NS);
        }
        assert!(latency(&mut links, homeless, n5) > FAR_NS, "it is not in the remote site");
        assert!(latency(&mut links, homeless, n1) <= 2_000_000);
    }

    /// Nodes in the remote site are close to each other. Without locations, link latencies do not
    /// change.
    #[test]
    fn only_links_to_the_remote_site_are_longer() {
        let node = |n| Endpoint::Node(NodeId(n));
        let far = vec![NodeId(4), NodeId(5)];
        let mut apart = links(Locations { homes: Vec::new(), far, far_ns: FAR_NS });
        let mut plain = links(Locations::default());
        for (from, to, more) in [(1, 2, 0), (4, 5, 0), (1, 4, FAR_NS), (5, 3, FAR_NS)] {
            let usual = latency(&mut plain, node(from), node(to));
            assert_eq!(latency(&mut apart, node(from), node(to)), usual + more);
        }
    }
}
