//! A minimal etcd client: three gRPC requests over HTTP/2.
//!
//! The field numbers are from etcd's `etcdserverpb/rpc.proto`.

use bytes::{BufMut, Bytes, BytesMut};
use h2::client::SendRequest;
use http::{Method, Request};
use tokio::net::TcpStream;
use tokio::task::spawn_local;

/// A connection. Cheap to clone.
#[derive(Clone)]
pub(super) struct Connection {
    requests: SendRequest<Bytes>,
    port: u16,
}

/// Field numbers of keys and values.
const KEY: u8 = 1;
const VALUE: u8 = 2;
/// Field numbers of a status: its header, the member id in the header, and the leader's id.
const HEADER: u64 = 1;
const MEMBER: u64 = 2;
const LEADER: u64 = 4;

impl Connection {
    pub(super) async fn connect(port: u16) -> Result<Self, String> {
        let stream = TcpStream::connect(("127.0.0.1", port)).await.map_err(|e| e.to_string())?;
        stream.set_nodelay(true).map_err(|e| e.to_string())?;
        let (requests, connection) =
            h2::client::handshake(stream).await.map_err(|e| e.to_string())?;
        // The task ends when the last handle is dropped.
        spawn_local(async move { drop(connection.await) });
        Ok(Self { requests, port })
    }

    pub(super) async fn put(&mut self, key: u64, value: u64) -> Result<(), String> {
        let message = [field(KEY, key), field(VALUE, value)].concat();
        self.request("KV/Put", &message).await.map(drop)
    }

    pub(super) async fn get(&mut self, key: u64) -> Result<(), String> {
        self.request("KV/Range", &field(KEY, key)).await.map(drop)
    }

    /// Whether this member is the leader.
    pub(super) async fn leads(&mut self) -> Result<bool, String> {
        let status = self.request("Maintenance/Status", &[]).await?;
        let header = find(&status, HEADER).ok_or("the status has no header")?;
        let (Value::Bytes(header), Some(Value::Number(leader))) = (header, find(&status, LEADER))
        else {
            return Ok(false);
        };
        Ok(matches!(find(header, MEMBER), Some(Value::Number(own)) if own == leader))
    }

    async fn request(&mut self, method: &str, message: &[u8]) -> Result<Vec<u8>, String> {
        let uri = format!("http://127.0.0.1:{}/etcdserverpb.{method}", self.port);
        let request = Request::builder()
            .method(Method::POST)
            .uri(uri)
            .header("content-type", "application/grpc")
            .header("te", "trailers")
            .body(())
            .map_err(|e| e.to_string())?;
        let mut frame = BytesMut::with_capacity(5 + message.len());
        frame.put_u8(0);
        frame.put_u32(u32::try_from(message.len()).map_err(|e| e.to_string())?);
        frame.put_slice(message);
        std::future::poll_fn(|cx| self.requests.poll_ready(cx)).await.map_err(|e| e.to_string())?;
        let (answer, mut body) =
            self.requests.send_request(request, false).map_err(|e| e.to_string())?;
        body.send_data(frame.freeze(), true).map_err(|e| e.to_string())?;
        let mut body = answer.await.map_err(|e| e.to_string())?.into_body();
        let mut response = Vec::new();
        while let Some(part) = body.data().await {
            let part = part.map_err(|e| e.to_string())?;
            body.flow_control().release_capacity(part.len()).map_err(|e| e.to_string())?;
            response.extend_from_slice(&part);
        }
        let trailers = body.trailers().await.map_err(|e| e.to_string())?;
        let status = trailers.as_ref().and_then(|trailers| trailers.get("grpc-status"));
        if status.is_none_or(|status| status != "0") {
            return Err(format!("etcd rejects {method}: {trailers:?}"));
        }
        Ok(response.split_off(5))
    }
}

/// Encodes a field of eight bytes.
fn field(number: u8, value: u64) -> Vec<u8> {
    let mut field = vec![number << 3 | 2, 8];
    field.extend_from_slice(&value.to_be_bytes());
    field
}

enum Value<'a> {
    Number(u64),
    Bytes(&'a [u8]),
}

/// Finds the first field with this number.
fn find(mut message: &[u8], number: u64) -> Option<Value<'_>> {
    while !message.is_empty() {
        let tag = varint(&mut message)?;
        let value = varint(&mut message)?;
        let found = match tag & 7 {
            0 => Value::Number(value),
            2 => {
                let (bytes, rest) = message.split_at_checked(usize::try_from(value).ok()?)?;
                message = rest;
                Value::Bytes(bytes)
            }
            _ => return None,
        };
        if tag >> 3 == number {
            return Some(found);
        }
    }
    None
}

fn varint(bytes: &mut &[u8]) -> Option<u64> {
    let mut value = 0;
    for shift in (0..64).step_by(7) {
        let (first, rest) = bytes.split_first()?;
        *bytes = rest;
        value |= u64::from(first & 0x7f) << shift;
        if first & 0x80 == 0 {
            return Some(value);
        }
    }
    None
}
