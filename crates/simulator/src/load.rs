//! What happens to the cluster of a random run: clients write, faults come and end, and all nodes have to recover.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use openraft::storage::{RaftLogStorage, RaftStateMachine};
use shardscope_runtime::runtime::{Owner, Time};

use crate::SimulatedConfig;
use crate::cluster::Cluster;
use crate::fault::{FAULTS_END, TimedFault};
use crate::own_client::{MakeClient, MakeRequest, Write};

const CLIENTS: u64 = 3;
/// Longest virtual time that a cluster may need to recover from all faults, unless its election timeouts are long.
const RECOVERY_MAX: Duration = Duration::from_secs(30);
/// How often a run looks again whether all nodes have recovered.
pub(crate) const LOOK_AGAIN: Duration = Duration::from_millis(10);

/// The clients of a run, and its nodes.
pub(crate) struct Load<C: SimulatedConfig, D, L: 'static, S: RaftStateMachine<C>> {
    pub(crate) cluster: Cluster<C, D, L, S>,
    /// The clients that have stopped after the last fault.
    stopped: Rc<RefCell<BTreeSet<u64>>>,
    /// Whether all nodes have recovered from all faults.
    is_over: Rc<Cell<bool>>,
    /// When the last fault ends.
    faults_end: Rc<Cell<Time>>,
}

impl<C: SimulatedConfig, D, L: 'static, S: RaftStateMachine<C>> Clone for Load<C, D, L, S> {
    fn clone(&self) -> Self {
        Self {
            cluster: self.cluster.clone(),
            stopped: Rc::clone(&self.stopped),
            is_over: Rc::clone(&self.is_over),
            faults_end: Rc::clone(&self.faults_end),
        }
    }
}

impl<C, D, L, S> Load<C, D, L, S>
where
    C: SimulatedConfig,
    D: 'static,
    L: RaftLogStorage<C>,
    S: RaftStateMachine<C>,
{
    pub(crate) fn new(cluster: Cluster<C, D, L, S>) -> Self {
        let faults_end = Rc::new(Cell::new(Time::ZERO + FAULTS_END));
        Self { cluster, stopped: Rc::default(), is_over: Rc::default(), faults_end }
    }

    /// Lets clients write until all faults are over, or on and on.
    pub(crate) fn start_clients(
        &self,
        request: &MakeRequest<C::D>,
        own_client: Option<&MakeClient<C>>,
        goes_on: bool,
    ) {
        for client in 1..=CLIENTS {
            let (load, request) = (self.clone(), Arc::clone(request));
            let links = self.cluster.client_links(client);
            let own_client = own_client.map(|make| make(links));
            self.cluster.runtime().spawn(Owner::WORLD, async move {
                load.run_client(client, request, own_client, goes_on).await;
            });
        }
    }

    /// Lets faults happen, ends all of them, and then looks whether the cluster recovers.
    pub(crate) fn plan_faults(&self, faults: Vec<TimedFault>) {
        for TimedFault { at_ms, fault } in faults {
            let time = Time::from_nanos(at_ms * 1_000_000);
            self.at(time, move |load| load.cluster.apply(fault));
        }
        self.end_faults_at(Time::ZERO + FAULTS_END);
    }

    /// Ends all faults at this time, and then looks whether the cluster recovers.
    pub(crate) fn end_faults_at(&self, end: Time) {
        self.faults_end.set(end);
        self.at(end, |load| load.cluster.recover_all());
        self.at(end + self.recovery_max(), Self::check_recovery);
    }

    /// How long the cluster may need to recover from all faults. A disk that was slow first has to work off its flushes.
    pub(crate) fn recovery_max(&self) -> Duration {
        RECOVERY_MAX.max(self.cluster.longest_election_timeout() * 10)
            + self.cluster.flush_backlog()
    }

    /// The faults go on until [`end_faults_at`](Self::end_faults_at).
    pub(crate) fn expect_faults(&self) {
        self.faults_end.set(Time::MAX);
    }

    fn at(&self, time: Time, act: impl FnOnce(&Self) + 'static) {
        let load = self.clone();
        self.cluster.runtime().at(time, Owner::WORLD, move || act(&load));
    }

    async fn run_client(
        &self,
        client: u64,
        request: MakeRequest<C::D>,
        own_client: Option<Write<C>>,
        goes_on: bool,
    ) {
        let cluster = &self.cluster;
        let has_faults = || cluster.runtime().now() < self.faults_end.get();
        cluster.run_client(&[client], &request, own_client.as_ref(), has_faults).await;
        self.stopped.borrow_mut().insert(client);
        if goes_on {
            while !self.is_over() {
                cluster.sleep(LOOK_AGAIN).await;
            }
            cluster.run_client(&[client, 1], &request, own_client.as_ref(), || true).await;
        }
    }

    /// Whether the clients have stopped, and all nodes have recovered.
    pub(crate) fn is_over(&self) -> bool {
        let have_stopped = self.stopped.borrow().len() as u64 == CLIENTS;
        self.is_over.set(self.is_over.get() || have_stopped && self.cluster.is_settled());
        self.is_over.get()
    }

    /// Reports a cluster that has not recovered in time.
    fn check_recovery(&self) {
        if self.is_over() {
            return;
        }
        let problem = match CLIENTS - self.stopped.borrow().len() as u64 {
            0 => "the nodes have not applied the same entries".to_owned(),
            waiting => format!("{waiting} of {CLIENTS} clients still wait for an answer"),
        };
        self.cluster.observer().report(format!(
            "{} s after the end of all faults, {problem}: {}",
            self.recovery_max().as_secs(),
            self.cluster.describe()
        ));
    }
}
