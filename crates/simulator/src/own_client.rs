//! What the application provides for its clients: their requests, or a whole client.

use std::rc::Rc;
use std::sync::Arc;

use futures::future::LocalBoxFuture;
use openraft::RaftTypeConfig;
use shardscope_runtime::runtime::Rng;

use crate::links::Links;

/// Makes a client that sends through these links.
pub(crate) type MakeClient<C> = Arc<dyn Fn(Links) -> Write<C> + Send + Sync>;

/// Sends a request, and returns the answer if there is one.
pub(crate) type Write<C> = Rc<
    dyn Fn(<C as RaftTypeConfig>::D) -> LocalBoxFuture<'static, Option<<C as RaftTypeConfig>::R>>,
>;

/// Combines a client `K` with the function that writes through it.
pub(crate) fn make_client<C: RaftTypeConfig, K: 'static>(
    client: impl Fn(Links) -> K + Send + Sync + 'static,
    write: impl AsyncFn(&K, C::D) -> Option<C::R> + Send + Sync + 'static,
) -> MakeClient<C> {
    let write = Arc::new(write);
    Arc::new(move |links| {
        let (client, write) = (Rc::new(client(links)), Arc::clone(&write));
        Rc::new(move |request| {
            let (client, write) = (Rc::clone(&client), Arc::clone(&write));
            Box::pin(async move { write(&client, request).await })
        })
    })
}

/// Makes a random request.
pub(crate) type MakeRequest<D> = Arc<dyn Fn(&mut Rng) -> D + Send + Sync>;
