//! An application with its own network layer and its own client: JSON over the simulated links.

use std::future::Future;
use std::io::Cursor;
use std::time::Duration;

use futures::future::{Either, select};
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
#[cfg(not(feature = "openraft-0.10"))]
use openraft::raft::AppendEntriesResponse;
use openraft::raft::{AppendEntriesRequest, SnapshotResponse, VoteRequest, VoteResponse};
#[cfg(feature = "openraft-0.10")]
use openraft::raft::{
    AppendResult as AppendEntriesResponse, StreamAppendError, StreamAppendResult,
};
use openraft::type_config::TypeConfigExt;
use openraft::{BasicNode, OptionalSend};
use openraft_simulator::{Links, RequestError, SimulatedRaft, Simulation};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::app::in_memory::{Disk, Variant};
use crate::app::version::{Meta, Snapshot, Types, Vote};
use crate::app::{Add, Store, model};
use crate::{found_in, printed_by, report_of, right_seeds};

const MEMBERS: u64 = 5;

/// How the network layer and the client are written.
#[derive(Clone, Copy, PartialEq)]
enum Code {
    Right,
    /// Addresses are in a list of the first members, which has no learner.
    ListedAddresses,
    /// A snapshot that takes too long ends with the error for a cancelled one.
    ClosedAfterTimeout,
    /// The client sends a request again if no answer comes.
    RetriesAfterTimeout,
    /// The client sends a read again if no answer comes, but never a write.
    RetriesReads,
    /// The client answers reads without asking the cluster.
    InventsReads,
    /// The client gives each request another id.
    ChangesIds,
    /// It sends a snapshot that OpenRaft has cancelled.
    IgnoresCancel,
}

fn is_read(request: &Add) -> bool {
    request.by == 0
}

fn address(node: u64) -> String {
    format!("node-{node}:4000")
}

struct Network {
    links: Links,
    code: Code,
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Connection;

    async fn new_client(&mut self, target: u64, node: &BasicNode) -> Connection {
        let listed = self.code == Code::ListedAddresses;
        let address = if listed { address((target - 1) % MEMBERS + 1) } else { node.addr.clone() };
        Connection { links: self.links.clone(), address, code: self.code }
    }
}

struct Connection {
    links: Links,
    address: String,
    code: Code,
}

impl Connection {
    async fn ask<T: DeserializeOwned>(
        &self,
        path: &str,
        request: impl Serialize,
        option: &RPCOption,
    ) -> Result<T, RPCError<Types>> {
        let body = serde_json::to_vec(&request).map_err(|error| NetworkError::new(&error))?;
        let answer = self.links.request(&self.address, path, body, option.soft_ttl()).await;
        let answer = answer.map_err(|error| match error {
            RequestError::Refused(_) => RPCError::Unreachable(Unreachable::new(&error)),
            RequestError::TimedOut(_) => RPCError::Network(NetworkError::new(&error)),
        })?;
        serde_json::from_slice(&answer).map_err(|error| NetworkError::new(&error).into())
    }
}

impl RaftNetworkV2<Types> for Connection {
    #[cfg(feature = "alpha-29")]
    type SnapshotData = crate::app::version::Bytes;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<Types>, RPCError<Types>> {
        let answer = self.ask("append", request, &option).await;
        #[cfg(feature = "openraft-0.10")]
        let answer = answer.map(|answer: StreamAppendResult<Types>| answer.map_err(Into::into));
        answer
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.ask("vote", request, &option).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let request = (vote, snapshot.meta, snapshot.snapshot.into_inner());
        let sent = std::pin::pin!(self.ask("snapshot", request, &option));
        if self.code == Code::IgnoresCancel {
            return Ok(sent.await?);
        }
        match select(std::pin::pin!(cancel), sent).await {
            Either::Left((closed, _)) => Err(closed.into()),
            Either::Right((Err(_), _)) if self.code == Code::ClosedAfterTimeout => {
                Err(ReplicationClosed::new("the connection was closed").into())
            }
            Either::Right((result, _)) => Ok(result?),
        }
    }
}

fn json(value: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(value).expect("messages can be written as JSON")
}

fn parsed<T: DeserializeOwned>(text: &[u8]) -> T {
    serde_json::from_slice(text).expect("the other side has written it")
}

/// The response to a client's write.
type Written = Result<u64, Refusal>;

#[derive(Serialize, serde::Deserialize)]
enum Refusal {
    /// The node did not attempt the write, because it is not the leader.
    LedBy(Option<u64>),
    /// The request may or may not take effect.
    Failed,
}

/// Answers a request to a node. An error of raft becomes an empty answer, which its sender cannot read.
async fn serve(raft: SimulatedRaft<Types, Store>, path: String, body: Vec<u8>) -> Vec<u8> {
    match path.as_str() {
        "append" => raft.append_entries(parsed(&body)).await.map(|answer| {
            #[cfg(feature = "openraft-0.10")]
            let answer = answer.map_err(StreamAppendError::from);
            json(&answer)
        }),
        "vote" => raft.vote(parsed(&body)).await.map(|answer| json(&answer)),
        "snapshot" => {
            let (vote, meta, data): (_, Meta, _) = parsed(&body);
            let snapshot = Snapshot { meta, snapshot: Cursor::new(data) };
            let answer = raft.install_full_snapshot(vote, snapshot).await;
            return answer.map(|answer| json(&answer)).unwrap_or_default();
        }
        "write" => return json(&write(&raft, parsed(&body)).await),
        _ => panic!("no request has the path {path}"),
    }
    .unwrap_or_default()
}

async fn write(raft: &SimulatedRaft<Types, Store>, request: Add) -> Written {
    let (id, leader) = {
        let metrics = raft.metrics();
        let metrics = metrics.borrow_watched();
        (metrics.id, metrics.current_leader)
    };
    if leader != Some(id) {
        return Err(Refusal::LedBy(leader));
    }
    // Not even `ForwardToLeader` means that the request has no effect: the next leader may have its entry.
    raft.client_write(request).await.map(|written| written.data).map_err(|_| Refusal::Failed)
}

struct Client {
    links: Links,
    code: Code,
}

impl Client {
    async fn write(&self, mut request: Add) -> Option<u64> {
        match self.code {
            Code::InventsReads if is_read(&request) => return Some(0),
            Code::ChangesIds => {
                request.labels.entry("id".to_owned()).and_modify(|id| *id ^= 1);
            }
            _ => {}
        }
        let retries = self.code == Code::RetriesAfterTimeout
            || self.code == Code::RetriesReads && is_read(&request);
        let mut node = 1;
        for _ in 0..50 {
            let body = json(&request);
            let sent = self.links.request(&address(node), "write", body, Duration::from_secs(1));
            let next = node % MEMBERS + 1;
            node = match sent.await.map(|answer| parsed::<Written>(&answer)) {
                Ok(Ok(answer)) => return Some(answer),
                Ok(Err(Refusal::LedBy(leader))) => leader.unwrap_or(next),
                Err(RequestError::Refused(_)) => next,
                Err(RequestError::TimedOut(_)) if retries => next,
                _ => return None,
            };
            Types::sleep(Duration::from_millis(20)).await;
        }
        None
    }
}

fn over_links(variant: Variant, code: Code) -> Simulation<Types, Disk, Store, Store> {
    let node = |n| (n, BasicNode::new(address(n)));
    let request = move |rng: &mut openraft_simulator::Rng| {
        let mut add = Add::random(rng);
        if matches!(code, Code::RetriesReads | Code::InventsReads) {
            add.by *= rng.below(2);
        }
        // The id distinguishes it from other requests for the same counter.
        add.labels.insert("id".to_owned(), rng.next_u64());
        add
    };
    Simulation::new((1..=MEMBERS).map(node), move |disk: &Disk| disk.open(variant), request)
        .joining([node(MEMBERS + 1)])
        .network(
            |node| node.addr.clone(),
            move |links| Network { links, code },
            async |raft, path, body| serve(raft, path, body).await,
        )
        .client(
            move |links| Client { links, code },
            async |client: &Client, request| client.write(request).await,
        )
        .model(model)
}

fn report(code: Code) -> String {
    found_in!(over_links(Variant::Usual, code))
}

#[test]
fn a_right_network_layer_and_client_pass() {
    over_links(Variant::Usual, Code::Right).check(right_seeds());
}

#[test]
fn a_client_may_retry_if_a_repeated_request_changes_nothing() {
    over_links(Variant::AppliesRequestsOnce, Code::RetriesAfterTimeout).check(right_seeds());
}

#[test]
fn a_client_may_retry_a_read() {
    over_links(Variant::Usual, Code::RetriesReads).check(right_seeds());
}

/// `a_check_says_which_answers_it_has_not_compared` reads what this prints.
#[test]
fn reads_may_bypass_the_log() {
    over_links(Variant::Usual, Code::InventsReads).check(1);
}

#[test]
fn a_check_says_which_answers_it_has_not_compared() {
    let printed = printed_by("own_network::reads_may_bypass_the_log", &[]);
    assert!(printed.contains("were not compared with the model"), "{printed}");
    assert!(printed.contains(" += 0\""), "it names no read: {printed}");
    let once = printed_by("own_network::reads_may_bypass_the_log", &[("SEED", "1")]);
    let remark = once.lines().find(|line| line.contains("not compared")).expect("it says so too");
    assert!(printed.contains(remark), "the second run of seed 1 is counted: {printed}{once}");
    let printed =
        printed_by("own_network::a_right_network_layer_and_client_pass", &[("SEEDS", "1")]);
    assert!(!printed.contains("not compared with the model"), "{printed}");
}

#[test]
fn a_check_fails_if_it_could_compare_no_answer() {
    let report = report_of(|| over_links(Variant::Usual, Code::ChangesIds).check(1));
    assert!(report.contains("this check says nothing about the answers"), "{report}");
}

#[test]
fn a_wrong_address_of_a_learner_is_found() {
    let report = report(Code::ListedAddresses);
    let text = "sent a request for n6 to \"node-1:4000\", which is the address of n1";
    assert!(report.contains(text), "{report}");
}

#[test]
fn an_error_of_the_wrong_kind_is_found() {
    let report = report(Code::ClosedAfterTimeout);
    assert!(report.contains("returned `StreamingError::Closed` for a snapshot to n"), "{report}");
}

#[test]
fn retries_that_apply_twice_are_found() {
    let report = report(Code::RetriesAfterTimeout);
    assert!(report.contains("\" came into the log more often than the test had made"), "{report}");
    assert!(report.contains("that request: it is in entry"), "{report}");
}

/// `docs/findings/fixed.md`
#[cfg(feature = "alpha-32")]
#[test]
fn a_known_defect_of_openraft_is_named() {
    const LEARNER: u64 = MEMBERS + 1;
    const SECOND: Duration = Duration::from_secs(1);
    let config = openraft::Config { install_snapshot_timeout: 2_000, ..Default::default() };
    let run = |code| {
        over_links(Variant::Usual, code).config(config.clone()).run(1, async |cluster| {
            let old = cluster.leader().await;
            cluster.add_learner(LEARNER, SECOND).await.expect("nothing has failed yet");
            for isolated in [LEARNER, old] {
                cluster.isolate(isolated);
                cluster.sleep(2 * SECOND).await;
                for _ in 0..300 {
                    cluster
                        .write(Add::new("c", 1), SECOND)
                        .await
                        .expect("most nodes are connected");
                }
            }
            cluster.heal();
            (1..=MEMBERS).filter(|node| *node != old).for_each(|node| cluster.cut(node, LEARNER));
            cluster.cut(old, LEARNER);
            cluster.sleep(2 * SECOND).await;
            cluster.heal_link(old, LEARNER);
            cluster.sleep(5 * SECOND).await;
        })
    };
    assert_eq!(run(Code::Right), Ok(()));
    if cfg!(feature = "openraft-0.10") {
        return assert_eq!(run(Code::IgnoresCancel), Ok(()), "0.10.2 has no such defect");
    }
    let report = run(Code::IgnoresCancel).expect_err("the learner panics").to_string();
    assert!(
        report.contains("n6") && report.contains("This is a known defect of OpenRaft"),
        "{report}"
    );
}
