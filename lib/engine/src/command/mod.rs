//! Commands: the faults, operations and admin requests that page, tests and scripts give to a
//! simulation.
//!
//! Commands are plain data. `cluster` carries them out, and a recording stores them with their
//! times. This file declares each command and its example.

mod json;
mod label;
mod table;

use serde::Serialize;

pub use table::CommandReference;

use table::commands;

use crate::error::CommandError;
use crate::id::{NodeId, ShardId};
use crate::key::Key;
use crate::operation::{Change, Operation};
use crate::runtime::DRIFT_PPM_MAX;
use crate::traffic::{ExternalPeer, Traffic};

/// A command to the simulation. A refused command changes nothing.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(tag = "type", rename_all = "snake_case"))]
#[serde(remote = "Self")]
#[allow(missing_docs, reason = "the names of most fields say what they hold")]
pub enum Command {
    /// Run the next of the four phases.
    NextPhase,
    /// Run this phase. It must be the next one.
    Phase {
        /// The phase, from 1 to 4.
        phase: u8,
    },
    /// Crash a node. It loses everything that its disk has not flushed.
    Crash { node: NodeId },
    /// Restart a crashed node from its disk.
    Restart { node: NodeId },
    /// Pause a node. It keeps its memory.
    Pause { node: NodeId },
    /// Let a paused node continue.
    Resume { node: NodeId },
    /// Cut all links between a node and the other nodes.
    Isolate { node: NodeId },
    /// Partition the network: cut every link between two nodes that have no group in common. A node
    /// in two groups is a bridge. Nodes in no group form another group.
    Separate {
        /// The groups. Nodes within a group can talk.
        groups: Vec<Vec<NodeId>>,
        /// Cut only messages from an earlier group to a later one.
        one_way: bool,
    },
    /// Drop messages on a link in one direction, including those in flight.
    Cut(Traffic),
    /// Hold messages on a link in one direction, including those in flight.
    Hold(Traffic),
    /// Release, in order, the messages of a [`Hold`](Self::Hold) with the same traffic.
    Release(Traffic),
    /// Remove all faults of a link in one direction, or those of a part of its traffic.
    HealLink(Traffic),
    /// Delay all later messages on a link; 0 removes the delay.
    SlowLink {
        from: NodeId,
        to: NodeId,
        /// The delay, at most [`DELAY_MAX_NS`](Self::DELAY_MAX_NS).
        by_ns: u64,
    },
    /// Make a link lose, duplicate and reorder later messages; zeros remove the fault.
    LossyLink {
        from: NodeId,
        to: NodeId,
        /// Share of messages that are lost.
        loss_permille: u16,
        /// Share of messages that arrive twice.
        duplicate_permille: u16,
        /// Longest random delay of a message. Later messages can overtake it. At most
        /// [`DELAY_MAX_NS`](Self::DELAY_MAX_NS).
        reorder_ns: u64,
    },
    /// Cut a node off from all clients or from placement. Other nodes still reach it.
    CutOff {
        node: NodeId,
        /// Clients or placement.
        from: ExternalPeer,
    },
    /// Undo [`CutOff`](Self::CutOff).
    Reconnect {
        node: NodeId,
        /// Clients or placement.
        to: ExternalPeer,
    },
    /// Remove the faults of all links.
    Heal,
    /// Remove the faults of all links between a node and the other nodes.
    HealNode { node: NodeId },
    /// Drop a message in flight.
    DropMessage { id: u64 },
    /// Delay a message in flight. Others can overtake it.
    DelayMessage {
        id: u64,
        /// The delay, at most [`DELAY_MAX_NS`](Self::DELAY_MAX_NS).
        by_ns: u64,
    },
    /// Duplicate a message in flight.
    DuplicateMessage { id: u64 },
    /// Release a single message that is held or delayed.
    ReleaseMessage { id: u64 },
    /// Make a voter campaign in the next term now, as if its election timeout had fired. It skips
    /// the pre-vote.
    Elect { shard: ShardId, node: NodeId },
    /// Hold the election timers of all nodes: no replica campaigns because of a timeout. [`Elect`](Self::Elect) still
    /// works.
    HoldTimers,
    /// Let the election timers run again. A timer that expired while it was held fires at once.
    ReleaseTimers,
    /// Stop a replica from applying entries. It still appends them. A crash of its node ends this.
    HoldApply { node: NodeId, shard: ShardId },
    /// Let the replica apply entries again.
    ReleaseApply { node: NodeId, shard: ShardId },
    /// Set how long a disk takes for each later flush. A crash does not reset it.
    SlowDisk {
        node: NodeId,
        /// The time of a flush, at most [`DELAY_MAX_NS`](Self::DELAY_MAX_NS).
        flush_latency_ns: u64,
    },
    /// Stop a disk from flushing, including the flush in progress. A crash then finds the disk in
    /// its current state.
    HoldDisk { node: NodeId },
    /// Let the disk flush again.
    ReleaseDisk { node: NodeId },
    /// Fill a disk. The flush in progress still succeeds, later ones wait. (If the file system
    /// returned an error instead, the process would exit: that is a crash.)
    FillDisk { node: NodeId },
    /// Free space on a full disk.
    FreeDisk { node: NodeId },
    /// Destroy a node's disk, which also crashes the node. It restarts with an empty disk and new
    /// replica ids: its old votes are lost, so it must not act under the old ids.
    LoseDisk { node: NodeId },
    /// Set the offset and the drift of a node's clock, compared with the simulation's clock. A
    /// running node's clock never goes back: it continues from its current value.
    SetClock {
        node: NodeId,
        /// How far the clock is ahead, at most [`CLOCK_OFFSET_MAX_NS`](Self::CLOCK_OFFSET_MAX_NS)
        /// in either direction.
        offset_ns: i64,
        /// How much faster the clock runs, at most
        /// [`CLOCK_DRIFT_MAX_PPM`](Self::CLOCK_DRIFT_MAX_PPM) in either direction.
        drift_ppm: i32,
    },
    /// Split a shard.
    Split {
        shard: ShardId,
        /// First key of the new shard.
        key: Key,
    },
    /// Transfer the leadership of a shard to another node.
    TransferLeader { shard: ShardId, node: NodeId },
    /// Move the replicas of a shard to exactly these nodes.
    Move {
        shard: ShardId,
        /// The nodes of the voters.
        voters: Vec<NodeId>,
        /// The nodes of the learners.
        learners: Vec<NodeId>,
    },
    /// Crash placement. It loses its memory and everything that its disk has not flushed. While it
    /// is down, splits, moves and leader transfers are refused.
    CrashPlacement,
    /// Restart placement from its disk. It continues the unfinished splits and moves.
    RestartPlacement,
    /// Let a [client](Self::Client) write a key.
    Write { key: Key, value: u64 },
    /// Let a [client](Self::Client) read a key.
    Read { key: Key },
    /// Let a [client](Self::Client) delete a key.
    Delete { key: Key },
    /// Let a [client](Self::Client) set a key if it has the expected value.
    CompareAndSet {
        key: Key,
        /// The expected value; `None` means that the key has no value.
        expected: Option<u64>,
        value: u64,
    },
    /// Let a [client](Self::Client) read all pairs in a range of keys, across shards.
    Scan {
        /// First key.
        start: Key,
        /// The key after the last one.
        end: Key,
    },
    /// Start or stop the load that clients generate.
    Load {
        /// Whether it runs.
        on: bool,
    },
    /// Change all later random choices. Choices that were already made stay, such as running
    /// election timeouts.
    Luck {
        /// Each salt gives different choices.
        salt: u64,
    },
    /// Name the run. This and [`Say`](Self::Say) change nothing in the cluster.
    Title {
        /// At most [`TITLE_MAX`](Self::TITLE_MAX) characters.
        text: String,
    },
    /// Show a caption from now on.
    Say {
        /// At most [`CAPTION_MAX`](Self::CAPTION_MAX) characters; `**…**` marks important words.
        text: String,
    },
    /// Mark the moment of a lesson's stop. This changes nothing in the cluster.
    Mark,
    /// Merge two adjacent shards. The one with the smaller keys remains, on its nodes.
    Merge {
        /// One of the shards.
        shard: ShardId,
        /// Its neighbour.
        with: ShardId,
    },
    /// Copy the disks of all nodes and of placement. The copies replace those of an earlier backup.
    BackUp,
    /// Crash a node, and replace its disk by its copy from the last [backup](Self::BackUp).
    RestoreDisk { node: NodeId },
    /// Crash placement, and replace its disk by its copy from the last [backup](Self::BackUp).
    RestorePlacement,
    /// Crash placement, and replace its disk by an empty one.
    LosePlacement,
    /// Crash a node, and flip a bit in the stored rows of one of its replicas.
    FlipBit {
        node: NodeId,
        /// The shard of the replica.
        shard: ShardId,
    },
    /// Take a node out of service: placement moves its leaderships and replicas to other nodes.
    Drain { node: NodeId },
    /// Return a node to service.
    Undrain { node: NodeId },
    /// Make a voter hold a pre-vote now. It campaigns if a majority would vote for it.
    PreVote { shard: ShardId, node: NodeId },
    /// Give the following requests to this client. Each client sends one request at a time.
    Client {
        /// Its number, from 1.
        number: u64,
    },
}

const NODES: &str = "Nodes";
const NETWORK: &str = "Network";
const MESSAGES: &str = "Messages";
const DISKS: &str = "Disks and clocks";
const SHARDS: &str = "Shards";
const CLIENTS: &str = "Clients";
const STORY: &str = "Story";

// Each command with its name and fields, an example, and what the example does. Fields after a semicolon are optional.
// A script may leave out the names of the fields that the example has. Every application has the commands of `NETWORK`
// and `MESSAGES`.
commands! {
    NODES {
        "crash": Crash { node } => "crash n1", "stops n1 at once: what its disk has not flushed is lost";
        "restart": Restart { node } => "restart n1", "starts n1 again from its disk";
        "pause": Pause { node } => "pause n1", "pauses n1, which keeps its memory";
        "resume": Resume { node } => "resume n1", "lets n1 continue where it stopped";
        "hold_timers": HoldTimers {} => "hold_timers", "holds all election timers, so that only elect starts an election";
        "release_timers": ReleaseTimers {} => "release_timers", "lets election timers fire again";
        "drain": Drain { node } => "drain n1", "takes n1 out of service: its leaderships and replicas move to other nodes";
        "undrain": Undrain { node } => "undrain n1", "lets n1 get leaderships and replicas again";
        "crash_placement": CrashPlacement {} => "crash_placement", "stops placement, which splits, merges and moves shards";
        "restart_placement": RestartPlacement {} => "restart_placement", "starts placement again from its disk";
    }
    NETWORK {
        "isolate": Isolate { node } => "isolate n1", "cuts all links between n1 and the other nodes";
        "heal_node": HealNode { node } => "heal_node n1", "ends the faults of all links of n1";
        "separate": Separate { groups; one_way } =>
            "separate groups=n1,n2/n3,n4,n5",
            "cuts all links between the two groups; a node in both groups is a bridge";
        "cut": Cut(rest) => "cut n1 n2", "loses all messages from n1 to n2, but not those back";
        "hold": Hold(rest) => "hold n1 n2 shard_a", "holds the messages of shard_a from n1 to n2";
        "release": Release(rest) => "release n1 n2 shard_a", "delivers the messages that the same hold has held";
        "slow_link": SlowLink { from, to, by_ns } => "slow_link n1 n2 by_ns=20ms", "delays all messages from n1 to n2; 0ms ends it";
        "lossy_link": LossyLink { from, to; loss_permille, duplicate_permille, reorder_ns } =>
            "lossy_link n1 n2 loss_permille=300 duplicate_permille=100 reorder_ns=5ms",
            "loses 30 % of the messages from n1 to n2, duplicates 10 %, and reorders them";
        "heal_link": HealLink(rest) => "heal_link n1 n2", "ends all faults from n1 to n2";
        "cut_off": CutOff { node, from } => "cut_off n1 from=clients", "cuts n1 off from all clients; from=placement also works";
        "reconnect": Reconnect { node, to } => "reconnect n1 to=clients", "ends that";
        "heal": Heal {} => "heal", "ends the faults of all links";
    }
    MESSAGES {
        "drop_message": DropMessage { id } => "drop_message append n1 n2", "loses the next append from n1 to n2";
        "delay_message": DelayMessage { id, by_ns } => "delay_message heartbeat n1 n2 by_ns=20ms", "delays the next heartbeat";
        "duplicate_message": DuplicateMessage { id } => "duplicate_message append n1 n3", "delivers the next append twice";
        "release_message": ReleaseMessage { id } => "release_message append n1 n2", "delivers one message of a held link";
    }
    DISKS {
        "slow_disk": SlowDisk { node, flush_latency_ns } =>
            "slow_disk n1 flush_latency_ns=20ms",
            "sets how long each flush of a disk takes";
        "hold_disk": HoldDisk { node } => "hold_disk n1", "stops all flushes: a crash then loses all later writes";
        "release_disk": ReleaseDisk { node } => "release_disk n1", "lets the disk flush again";
        "fill_disk": FillDisk { node } => "fill_disk n1", "fills the disk: writes wait until there is space";
        "free_disk": FreeDisk { node } => "free_disk n1", "makes space on the disk";
        "lose_disk": LoseDisk { node } => "lose_disk n1", "crashes n1 and deletes its data";
        "lose_placement": LosePlacement {} => "lose_placement", "crashes placement and deletes its data";
        "back_up": BackUp {} => "back_up", "copies all disks";
        "restore_disk": RestoreDisk { node } => "restore_disk n1", "crashes n1 and gives it the copy of its disk";
        "restore_placement": RestorePlacement {} => "restore_placement", "crashes placement and gives it the copy of its disk";
        "flip_bit": FlipBit { node, shard } => "flip_bit n1 shard_a", "crashes n1 and damages its replica of shard_a";
        "hold_apply": HoldApply { node, shard } => "hold_apply n2 shard_a", "lets n2 store new entries of shard_a, but apply none";
        "release_apply": ReleaseApply { node, shard } => "release_apply n2 shard_a", "lets n2 apply entries again";
        "set_clock": SetClock { node, offset_ns; drift_ppm } =>
            "set_clock n1 offset_ns=300ms drift_ppm=100",
            "sets the clock of n1 ahead, and makes it run 100 ppm fast";
    }
    SHARDS {
        "split": Split { shard, key } => "split shard_a 101", "splits shard_a: the new shard begins with key 101";
        "merge": Merge { shard, with } =>
            "merge shard_a shard_b",
            "merges two neighbours: the one with the smaller keys absorbs the other, on its own nodes";
        "move": Move { shard, voters, learners } =>
            "move shard_a n1 n2 n4 learners n5",
            "moves shard_a to n1, n2 and n4, with a learner on n5";
        "transfer_leader": TransferLeader { shard, node } => "transfer_leader shard_a n2", "transfers the leadership of shard_a to n2";
        "elect": Elect { shard, node } => "elect shard_a n3", "makes n3 start an election now, without a pre-vote";
        "pre_vote": PreVote { shard, node } =>
            "pre_vote shard_a n3",
            "makes n3 hold a pre-vote now, and an election if it could win; refused while n3 hears from its leader";
    }
    CLIENTS {
        "write": Write { key, value } => "write 17 4", "client 1 writes 4 to key 17";
        "read": Read { key } => "read 17", "client 1 reads key 17";
        "delete": Delete { key } => "delete 17", "client 1 deletes key 17";
        "compare_and_set": CompareAndSet { key, expected, value } =>
            "compare_and_set key=17 value=5 expected=4",
            "client 1 writes 5 to key 17, if its value is 4";
        "scan": Scan { start, end } => "scan 10 20", "client 1 reads the keys from 10 to 19";
        "client": Client { number } => "client 2", "gives the following requests to client 2, so that several can be in flight";
        "load": Load { on } => "load on", "starts all clients; load off stops them";
    }
    STORY {
        "phase": Phase { phase } => "phase 2", "runs the phases up to this one; the next line waits for the end";
        "next_phase": NextPhase {} => "next_phase", "runs the next phase";
        "luck": Luck { salt } => "luck 17", "makes all later random choices depend on this number";
        "title": Title { text } => "title \"A crash\"", "names the script, with at most 60 characters";
        "say": Say { text } =>
            "say \"**n1** is down\"",
            "shows a caption with at most 120 characters; text between double asterisks is bold";
        "mark": Mark {} => "mark", "changes nothing; a lesson has one at the end of a stop";
    }
}

impl Command {
    /// The operation that the command gives to a client, and its key.
    #[doc(hidden)]
    #[must_use]
    pub fn operation(&self) -> Option<(Key, Operation)> {
        Some(match *self {
            Self::Read { key } => (key, Operation::Read),
            Self::Scan { start, end } => (start, Operation::Scan { end }),
            Self::Write { key, value } => (key, Operation::Write(Change::Put { value })),
            Self::Delete { key } => (key, Operation::Write(Change::Delete)),
            Self::CompareAndSet { key, expected, value } => {
                (key, Operation::Write(Change::CompareAndSet { expected, value }))
            }
            _ => return None,
        })
    }

    /// All nodes that the command names.
    pub fn nodes(&self) -> Vec<NodeId> {
        match self {
            Self::Cut(link) | Self::Hold(link) | Self::Release(link) | Self::HealLink(link) => {
                vec![link.from, link.to]
            }
            Self::SlowLink { from, to, .. } | Self::LossyLink { from, to, .. } => vec![*from, *to],
            Self::Move { voters, learners, .. } => [&voters[..], learners].concat(),
            Self::Separate { groups, .. } => groups.concat(),
            other => other.node().into_iter().collect(),
        }
    }

    /// The id of the message that the command is about.
    pub fn message_mut(&mut self) -> Option<&mut u64> {
        match self {
            Self::DropMessage { id }
            | Self::DelayMessage { id, .. }
            | Self::DuplicateMessage { id }
            | Self::ReleaseMessage { id } => Some(id),
            _ => None,
        }
    }

    /// A disk that flushes within this time is not slow.
    pub(crate) const FAST_FLUSH_NS: u64 = 10_000_000;

    /// Whether the command is about links. The simulated network carries these out, for every application.
    pub(crate) fn is_about_links(&self) -> bool {
        self.topic() == NETWORK
    }

    /// The names of the commands about links and messages, which every application has.
    pub fn names_of_network() -> impl Iterator<Item = &'static str> {
        let all = Self::NAMES.iter().zip(Self::REFERENCE);
        all.filter(|(_, line)| [NETWORK, MESSAGES].contains(&line.topic)).map(|(name, _)| *name)
    }

    /// Whether the command is only a title, a caption or a mark, and changes nothing in the cluster.
    pub fn is_narration(&self) -> bool {
        matches!(self, Self::Title { .. } | Self::Say { .. } | Self::Mark)
    }

    /// Checks the length of a title or a caption.
    pub fn check_text(&self) -> Result<(), CommandError> {
        let (what, text, limit) = match self {
            Self::Title { text } => ("a title", text, Self::TITLE_MAX),
            Self::Say { text } => ("a caption", text, Self::CAPTION_MAX),
            _ => return Ok(()),
        };
        match text.chars().count() {
            length if length > limit => Err(CommandError::TooLong { what, length, limit }),
            _ => Ok(()),
        }
    }

    /// Maximum number of characters of a title: two lines of a card in the page's gallery.
    pub const TITLE_MAX: usize = 60;
    /// Maximum number of characters of a caption: the page has room for no more.
    pub const CAPTION_MAX: usize = 120;
    /// Longest delay of a message, a link or a flush: one minute, longer than any timeout.
    pub const DELAY_MAX_NS: u64 = 60_000_000_000;
    /// Largest clock offset: one minute, far beyond any timeout.
    pub const CLOCK_OFFSET_MAX_NS: u64 = 60_000_000_000;
    /// Largest clock drift.
    pub const CLOCK_DRIFT_MAX_PPM: u32 = DRIFT_PPM_MAX.unsigned_abs();
}
