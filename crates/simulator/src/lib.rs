//! Tests an [OpenRaft](openraft) application under crashes, partitions, failing disks and lost messages.
//!
//! The simulator runs your own types, log store and state machine, unchanged, as a cluster in virtual time. A seed
//! determines the whole run, so every failure can be repeated. On Linux, that includes tokio's tasks and timers,
//! threads, the clock and random numbers.
//!
//! This is the body of a `#[test]` function for an application that keeps its stores in files:
//!
//! ```no_run
//! # use openraft::storage::{RaftLogStorage, RaftStateMachine};
//! # #[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
//! # pub struct Request { key: u64, value: u64 }
//! # impl std::fmt::Display for Request {
//! #     fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
//! #         write!(f, "{} = {}", self.key, self.value)
//! #     }
//! # }
//! # openraft::declare_raft_types!(pub TypeConfig: D = Request, R = u64);
//! # trait Open: Sized { fn open(folder: &std::path::Path) -> std::io::Result<Self>; fn to_btree_map(&self) -> u64; }
//! # fn survives_200_seeds<LogStore, StateMachine>()
//! # where LogStore: RaftLogStorage<TypeConfig> + Open, StateMachine: RaftStateMachine<TypeConfig> + Open {
//! use openraft::BasicNode;
//! use openraft_simulator::{Folder, Simulation};
//!
//! let simulation: Simulation<TypeConfig, Folder, LogStore, StateMachine> = Simulation::with_folders(
//!     // The id and the `Node` of each member.
//!     (1..=3).map(|id| (id, BasicNode::default())),
//!     // Opens a node's stores in its folder: at the start and after each crash.
//!     async |_id, folder| (LogStore::open(folder).unwrap(), StateMachine::open(folder).unwrap()),
//!     // Generates a random request.
//!     |rng| Request { key: rng.below(8), value: rng.next_u64() },
//! );
//! // Runs 200 seeds, each with its own settings and faults, and panics with a report if any fails.
//! simulation.same_state(async |machine: &StateMachine| machine.to_btree_map()).check(200);
//! # }
//! # fn main() {}
//! ```
//!
//! Start with [`Simulation`], which has all options. [`Fault`] lists the faults, [`Cluster`] lets a test take its own
//! steps, and [`Simulation::whole_nodes`] runs your own server and network layer. The rest of this page is for reference.
//!
//! # Versions of OpenRaft
//!
//! Turn off the default features, and choose those for your version:
//!
//! | your OpenRaft | features |
//! | --- | --- |
//! | 0.10.2 | `openraft-0.10` |
//! | 0.10.0-alpha.25 to alpha.37 | `alpha-25` to `alpha-37`: exactly your number |
//! | 0.9.13 or later | `openraft-0.9`, and also `storage-v2` and `generic-snapshot-data` if your OpenRaft has them |
//!
//! With the wrong feature, either this crate does not compile, or your types do not implement [`SimulatedTypes`].
//!
//! An alpha compiles only with the same version of `openraft-rt`, `openraft-rt-tokio` and `openraft-macros`. Keep your
//! lockfile, or pin these crates.
//!
//! # What is checked
//!
//! ## Raft's guarantees
//!
//! These hold at every step:
//!
//! * Each term has at most one leader, and the logs match.
//! * No committed entry is lost or changed.
//! * No node acknowledges data before it is durable. This is not checked with your own network layer.
//! * No entry is purged unless a snapshot covers it.
//!
//! They are the properties R1 to R4, R6, R7, R10 and R11 in `docs/verification.md` in the repository.
//!
//! ## The log store
//!
//! * A read returns the requested entries in order, unchanged, and no others.
//! * `read_committed` names no entry that the node did not know to be committed.
//! * After a restart, the vote and all acknowledged entries are still there, and the log has no hole.
//! * `get_log_state` then names the last entry, or the purged one if none follows it. In that case, 0.9 also accepts an
//!   earlier entry, or none, if the state machine starts with the purged one applied.
//! * Truncated entries stay removed once a later append is acknowledged.
//!
//! An append is acknowledged when it has both called its callback and returned, because OpenRaft waits for both. A call
//! that a crash interrupts may or may not take effect. A report names the method that OpenRaft called, even if you use
//! its default implementation.
//!
//! On 0.10, a callback also acknowledges all earlier appends, so a group commit may drop their callbacks. But OpenRaft
//! does not notice when the callback of the latest `append` is dropped. That is a failure, unless the store passes a
//! file error on within a second.
//!
//! ## The state machine
//!
//! * `apply` consumes the whole batch, and `applied_state` then names no earlier entry of that batch.
//! * `applied_state` and snapshots return a membership as it was applied, with its nodes and its log id.
//! * After `install_snapshot`, `applied_state` matches the snapshot.
//! * `get_current_snapshot` returns the snapshot that was built or installed, or a newer one. It covers all purged
//!   entries.
//! * After a restart, the node still has its membership, is not behind a snapshot that it had installed, and can
//!   restore its state. If the state machine survives, the snapshot may be missing, because OpenRaft builds another.
//! * OpenRaft 0.9 does not load a snapshot by itself. There, the state machine must not start behind its stored
//!   snapshot, even after an interrupted installation.
//!
//! Only [`Simulation::same_state`], [`Simulation::invariant`] and [`Simulation::model`] look at the application's data.
//! A snapshot's data is checked only through a node that loads it.
//!
//! ## Errors and panics
//!
//! After a file operation has failed, a store may return an error or panic, and the node restarts. Any other error or
//! panic is a failure, even in another task or thread, unless a method of the store catches the panic itself.
//!
//! ## Responses
//!
//! The entry of each acknowledged write is the one that all nodes apply. With [`Simulation::client`], only the model
//! checks responses. The simulator's clients retry a write that gets no response, so a request can be applied twice, as
//! with real clients.
//!
//! ## Recovery
//!
//! When the faults end, clocks and memberships stay as they were set. Once slow flushes and delayed snapshot builds
//! have finished too, the cluster has 30 s, or ten election timeouts if that is longer. By then, each client must have
//! received a response, all nodes must have applied the same entries, and each `build_snapshot` must have
//! returned. The setting `recovery_ms` of [`Simulation::world`] allows more time.
//!
//! ## What is not reported
//!
//! * On 0.10, a response that `apply` never sends looks like a write with an unknown outcome. The test fails only if
//!   that keeps the cluster from recovering.
//! * Callbacks of `append` may be called in the wrong order. That can stall older alphas, such as alpha.28, but not
//!   alpha.37 or 0.10.2.
//!
//! # Situations
//!
//! Many bugs need a fault in one call of a store, or in one state. [`Simulation::check`] counts these 28 situations, and
//! says which of them its seeds have missed:
//!
//! | fault | when |
//! | --- | --- |
//! | a crash | in each [`StoreCall`]; a truncation counts only if it removes several entries, and is interrupted if it has several steps |
//! | a crash | in a node's first purge, in its first snapshot build, and soon after a truncation |
//! | a file error | in each `StoreCall`; calls with a membership do not count separately |
//! | a restart | before the first entry, before the first purge, after a purge, and with all entries purged |
//! | others | a snapshot is installed while another is built; a write meets a full disk; all nodes are down |
//!
//! Only seeds that pass count. Situations that need files or snapshots are left out if the application has none.
//!
//! # Crashes and files
//!
//! Crashes, power losses and file errors affect the files in a node's folder. That is its [`Folder`], or any folder
//! that is created while the node's disk is created or its stores are opened.
//!
//! A node crashes at random times, and also inside the calls of its stores: before a change of a file, before a flush,
//! or right after the call. Your code runs on until its next wait, so it may still print, but its file changes after
//! the crash are discarded. So is whatever destructors write.
//!
//! A report names the files that the failing call has read or opened for reading, if a fault had damaged them. If a call
//! reads none after a restart, those count that the node read while it opened its stores. For an error or a panic, the
//! report names the file that the call read last.
//!
//! ## What counts as a flush
//!
//! These calls make data durable, if they go through the C library:
//!
//! * `sync_all`, `sync_data`, `fsync` and `fdatasync`, for the whole file
//! * `syncfs` on one of the node's files or folders
//! * `msync`, for the pages in its range
//! * writes with `O_SYNC`, `O_DSYNC` or the corresponding `RWF_` flags, for the pages that they write
//!
//! No other call counts, not even `sync`. In particular, `sync_file_range`, which sled 0.34 uses, does not make data
//! durable. Direct system calls (`rustix`, io_uring) are not seen, so a power loss discards what they appended. A store that
//! flushes in that way needs `.world("power_loss=never")`.
//!
//! ## Differences from a real file system
//!
//! * Direct system calls and C's `fwrite` never fail, and no crash is placed between them.
//! * Without [`Simulation::strict_directories`], changes of names are durable at once.
//! * Without [`Simulation::torn_writes`], a power loss discards all unflushed changes to a file, never just some.
//! * A flush that succeeds after a failed one makes everything durable, although Linux may have dropped the data. So a
//!   store that retries flushes is not found.
//! * After a crash, the files are copies. They keep their names and contents, but not their permissions, times or
//!   extended attributes, and hard links become separate files.
//!
//! # Sockets
//!
//! With [`Simulation::sockets`] or [`Simulation::whole_nodes`], all TCP sockets of a run are simulated. They must be
//! non-blocking, and be used through the C library with `epoll` or `poll`, as tokio's are. Any other socket is a
//! [limit](#limits-of-the-simulator).
//!
//! * **Addresses.** Only the hosts of the nodes and `localhost` can be resolved and reached. A node can listen on further
//!   ports. Host names resolve to `192.0.2.x`.
//!   The variables `HTTP_PROXY`, `HTTPS_PROXY`, `ALL_PROXY` and `GRPC_PROXY` are hidden.
//! * **Faults.** Those of links hit segments and acknowledgements, and the setting `reset_permille` of
//!   [`Simulation::world`] resets connections. A crash closes a node's sockets. After a power loss, the node answers
//!   nothing until it restarts. A paused node still acknowledges what fits into its buffers.
//! * **Timeouts.** They are those of Linux, and follow `SO_KEEPALIVE`, `TCP_KEEPIDLE`, `TCP_KEEPINTVL`, `TCP_KEEPCNT`,
//!   `TCP_USER_TIMEOUT` and `TCP_SYNCNT`. The time to [recover](#recovery) grows by the wait for a connection's next
//!   retransmission or keepalive probe, if that is at most five minutes.
//! * **Sizes.** Seeds draw `segment_bytes` and `buffer_bytes`, so a read or a write can take only a part of a message.
//! * **Differences from Linux.** A buffer has at most 1 MiB. There is no congestion control, no fast retransmit and no Nagle's
//!   algorithm. Each successful call of the network layer takes one more link latency, in which the page draws its reply.
//! * **Real networks.** A seccomp filter refuses real sockets to the threads of the run and to the processes that they
//!   start, unless the system forbids such filters. It does not affect earlier threads or sockets.
//!
//! A run also fails in these cases:
//!
//! * Two nodes begin their logs with different memberships, or a whole node changes its id.
//! * A call of the network layer fails 1,000 times within 100 ms.
//! * While no fault affects its nodes, the server rejects a call of 32 KiB or more 20 times in a row, or 6 times with
//!   the same error, or any call 500 times and for 2 s.
//!   The same goes for a call that has sent 32 MiB more than eight times the data written so far.
//!
//! # What your code sees
//!
//! On 64-bit Linux with glibc, your stores may use tokio's tasks, timers and files, threads, the clock and random
//! numbers.
//!
//! * **Tokio.** Each node has its own current-thread runtime, unless it needs [worker threads](#worker-threads). A call
//!   that blocks that runtime's thread advances the node's clock.
//! * **Threads.** The threads of a node take turns: one runs until it waits or sleeps, and that takes no virtual time.
//!   Every run sees one processor.
//! * **Global state.** Nodes share global variables. A thread of a global pool works for the node that woke it.
//! * **Time and randomness.** The wall clock starts at 2027-01-01 00:00:00 UTC, or at [`Simulation::date`]. `rand`,
//!   `uuid` and `HashMap` get their random numbers from the seed.
//! * **Processes.** Each run has a forked copy of the test's process. Changes to global variables do not reach the
//!   test, and a store that hangs or aborts is reported like any other failure. Only [`Simulation::run`] and `SHOW`
//!   stay in the test's process.
//!
//! These are not simulated:
//!
//! * **Pipes and other processes.** Neither are sockets, unless the test [asks for that](#sockets). A run that tries to
//!   open a real IP socket fails, unless its [world](Simulation::world) has `real_sockets=on`.
//! * **Threads that were started before the run.** If other tests start a global thread pool that your stores use, give
//!   the simulation its own file in `tests/`.
//! * **Memory addresses.** Threads that compete for `parking_lot` locks, as sled's do, can run in a different order
//!   with the same seed. Other code that depends on addresses can differ too, such as a hash function that is seeded
//!   from one. The faults stay the same, but a failure may take several tries to repeat.
//!
//! ## Worker threads
//!
//! With the setting `worker_threads` of [`Simulation::world`], each node has a multi-threaded runtime. Its workers take
//! turns like other threads, so runs stay deterministic, and no data race can be found. The start of a whole node runs on a
//! separate thread. Virtual time advances while any of these threads blocks.
//!
//! A run starts again with two workers if a node calls `block_in_place`, creates Raft on another thread, or blocks on a
//! runtime in its start. Its report then includes the setting. [`Simulation::run`] cannot repeat your steps, so it asks
//! for the setting instead. Clients always have a current-thread runtime.
//!
//! ## Limits of the simulator
//!
//! A check ends at once if a node does one of these things. The report says that this is no defect, and has no id for it.
//!
//! * It uses UDP, Unix sockets or blocking sockets in a test with simulated sockets.
//! * It uses a pair of sockets, or lets a runtime wait for a pipe.
//! * It calls [`new_raft`] twice in one start, or shares a static runtime with other nodes that have worker threads.
//! * It holds RocksDB open after a crash. A crash drops the tasks of the node's runtime and what its start has kept, but
//!   it only stops the node's other threads.
//! * Its version of tokio or of `futures` keeps random numbers where the simulator cannot seed them.
//!
//! # Defects of OpenRaft that the simulator avoids
//!
//! OpenRaft itself can fail after a crash, even with correct stores. The simulator avoids these cases:
//!
//! * On the 0.10 alphas, a restarted leader does not resume its old term: see [`Simulation::config`].
//! * A state machine gets an entry only after its own node's log store has acknowledged it.
//! * A saved commit index is capped at the end of the log.
//! * A log is purged only after the snapshot is stored.
//! * A state machine that restarts ahead of both its log and its snapshot builds a new snapshot.
//!
//! # Other systems
//!
//! Tokio can be simulated only on 64-bit Linux with glibc, and without OpenRaft's feature `single-threaded`. Elsewhere,
//! OpenRaft 0.10.2 and 0.10.0-alpha.37 can run on the simulator's own `RaftRuntime`. Turn on this crate's feature
//! `single-threaded` too if your OpenRaft has it.
//!
//! No other system is tested. This crate's tests run on Linux, with a build that waits for threads as on macOS.
//!
//! ## Using `RaftRuntime`
//!
//! The test declares a second type configuration:
//!
//! ```no_run
//! # type Request = String;
//! # type Response = String;
//! openraft::declare_raft_types!(
//!     pub Simulated: D = Request, R = Response, AsyncRuntime = openraft_simulator::RaftRuntime
//! );
//! # fn main() {}
//! ```
//!
//! Your stores must then be generic over the configuration, with a bound like this one:
//!
//! ```no_run
//! # type Request = String;
//! # type Response = String;
//! use openraft::RaftTypeConfig;
//! use openraft::type_config::alias::{DefaultEntryOf, EntryPayloadOf};
//!
//! # fn implement<C>()
//! where
//!     C: RaftTypeConfig<D = Request, R = Response, Entry = DefaultEntryOf<C>, Payload = EntryPayloadOf<C>>,
//! # {}
//! # fn main() {}
//! ```
//!
//! If your stores support only one configuration, make the simulator an optional dependency, and let that feature
//! choose the `AsyncRuntime`.
//!
//! `RaftRuntime` has only one thread. `C::spawn_blocking` runs its closure at once, on that thread, so the closure must
//! not wait for anything that happens later. Using the runtime's clock, timers, tasks or `C::mpsc` channels from
//! another thread can panic or abort the test. Another thread may call the callback of `append`, and send on a
//! `C::oneshot`.
//!
//! ## What is real outside Linux
//!
//! On every system other than 64-bit Linux with glibc, the simulator controls only the code that runs on `RaftRuntime`,
//! such as the calls of your stores and the tasks that they start with `C::spawn`.
//!
//! * Threads, tokio, the clock and random numbers are real, and there are no reference stores.
//! * All runs share the test's process and its global variables. A run that makes no progress for 30 s aborts that
//!   process.
//! * The timers of `tokio::time` panic. In your stores, network layer and client, use `C::sleep` and `C::now` from
//!   `TypeConfigExt`.
//! * The system clock, the order of a `HashMap`, and random numbers that do not come from [`Rng`] can make runs differ,
//!   which fails [`Simulation::check`].
//!
//! ## Stores with threads
//!
//! **Test stores that use threads on Linux if you can.** That includes `tokio::spawn`, `tokio::task::spawn_blocking`
//! and `tokio::fs`. Elsewhere, the simulator only waits for threads, which is slow on a busy machine. It suits a thread
//! that works when a store asks it to, and otherwise waits for the next request.
//!
//! A correct store can fail:
//!
//! * Virtual time advances while a thread sleeps, so a short sleep can outlast any timeout.
//! * A crash does not stop the node's threads, so one that wakes up later can change the files of the restarted node.
//! * A global thread pool outlives the run that started it, and later runs cannot tell when it is working.
//! * A panic in a thread does not restart the node, so a thread must pass a file error on instead of calling `unwrap`.
//!
//! Runs can differ if a thread sleeps, or if several threads work at the same time, even on different files. The
//! operating system then decides which thread a crash or a full disk hits, so the same seed can pass once and fail
//! once.
//!
//! Bugs can go unnoticed. A thread usually finishes its work before anything else happens, and so does a task that
//! never sleeps. An acknowledgement just before their write, flush or yield may therefore never meet a crash. A panic
//! in a thread is seen only through its effects, such as a dropped callback.
//!
//! ## macOS
//!
//! The simulator waits until all threads of the run are idle, which a thread in a busy loop never is. Files are
//! simulated, with three gaps:
//!
//! * A folder that a thread creates, as with `tokio::fs::create_dir_all`, is not recognised as the node's, so no fault
//!   reaches it. Use [`Simulation::with_folders`], or create the folder with `std::fs`.
//! * A thread's file operations fail only on a full disk, and no crash is placed between them.
//! * `msync` flushes the whole file.
//!
//! ## Windows, and Linux with musl
//!
//! Files are not simulated, and the simulator cannot see what threads do. Whenever a call or a task of a store has to
//! wait, threads get 50 ms of real time. A slower thread makes runs differ, and a store that waits for its own tasks or
//! timers can need minutes for one seed.

#[cfg(not(any(feature = "openraft-0.9", feature = "alpha-25")))]
compile_error!(
    "choose the feature of your version of OpenRaft: `openraft-0.10`, `openraft-0.9`, or one of `alpha-25` to `alpha-37`"
);

#[cfg(all(feature = "openraft-0.9", not(feature = "alpha-25")))]
extern crate openraft_0_9 as openraft;

// Only these two know OpenRaft.
mod adapter;
mod simulation;

mod application;
mod check;
mod cluster;
mod debug_digest;
mod failure;
mod fault;
mod folder;
mod links;
mod message;
mod network_calls;
mod observer;
mod page;
mod plan;
mod problem;
mod raft;
mod record;
mod rule;
mod run;
mod situation;
mod stores;
mod system;
mod tcp;
mod world;

pub use adapter::version::{SimulatedRaft, SimulatedTypes};
pub use failure::Failure;
pub use fault::{Fault, StoreCall, TimedFault};
pub use folder::Folder;
pub use links::{Links, RequestError};
#[cfg(feature = "alpha-37")]
pub use shardscope_runtime::runtime::RaftRuntime;
pub use shardscope_runtime::runtime::{Rng, Time};
pub use simulation::{Cluster, Simulation, WriteError, new_raft};
