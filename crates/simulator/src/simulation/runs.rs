//! The methods that start runs.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use openraft::Config;
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use shardscope_engine::script::Script;

use super::config::Snapshots;
use super::{Cluster, Simulation};
use crate::adapter::version::{self, SimulatedTypes};
use crate::application::Application;
use crate::check::{Seeds, Test, Trial};
use crate::failure::{Failure, SavedFailure};
use crate::fault::{FAULT_MAX_MS, Fault, TimedFault};
use crate::plan::Plan;
use crate::system::SIMULATES_TOKIO;
use crate::tcp::Addresses;
use crate::world::Setting;

/// More nodes would only make runs slow.
const NODES_MAX: usize = 64;

impl<C: SimulatedTypes, D: 'static, L: RaftLogStorage<C>, S: RaftStateMachine<C>>
    Simulation<C, D, L, S>
{
    /// Runs the seeds 1 to `seeds` in parallel, each in its own [`world`](Self::world) and with its own random faults.
    /// Seed 1 runs twice, to check that runs are deterministic.
    ///
    /// Each seed aims at one of the [situations](crate#situations). If some are still rare at the end, the check adds
    /// later seeds that aim at these: at most a quarter as many. It then prints what it has covered, and what not.
    ///
    /// A check continues after a failure, until 200 seeds have shown no new defect. Each defect is printed at once. The
    /// reports follow after the search for the minimal faults, and end with a list of all defects. A long check prints
    /// its progress about every eight seconds, also within a seed. What your stores print is shown if the test fails, or
    /// with `--nocapture`.
    ///
    /// # Environment variables
    ///
    /// | variable | effect |
    /// | --- | --- |
    /// | `SEED=7` | Runs only this seed. |
    /// | `SHOW=7` | Shows this seed in a browser. The path of a [`Failure::file`] works too. |
    /// | `SHOW_CHECK=2` | Shows the test's second check instead of its first. |
    /// | `SHOW_PORT=8080` | Serves the page on this port, and opens no browser. |
    ///
    /// # The page of `SHOW`
    ///
    /// A failing seed is shown with its minimal faults, shortly before the failure. A passing seed opens after all
    /// faults have ended. A run that hangs or aborts cannot be shown. The test serves the page to this machine until
    /// you press Ctrl+C, which leaves the nodes' [`Folder`](crate::Folder)s behind.
    ///
    /// Going back in time is immediate. A command in the past reruns the application from the start, which takes as
    /// long as the first time. If the rerun diverges, the page says so, and names the first differing event if it finds
    /// one.
    ///
    /// The causes of an event are known back to the last timer of tokio or of a thread. If one of the test's faults
    /// crashes a node, they show at most what the node was doing, and do not name the fault. The list of events also
    /// says "crashed" when a node stops after an error or a panic, or because the test has failed.
    ///
    /// # Panics
    /// With the reports, if a run finds a problem. With the first pair of differing events, if the two runs of seed 1
    /// differ. At once, if a node does something that is not simulated. Also if no seed passes, or if `SEED` is not a
    /// number.
    #[track_caller]
    pub fn check(&self, seeds: u64) {
        self.test().check(Seeds::Count(seeds));
    }

    /// Like [`check`](Self::check), but starts new seeds for this much real time, and lets the last ones finish.
    ///
    /// # Panics
    /// As `check` does.
    #[track_caller]
    pub fn check_for(&self, duration: Duration) {
        self.test().check(Seeds::Within(duration));
    }

    /// Starts the cluster with this seed, without load or random faults, and runs the test's own steps on it. Returns
    /// the result of `test`.
    ///
    /// ```no_run
    /// # use std::time::Duration;
    /// # use openraft::storage::{RaftLogStorage, RaftStateMachine};
    /// # use openraft_simulator::{Folder, SimulatedTypes, Simulation};
    /// # fn test<C, L, S>(simulation: Simulation<C, Folder, L, S>, request: C::D)
    /// # where C: SimulatedTypes, L: RaftLogStorage<C>, S: RaftStateMachine<C> {
    /// let written = simulation.run(7, async move |cluster| {
    ///     cluster.crash(cluster.leader().await);
    ///     cluster.write(request, Duration::from_secs(5)).await
    /// });
    /// written.expect("no check fails").expect("the new leader acknowledges the write");
    /// # }
    /// ```
    ///
    /// The run stays in the test's process, and aborts that process after 30 s of real time without progress.
    ///
    /// # Errors
    /// If a check fails, or if `test` does not end within an hour of virtual time.
    #[track_caller]
    pub fn run<T: 'static>(
        &self,
        seed: u64,
        test: impl AsyncFnOnce(Cluster<C, D, L, S>) -> T + 'static,
    ) -> Result<T, Failure> {
        Self { snapshots: Snapshots::OF_STEPS, ..self.duplicate() }
            .test()
            .run(seed, |group| Box::pin(async move { test(Cluster::new(group)).await }))
    }

    /// Runs a script while clients write. After its last command, all faults end, and the
    /// cluster has to recover.
    ///
    /// The commands are those of the page's Script tab, such as `at 2 s crash leader for 3 s`. Where a command needs a
    /// shard, write `the group` or `shard_a`. OpenRaft 0.9 has no `transfer_leader`.
    ///
    /// # Errors
    /// If a check fails.
    ///
    /// # Panics
    /// If the script cannot be parsed, or if one of its commands is refused.
    #[track_caller]
    pub fn follow(&self, seed: u64, script: &str) -> Result<(), Failure> {
        Script::parse(script).unwrap_or_else(|error| panic!("{error}"));
        let plan = Plan { world: self.world.clone(), faults: Vec::new() };
        self.test().repeat(&Trial { seed, plan, script: Some(script.to_owned()) }, "script")
    }

    /// Runs the seed, the world and the faults that a failure saved in its [`Failure::file`], with power losses if it
    /// had them. The simulation needs the other options of the one that failed.
    ///
    /// # Errors
    /// If a check still fails.
    ///
    /// # Panics
    /// If the file cannot be read, or if the failed test had an option that this one lacks, such as `same_state`.
    #[track_caller]
    pub fn replay(&self, file: impl AsRef<Path>) -> Result<(), Failure> {
        let SavedFailure { failure: Failure { seed, faults, .. }, world, power_loss, .. } =
            SavedFailure::read(file.as_ref(), &self.setup());
        let faults: Vec<_> = faults.iter().map(|timed| (timed.at_ms, timed.fault)).collect();
        let (world, power_loss) = (self.world.clone().with(&world), power_loss.or(self.power_loss));
        Self { world, power_loss, ..self.duplicate() }.repeat(seed, &faults)
    }

    /// Runs a seed under load with exactly these faults, each at its time in milliseconds.
    ///
    /// A report prints this call, so that you can keep it as a regression test. Unlike [`check`](Self::check), it does
    /// not draw a world from the seed. The simulation needs the same options as the one that failed.
    ///
    /// ```no_run
    /// # use openraft::storage::{RaftLogStorage, RaftStateMachine};
    /// # use openraft_simulator::{Fault, Folder, SimulatedTypes, Simulation, StoreCall};
    /// # fn test<C, L, S>(simulation: Simulation<C, Folder, L, S>)
    /// # where C: SimulatedTypes, L: RaftLogStorage<C>, S: RaftStateMachine<C> {
    /// simulation.repeat(1, &[(1647, Fault::CrashIn(StoreCall::Append, 36))]).unwrap();
    /// # }
    /// ```
    ///
    /// All faults end at 8 s, or at the `end_ms` of the [`world`](Self::world). If one begins after that, they end 2 s
    /// after the last one.
    ///
    /// # Errors
    /// If a check fails.
    ///
    /// # Panics
    /// If a fault names a node that does not exist, or comes after more than an hour.
    #[track_caller]
    pub fn repeat(&self, seed: u64, faults: &[(u64, Fault)]) -> Result<(), Failure> {
        let count = self.members.len() + self.joining.len();
        let timed = |&(at_ms, fault): &(u64, Fault)| {
            let is_known =
                fault.nodes().iter().all(|node| (1..=count).contains(&usize::from(*node)));
            assert!(is_known, "cannot {fault}: the nodes are 1 to {count}");
            assert!(at_ms <= FAULT_MAX_MS, "cannot {fault} at {at_ms} ms: the limit is an hour");
            TimedFault { at_ms, fault }
        };
        let plan = Plan { world: self.world.clone(), faults: faults.iter().map(timed).collect() };
        self.test().repeat(&Trial::new(seed, plan), "faults")
    }

    /// Panics if this setup cannot be simulated.
    #[track_caller]
    fn test(&self) -> Test {
        let nodes = self.nodes();
        assert!(!self.members.is_empty(), "a cluster needs at least one member");
        assert!(nodes.len() <= NODES_MAX, "a cluster can have at most {NODES_MAX} nodes");
        for (at, (id, _)) in nodes.iter().enumerate() {
            assert!(nodes[..at].iter().all(|(other, _)| other != id), "two nodes have the id {id}");
        }
        if let Err(error) = Config::clone(&self.config).validate() {
            panic!("OpenRaft refuses this configuration: {error}");
        }
        assert!(
            SIMULATES_TOKIO && !cfg!(feature = "single-threaded") || !version::uses_tokio::<C>(),
            "OpenRaft's `TokioRuntime` can be simulated only on 64-bit Linux with glibc, and without the feature `single-threaded`. \
             With OpenRaft 0.10.2 or 0.10.0-alpha.37, a type configuration can have `AsyncRuntime = openraft_simulator::RaftRuntime` instead"
        );
        assert!(
            self.sized_request.is_some() || self.world.get(Setting::RequestBytes).is_none(),
            "a world with `request_bytes` needs `sized_requests`"
        );
        assert!(
            self.large_state.is_some() || self.world.get(Setting::StateBytes).is_none(),
            "a world with `state_bytes` needs `large_state`"
        );
        assert!(
            !self.has_whole_nodes() || self.network.is_none() && !self.has_config,
            "whole nodes have their own configuration and network layer, so remove `config`, `sockets` and `network`"
        );
        assert!(
            SIMULATES_TOKIO || !self.has_sockets(),
            "sockets can be simulated only on 64-bit Linux with glibc"
        );
        assert!(
            self.has_sockets()
                || [Setting::ResetPermille, Setting::SegmentBytes, Setting::BufferBytes]
                    .iter()
                    .all(|own| self.world.get(*own).is_none()),
            "a world with `reset_permille`, `segment_bytes` or `buffer_bytes` needs `sockets` or `whole_nodes`"
        );
        assert!(
            version::uses_tokio::<C>() || self.world.get(Setting::WorkerThreads).is_none(),
            "a world with `worker_threads` needs OpenRaft's `TokioRuntime`"
        );
        assert!(
            self.model.is_none() || self.request_in.is_some() || version::has_usual_entries::<C>(),
            "the model cannot read requests from your own type of entry, so add `.request_in(|entry| …)`"
        );
        if self.has_sockets()
            && let Err(error) = Addresses::parse(&self.setup().addresses)
        {
            panic!("{error}");
        }
        let own = self.duplicate();
        Test::new(Arc::new(if self.has_whole_nodes() { own.with_own_config() } else { own }))
    }
}
