//! The options that decide the world and the faults of runs.

use std::sync::Arc;

use openraft::Config;
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use shardscope_runtime::runtime::Rng;

use super::Simulation;
use crate::adapter::version::SimulatedTypes;
use crate::fault::Fault;
use crate::system::PowerLoss;
use crate::world::REQUEST_BYTES_MAX;

impl<C: SimulatedTypes, D: 'static, L: RaftLogStorage<C>, S: RaftStateMachine<C>>
    Simulation<C, D, L, S>
{
    /// Adds nodes that are not members at first.
    ///
    /// In [`check`](Self::check), each of them joins the running cluster: first as a learner, and then, through a joint
    /// membership, as a voter. It usually needs a snapshot to catch up. Without such nodes, membership changes only
    /// demote and promote the initial members.
    ///
    /// In [`run`](Self::run), a node joins when the test calls [`Cluster::add_learner`](crate::Cluster::add_learner).
    #[must_use]
    pub fn joining(self, nodes: impl IntoIterator<Item = (C::NodeId, C::Node)>) -> Self {
        Self { joining: nodes.into_iter().collect(), ..self }
    }

    /// Uses this configuration for all nodes.
    ///
    /// In [`check`](Self::check), most seeds replace its thresholds for snapshots and purges, and its batch sizes: see
    /// [`world`](Self::world). A configuration that turns snapshots or purges off keeps them off. With longer election
    /// timeouts, all faults last longer in proportion.
    ///
    /// In other runs, only settings with OpenRaft's default values are replaced:
    ///
    /// * `snapshot_policy`: nodes take a snapshot every 50 entries, or every 100 in [`run`](Self::run).
    /// * `max_in_snapshot_log_to_keep`: nodes keep 10 entries before the snapshot, or 20 in `run`.
    ///
    /// On the 0.10 alphas, `enable_leader_restore` is off unless you set it. This avoids the defect in
    /// `docs/findings/fixed.md` in the repository.
    #[must_use]
    pub fn config(self, config: Config) -> Self {
        Self { config: Arc::new(config), has_config: true, ..self }
    }

    /// Fixes settings of the runs' world, such as `"snapshot_every=never clients=1"`.
    ///
    /// In [`check`](Self::check), each seed draws the other settings. Elsewhere they have their defaults, so a report
    /// prints this call if its failure needs another world.
    ///
    /// | setting | meaning | default |
    /// | --- | --- | --- |
    /// | `snapshot_every` | Entries between two snapshots, `never`, or `own` for the value in your `Config`. | see [`config`](Self::config) |
    /// | `kept_entries` | Entries that stay in the log before a snapshot, or `own`. | see `config` |
    /// | `purge_batch` | OpenRaft's `purge_batch_size`. | your own |
    /// | `append_batch` | A limit on OpenRaft's `max_payload_entries`. | your own |
    /// | `build_delay_ms` | How long half of the followers' calls of `build_snapshot` are held up, before they begin or at one of their waits. | none |
    /// | `clients` | Clients that write during the faults. It can be 0. | 3 |
    /// | `burst` | Requests that a client sometimes sends at once. | 3 |
    /// | `pause_ms` | A client waits 5 ms between its requests, and a random time up to this. | 55 |
    /// | `request_bytes` | The maximum size that [`sized_requests`](Self::sized_requests) gets. | not used |
    /// | `errors_in` | The call for which [`Fault::FailFile`] waits: `open`, `save_vote`, `append`, `truncate`, `purge`, `apply`, `build_snapshot` or `install_snapshot`. | none |
    /// | `compare_on_restart` | With `on`, as in all seeds of `check`, [`same_state`](Self::same_state) also compares a node that has just restarted. | off |
    /// | `end_ms` | When all faults end. | 8000 |
    /// | `recovery_ms` | How long the cluster has to [recover](crate#recovery) after that. | 30000 |
    /// | `state_bytes` | The size that [`large_state`](Self::large_state) writes, after a quarter of `end_ms`. | not used |
    /// | `reset_permille` | With [sockets](crate#sockets), how many segments of a thousand reset their connection until the faults end. | 0 |
    /// | `segment_bytes` | With sockets, the size of the first segment of each write. A read can return just that part. | 65536 |
    /// | `buffer_bytes` | With sockets, how much a write to a new connection accepts. The buffer grows whenever it was full. | 1048576 |
    /// | `power_loss` | With `on`, as in every third seed of `check`, a crash discards what was not flushed to files. With `never`, no seed has that. | off |
    /// | `real_sockets` | With `on`, a run without simulated sockets may open real ones, which can reach your network. | off |
    /// | `worker_threads` | Gives each node a [multi-threaded runtime](crate#worker-threads) with this many workers. No seed draws it. | 2 if a node needs one |
    ///
    /// # Panics
    /// If a setting does not exist, or cannot have its value.
    #[must_use]
    #[track_caller]
    pub fn world(self, settings: &str) -> Self {
        match settings.parse() {
            Ok(world) => Self { world: self.world.with(&world), ..self },
            Err(error) => panic!("{error}"),
        }
    }

    /// Lets half of the seeds of [`check`](Self::check) vary the size of requests, up to `bytes_max`.
    ///
    /// `request` gets a size in bytes, and generates a random request of about that size. Large requests reach what small
    /// ones never do, such as a record that spans pages or a log segment that fills up.
    ///
    /// # Panics
    /// If `bytes_max` is more than 16 MiB.
    #[must_use]
    #[track_caller]
    pub fn sized_requests(
        self,
        bytes_max: usize,
        request: impl Fn(&mut Rng, usize) -> C::D + Send + Sync + 'static,
    ) -> Self {
        let bytes_max = bytes_max as u64;
        assert!(bytes_max <= REQUEST_BYTES_MAX, "a request can have at most 16 MiB");
        Self { sized_request: Some((bytes_max, Arc::new(request))), ..self }
    }

    /// Makes each crash a power loss, in which a node also loses what it has not
    /// [flushed](crate#what-counts-as-a-flush). A log store without files loses the entries that the simulated disk has
    /// not flushed.
    ///
    /// Without this option, a crash leaves the files as `kill -9` does, except in every third seed of
    /// [`check`](Self::check). Only a plain crash finds a half-rewritten file, and only a power loss finds a missing flush.
    #[must_use]
    pub fn power_loss(self) -> Self {
        Self { power_loss: Some(self.power_loss.unwrap_or_default()), ..self }
    }

    /// Makes each crash a [`power_loss`](Self::power_loss) that also undoes changes of names. A new name, a rename or a
    /// removal is durable only once its directory is flushed, as with `File::open(directory)?.sync_all()`.
    ///
    /// The names that exist once a node has first opened its stores are durable. A power loss undoes either all of a
    /// node's unflushed changes of names, or none.
    #[must_use]
    pub fn strict_directories(self) -> Self {
        let power_loss =
            PowerLoss { strict_directories: true, ..self.power_loss.unwrap_or_default() };
        Self { power_loss: Some(power_loss), ..self }
    }

    /// Makes each crash a [`power_loss`](Self::power_loss) that keeps some unflushed writes and loses others, in any
    /// order. It can also tear a write, at multiples of 512 bytes in its file.
    ///
    /// A lost part keeps its old contents, or reads as zeros if it had none. A write that extends its file is either
    /// cut short, or replaced by zeros as a whole.
    #[must_use]
    pub fn torn_writes(self) -> Self {
        let power_loss = PowerLoss { torn_writes: true, ..self.power_loss.unwrap_or_default() };
        Self { power_loss: Some(power_loss), ..self }
    }

    /// Leaves the matching faults out of the runs of [`check`](Self::check).
    ///
    /// Do not leave out the end of a fault, such as [`Fault::Restart`]. This example turns off file errors, but not
    /// full disks, which are the separate fault [`Fault::FillDisk`]:
    ///
    /// ```no_run
    /// # use openraft::storage::{RaftLogStorage, RaftStateMachine};
    /// # use openraft_simulator::{Fault, Folder, SimulatedTypes, Simulation};
    /// # fn test<C, L, S>(simulation: Simulation<C, Folder, L, S>)
    /// # where C: SimulatedTypes, L: RaftLogStorage<C>, S: RaftStateMachine<C> {
    /// simulation.without(|fault| matches!(fault, Fault::FailFile(_) | Fault::FailSnapshot)).check(200);
    /// # }
    /// ```
    #[must_use]
    pub fn without(mut self, is_left_out: fn(Fault) -> bool) -> Self {
        self.left_out.push(is_left_out);
        self
    }
}
