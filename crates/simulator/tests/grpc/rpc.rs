//! A gRPC service with one method, whose messages are JSON. Most projects generate such code from a `.proto` file.

use std::convert::Infallible;
use std::marker::PhantomData;
use std::net::SocketAddr;
use std::time::Duration;

use bytes::{Buf, BufMut};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tonic::Status;
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::transport::{Channel, Server};

/// Sends a message, and waits for the reply.
pub(crate) async fn call<R: DeserializeOwned + Send + Sync + 'static>(
    channel: Channel,
    message: impl Serialize + Send + Sync + 'static,
    timeout: Duration,
) -> Result<R, Status> {
    let call = async {
        let mut client = tonic::client::Grpc::new(channel);
        client.ready().await.map_err(|error| Status::from_error(error.into()))?;
        let path = http::uri::PathAndQuery::from_static("/kv.Node/Call");
        Ok(client.unary(tonic::Request::new(message), path, Json(PhantomData)).await?.into_inner())
    };
    let reply = tokio::time::timeout(timeout, call).await;
    reply.unwrap_or_else(|_| Err(Status::deadline_exceeded("no reply in time")))
}

/// Answers messages of up to 4 MiB, which is tonic's default.
pub(crate) async fn serve<M, R, F>(
    address: SocketAddr,
    answer: impl Fn(M) -> F + Clone + Send + Sync + 'static,
) -> Result<(), tonic::transport::Error>
where
    M: DeserializeOwned + Send + Sync + 'static,
    R: Serialize + Send + Sync + 'static,
    F: Future<Output = Result<R, Status>> + Send + 'static,
{
    let method = tower::service_fn(move |request: tonic::Request<M>| {
        let reply = answer(request.into_inner());
        async { reply.await.map(tonic::Response::new) }
    });
    let service = tower::service_fn(move |request: http::Request<tonic::body::Body>| {
        let (mut server, method) = (tonic::server::Grpc::new(Json(PhantomData)), method.clone());
        async move { Ok::<_, Infallible>(server.unary(method, request).await) }
    });
    Server::builder().serve(address, service).await
}

/// Encodes `E` and decodes `D`.
struct Json<E, D>(PhantomData<fn(E) -> D>);

impl<E: Serialize + Send + 'static, D: DeserializeOwned + Send + 'static> Codec for Json<E, D> {
    type Encode = E;
    type Decode = D;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        Self(PhantomData)
    }

    fn decoder(&mut self) -> Self {
        Self(PhantomData)
    }
}

impl<E: Serialize, D> Encoder for Json<E, D> {
    type Item = E;
    type Error = Status;

    fn encode(&mut self, message: E, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        buffer.put_slice(
            &serde_json::to_vec(&message).map_err(|error| Status::from_error(error.into()))?,
        );
        Ok(())
    }
}

impl<E, D: DeserializeOwned> Decoder for Json<E, D> {
    type Item = D;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<D>, Status> {
        let bytes = buffer.copy_to_bytes(buffer.remaining());
        serde_json::from_slice(&bytes).map(Some).map_err(|error| Status::from_error(error.into()))
    }
}
