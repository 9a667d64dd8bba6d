//! Keeps processes of different clusters apart.
//!
//! `create` gives all folders the same random id. A node without one takes that of placement. Placement without one
//! takes that of the nodes, or draws one if all their folders are too old to have one. A client trusts placement.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use shardscope_core::majority::is_majority;
use shardscope_core::traffic::Endpoint;
use tokio::sync::{Mutex, watch};
use tokio::time::{Instant, timeout};
use tracing::info;

use super::CloseReason;
use super::permissions::is_client;
use crate::frame::identity::Identity;

/// How long a client waits for placement's id. Reads must work without placement.
const CLIENT_WAIT: Duration = Duration::from_millis(300);
/// How long placement without an id waits for a majority of the nodes. After that, it is enough that all agree.
const PLACEMENT_WAIT: Duration = Duration::from_secs(3);

/// Makes an identity durable.
pub(crate) type SaveIdentity =
    Box<dyn Fn(Identity) -> LocalBoxFuture<'static, std::io::Result<()>>>;

/// Decides with which processes this one exchanges messages.
#[derive(Default)]
pub(crate) struct Admission {
    own: Cell<Identity>,
    /// `None` for a process without a folder.
    save: Option<SaveIdentity>,
    /// The number of nodes, which is also that of all other processes.
    nodes: usize,
    /// What the other processes with data said last, and when the first one did.
    others: RefCell<BTreeMap<Endpoint, Identity>>,
    first_heard: Cell<Option<Instant>>,
    /// Only one identity is adopted.
    deciding: Mutex<()>,
    has_tried_placement: watch::Sender<bool>,
    /// The identity of a majority of the others, if it conflicts with the own one.
    outvoted_by: watch::Sender<Option<Identity>>,
}

impl Admission {
    pub(crate) fn new(own: Identity, nodes: u16, save: SaveIdentity) -> Self {
        Self { own: own.into(), save: Some(save), nodes: nodes.into(), ..Self::default() }
    }

    pub(crate) fn identity(&self) -> Identity {
        self.own.get()
    }

    /// Waits until this process turns out to be the stranger. Returns the identity of the others.
    pub(crate) async fn outvoted(&self) -> Identity {
        let mut verdicts = self.outvoted_by.subscribe();
        verdicts.wait_for(Option::is_some).await.ok().and_then(|other| *other).unwrap_or_default()
    }

    pub(super) fn note_attempt(&self, peer: Endpoint) {
        if peer == Endpoint::Placement {
            self.has_tried_placement.send_replace(true);
        }
    }

    /// Admits or refuses `peer`, which claims the identity `other`.
    pub(super) async fn admit(
        &self,
        process: Endpoint,
        peer: Endpoint,
        other: Identity,
    ) -> Result<(), CloseReason> {
        if is_client(peer) {
            return Ok(());
        }
        if is_client(process) {
            return self.admit_as_client(peer, other).await;
        }
        let Some(save) = &self.save else { return Ok(()) };
        let _deciding = self.deciding.lock().await;
        self.count_vote(peer, other);
        self.check(peer, other)?;
        let own = self.own.get();
        let adopted = match (process, peer) {
            _ if own.has_id() => None,
            (Endpoint::Placement, _) => self.identity_of_nodes()?,
            (_, Endpoint::Placement) if other.has_id() => Some(other),
            _ => None,
        };
        if let Some(adopted) = adopted.filter(|adopted| *adopted != own) {
            save(adopted).await?;
            self.own.set(adopted);
            info!("its folder now belongs to {adopted}");
        }
        // Both ends judge by what was said, so that they agree. The next attempt follows within half a second.
        let is_decided = match (process, peer) {
            (Endpoint::Placement, _) => own.has_id(),
            (_, Endpoint::Placement) => other.has_id(),
            _ => own != Identity::Empty && other != Identity::Empty,
        };
        if is_decided { Ok(()) } else { Err(CloseReason::ClusterUnknown) }
    }

    async fn admit_as_client(&self, peer: Endpoint, other: Identity) -> Result<(), CloseReason> {
        if peer == Endpoint::Placement && !self.own.get().has_id() {
            self.own.set(other);
        }
        self.note_attempt(peer);
        drop(timeout(CLIENT_WAIT, self.has_tried_placement.subscribe().wait_for(|has| *has)).await);
        self.check(peer, other)
    }

    fn check(&self, peer: Endpoint, other: Identity) -> Result<(), CloseReason> {
        let own = self.own.get();
        if own.conflicts_with(other) {
            Err(CloseReason::OtherCluster { peer, other, own })
        } else {
            Ok(())
        }
    }

    fn count_vote(&self, peer: Endpoint, other: Identity) {
        let mut others = self.others.borrow_mut();
        others.remove(&peer);
        if other != Identity::Empty {
            self.first_heard.update(|first| first.or_else(|| Some(Instant::now())));
            others.insert(peer, other);
        }
        let votes = others.values().filter(|it| **it == other).count();
        let has_ally = others.values().any(|it| !self.own.get().conflicts_with(*it));
        if is_majority(votes, self.nodes) && !has_ally {
            self.outvoted_by.send_replace(Some(other));
        }
    }

    /// The identity for a placement without one, once the nodes leave no doubt.
    fn identity_of_nodes(&self) -> std::io::Result<Option<Identity>> {
        let others = self.others.borrow();
        let has_waited = self.first_heard.get().is_some_and(|at| at.elapsed() >= PLACEMENT_WAIT);
        let is_agreed = |candidate: &Identity| {
            let votes = others.values().filter(|other| !other.conflicts_with(*candidate)).count();
            !self.own.get().conflicts_with(*candidate)
                && (is_majority(votes, self.nodes) || has_waited && votes == others.len())
        };
        let agreed = others.values().copied().filter(is_agreed).max_by_key(|it| it.has_id());
        Ok(match agreed {
            Some(Identity::Legacy) => Some(Identity::Cluster {
                id: getrandom::u64().map_err(std::io::Error::other)?,
                is_upgraded: true,
            }),
            agreed => agreed,
        })
    }
}
