//! What the page's stage shows of a sentence's subject: a log, a quorum, and remarks on replicas and messages.
//!
//! A step of the narration names a [`Subject`]. Its [`Focus`] is read from the cluster at each moment, so a quorum fills
//! while the run plays. Nothing here changes the cluster.

mod attempts;
mod calls;
mod client;
mod entries;
mod log;
mod messages;
mod paper;
mod past;
mod quorum;
mod remarks;
mod votes;

use serde::Serialize;

use crate::cluster::Cluster;
use crate::view::{ReplicaView, RoleView, View};
pub(crate) use attempts::{Attempt, Attempts, Held, OpenRequest};
pub(crate) use calls::{Call, Mismatch};
pub(crate) use client::{ClientHistory, Exchange};
pub(crate) use entries::{SEARCHED_ENTRIES, Which, has_flushed_entry};
use log::LogRows;
use messages::Carrier;
use paper::Paper;
pub(crate) use past::Past;
use quorum::Quorum;
use remarks::Remark;
use shardscope_core::id::{ClientId, NodeId, ShardId};
use shardscope_core::key::Key;
use shardscope_core::raft::types::Entry;
use shardscope_core::traffic::Endpoint;
pub(crate) use votes::{NoVote, voted_for};

/// The details that the stage adds for one sentence.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Focus {
    /// The shards that it is about; the others fold. Empty for all.
    pub shards: Vec<u64>,
    /// The logs that are open.
    pub logs: Vec<LogRows>,
    /// The quorums of the first log's subject, or else of its replicas.
    pub quorums: Vec<Quorum>,
    /// At most one for each replica.
    pub remarks: Vec<Remark>,
    /// The id and the content of each message that matters, the most important first.
    pub labels: Vec<(u64, String)>,
    /// Whether it is about what placement, clients and replicas believe, so that their maps matter more than a log.
    pub is_about_maps: bool,
    /// `None` unless the stage shows every entry and message of a single shard.
    pub paper: Option<Paper>,
}

/// The same fact in fewer and fewer words. The page shows the first wording that fits.
type Wordings = Vec<String>;

/// What a sentence is about.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Subject {
    /// The queues and the load of the nodes, which the stage always shows.
    Load,
    /// The keys of two shards, or twice the same one.
    Ranges(ShardId, ShardId),
    /// The end of each replica's log, and the snapshots in flight.
    Log(ShardId),
    /// The ends of the logs of two shards.
    Logs(ShardId, ShardId),
    /// In a lesson: the newest write, split or change of voters, and the voters that have stored it.
    Majority,
    /// An entry, and the voters that have stored it.
    Entry(ShardId, Which),
    /// The entries that only this former leader had.
    Divergence(ShardId, NodeId),
    /// The voters that can take part in a write.
    Voters(ShardId),
    /// The votes for a candidate.
    Votes(ShardId, NodeId),
    /// The message with this id.
    Message(ShardId, u64),
    /// The clocks of a shard's nodes.
    Clocks(ShardId),
    /// The value of a key on each replica.
    Key(Key),
    /// A client's map, and its messages.
    Routes(ClientId),
    /// The message with this id, which ends a replica or comes from its tombstone.
    Notice(u64),
}

/// The cluster at the moment of a picture.
struct Source<'a> {
    cluster: &'a Cluster,
    view: &'a View,
    subject: Subject,
    /// The entries that are the subject. The logs may no longer have them.
    entries: &'a [Entry],
    carriers: Vec<Carrier>,
    /// `Some` in a past, which shows every entry and message.
    past: Option<&'a Past>,
}

impl Subject {
    /// The entry that it names, once a log has it.
    pub(crate) fn find_entry(self, cluster: &Cluster) -> Option<Entry> {
        let Self::Entry(shard, which) = self else { return None };
        which.find(shard, cluster)
    }

    /// The shard whose log it opens.
    fn shard(self) -> Option<ShardId> {
        match self {
            Self::Log(shard)
            | Self::Logs(shard, _)
            | Self::Entry(shard, _)
            | Self::Divergence(shard, _)
            | Self::Voters(shard)
            | Self::Votes(shard, _)
            | Self::Message(shard, _)
            | Self::Clocks(shard) => Some(shard),
            Self::Load
            | Self::Majority
            | Self::Ranges(..)
            | Self::Key(_)
            | Self::Routes(_)
            | Self::Notice(_) => None,
        }
    }

    /// Whether its sentence is about a majority.
    pub(crate) fn counts_voters(self) -> bool {
        matches!(self, Self::Majority | Self::Entry(..) | Self::Voters(_) | Self::Votes(..))
    }

    /// Its details now; `None` if the stage needs none. `has_band` says whether to count the voters of its log.
    pub(crate) fn focus(
        self,
        entries: &[Entry],
        call: Option<&Call>,
        has_band: bool,
        past: Option<&Past>,
        cluster: &Cluster,
        view: &View,
    ) -> Option<Focus> {
        let newest = view.replicas.iter().max_by_key(|it| {
            (it.term, it.role == RoleView::Leader, it.role == RoleView::Candidate)
        });
        let candidate = newest.filter(|it| it.role == RoleView::Candidate);
        // A lesson's own sentences name no subject, and an election matters more than the last write.
        let subject = match (self, past.and(candidate)) {
            (Self::Load | Self::Majority, Some(it)) if view.shards.len() == 1 => {
                Self::Votes(ShardId(it.shard), NodeId(it.node))
            }
            _ => self,
        };
        let carriers = subject.carriers(entries, cluster);
        let source = Source { cluster, view, subject, entries, carriers, past };
        let shards = match self {
            _ if past.is_some() => Vec::new(),
            Self::Load => return None,
            Self::Ranges(left, right) | Self::Logs(left, right) => vec![left.0, right.0],
            _ => self.shard().iter().map(|shard| shard.0).collect(),
        };
        let is_about_maps = matches!(self, Self::Ranges(..) | Self::Routes(_) | Self::Notice(_));
        let first = past.and(view.shards.first()).map(|it| ShardId(it.id));
        let open = self.shard().or(first.filter(|_| !is_about_maps || view.shards.len() == 1));
        let paper = open.filter(|_| view.shards.len() == 1).and_then(|it| source.paper(it, call));
        let (log, entry) = open.map(|shard| source.log(shard, paper.is_some())).unzip();
        let second =
            if let Self::Logs(_, shard) = self { Some(source.log(shard, false).0) } else { None };
        let counted = open.filter(|_| has_band || matches!(subject, Self::Votes(..)));
        let replicas = view.replicas.iter().filter(|it| it.role != RoleView::Tombstone);
        Some(Focus {
            shards,
            logs: log.into_iter().chain(second).collect(),
            quorums: counted
                .map_or_else(Vec::new, |it| source.quorums(it, entry.flatten().as_ref())),
            remarks: replicas.filter_map(|replica| source.remark(replica)).collect(),
            labels: source.labels(),
            is_about_maps,
            paper,
        })
    }
}

impl Source<'_> {
    fn replicas(&self, shard: ShardId) -> impl Iterator<Item = &ReplicaView> {
        self.view.replicas.iter().filter(move |replica| replica.shard == shard.0)
    }

    fn is_on_its_way_to(&self, node: u16) -> bool {
        self.carriers.iter().any(|carrier| carrier.to == Endpoint::Node(NodeId(node)))
    }
}
