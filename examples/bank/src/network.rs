//! Messages between real processes: one line of JSON each, over TCP on this machine.

use std::collections::BTreeMap;
use std::future::Future;
use std::io::{self, Cursor};
use std::path::{Path, PathBuf};
use std::time::Duration;

use openraft::alias::{SnapshotMetaOf, SnapshotOf, VoteOf};
use openraft::errors::{
    ClientWriteError, NetworkError, RPCError, RaftError, ReplicationClosed, StreamingError,
    Unreachable,
};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, StreamAppendResult, VoteRequest,
    VoteResponse,
};
use openraft::{BasicNode, OptionalSend, Raft};
use openraft_recorder::Recorder;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

use crate::store::Bank;
use crate::{Request, Response, TypeConfig as C};

/// A request from a node or a client.
#[derive(Serialize, Deserialize)]
pub enum Question {
    Append(AppendEntriesRequest<C>),
    Vote(VoteRequest<C>),
    Snapshot(VoteOf<C>, SnapshotMetaOf<C>, Vec<u8>),
    Pay(Request),
    /// Initializes a new group.
    Initialize(BTreeMap<u64, BasicNode>),
}

#[derive(Serialize, Deserialize)]
pub enum Answer {
    Appended(StreamAppendResult<C>),
    Voted(VoteResponse<C>),
    Installed(SnapshotResponse<C>),
    Paid(Response),
    /// This node is not the leader. The value is the leader's id, if it is known.
    NotLeader(Option<u64>),
    Initialized,
    Failed(String),
}

async fn send(stream: &mut BufReader<TcpStream>, value: &impl Serialize) -> io::Result<()> {
    let mut line = serde_json::to_vec(value)?;
    line.push(b'\n');
    stream.write_all(&line).await
}

async fn receive<T: DeserializeOwned>(stream: &mut BufReader<TcpStream>) -> io::Result<T> {
    let mut line = String::new();
    match stream.read_line(&mut line).await? {
        0 => Err(io::ErrorKind::UnexpectedEof.into()),
        _ => Ok(serde_json::from_str(&line)?),
    }
}

/// A connection to a node, which is opened on first use.
pub struct Connection {
    port: u16,
    stream: Option<BufReader<TcpStream>>,
    links: Option<Links>,
}

/// The two ends of a connection, and the file that can cut it.
struct Links {
    ends: [u64; 2],
    cut: PathBuf,
}

impl Links {
    /// Waits forever if the link is cut in this direction.
    async fn pass(links: Option<&Self>, from: usize) {
        let is_cut = |Self { ends, cut }: &Self| {
            let (from, to) = (ends[from], ends[1 - from]);
            let cut = std::fs::read_to_string(cut).unwrap_or_default();
            cut.lines().any(|line| {
                line == from.to_string() || line == to.to_string() || line == format!("{from} {to}")
            })
        };
        if links.is_some_and(is_cut) {
            std::future::pending::<()>().await;
        }
    }
}

impl Connection {
    /// A client's connection.
    pub fn new(port: u16) -> Self {
        Self { port, stream: None, links: None }
    }

    pub async fn ask(&mut self, question: &Question, within: Duration) -> io::Result<Answer> {
        let taken = self.stream.take();
        let exchange = async {
            Links::pass(self.links.as_ref(), 0).await;
            let mut stream = match taken {
                Some(stream) => stream,
                None => BufReader::new(TcpStream::connect(("127.0.0.1", self.port)).await?),
            };
            stream.get_ref().set_nodelay(true)?;
            send(&mut stream, question).await?;
            let answer = receive(&mut stream).await?;
            Links::pass(self.links.as_ref(), 1).await;
            Ok::<_, io::Error>((stream, answer))
        };
        let answered = tokio::time::timeout(within, exchange).await;
        let (stream, answer) = answered.map_err(|_| io::Error::from(io::ErrorKind::TimedOut))??;
        self.stream = Some(stream);
        Ok(answer)
    }

    async fn request(
        &mut self,
        question: Question,
        option: &RPCOption,
    ) -> Result<Answer, RPCError<C>> {
        self.ask(&question, option.hard_ttl()).await.map_err(|error| match error.kind() {
            io::ErrorKind::ConnectionRefused => Unreachable::new(&error).into(),
            _ => NetworkError::new(&error).into(),
        })
    }
}

/// Node `n` listens on port `base + n`.
pub struct Network {
    own: u64,
    base: u16,
    cut: PathBuf,
}

impl Network {
    /// Each line of the file `cut` in `folder` names a node to isolate, or the sender and the receiver of a link to
    /// cut.
    pub fn new(own: u64, base: u16, folder: &Path) -> Self {
        Self { own, base, cut: folder.join("cut") }
    }
}

impl RaftNetworkFactory<C> for Network {
    type Network = Connection;

    async fn new_client(&mut self, target: u64, _: &BasicNode) -> Connection {
        let links = Links { ends: [self.own, target], cut: self.cut.clone() };
        Connection { links: Some(links), ..Connection::new(self.base + target as u16) }
    }
}

fn unexpected() -> RPCError<C> {
    NetworkError::new(&io::Error::other("another answer than was asked for")).into()
}

impl RaftNetworkV2<C> for Connection {
    type SnapshotData = Cursor<Vec<u8>>;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<C>,
        option: RPCOption,
    ) -> Result<AppendResult<C>, RPCError<C>> {
        match self.request(Question::Append(rpc), &option).await? {
            Answer::Appended(reply) => Ok(reply.map_err(Into::into)),
            _ => Err(unexpected()),
        }
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<C>,
        option: RPCOption,
    ) -> Result<VoteResponse<C>, RPCError<C>> {
        match self.request(Question::Vote(rpc), &option).await? {
            Answer::Voted(reply) => Ok(reply),
            _ => Err(unexpected()),
        }
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<C>,
        snapshot: SnapshotOf<C, Cursor<Vec<u8>>>,
        _cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<C>, StreamingError<C>> {
        let question = Question::Snapshot(vote, snapshot.meta, snapshot.snapshot.into_inner());
        match self.request(question, &option).await? {
            Answer::Installed(reply) => Ok(reply),
            _ => Err(unexpected().into()),
        }
    }
}

/// Answers nodes and clients until the process ends.
pub async fn serve(port: u16, raft: Raft<C, Bank<C>>, recorder: Recorder) -> io::Result<()> {
    let listener = TcpListener::bind(("127.0.0.1", port)).await?;
    loop {
        let (stream, _) = listener.accept().await?;
        let (raft, recorder) = (raft.clone(), recorder.clone());
        tokio::spawn(async move {
            stream.set_nodelay(true)?;
            let mut stream = BufReader::new(stream);
            // Ends when the other side closes the connection.
            while let Ok(question) = receive(&mut stream).await {
                send(&mut stream, &answer(&raft, &recorder, question).await).await?;
            }
            Ok::<_, io::Error>(())
        });
    }
}

async fn answer(raft: &Raft<C, Bank<C>>, recorder: &Recorder, question: Question) -> Answer {
    fn failed(error: impl ToString) -> Answer {
        Answer::Failed(error.to_string())
    }
    match question {
        Question::Append(rpc) => {
            let reply = raft.append_entries(rpc).await;
            reply.map_or_else(failed, |reply| Answer::Appended(reply.map_err(Into::into)))
        }
        Question::Vote(rpc) => raft.vote(rpc).await.map_or_else(failed, Answer::Voted),
        Question::Snapshot(vote, meta, snapshot) => {
            let snapshot = SnapshotOf::<C, _> { meta, snapshot: Cursor::new(snapshot) };
            let reply = raft.install_full_snapshot(vote, snapshot).await;
            reply.map_or_else(failed, Answer::Installed)
        }
        Question::Pay(request) => match recorder.client_write(raft, request).await {
            Ok(reply) => Answer::Paid(reply.data),
            Err(RaftError::APIError(ClientWriteError::ForwardToLeader(to))) => {
                Answer::NotLeader(to.leader_id)
            }
            Err(error) => failed(error),
        },
        Question::Initialize(nodes) => {
            raft.initialize(nodes).await.map_or_else(failed, |()| Answer::Initialized)
        }
    }
}
