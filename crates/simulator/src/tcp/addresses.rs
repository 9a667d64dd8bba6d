//! The addresses of the nodes, and the names that a run can resolve.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

/// The host and the address of each node, in the order of their numbers.
#[derive(Clone)]
pub(crate) struct Addresses(Vec<(String, SocketAddr)>);

impl Addresses {
    /// Reads texts such as `10.0.0.1:4000`, `[::1]:4000` or `http://node-1:4000/raft`. A host name gets an IP address
    /// from a range that is reserved for documentation.
    pub(crate) fn parse(texts: &[String]) -> Result<Self, String> {
        let mut all = Self(Vec::new());
        for (node, text) in (1..).zip(texts) {
            let authority = text.split_once("://").map_or(&**text, |(_, rest)| rest);
            let authority = authority.split('/').next().unwrap_or_default();
            let parts = authority.rsplit_once(':').filter(|(host, _)| !host.is_empty());
            let parts = parts.and_then(|(host, port)| Some((host, port.parse().ok()?)));
            let Some((host, port @ 1..)) = parts else {
                return Err(format!(
                    "the address of node {node} is {text:?}, but it needs a host and a port, as in \"10.0.0.{node}:4000\""
                ));
            };
            let host = host.trim_matches(['[', ']']);
            let ip = all.resolve(host).unwrap_or(Ipv4Addr::new(192, 0, 2, node).into());
            let address = destination(SocketAddr::new(ip, port));
            if all.nodes().any(|(_, other)| other == address) {
                return Err(format!("two nodes have the address {text:?}: each needs its own"));
            }
            all.0.push((host.to_owned(), address));
        }
        Ok(all)
    }

    /// `None` unless the name is an IP address, `localhost`, or the host of a node.
    pub(crate) fn resolve(&self, name: &str) -> Option<IpAddr> {
        let is_named = |host: &str| host.eq_ignore_ascii_case(name.trim_end_matches('.'));
        let of_node = || self.0.iter().find(|(host, _)| is_named(host)).map(|(_, at)| at.ip());
        let local = is_named("localhost").then_some(Ipv4Addr::LOCALHOST.into());
        name.parse().ok().or(local).or_else(of_node)
    }

    pub(super) fn nodes(&self) -> impl Iterator<Item = (u16, SocketAddr)> {
        (1..).zip(self.0.iter().map(|(_, address)| *address))
    }

    /// The address from which a node, or with 0 a client, connects to `to`.
    pub(super) fn source(&self, node: u16, to: IpAddr) -> IpAddr {
        let own = self.nodes().find(|(own, _)| *own == node).map(|(_, address)| address.ip());
        match own {
            _ if to.is_loopback() || to.is_ipv6() && own.is_none_or(|own| own.is_ipv4()) => to,
            Some(own) if own.is_ipv4() == to.is_ipv4() => own,
            _ => Ipv4Addr::new(192, 0, 2, 254).into(),
        }
    }
}

/// A connection to the unspecified address goes to the loopback address.
pub(super) fn destination(address: SocketAddr) -> SocketAddr {
    let ip = match address.ip().to_canonical() {
        ip if !ip.is_unspecified() => ip,
        IpAddr::V4(_) => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(_) => std::net::Ipv6Addr::LOCALHOST.into(),
    };
    SocketAddr::new(ip, address.port())
}
