//! The bank as real processes, each with a flight recorder.
//!
//! ```text
//! bank node ID FOLDER BASE_PORT               # starts node 1, 2 or 3; its recording is FOLDER/ID.flight
//! bank node ID FOLDER BASE_PORT off           # the same without a recording
//! bank clients BASE_PORT NUMBER SECONDS       # each client pays through one node; prints every outage
//! bank clients BASE_PORT NUMBER SECONDS fast  # all clients pay through the leader, without pauses
//! ```
//!
//! To break something, kill or freeze a process, write an append latency in milliseconds to FOLDER/slow-ID, or write
//! to FOLDER/cut. There, the line `1` isolates node 1, and `1 2` drops only its messages to node 2.

#![forbid(unsafe_code)]

use std::collections::BTreeMap;
use std::error::Error;
use std::io;
use std::ops::RangeBounds;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use bank::network::{self, Answer, Connection, Network, Question};
use bank::store::{self, LogStore};
use bank::{ACCOUNTS, Request, TypeConfig as C};
use openraft::alias::{DefaultEntryOf, LogIdOf, VoteOf};
use openraft::storage::{IOFlushed, LogState, RaftLogStorage};
use openraft::{BasicNode, Config, OptionalSend, Raft, RaftLogReader};
use openraft_recorder::Recorder;

type Entry = DefaultEntryOf<C>;

/// A longer gap between two payments counts as an outage.
const PAUSE: Duration = Duration::from_millis(200);

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match &arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["node", id, folder, base] => {
            let recorder = Recorder::open(Path::new(folder).join(format!("{id}.flight")), id)?;
            node(id.parse()?, Path::new(folder), base.parse()?, recorder).await
        }
        ["node", id, folder, base, "off"] => {
            node(id.parse()?, Path::new(folder), base.parse()?, Recorder::off()).await
        }
        ["clients", base, number, seconds] => {
            clients(base.parse()?, number.parse()?, seconds.parse()?, false).await
        }
        ["clients", base, number, seconds, "fast"] => {
            clients(base.parse()?, number.parse()?, seconds.parse()?, true).await
        }
        _ => Err("the first lines of src/main.rs say how to use this program".into()),
    }
}

async fn node(id: u64, folder: &Path, base: u16, recorder: Recorder) -> Result<(), Box<dyn Error>> {
    let config = Config {
        heartbeat_interval: 100,
        election_timeout_min: 400,
        election_timeout_max: 800,
        ..Config::default()
    };
    let own = folder.join(id.to_string());
    std::fs::create_dir_all(&own)?;
    let (log, bank) = store::open::<C>(&own)?;
    let log = SlowLog { log, file: folder.join(format!("slow-{id}")) };
    let network = recorder.network(Network::new(id, base, folder));
    let raft =
        Raft::new(id, Arc::new(config.validate()?), network, recorder.log(log), bank).await?;
    recorder.watch(&raft);
    Ok(network::serve(base + id as u16, raft, recorder).await?)
}

/// Makes payments for this many seconds, and prints the length of each outage in milliseconds.
async fn clients(
    base: u16,
    number: u64,
    seconds: f64,
    is_fast: bool,
) -> Result<(), Box<dyn Error>> {
    let time = Duration::try_from_secs_f64(seconds)?;
    let address = |id: u64| (id, BasicNode::new(format!("127.0.0.1:{}", base + id as u16)));
    let nodes: BTreeMap<u64, BasicNode> = (1..=3).map(address).collect();
    let began = Instant::now();
    let mut first = Connection::new(base + 1);
    while first.ask(&Question::Initialize(nodes.clone()), PAUSE).await.is_err()
        && began.elapsed() < time
    {
        tokio::time::sleep(PAUSE / 4).await;
    }
    let last = Arc::new(AtomicU64::new(0));
    let tasks = (0..number).map(|client| {
        let last = Arc::clone(&last);
        tokio::spawn(async move {
            let mut node = if is_fast { 1 } else { client % 3 + 1 };
            let (mut connection, mut paid) = (Connection::new(base + node as u16), 0_u64);
            while began.elapsed() < time {
                let from = (client % u64::from(ACCOUNTS)) as u32;
                let request = Request { from, to: (from + 1) % ACCOUNTS, amount: paid % 7 };
                let answer = connection.ask(&Question::Pay(request), 2 * PAUSE).await;
                let may_go_on =
                    is_fast && matches!(answer, Ok(Answer::Paid(_) | Answer::NotLeader(Some(_))));
                let next = match answer {
                    Ok(Answer::Paid(_)) => {
                        paid += 1;
                        let now = began.elapsed().as_millis().max(1) as u64;
                        let before = last.fetch_max(now, Ordering::SeqCst);
                        if before == 0 {
                            println!("the first payment after {now} ms");
                        } else if now > before + PAUSE.as_millis() as u64 {
                            println!("nobody could pay for {} ms", now - before);
                        }
                        node
                    }
                    Ok(Answer::NotLeader(Some(leader))) => leader,
                    _ => node % 3 + 1,
                };
                // Clients that look for the leader can all wait for a silent node while another one would accept
                // payments.
                if is_fast && next != node {
                    (node, connection) = (next, Connection::new(base + next as u16));
                }
                if !may_go_on {
                    tokio::time::sleep(Duration::from_millis(10)).await;
                }
            }
            paid
        })
    });
    let mut paid = 0;
    for task in tasks.collect::<Vec<_>>() {
        paid += task.await?;
    }
    println!("{paid} payments");
    Ok(())
}

/// A log store that reads the latency of its appends from a file.
struct SlowLog {
    log: LogStore<C>,
    file: PathBuf,
}

impl RaftLogReader<C> for SlowLog {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + std::fmt::Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> io::Result<Vec<Entry>> {
        self.log.try_get_log_entries(range).await
    }

    async fn read_vote(&mut self) -> io::Result<Option<VoteOf<C>>> {
        self.log.read_vote().await
    }
}

impl RaftLogStorage<C> for SlowLog {
    type LogReader = LogStore<C>;

    async fn get_log_state(&mut self) -> io::Result<LogState<C>> {
        self.log.get_log_state().await
    }

    async fn get_log_reader(&mut self) -> LogStore<C> {
        self.log.get_log_reader().await
    }

    async fn save_vote(&mut self, vote: &VoteOf<C>) -> io::Result<()> {
        self.log.save_vote(vote).await
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<C>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<Entry> = entries.into_iter().collect();
        if let Some(ms) =
            std::fs::read_to_string(&self.file).ok().and_then(|ms| ms.trim().parse().ok())
        {
            tokio::time::sleep(Duration::from_millis(ms)).await;
        }
        self.log.append(entries, callback).await
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<C>>) -> io::Result<()> {
        self.log.truncate_after(last).await
    }

    async fn purge(&mut self, until: LogIdOf<C>) -> io::Result<()> {
        self.log.purge(until).await
    }
}
