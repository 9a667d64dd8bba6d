//! The addresses of all processes of a cluster. Every process gets the same list.

use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

use shardscope_core::id::NodeId;
use shardscope_core::traffic::Endpoint;
use thiserror::Error;

use crate::secret::Secret;

/// A host name or IP address, and a port: `127.0.0.1:7101`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HostPort(String);

/// The text is not a valid host and port.
#[derive(Debug, Error)]
#[error("expected a host and a port, such as 127.0.0.1:7101")]
pub struct InvalidHostPort;

impl FromStr for HostPort {
    type Err = InvalidHostPort;

    fn from_str(text: &str) -> Result<Self, InvalidHostPort> {
        match text.rsplit_once(':') {
            Some((host, port)) if is_host(host) && port.parse::<u16>().is_ok() => {
                Ok(Self(text.to_owned()))
            }
            _ => Err(InvalidHostPort),
        }
    }
}

/// Whether the text can be a name or an IP address. A URL or a list cannot.
fn is_host(text: &str) -> bool {
    let is_in_name = |c: char| c.is_alphanumeric() || "-._".contains(c);
    let address = text.strip_prefix('[').and_then(|it| it.strip_suffix(']')).unwrap_or(text);
    let (address, zone) = address.split_once('%').unwrap_or((address, ""));
    !text.is_empty() && text.chars().all(is_in_name)
        || address.parse::<IpAddr>().is_ok() && zone.chars().all(is_in_name)
}

impl fmt::Display for HostPort {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl HostPort {
    /// Whether only this machine can reach the address.
    #[must_use]
    pub(crate) fn is_loopback(&self) -> bool {
        let host = self.0.rsplit_once(':').map_or("", |(host, _)| host);
        let ip = host.trim_matches(['[', ']']).parse::<IpAddr>();
        host == "localhost" || ip.is_ok_and(|ip| ip.is_loopback())
    }

    /// The text, in the form that tokio resolves.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// Where the processes of a cluster listen, and the secret that they share.
#[derive(Clone, Debug)]
pub struct Addresses {
    /// The nodes, `n1` first.
    pub nodes: Vec<HostPort>,
    /// Placement.
    pub placement: HostPort,
    /// The secret. It authenticates and encrypts each connection.
    pub secret: Secret,
}

impl Addresses {
    /// The number of nodes.
    #[must_use]
    pub fn node_count(&self) -> u16 {
        u16::try_from(self.nodes.len()).unwrap_or(u16::MAX)
    }

    /// The address of a node; `None` if the list has no such node.
    #[must_use]
    pub fn node(&self, id: NodeId) -> Option<&HostPort> {
        self.nodes.get(usize::from(id.0).checked_sub(1)?)
    }

    /// All nodes and placement, with their addresses.
    pub fn all(&self) -> impl Iterator<Item = (Endpoint, &HostPort)> {
        let nodes = (1..).map(|n| Endpoint::Node(NodeId(n))).zip(&self.nodes);
        nodes.chain([(Endpoint::Placement, &self.placement)])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_has_a_host_and_a_port() {
        for valid in
            ["127.0.0.1:7101", "node-1.example:80", "[::1]:7101", "[fe80::1%2]:1", "db_1:1"]
        {
            assert!(valid.parse::<HostPort>().is_ok(), "{valid}");
        }
        for invalid in [
            "",
            "127.0.0.1",
            ":7101",
            "host:port",
            "host:70000",
            "http://host:1",
            "a b:1",
            "a:1;b:2",
            "me@host:1",
        ] {
            assert!(invalid.parse::<HostPort>().is_err(), "{invalid}");
        }
    }

    #[test]
    fn loopback_addresses_are_recognized() {
        let is_loopback =
            |text: &str| text.parse::<HostPort>().is_ok_and(|address| address.is_loopback());
        for local in ["127.0.0.1:1", "[::1]:1", "localhost:1"] {
            assert!(is_loopback(local), "{local}");
        }
        for remote in ["0.0.0.0:1", "10.0.0.1:1", "[::]:1", "127.0.0.1.example:1"] {
            assert!(!is_loopback(remote), "{remote}");
        }
    }
}
