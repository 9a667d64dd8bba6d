//! Translates between one version of OpenRaft and the rest of the simulator.
//!
//! The files here are shared by all versions. `v0_9` and `v0_10` name each version's types, implement its traits, and
//! contain whatever differs.

mod log;
mod machine;
mod names;
mod own_network;
mod replica;
mod shared_machine;
mod state_checks;
mod transport;

#[cfg(feature = "alpha-25")]
#[path = "v0_10/mod.rs"]
pub(crate) mod version;
#[cfg(not(feature = "alpha-25"))]
#[path = "v0_9/mod.rs"]
pub(crate) mod version;

use std::rc::Rc;

use crate::network_calls::NetworkCalls;
use crate::stores::NodeStores;
use crate::system::InRun;
use version::SimulatedTypes;

pub(crate) use names::{Names, Readers, RequestIn};
pub(crate) use own_network::{AddressOf, OwnNetwork, Server};
pub(crate) use replica::{Stores, start, start_whole};
pub(crate) use state_checks::StateChecks;

/// The state that all wrappers of one node share.
type OnNode<C> = InRun<Rc<Node<C>>>;

struct Node<C: SimulatedTypes> {
    stores: Rc<NodeStores>,
    names: Rc<Names<C>>,
    /// `None` unless its network layer uses sockets.
    calls: Option<Rc<NetworkCalls>>,
}

/// `T`, for aliases that need their parameter `Unused` only with some versions of OpenRaft.
#[cfg(not(feature = "alpha-29"))]
type Ignoring<T, Unused> = <T as Ignores<Unused>>::Itself;

#[cfg(not(feature = "alpha-29"))]
#[allow(unreachable_pub, reason = "public aliases use it")]
pub trait Ignores<Unused> {
    type Itself;
}

#[cfg(not(feature = "alpha-29"))]
impl<T, Unused> Ignores<Unused> for T {
    type Itself = T;
}
