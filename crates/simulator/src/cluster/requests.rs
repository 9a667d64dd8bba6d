//! Requests of the application's own network layer and clients.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use openraft::storage::{RaftLogStorage, RaftStateMachine};
use shardscope_runtime::id::{ClientId, NodeId};
use shardscope_runtime::traffic::{Endpoint, MessageKind};

use super::{Cluster, Parts};
use crate::SimulatedConfig;
use crate::links::{Links, Request, RequestError};
use crate::message::{Message, Once, OwnRequest};
use crate::observer::SHARD;
use crate::own_network::Purpose;

/// How long it takes until a connection is refused.
const REFUSAL: Duration = Duration::from_millis(1);

impl<C, D, L, S> Cluster<C, D, L, S>
where
    C: SimulatedConfig,
    D: 'static,
    L: RaftLogStorage<C>,
    S: RaftStateMachine<C>,
{
    /// Carries requests from an endpoint. `purpose` says why it sends them.
    pub(super) fn links(&self, from: Endpoint, purpose: Rc<Cell<Option<Purpose>>>) -> Links {
        let cluster = self.clone();
        Links::new(move |request| {
            let (cluster, purpose) = (cluster.clone(), purpose.get());
            Box::pin(async move { cluster.request(from, purpose, request).await })
        })
    }

    /// The links of one of the application's own clients.
    pub(crate) fn client_links(&self, client: u64) -> Links {
        self.links(Endpoint::Client(ClientId(client)), Rc::default())
    }

    /// Sends a request of the application's own network layer or client.
    async fn request(
        &self,
        from: Endpoint,
        purpose: Option<Purpose>,
        request: Request,
    ) -> Result<Vec<u8>, RequestError> {
        let Parts { nodes, own_network, network, .. } = &self.0.parts;
        let Request { address, path, body, timeout } = request;
        let has_address =
            |node: &C::Node| own_network.as_ref().is_some_and(|own| (own.address)(node) == address);
        let to = (1..).zip(nodes).find(|(_, (_, node))| has_address(node)).map(|(to, _)| to);
        if let Some(Purpose { to: target, .. }) = purpose.filter(|purpose| to != Some(purpose.to)) {
            let owner = to.map(|to| format!("is the address of {}", NodeId(to)));
            self.observer().report(format!(
                "{from} sent a request for {} to {address:?}, which {}",
                NodeId(target),
                owner.unwrap_or("no node has as its address".to_owned())
            ));
        }
        let Some(to) = to.filter(|to| self.node(*to).raft.borrow().is_some()) else {
            self.sleep(REFUSAL).await;
            return Err(RequestError::Refused(address));
        };
        let kind = purpose.map_or(MessageKind::Write, |purpose| purpose.kind);
        let bytes = (path.len() + body.len()) as u64;
        let request = OwnRequest { kind, bytes, content: Once::new((path, body)) };
        let to = Endpoint::Node(NodeId(to));
        match network.call(from, to, Some(SHARD), Message::Request(request), timeout).await {
            Ok(Message::Response(_, body)) => Ok(body),
            _ => Err(RequestError::TimedOut(timeout)),
        }
    }
}
