//! The options of a run and their limits.
//!
//! Every recording stores them. `Simulation::new` validates them once; all other code gets valid
//! values.

mod elections;
mod given;
mod reachable;
mod sites;

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::error::Error;
use crate::view::OUTAGE_MIN_NS;
pub use given::Given;
pub(crate) use given::{GivenEntry, StartingState};
pub(crate) use reachable::Reachability;
use shardscope_core::client::{KeyPattern, LoadOptions};
use shardscope_core::id::{ClientId, NodeId};
use shardscope_core::key::{Key, KeyRange};
use shardscope_core::node::write_cost_percent;
use shardscope_core::operation::{ReadFrom, ReadPolicy};
use shardscope_core::placement::Policy;
use shardscope_core::placement::hot::AutoSplit;
use shardscope_core::plant::{self, Plant};
use shardscope_core::raft::config::RaftOptions;
use shardscope_core::runtime::{WakeOrder, nanos};
use shardscope_core::timeouts::Timeouts;
use shardscope_core::wire::{LinkOptions, Locations};

/// The options of a run. The defaults are those of the four phases.
///
/// To change some of them, write `Options { nodes: 3, ..Options::seeded(7) }`. A script sets them by the same names, as
/// in `option nodes = 3`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Options {
    /// The seed of all random choices.
    pub seed: u64,
    /// Number of nodes.
    pub nodes: u16,
    /// Number of replicas of each initial shard. They vote, and are on the first nodes.
    pub voters: u16,
    /// Number of clients.
    pub clients: u16,
    /// First key of the key space.
    pub first_key: u64,
    /// Last key, inclusive.
    pub last_key: u64,
    /// Number of shards at the start. They divide the key space equally.
    pub initial_shards: u16,
    /// Shortest and longest one-way latency of a link. Each link's latency is drawn once from the
    /// seed.
    pub link_latency_ns: (u64, u64),
    /// Longest random delay that is added to each message.
    pub link_jitter_ns: u64,
    /// Transmission time of a byte.
    pub link_ns_per_byte: u64,
    /// How long a disk flush takes.
    pub flush_latency_ns: u64,
    /// Interval between a leader's heartbeats.
    pub heartbeat_ms: u64,
    /// Shortest and longest election timeout.
    pub election_timeout_ms: (u64, u64),
    /// Whether a replica holds a pre-vote after an election timeout, before it raises its term.
    #[serde(skip_serializing_if = "Clone::clone")]
    pub pre_vote: bool,
    /// Whether the pre-vote is off, and a leader stays until it learns of a higher term, as in the Raft paper.
    #[serde(skip_serializing_if = "is_default")]
    pub paper_rules: bool,
    /// How long a shard is idle before it sleeps; 0 means never.
    #[serde(skip_serializing_if = "is_default")]
    pub sleep_after_ms: u64,
    /// Number of log entries between two snapshots. A snapshot allows the log before it to be
    /// purged.
    pub snapshot_every: u64,
    /// Number of log entries that are kept before a snapshot, so that followers that are slightly
    /// behind need no snapshot.
    pub log_kept: u64,
    /// Maximum number of entries in one message to a follower (OpenRaft: `max_payload_entries`); 0 means one for each
    /// client that a run can have.
    #[serde(skip_serializing_if = "is_default")]
    pub entries_per_append: u64,
    /// Number of client operations that a node serves in a second, one after the other; 0 means no limit. A write takes
    /// longer with more than three replicas, and less long with fewer. Each write that the node replicates for another
    /// leader counts as a part of an operation. Messages between nodes never wait.
    pub node_capacity: u32,
    /// Mean pause of a client between two operations.
    pub think_ns: u64,
    /// How clients choose their keys.
    #[serde(skip_serializing_if = "is_default")]
    pub key_pattern: KeyPattern,
    /// Share of writes among the clients' operations.
    pub write_percent: u8,
    /// Share of deletes among the writes.
    pub delete_percent: u8,
    /// Share of updates among the writes: the client reads the key, then writes with
    /// compare-and-set.
    pub update_percent: u8,
    /// Share of scans among the reads.
    pub scan_percent: u8,
    /// Maximum number of keys in a scan.
    pub scan_keys: u64,
    /// How a replica ensures that a read is linearizable.
    pub read_policy: ReadPolicy,
    /// Which replica serves reads.
    pub read_from: ReadFrom,
    /// The node next to each client, in the order of client ids. The other nodes are as far from
    /// the client as from that node. Clients without an entry are next to no node.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub client_homes: Vec<NodeId>,
    /// First and last key that each client uses, in the order of client ids. Clients without an
    /// entry use all keys; in the four phases, they use the two halves alternately.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub client_keys: Vec<(Key, Key)>,
    /// The number of each node's site, in the order of the nodes; empty for a single site. Placement keeps a shard
    /// spread over the sites.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub sites: Vec<u16>,
    /// Nodes that are far from the others and near each other.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub far_nodes: Vec<NodeId>,
    /// Extra one-way latency between the far nodes and the others, or between any two of the `sites`.
    pub far_latency_ns: u64,
    /// What placement does with a shard that stays hot.
    pub auto_split: AutoSplit,
    /// Whether placement merges small neighbours that have been cold for ten seconds.
    #[serde(skip_serializing_if = "is_default")]
    pub auto_merge: bool,
    /// Placement splits a shard that has more keys than this; 0 means never.
    #[serde(skip_serializing_if = "is_default")]
    pub shard_keys_max: u64,
    /// Whether placement balances leaders and replicas over the nodes, by number and by load.
    pub balance: bool,
    /// How long a replica is down, stuck or cut off before placement replaces it; 0 means never.
    pub replace_after_ms: u64,
    /// Largest clock offset of a node, in either direction. Each node's offset is drawn from the
    /// seed.
    pub clock_offset_ns: u64,
    /// The order of tasks that are ready at the same instant.
    pub wake_order: WakeOrder,
    /// The name of a built-in scenario; empty for the four phases.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub scenario: String,
    /// The text of the scenario's file, unless it is built in.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub lesson: String,
    /// The planted bug to switch on. Every build contains the lessons' bugs. The other bugs test the
    /// checkers, and need the cargo feature `plants`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub plant: Option<Plant>,
    /// The logs, terms and votes with which the voters start. Then the cluster starts without a leader.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub given: Vec<Given>,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

impl Default for Options {
    fn default() -> Self {
        Self {
            seed: 7,
            nodes: 5,
            voters: 3,
            clients: 6,
            first_key: 1,
            last_key: 200,
            initial_shards: 1,
            link_latency_ns: (1_500_000, 3_500_000),
            link_jitter_ns: 400_000,
            link_ns_per_byte: 80,
            flush_latency_ns: 200_000,
            heartbeat_ms: 200,
            election_timeout_ms: (600, 1_200),
            pre_vote: true,
            paper_rules: false,
            sleep_after_ms: 0,
            snapshot_every: 64,
            log_kept: 16,
            entries_per_append: 0,
            node_capacity: 150,
            think_ns: 2_000_000,
            key_pattern: KeyPattern::Random,
            write_percent: 60,
            delete_percent: 0,
            update_percent: 0,
            scan_percent: 0,
            scan_keys: 20,
            read_policy: ReadPolicy::ReadIndex,
            read_from: ReadFrom::Leader,
            client_homes: Vec::new(),
            client_keys: Vec::new(),
            sites: Vec::new(),
            far_nodes: Vec::new(),
            far_latency_ns: 0,
            auto_split: AutoSplit::Off,
            auto_merge: false,
            shard_keys_max: 0,
            balance: false,
            replace_after_ms: 30_000,
            clock_offset_ns: 2_000_000,
            wake_order: WakeOrder::Fifo,
            scenario: String::new(),
            lesson: String::new(),
            plant: None,
            given: Vec::new(),
        }
    }
}

impl Options {
    /// The defaults with this seed.
    #[must_use]
    pub fn seeded(seed: u64) -> Self {
        Self { seed, ..Self::default() }
    }

    /// The same options for another scenario.
    #[must_use]
    pub fn with_scenario(self, name: &str) -> Self {
        Self { scenario: name.into(), lesson: String::new(), ..self }
    }

    /// Maximum number of nodes: the page has no room for more.
    pub const NODES_MAX: u16 = 9;
    /// Maximum number of clients.
    pub const CLIENTS_MAX: u16 = 8_192;
    /// The approximate size of a leader's message with one entry.
    const HEARTBEAT_BYTES: u64 = 200;
    /// Maximum number of initial shards.
    pub const INITIAL_SHARDS_MAX: u16 = 1_024;
    /// Maximum of the clients times the initial shards, because each client begins with a route to every shard.
    const ROUTES_MAX: u32 = 1 << 21;
    /// Maximum number of log entries between two snapshots, and before one.
    pub const ENTRIES_MAX: u64 = 1 << 20;
    /// Maximum of any option that is a duration: one hour.
    pub const TIME_MAX_NS: u64 = 3_600_000_000_000;
    /// Highest node capacity, in operations a second. No node reaches it.
    pub const NODE_CAPACITY_MAX: u32 = 1_000_000;

    /// Whether the four phases can run with these options.
    #[must_use]
    pub fn supports_phases(&self) -> bool {
        (self.nodes, self.voters, self.initial_shards, self.shard_keys_max) == (5, 3, 1, 0)
            && self.clients > 0
            && self.given.is_empty()
    }

    pub(crate) fn key_space(&self) -> KeyRange {
        KeyRange::inclusive(self.first_key, self.last_key)
    }

    /// The longest one-way latency of a small message between any two nodes.
    pub(crate) fn max_latency_ns(&self) -> u64 {
        let parts = [self.link_latency_ns.1, self.link_jitter_ns, self.far_latency_ns];
        parts.into_iter().fold(0, u64::saturating_add)
    }

    /// The longest disk flush with which elections succeed. An election takes four flushes one
    /// after the other: candidate and voter each wait for a flush in progress and then flush their
    /// own vote. It must end within half of the shortest election timeout, or the next candidate
    /// interferes.
    pub(crate) fn longest_flush_ns(&self) -> u64 {
        let timeout_ns = self.election_timeout_ms.0.saturating_mul(1_000_000);
        timeout_ns.saturating_sub(2 * self.max_latency_ns()) / 8
    }

    /// The longest time that a node needs for an operation.
    fn operation_time(&self) -> Duration {
        let operation = Duration::from_secs(1).checked_div(self.node_capacity).unwrap_or_default();
        // Every node may get a replica.
        operation * write_cost_percent(self.nodes).max(100) / 100
    }

    /// The shortest wait of writes that counts as an outage: [`OUTAGE_MIN_NS`], or as long as a write can take without
    /// a fault, rounded up to 50 ms.
    ///
    /// Such a write asks the wrong node first, waits in the leader's queue, waits for an append in flight, and is then
    /// replicated. That makes four round trips. A node refuses a write instead of queueing it for long.
    pub(crate) fn outage_min_ns(&self) -> u64 {
        const STEP_NS: u64 = 50_000_000;
        let operation = self.operation_time();
        let queued = self.timeouts().serve.max(operation * 4).min(operation * self.clients.into());
        let write_ns = 8 * self.max_latency_ns() + 4 * self.flush_latency_ns + nanos(queued);
        write_ns.next_multiple_of(STEP_NS).max(OUTAGE_MIN_NS)
    }

    /// The timeouts of clients and nodes.
    pub(crate) fn timeouts(&self) -> Timeouts {
        let operation = self.operation_time();
        let latency = Duration::from_nanos(self.max_latency_ns());
        let hop = latency + Duration::from_nanos(self.flush_latency_ns);
        let timeouts = Timeouts::of(hop, operation);
        // A client must wait longer than the queue, two rounds of replication and its own round trip. Otherwise it
        // would consider a busy leader down, and lose its turn. Following can halve the speed of the queue, and even the
        // shortest queue has one operation that waits for another.
        let queued = timeouts.serve.max(operation * 4).min(operation * 2 * self.clients.into());
        let replication = hop * 2;
        let longest = queued + timeouts.serve.min(replication * 2) + latency * 2;
        Timeouts { answer: timeouts.answer.max(longest), ..timeouts }
    }

    /// The policy for placement's automatic changes.
    pub(crate) fn placement_policy(&self) -> Policy {
        let replace_after = Duration::from_millis(self.replace_after_ms);
        Policy {
            auto_split: self.auto_split,
            balance: self.balance,
            replace_after: Some(replace_after).filter(|after| !after.is_zero()),
            learner_lag_max: self.timeouts().serve * 2,
            ..Policy::default()
        }
    }

    /// How long neighbours are cold before placement merges them; `None` means never.
    pub(crate) fn merge_after(&self) -> Option<Duration> {
        self.auto_merge.then_some(Duration::from_secs(10))
    }

    /// Whether placement changes healthy shards without a command.
    #[must_use]
    #[doc(hidden)]
    pub fn changes_shards_automatically(&self) -> bool {
        self.balance
            || self.auto_merge
            || self.shard_keys_max > 0
            || self.auto_split == AutoSplit::Split
    }

    /// How long a shard is idle before it sleeps; `None` means never.
    pub(crate) fn sleep_after(&self) -> Option<Duration> {
        (self.sleep_after_ms > 0).then(|| Duration::from_millis(self.sleep_after_ms))
    }

    /// Whether the first shards start with elected leaders, and asleep.
    pub(crate) fn starts_asleep(&self) -> bool {
        self.sleep_after_ms > 0 && self.given.is_empty()
    }

    /// The options for OpenRaft.
    #[must_use]
    #[doc(hidden)]
    pub fn raft(&self) -> RaftOptions {
        RaftOptions {
            heartbeat_ms: self.heartbeat_ms,
            election_timeout_ms: self.election_timeout_ms,
            pre_vote: self.pre_vote && !self.paper_rules,
            snapshot_every: self.snapshot_every,
            log_kept: self.log_kept,
            writes_max: match self.entries_per_append {
                // Each client has at most one write in progress.
                0 => Self::CLIENTS_MAX.into(),
                entries => entries,
            },
            leader_restore: false,
        }
    }

    /// The options of the simulated links, without the sites of the nodes.
    pub(crate) fn links(&self) -> LinkOptions {
        let places = Locations {
            homes: self.client_homes.clone(),
            far: Vec::new(),
            far_ns: self.far_latency_ns,
        };
        LinkOptions {
            seed: self.seed,
            latency_ns: self.link_latency_ns,
            jitter_ns: self.link_jitter_ns,
            ns_per_byte: self.link_ns_per_byte,
            places,
        }
    }

    /// The load that a client generates.
    pub(crate) fn load_of(&self, client: ClientId) -> LoadOptions {
        let own = self.client_keys.get(client.position());
        let own = own.map(|(first, last)| KeyRange::inclusive(first.0, last.0));
        LoadOptions {
            key_space: own.unwrap_or_else(|| self.key_space()),
            think_ns: self.think_ns,
            write_percent: self.write_percent,
            delete_percent: self.delete_percent,
            update_percent: self.update_percent,
            scan_percent: self.scan_percent,
            scan_keys: self.scan_keys,
            read_policy: self.read_policy,
            read_from: self.read_from,
            nodes: self.nodes,
            timeouts: self.timeouts(),
        }
    }

    fn longest_time_ns(&self) -> u64 {
        let in_ns = |ms: u64| ms.saturating_mul(1_000_000);
        let times = [
            self.link_latency_ns.1,
            self.link_jitter_ns,
            self.link_ns_per_byte,
            self.flush_latency_ns,
            self.far_latency_ns,
            self.clock_offset_ns,
            self.think_ns,
            in_ns(self.heartbeat_ms),
            in_ns(self.election_timeout_ms.1),
            in_ns(self.sleep_after_ms),
            in_ns(self.replace_after_ms),
        ];
        times.into_iter().fold(0, u64::max)
    }

    fn check_clients(&self) -> Result<(), String> {
        let with_shards = Self::ROUTES_MAX / u32::from(self.initial_shards.max(1));
        if self.clients > Self::CLIENTS_MAX {
            Err(format!("clients must be at most {}", Self::CLIENTS_MAX))
        } else if u32::from(self.clients) > with_shards {
            Err(format!("clients must be at most {with_shards} with so many initial_shards"))
        } else {
            Ok(())
        }
    }

    /// Checks all limits.
    ///
    /// # Errors
    /// [`Error::Options`] names the first option that is out of range, and its limits.
    pub fn validate(&self) -> Result<(), Error> {
        let bad = |text: String| Err(Error::Options(text));
        plant::check(self.plant).map_err(|e| Error::Options(e.to_string()))?;
        if !(1..=Self::NODES_MAX).contains(&self.nodes) {
            return bad(format!("nodes must be 1 to {}, not {}", Self::NODES_MAX, self.nodes));
        }
        if !(1..=self.nodes).contains(&self.voters) {
            return bad(format!("voters must be 1 to {} (nodes), not {}", self.nodes, self.voters));
        }
        self.check_clients().map_err(Error::Options)?;
        if self.first_key > self.last_key || self.last_key >= 1 << 32 {
            return bad(
                "first_key must not be above last_key, and last_key must be below 2^32".into()
            );
        }
        let keys = self.last_key - self.first_key + 1;
        if !(1..=Self::INITIAL_SHARDS_MAX).contains(&self.initial_shards)
            || u64::from(self.initial_shards) > keys
        {
            return bad(format!(
                "initial_shards must be 1 to {}, and at most the number of keys",
                Self::INITIAL_SHARDS_MAX
            ));
        }
        if self.longest_time_ns() > Self::TIME_MAX_NS {
            return bad("no time may be longer than an hour".into());
        }
        if self.link_latency_ns.0 == 0 || self.link_latency_ns.0 > self.link_latency_ns.1 {
            return bad("link_latency_ns must be (low, high) with 0 < low <= high".into());
        }
        let slowest_ns = self.heartbeat_ms.saturating_mul(1_000_000) / Self::HEARTBEAT_BYTES;
        if self.heartbeat_ms > 0 && self.link_ns_per_byte > slowest_ns {
            return bad(format!(
                "link_ns_per_byte must be at most {slowest_ns}, so that a leader's messages arrive \
                 before the next heartbeat; or raise heartbeat_ms and election_timeout_ms"
            ));
        }
        let (low, high) = self.election_timeout_ms;
        if self.heartbeat_ms == 0 || low <= self.heartbeat_ms * 2 || high <= low {
            return bad(format!(
                "election_timeout_ms must be (low, high) with 0 < 2 × heartbeat_ms < low < high, and heartbeat_ms is {}",
                self.heartbeat_ms
            ));
        }
        if self.sleep_after_ms > 0 && self.sleep_after_ms < high {
            return bad(format!(
                "sleep_after_ms must be at least {high}, the longest election timeout, so that no \
                 election is in progress; or 0 for never"
            ));
        }
        self.validate_latencies()?;
        if self.snapshot_every == 0 || self.snapshot_every.max(self.log_kept) > Self::ENTRIES_MAX {
            return bad(format!(
                "snapshot_every must be at least 1, and it and log_kept at most {}",
                Self::ENTRIES_MAX
            ));
        }
        if self.entries_per_append > Self::ENTRIES_MAX {
            return bad(format!("entries_per_append must be at most {}", Self::ENTRIES_MAX));
        }
        self.check_given().map_err(Error::Options)?;
        self.validate_load()
    }

    /// Checks that links and disks are fast enough for the timeouts. Slow links leave less time for disks, so they come first.
    fn validate_latencies(&self) -> Result<(), Error> {
        let bad = |why: String| Err(Error::Options(why));
        // A leader cancels an append after three quarters of a heartbeat interval (OpenRaft:
        // `RPCOption::soft_ttl`). If every reply took longer, nothing would ever commit. The round
        // trip gets two thirds of the interval, the disk the rest.
        let one_way_ns = self.max_latency_ns();
        let longest_ns = self.heartbeat_ms.saturating_mul(1_000_000) / 3;
        if one_way_ns > longest_ns && self.plant != Some(Plant::FarLatencyNotChecked) {
            return bad(format!(
                "the sum of link_latency_ns, link_jitter_ns and far_latency_ns must be at most \
                 {longest_ns}, not {one_way_ns}, so that a round trip fits into three quarters of a \
                 heartbeat interval; or raise heartbeat_ms and election_timeout_ms"
            ));
        }
        let longest_ns = self.longest_flush_ns();
        if self.flush_latency_ns > longest_ns {
            return bad(format!(
                "flush_latency_ns must be at most {longest_ns}, so that an election ends within half \
                 of the shortest election timeout; or raise election_timeout_ms"
            ));
        }
        Ok(())
    }

    fn validate_load(&self) -> Result<(), Error> {
        let bad = |text: &str| Err(Error::Options(text.into()));
        if self.write_percent > 100 {
            return bad("write_percent must be at most 100");
        }
        if self.scan_percent > 100 {
            return bad("scan_percent must be at most 100");
        }
        if self.delete_percent > 100 || self.update_percent > 100 - self.delete_percent {
            return bad("delete_percent and update_percent together must be at most 100");
        }
        if self.scan_keys == 0 {
            return bad("scan_keys must be at least 1");
        }
        if self.node_capacity > Self::NODE_CAPACITY_MAX {
            return bad(
                "node_capacity must be at most 1000000 operations a second, or 0 for no bound",
            );
        }
        self.validate_places()
    }

    /// Checks where nodes and clients are, and which keys clients use.
    fn validate_places(&self) -> Result<(), Error> {
        let bad = |text: &str| Err(Error::Options(text.into()));
        self.check_sites().map_err(Error::Options)?;
        let clients = usize::from(self.clients);
        if self.client_homes.len() > clients || self.client_keys.len() > clients {
            return bad(
                "client_homes and client_keys must not have more entries than there are clients",
            );
        }
        let mut named = self.client_homes.iter().chain(&self.far_nodes);
        if named.any(|node| !(1..=self.nodes).contains(&node.0)) {
            return bad("client_homes and far_nodes must name existing nodes");
        }
        let space = self.key_space();
        let fits = |&(first, last): &(Key, Key)| {
            first <= last && space.contains(first) && space.contains(last)
        };
        if !self.client_keys.iter().all(fits) {
            return bad("client_keys must be (first, last) keys of the key space");
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Otherwise each reply of a slow leader that also follows would come too late (swarm seed 700998).
    #[test]
    fn a_client_waits_for_two_operations_of_a_node_at_half_speed() {
        let slow = Options { node_capacity: 10, ..Options::default() };
        assert!(slow.timeouts().answer > Duration::from_millis(400));
    }

    #[test]
    fn only_an_option_that_is_changed_becomes_a_line_of_a_script() {
        let options = Options { entries_per_append: 2, ..Options::default() };
        let recording = crate::Simulation::new(&options).expect("it is valid").recording();
        let script = crate::ScriptFile::format_recording(&recording);
        assert_eq!(script, "option entries_per_append = 2\n");
    }

    #[test]
    fn recordings_without_a_planted_bug_do_not_mention_it() {
        let text = serde_json::to_string(&Options::default()).expect("plain data");
        assert!(!text.contains("plant"), "{text}");
    }
}
