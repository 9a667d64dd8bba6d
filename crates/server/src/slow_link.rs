//! A slow network for fault tests.
//!
//! `cargo xtask torture` puts one link in front of each node, for its incoming connections. Of two nodes, the one with
//! the lower id connects. So the link of n1 carries only clients, while that of n5 also carries its traffic with all
//! other nodes. Messages to and from placement bypass the links.

use std::io;
use std::net::SocketAddr;
use std::num::NonZeroU64;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::Duration;

use futures::{SinkExt, TryStreamExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::{Mutex, watch};
use tokio::time::{Instant, sleep, sleep_until};
use tokio_util::codec::{BytesCodec, FramedRead, FramedWrite};

/// The size of each socket buffer. All other data waits in the sending process, as on a real link.
const BUFFER_BYTES: u32 = 64 << 10;

/// Connections take turns after this many bytes.
const CHUNK_BYTES: usize = 4 << 10;

/// The number of connections that may wait until they are accepted.
const BACKLOG: u32 = 1_024;

/// How much unused time a link may make up for. Timers fire a millisecond or more late, which would otherwise slow it
/// down further.
const CATCH_UP_MAX: Duration = Duration::from_millis(10);

/// The pause after the system has refused to accept a connection, for example because too many files are open.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// Forwards TCP connections to another address, and limits their speed.
///
/// The limit is for all connections together. Another thread forwards them, and dropping the link closes them.
///
/// ```no_run
/// use std::num::NonZeroU64;
///
/// use shardscope_server::slow_link::SlowLink;
///
/// # fn main() -> std::io::Result<()> {
/// let link = SlowLink::start(([127, 0, 0, 1], 7201).into(), ([127, 0, 0, 1], 7101).into())?;
/// // 10 Mbit/s to port 7101, and no limit for what comes back.
/// link.limit(NonZeroU64::new(1_250_000), None);
/// # Ok(())
/// # }
/// ```
pub struct SlowLink {
    address: SocketAddr,
    to_target: watch::Sender<Option<NonZeroU64>>,
    from_target: watch::Sender<Option<NonZeroU64>>,
    carried: Arc<AtomicU64>,
}

/// One direction of a link.
struct Lane {
    bytes_per_second: watch::Receiver<Option<NonZeroU64>>,
    /// When the link will have carried all bytes so far.
    free_at: Instant,
    /// Counts the bytes of both lanes.
    carried: Arc<AtomicU64>,
}

impl SlowLink {
    /// Forwards connections from `listen` to `target`, without a limit. If nobody listens at `target`, it closes them.
    ///
    /// # Errors
    /// If the system cannot listen at the address, or cannot start a thread.
    pub fn start(listen: SocketAddr, target: SocketAddr) -> io::Result<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let listener = {
            let _context = runtime.enter();
            let socket = new_socket(listen)?;
            socket.set_reuseaddr(true)?;
            socket.bind(listen)?;
            socket.listen(BACKLOG)?
        };
        let address = listener.local_addr()?;
        let (to_target, forth) = watch::channel(None);
        let (from_target, back) = watch::channel(None);
        let mut link = forth.clone();
        let carried = Arc::new(AtomicU64::new(0));
        let lanes = Arc::new([forth, back].map(|speed| Lane::new(speed, Arc::clone(&carried))));
        thread::Builder::new().name("slow link".into()).spawn(move || {
            runtime.block_on(async {
                let dropped = async { while link.changed().await.is_ok() {} };
                tokio::select! {
                    () = accept_all(listener, target, lanes) => {}
                    () = dropped => {}
                }
            });
        })?;
        Ok(Self { address, to_target, from_target, carried })
    }

    /// The address at which the link listens.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// How many bytes the link has carried, in both directions together.
    #[must_use]
    pub fn bytes_carried(&self) -> u64 {
        self.carried.load(Ordering::Relaxed)
    }

    /// Limits the bytes per second in each direction from now on. `None` means no limit.
    pub fn limit(&self, to_target: Option<NonZeroU64>, from_target: Option<NonZeroU64>) {
        self.to_target.send_replace(to_target);
        self.from_target.send_replace(from_target);
    }
}

impl Lane {
    fn new(
        bytes_per_second: watch::Receiver<Option<NonZeroU64>>,
        carried: Arc<AtomicU64>,
    ) -> Mutex<Self> {
        Mutex::new(Self { bytes_per_second, free_at: Instant::now(), carried })
    }

    /// Waits until the link has carried this many bytes. If its speed changes meanwhile, the wait starts again.
    async fn carry(&mut self, bytes: usize) {
        loop {
            let speed = *self.bytes_per_second.borrow_and_update();
            let Some(speed) = speed else { return };
            let duration = Duration::from_nanos(bytes as u64 * 1_000_000_000 / speed);
            let carried_at = self.free_at.max(Instant::now() - CATCH_UP_MAX) + duration;
            tokio::select! {
                () = sleep_until(carried_at) => {
                    self.free_at = carried_at;
                    return;
                }
                Ok(()) = self.bytes_per_second.changed() => {}
            }
        }
    }
}

async fn accept_all(listener: TcpListener, target: SocketAddr, lanes: Arc<[Mutex<Lane>; 2]>) {
    loop {
        let Ok((client, _)) = listener.accept().await else {
            sleep(ACCEPT_PAUSE).await;
            continue;
        };
        let lanes = Arc::clone(&lanes);
        tokio::spawn(async move {
            // Both ends see that the connection has ended, and connect again if they need one.
            drop(forward_connection(client, target, &lanes).await);
        });
    }
}

/// Forwards a connection in both directions until one end closes it.
async fn forward_connection(
    client: TcpStream,
    target: SocketAddr,
    [forth, back]: &[Mutex<Lane>; 2],
) -> io::Result<()> {
    let server = new_socket(target)?.connect(target).await?;
    for stream in [&client, &server] {
        stream.set_nodelay(true)?;
    }
    let ((from_client, to_client), (from_server, to_server)) =
        (client.into_split(), server.into_split());
    tokio::select! {
        result = forward(from_client, to_server, forth) => result,
        result = forward(from_server, to_client, back) => result,
    }
}

async fn forward(from: OwnedReadHalf, to: OwnedWriteHalf, lane: &Mutex<Lane>) -> io::Result<()> {
    let mut chunks = FramedRead::with_capacity(from, BytesCodec::new(), CHUNK_BYTES);
    let mut sink = FramedWrite::new(to, BytesCodec::new());
    while let Some(chunk) = chunks.try_next().await? {
        let mut lane = lane.lock().await;
        lane.carry(chunk.len()).await;
        lane.carried.fetch_add(chunk.len() as u64, Ordering::Relaxed);
        drop(lane);
        sink.send(chunk.freeze()).await?;
    }
    Ok(())
}

/// Creates a socket with small buffers. An accepted connection has those of its listener.
fn new_socket(address: SocketAddr) -> io::Result<TcpSocket> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_send_buffer_size(BUFFER_BYTES)?;
    socket.set_recv_buffer_size(BUFFER_BYTES)?;
    Ok(socket)
}

#[cfg(test)]
mod tests {
    use std::io::{ErrorKind, Read, Write};
    use std::net::{TcpListener, TcpStream};

    use super::*;

    /// So slow that nothing long arrives during a test.
    const NEARLY_STOPPED: Option<NonZeroU64> = NonZeroU64::new(1);
    const LONG: usize = 8 << 20;

    /// Connects over a new link, and returns both ends of the connection.
    fn connect() -> (SlowLink, TcpStream, TcpStream) {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let target = listener.local_addr().expect("it is bound");
        let link = SlowLink::start(([127, 0, 0, 1], 0).into(), target).expect("a free port");
        let client = TcpStream::connect(link.address()).expect("the link listens");
        let (server, _) = listener.accept().expect("the link connects");
        for stream in [&client, &server] {
            stream.set_read_timeout(Some(Duration::from_secs(60))).expect("it is not zero");
        }
        (link, client, server)
    }

    /// Given a link that is slow in one direction: bytes pass in the other one, and the sender notices that its own do
    /// not. When the limit ends, they arrive.
    #[test]
    fn a_limit_holds_bytes_back_in_the_sender_until_it_is_lifted() {
        let (link, mut client, mut server) = connect();
        link.limit(NEARLY_STOPPED, None);

        let received = thread::spawn({
            let mut client = client.try_clone().expect("a socket can be cloned");
            move || client.read_exact(&mut vec![0; LONG]).expect("the other direction has no limit")
        });
        server.write_all(&vec![7; LONG]).expect("the link is connected");
        received.join().expect("no panic");

        let timeout = Some(Duration::from_millis(100));
        client.set_write_timeout(timeout).expect("it is not zero");
        let bytes: Vec<u8> = (0..=u8::MAX).cycle().take(LONG).collect();
        let mut sent = 0;
        let error = loop {
            match client.write(&bytes[sent..]) {
                Ok(count) => sent += count,
                Err(error) => break error,
            }
        };
        assert_eq!(error.kind(), ErrorKind::WouldBlock, "{sent} bytes sent: {error}");

        link.limit(None, None);
        client.set_write_timeout(None).expect("it can be removed");
        let rest = thread::spawn(move || client.write_all(&bytes[sent..]).map(|()| bytes));
        let mut arrived = vec![0; LONG];
        server.read_exact(&mut arrived).expect("the link is connected");
        assert!(rest.join().expect("no panic").expect("the link is connected") == arrived);
    }

    /// Given a link of 1 MB/s on a virtual clock: two connections with 200 KB each take 0.4 s together.
    #[test]
    fn connections_share_the_speed_of_a_link() {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let runtime = runtime.enable_time().start_paused(true).build();
        let elapsed = runtime.expect("a tokio runtime").block_on(async {
            let (_limit, speed) = watch::channel(NonZeroU64::new(1_000_000));
            let (lane, started) = (Lane::new(speed, Arc::default()), Instant::now());
            let connection = async || {
                for _ in 0..50 {
                    lane.lock().await.carry(4_000).await;
                }
            };
            tokio::join!(connection(), connection());
            started.elapsed()
        });
        let expected = Duration::from_millis(400);
        assert!(elapsed.abs_diff(expected) <= CATCH_UP_MAX, "{elapsed:?}");
    }

    #[test]
    fn both_ends_see_that_a_link_is_gone() {
        let (link, mut client, mut server) = connect();
        drop(link);
        for end in [&mut client, &mut server] {
            assert!(!matches!(end.read(&mut [0]), Ok(1..)));
        }
    }
}
