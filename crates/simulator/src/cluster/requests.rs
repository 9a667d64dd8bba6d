//! Requests of the application's own network layer and clients.

use std::rc::Rc;
use std::time::Duration;

use shardscope_runtime::id::NodeId;
use shardscope_runtime::traffic::{Endpoint, MessageKind};

use super::Group;
use crate::links::{Links, Purpose, Request, RequestError};
use crate::message::{Content, Port, Replica};
use crate::rule::Rule;

/// How long it takes until a connection is refused.
const REFUSAL: Duration = Duration::from_millis(1);

impl Group {
    pub(super) fn port(&self, from: Endpoint) -> Port {
        Port { network: self.0.network.clone(), from }
    }

    /// The links that carry this endpoint's requests.
    pub(crate) fn links(&self, from: Endpoint) -> Links {
        let group = self.clone();
        Links::new(move |request| {
            let group = group.clone();
            Box::pin(async move { group.request(from, request).await })
        })
    }

    async fn request(&self, from: Endpoint, request: Request) -> Result<Vec<u8>, RequestError> {
        let Request { address, path, body, timeout, purpose } = request;
        let to =
            (1..).zip(&self.setup().addresses).find(|(_, own)| **own == address).map(|(to, _)| to);
        if let Some(Purpose { to: target, .. }) = purpose.filter(|purpose| to != Some(purpose.to)) {
            let owner = to.map(|to| format!("is the address of {}", NodeId(to)));
            let owner = owner.unwrap_or("no node has as its address".to_owned());
            let text = format!(
                "{from} sent a request for {} to {address:?}, which {owner}",
                NodeId(target)
            );
            self.observer().report(Rule::WrongAddress, text);
        }
        // A node with sockets has no handler for these requests.
        let listens = |to: &u16| self.0.sockets.is_none() && self.node(*to).replica().is_some();
        let Some(to) = to.filter(listens) else {
            self.sleep(REFUSAL).await;
            return Err(RequestError::Refused(address));
        };
        let kind = purpose.map_or(MessageKind::Write, |purpose| purpose.kind);
        let content = Content::Bytes(kind, path.len() + body.len());
        let serve = async move |raft: Rc<dyn Replica>| Some(raft.serve(path, body).await);
        let answer = self.port(from).call_once(to, content, timeout, serve).await;
        answer.map_err(|_| RequestError::TimedOut(timeout))
    }
}
