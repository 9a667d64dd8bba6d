//! A connection from node 1 to node 2 under faults. The expected times are those of Linux, as in `tcp(7)`.

use shardscope_runtime::runtime::WakeOrder;

use super::*;

const SECOND: Duration = Duration::from_secs(1);

/// The links from node 1, and from node 2.
#[derive(Default)]
struct TwoLinks([Cell<Link>; 2]);

impl Underlay for TwoLinks {
    fn get(&self, from: u16, _: u16) -> Link {
        Link { latency: Duration::from_millis(1), ..self.0[usize::from(from) - 1].get() }
    }
}

struct Pair {
    tcp: Rc<Tcp>,
    links: Rc<TwoLinks>,
    client: SocketId,
    server: SocketId,
}

fn server_address() -> SocketAddr {
    ([10, 0, 0, 2], 80).into()
}

impl Pair {
    fn new(seed: u64, options: Options) -> Self {
        let addresses = Addresses::parse(&["10.0.0.1:80".into(), "10.0.0.2:80".into()]);
        let (runtime, links) = (Runtime::new(seed, WakeOrder::Fifo), Rc::new(TwoLinks::default()));
        let tcp = Tcp::new(
            runtime,
            addresses.expect("they are valid"),
            Sizes::default(),
            Rc::clone(&links) as _,
        );
        let [client, listener] = [1, 2].map(|node| tcp.open(node, [0; 4].into()));
        tcp.bind(listener, server_address())
            .and_then(|()| tcp.listen(listener))
            .expect("it is free");
        tcp.set_options(client, options);
        assert_eq!(tcp.connect(client, server_address()), Err(Error::InProgress));
        let mut pair = Self { tcp, links, client, server: listener };
        pair.pass(SECOND / 100);
        pair.server = pair.tcp.accept(listener).expect("the handshake is complete").0;
        pair
    }

    fn pass(&self, duration: Duration) {
        let limit = self.tcp.runtime.now() + duration;
        self.tcp.transmit();
        while self.tcp.runtime.fire_next(limit).is_some() {
            self.tcp.transmit();
        }
    }

    fn cut_from(&self, node: usize) {
        self.links.0[node - 1].set(Link { is_cut: true, ..Link::default() });
    }

    fn read(&self, id: SocketId) -> Result<Vec<u8>, Error> {
        let mut buffer = vec![0; 100_000];
        let count = self.tcp.read(id, &mut [&mut buffer], false)?;
        Ok(buffer[..count].to_vec())
    }

    /// The whole seconds until a socket has an error, and that error. `None` if it has none within three hours.
    fn wait_for_error(&self, id: SocketId) -> Option<(u64, Error)> {
        (0..3 * 3_600).find_map(|seconds| {
            self.pass(SECOND);
            Some((seconds, self.tcp.take_error(id)?))
        })
    }
}

impl Drop for Pair {
    fn drop(&mut self) {
        self.tcp.runtime.shutdown();
    }
}

fn keepalive(idle_s: u32) -> Options {
    Options {
        keeps_alive: true,
        idle: idle_s * SECOND,
        probe_interval: 5 * SECOND,
        probes_max: 3,
        ..Options::default()
    }
}

#[test]
fn bytes_arrive_once_and_in_order_despite_loss_cuts_and_a_slow_reader() {
    for seed in 1..=20 {
        let pair = Pair::new(seed, Options::default());
        let mut rng = pair.tcp.runtime.rng("test", &[]);
        let sent: Vec<u8> = (0..3 * BUFFER_BYTES).map(|at| (at % 251) as u8).collect();
        let (mut written, mut received) = (0, Vec::new());
        for round in 0.. {
            assert!(round < 100_000, "seed {seed} is stuck after {} bytes", received.len());
            let link = Link { is_cut: rng.chance(1, 8), loss_permille: 100, ..Link::default() };
            pair.links.0[rng.index(2)].set(link);
            let rest = &sent[written..sent.len().min(written + 1 + rng.index(400_000))];
            match rest.is_empty() {
                true => pair.tcp.close(pair.client),
                false => written += pair.tcp.write(pair.client, &[rest]).unwrap_or(0),
            }
            pair.pass(Duration::from_millis(rng.below(50)));
            match rng.chance(1, 3).then(|| pair.read(pair.server)) {
                Some(Ok(bytes)) if bytes.is_empty() => break,
                Some(Ok(bytes)) => received.extend(bytes),
                Some(Err(error)) => assert_eq!(error, Error::WouldBlock, "seed {seed}"),
                None => {}
            }
        }
        assert!(received == sent, "seed {seed}: {} bytes", received.len());
    }
}

#[test]
fn a_peer_that_does_not_read_stops_the_writer_but_not_the_connection() {
    let pair = Pair::new(1, Options::default());
    let write = || (pair.tcp.write(pair.client, &[&[7; 100_000]]), pair.pass(SECOND)).0.ok();
    assert_eq!(std::iter::from_fn(write).sum::<usize>(), 2 * BUFFER_BYTES);
    assert_eq!(pair.wait_for_error(pair.client), None);
}

#[test]
fn a_cut_in_the_other_direction_stops_acknowledgements() {
    let pair = Pair::new(1, Options::default());
    pair.cut_from(2);
    pair.tcp.write(pair.client, &[b"hello"]).expect("there is room");
    assert_eq!(pair.wait_for_error(pair.client), Some((924, Error::TimedOut)));
    assert_eq!(pair.read(pair.server).as_deref(), Ok(&b"hello"[..]));
}

#[test]
fn a_user_timeout_limits_the_wait_for_an_acknowledgement() {
    let pair = Pair::new(1, Options { user_timeout: Some(SECOND * 15 / 2), ..Options::default() });
    pair.cut_from(1);
    pair.tcp.write(pair.client, &[b"hello"]).expect("there is room");
    assert_eq!(pair.wait_for_error(pair.client), Some((7, Error::TimedOut)));
}

#[test]
fn only_keepalive_notices_that_an_idle_peer_has_lost_power() {
    let after_power_loss = |options, restarts: bool| {
        let pair = Pair::new(1, options);
        pair.tcp.crash(2, true);
        restarts.then(|| pair.tcp.power_on(2));
        let announced = pair.tcp.next_attempts().first().map(|at| at.since(Time::ZERO).as_secs());
        pair.pass(SECOND / 2);
        (announced, pair.wait_for_error(pair.client).map(|(seconds, error)| (seconds + 1, error)))
    };
    assert_eq!(after_power_loss(Options::default(), true), (None, None));
    assert_eq!(after_power_loss(keepalive(60), true), (Some(60), Some((60, Error::Reset))));
    assert_eq!(after_power_loss(keepalive(60), false), (Some(60), Some((75, Error::TimedOut))));
}

#[test]
fn keepalive_does_not_break_a_healthy_connection() {
    let pair = Pair::new(1, keepalive(10));
    assert_eq!((pair.tcp.next_attempts(), pair.wait_for_error(pair.client)), (Vec::new(), None));
}

#[test]
fn a_killed_process_closes_its_connections_and_a_powerless_host_answers_nothing() {
    let outcomes = [false, true].map(|loses_power| {
        let pair = Pair::new(1, Options::default());
        pair.tcp.crash(2, loses_power);
        let second = pair.tcp.open(1, [0; 4].into());
        assert_eq!(pair.tcp.connect(second, server_address()), Err(Error::InProgress));
        pair.pass(SECOND / 2);
        (pair.read(pair.client), pair.wait_for_error(second))
    });
    assert_eq!(outcomes[0], (Ok(Vec::new()), Some((0, Error::Refused))));
    assert_eq!(outcomes[1], (Err(Error::WouldBlock), Some((126, Error::TimedOut))));
}

#[test]
fn a_reset_reaches_both_ends_and_closed_sockets_are_freed() {
    let pair = Pair::new(1, Options::default());
    pair.tcp.reset_between(2, 1);
    assert_eq!(
        [pair.client, pair.server].map(|id| pair.read(id)),
        [Err(Error::Reset), Err(Error::Reset)]
    );
    for pair in [pair, Pair::new(1, Options::default())] {
        [pair.client, pair.server].into_iter().for_each(|id| pair.tcp.close(id));
        pair.pass(SECOND);
        assert_eq!(pair.tcp.state.borrow().connections().count(), 0);
    }
}

#[test]
fn a_closed_port_is_free_after_a_minute_or_a_power_loss() {
    let seconds_until_free = |loses_power| {
        let pair = Pair::new(1, Options::default());
        pair.tcp.crash(2, false);
        pair.pass(SECOND / 2);
        pair.tcp.close(pair.client);
        pair.pass(SECOND / 2);
        pair.tcp.crash(2, loses_power);
        let is_free = || pair.tcp.bind(pair.tcp.open(2, [0; 4].into()), server_address()).is_ok();
        (0..100).find(|_| (is_free(), pair.pass(SECOND)).0)
    };
    assert_eq!([false, true].map(seconds_until_free), [Some(60), Some(0)]);
}

#[test]
fn addresses_can_be_names_or_urls() {
    let texts = ["http://Node-1:80/raft", "node-1:81", "[::1]:82", "localhost:83", "0.0.0.0:84"];
    let addresses = Addresses::parse(&texts.map(String::from)).expect("they are valid");
    let found: Vec<_> = addresses.nodes().map(|(_, address)| address.to_string()).collect();
    assert_eq!(found, ["192.0.2.1:80", "192.0.2.1:81", "[::1]:82", "127.0.0.1:83", "127.0.0.1:84"]);
    assert_eq!(addresses.resolve("node-2"), None);
}
