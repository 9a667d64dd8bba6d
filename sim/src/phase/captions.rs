//! The captions of the four phases. Each explains one idea, and is shown once its event has
//! happened.
//!
//! Captions wait for events, not for times, so they are true under any seed. Each names the
//! OpenRaft call behind it and TiKV's term.

use super::plan::PhasePlan;
use crate::view::CaptionView;
use shardscope_core::event::{EventKind, Origin, PlacementStep, Role};
use shardscope_core::id::ShardId;
use shardscope_core::key::KeyRange;
use shardscope_core::operation::Operation;
use shardscope_core::runtime::Time;
use shardscope_engine::statements::leaders_text;

/// A caption of a phase or of a built-in scenario.
#[derive(Debug)]
pub(crate) struct Caption {
    pub(crate) id: &'static str,
    /// The phase, from 1 to 4; 0 in a built-in scenario.
    pub(crate) phase: u8,
    /// One sentence for everybody. `**…**` marks important words.
    pub(crate) say: &'static str,
    /// More details.
    pub(crate) more: &'static str,
    /// The OpenRaft call.
    pub(crate) call: &'static str,
    /// TiKV's term.
    pub(crate) tikv: &'static str,
    /// The leaders that `say` names, for a caption that says who leads.
    pub(crate) names: &'static [u16],
    /// Whether it is the last caption of its phase.
    pub(crate) ends_phase: bool,
    /// Selects the event that shows the caption.
    pub(crate) is_shown_by: fn(&EventKind) -> bool,
}

impl Caption {
    /// The caption for the page. `shown` is the time of its event.
    pub(crate) fn view(&self, shown: Option<Time>) -> CaptionView {
        CaptionView {
            id: self.id.into(),
            phase: self.phase,
            say: self.say.into(),
            more: self.more.into(),
            call: self.call.into(),
            tikv: self.tikv.into(),
            told_ns: shown.map(Time::as_nanos),
            statement: None,
        }
    }
}

impl Caption {
    /// The caption of a phase. It names those who led when it was shown, and the keys of this cluster.
    pub(crate) fn view_with(
        &self,
        shown: Option<Time>,
        leaders: &[u16],
        space: Option<KeyRange>,
    ) -> CaptionView {
        let mut view = self.view(shown);
        let Some(space) = space else { return view };
        if shown.is_some() && !self.names.is_empty() {
            view.say = self.with_leaders(leaders, space.width());
        }
        let plan = PhasePlan { space };
        let (keys, split) = (space.width().to_string(), plan.split_key().to_string());
        for text in [&mut view.say, &mut view.more] {
            *text = text.replace("{keys}", &keys).replace("{split}", &split);
        }
        view
    }

    /// The sentence with the names of these leaders. If there are more or fewer, another one says who leads.
    pub(crate) fn with_leaders(&self, leaders: &[u16], keys: u64) -> String {
        if leaders.len() != self.names.len() {
            return leaders_text(leaders, keys);
        }
        // First the placeholders, as a leader can have the name of another one in the text.
        let marked = self.names.iter().enumerate().fold(self.say.to_owned(), |text, (i, name)| {
            text.replace(&format!("**n{name}**"), &format!("**{{{i}}}**"))
        });
        let named = leaders.iter().enumerate().fold(marked, |text, (i, leader)| {
            text.replace(&format!("{{{i}}}"), &format!("n{leader}"))
        });
        named.replace("{keys}", &keys.to_string())
    }
}

/// The caption of a phase with this id.
pub(crate) fn phase_caption(id: &str) -> Option<&'static Caption> {
    CAPTIONS.iter().find(|caption| caption.id == id)
}

const SHARD_B: ShardId = ShardId(2);

/// The captions of the phases, in the order in which their events are expected.
pub(crate) const CAPTIONS: &[Caption] = &[
    Caption {
        id: "start",
        phase: 1,
        say: "Five machines. Three of them keep **every key**, two have nothing to do.",
        more: "All {keys} keys are one shard, shard_a: a range of keys that is copied, led and moved as \
               one. n1, n2 and n3 have a copy each.",
        call: "Raft::new(id, config, network, log_store, state_machine)",
        tikv: "Region, Peer, Store",
        names: &[],
        ends_phase: false,
        is_shown_by: |e| matches!(e, EventKind::NodeStarted { .. }),
    },
    Caption {
        id: "leader",
        phase: 1,
        say: "**n1** won the election and leads.",
        more: "Every write goes through the leader. It adds the write to its own log and sends it to \
               its followers.",
        call: "raft.trigger().elect(false)",
        tikv: "campaign",
        names: &[1],
        ends_phase: false,
        is_shown_by: |e| matches!(e, EventKind::RoleChanged { role: Role::Leader, .. }),
    },
    Caption {
        id: "commit",
        phase: 1,
        say: "A write is safe once **two of three** machines have it on disk.",
        more: "From then on, any one machine can fail without losing the write.",
        call: "raft.client_write(operation)",
        tikv: "Propose, Commit, Apply",
        names: &[],
        ends_phase: false,
        is_shown_by: |e| matches!(e, EventKind::Completed { operation: Operation::Write(_), .. }),
    },
    Caption {
        id: "hot",
        phase: 1,
        say: "**n1** answers for all {keys} keys, so everybody waits in **one line**.",
        more: "More machines do not help yet: a shard has one leader, and every request goes through \
               it.",
        call: "raft.metrics()",
        tikv: "load-based split",
        names: &[1],
        ends_phase: true,
        is_shown_by: |e| matches!(e, EventKind::PhaseCompleted { phase: 1 }),
    },
    Caption {
        id: "propose-split",
        phase: 2,
        say: "The split is **one entry** in the log, like any write.",
        more: "It says that the keys from {split} on are shard_b now. Every machine with a copy reads it \
               at the same place in the log.",
        call: "raft.client_write(Proposal::Split)",
        tikv: "AdminCmd BatchSplit",
        names: &[],
        ends_phase: false,
        is_shown_by: |e| matches!(e, EventKind::SplitProposed { .. }),
    },
    Caption {
        id: "split",
        phase: 2,
        say: "Each machine splits its copy **at the same key**. No data is sent.",
        more: "Every machine keeps its data, now as two shards. Its disk saves the whole change or \
               nothing of it.",
        call: "RaftStateMachine::apply(entries)",
        tikv: "exec_batch_split",
        names: &[],
        ends_phase: false,
        is_shown_by: |e| matches!(e, EventKind::SplitApplied { .. }),
    },
    Caption {
        id: "child-leads",
        phase: 2,
        say: "**shard_b** has a leader of its own now.",
        more: "The machine that led before the split starts an election at once, so the keys of the new \
               shard are available again after one round trip.",
        call: "Raft::new(…), then raft.trigger().elect(false)",
        tikv: "RAFT_INIT_LOG_TERM, maybe_campaign",
        names: &[],
        ends_phase: false,
        is_shown_by: |e| {
            matches!(e, EventKind::RoleChanged { role: Role::Leader, shard: SHARD_B, .. })
        },
    },
    Caption {
        id: "stale-route",
        phase: 2,
        say: "Some clients still ask **shard_a** for every key, and are corrected.",
        more: "The answer contains the new key ranges, so the client repeats its request at the right \
               shard. Nothing is lost, and nothing is done twice.",
        call: "Operation names the epoch; checked at propose and again at apply",
        tikv: "EpochNotMatch",
        names: &[],
        ends_phase: false,
        is_shown_by: |e| matches!(e, EventKind::RouteRepaired { .. }),
    },
    Caption {
        id: "two-shards",
        phase: 2,
        say: "Two shards now, but **n1** leads both: it is still **one line**.",
        more: "A split alone does not spread the load. But each half can now be moved.",
        call: "",
        tikv: "balance-region moves it",
        names: &[1],
        ends_phase: true,
        is_shown_by: |e| matches!(e, EventKind::PhaseCompleted { phase: 2 }),
    },
    Caption {
        id: "add-learner",
        phase: 3,
        say: "**n4** and **n5** start to copy shard_b. They have no vote yet.",
        more: "They are learners: a write still needs two of n1, n2 and n3, so a slow new machine \
               delays nobody.",
        call: "raft.change_membership_if(AddNodes, …)",
        tikv: "AddLearner",
        names: &[],
        ends_phase: false,
        is_shown_by: |e| {
            matches!(e, EventKind::PlacementStep { step: PlacementStep::AddLearner { .. }, .. })
        },
    },
    Caption {
        id: "room",
        phase: 3,
        say: "A new machine has created an **empty copy** of shard_b.",
        more: "The first message for a shard that a machine does not know creates it. It answers no \
               requests until it has data.",
        call: "Raft::new(…) on an empty log",
        tikv: "maybe_create_peer",
        names: &[],
        ends_phase: false,
        is_shown_by: |e| matches!(e, EventKind::ReplicaStarted { origin: Origin::Message, .. }),
    },
    Caption {
        id: "snapshot",
        phase: 3,
        say: "The leader sends a **snapshot** of the data, not its whole history.",
        more: "A snapshot has all keys, values and members of the shard. After it, the new machines \
               follow the log like all others.",
        call: "RaftNetworkV2::full_snapshot, install_full_snapshot",
        tikv: "SnapshotTask",
        names: &[],
        ends_phase: false,
        is_shown_by: |e| matches!(e, EventKind::SnapshotInstalled { .. }),
    },
    Caption {
        id: "caught-up",
        phase: 3,
        say: "n4 and n5 have **caught up**: every new write reaches them, too.",
        more: "They are at most ten entries behind the leader. Only now can they get a vote.",
        call: "raft.metrics().replication",
        tikv: "pending_peers is empty",
        names: &[],
        ends_phase: true,
        is_shown_by: |e| matches!(e, EventKind::PhaseCompleted { phase: 3 }),
    },
    Caption {
        id: "promote",
        phase: 4,
        say: "n4 and n5 **get a vote**. For a moment, old and new group must agree.",
        more: "Each decision needs a majority of the old three and a majority of the new group. So the \
               two groups can never decide different things.",
        call: "raft.change_membership_if(AddVoterIds, …)",
        tikv: "EnterJoint, LeaveJoint",
        names: &[],
        ends_phase: false,
        is_shown_by: |e| {
            matches!(e, EventKind::PlacementStep { step: PlacementStep::Promote { .. }, .. })
        },
    },
    Caption {
        id: "transfer",
        phase: 4,
        say: "The old leader of shard_b **hands over**, so clients hardly wait.",
        more: "It tells its successor to start an election at once. Without that, the others would \
               first wait for a timeout.",
        call: "raft.trigger().transfer_leader(to)",
        tikv: "TransferLeader",
        names: &[],
        ends_phase: false,
        is_shown_by: |e| matches!(e, EventKind::TransferStarted { .. }),
    },
    Caption {
        id: "remove",
        phase: 4,
        say: "n1, n2 and n3 **leave** shard_b. n4 and n5 keep it.",
        more: "Again, a majority of the old group and a majority of the new one had to agree.",
        call: "raft.change_membership_if(RemoveVoters, …)",
        tikv: "RemovePeer",
        names: &[],
        ends_phase: false,
        is_shown_by: |e| {
            matches!(e, EventKind::PlacementStep { step: PlacementStep::Remove { .. }, .. })
        },
    },
    Caption {
        id: "destroy",
        phase: 4,
        say: "The old machines **delete** their copies of shard_b.",
        more: "A tombstone remains, so that a late message cannot create the copy again.",
        call: "the node shuts the replica's Raft down",
        tikv: "PeerState::Tombstone",
        names: &[],
        ends_phase: false,
        is_shown_by: |e| matches!(e, EventKind::ReplicaDestroyed { .. }),
    },
    Caption {
        id: "won-back",
        phase: 4,
        say: "**n1** and **n4** share the work now: **two lines** instead of one.",
        more: "The same clients wait less and get more done. But shard_b has only two copies: if one \
               fails, its keys cannot be written.",
        call: "",
        tikv: "qps and duration by store",
        names: &[1, 4],
        ends_phase: true,
        is_shown_by: |e| matches!(e, EventKind::PhaseCompleted { phase: 4 }),
    },
];
