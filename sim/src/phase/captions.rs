//! The captions of the four phases. Each explains one idea, and is shown once its event has
//! happened.
//!
//! Captions wait for events, not for times, so they are true under any seed. The event is the one after
//! which the page shows what the sentence says. Each caption names the OpenRaft call behind it and TiKV's term.

use super::plan::PhasePlan;
use crate::view::CaptionView;
use shardscope_core::event::{EventKind, Origin, Role};
use shardscope_core::id::{NodeId, ShardId};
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
    /// The main sentence. `**…**` marks important words, and `{node}` stands for the node of its event, or the target
    /// of a transfer. The narrator tells the same step of other shards: `{shard}` is the one that is created, moved or
    /// absorbed, and `{left}` the one that absorbs it.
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
    /// On how many different nodes that event must have happened; 0 if any such event is enough.
    pub(crate) on_nodes: u32,
    /// Whether it is left out if a node lags so much that a later caption comes first.
    pub(crate) expires: bool,
}

impl Caption {
    /// The values of the fields that a caption leaves out.
    pub(crate) const BLANK: Self = Self {
        id: "",
        phase: 0,
        say: "",
        more: "",
        call: "",
        tikv: "",
        names: &[],
        ends_phase: false,
        is_shown_by: |_| false,
        on_nodes: 0,
        expires: false,
    };

    /// The caption for the page. `shown` is the time of its event.
    pub(crate) fn view(&self, shown: Option<Time>) -> CaptionView {
        let named = |text: &str| text.replace("{left}", "shard_a").replace("{shard}", "shard_b");
        CaptionView {
            id: self.id.into(),
            phase: self.phase,
            say: named(self.say),
            more: named(self.more),
            call: self.call.into(),
            tikv: self.tikv.into(),
            told_ns: shown.map(Time::as_nanos),
            statement: None,
        }
    }

    /// The caption of a phase. It names the node of its event, the leaders at that time, and the keys of this cluster.
    pub(crate) fn view_with(
        &self,
        shown: Option<Time>,
        node: Option<NodeId>,
        leaders: &[u16],
        space: Option<KeyRange>,
    ) -> CaptionView {
        let mut view = self.view(shown);
        view.say = view.say.replace("{node}", &node.map_or("a node".into(), |n| n.to_string()));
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

    /// The sentence with the names of these leaders. If their number differs from the caption's, another sentence names
    /// them.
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

fn creates_child(e: &EventKind) -> bool {
    matches!(e, EventKind::ReplicaStarted { shard: SHARD_B, origin: Origin::Split, .. })
}

fn creates_learner(e: &EventKind) -> bool {
    matches!(
        e,
        EventKind::ReplicaStarted {
            node: NodeId(4 | 5),
            shard: SHARD_B,
            origin: Origin::Message,
            ..
        }
    )
}

/// Whether a membership change of shard_b is complete, and has left it with `count` voters.
fn has_voters(e: &EventKind, count: usize) -> bool {
    let EventKind::MembershipApplied { descriptor, .. } = e else { return false };
    let voters = descriptor.members.iter().filter(|member| member.voter).count();
    descriptor.shard == SHARD_B && !descriptor.joint && voters == count
}

/// The captions of the phases, in the order in which their events are expected.
pub(crate) const CAPTIONS: &[Caption] = &[
    Caption {
        id: "start",
        phase: 1,
        say: "Five nodes. Three of them store **every key**; two are idle.",
        more: "All {keys} keys form one shard, shard_a: a key range with its own Raft group. n1, n2 and n3 \
               each hold a replica of it.",
        call: "Raft::new(id, config, network, log_store, state_machine)",
        tikv: "Region, Peer, Store",
        is_shown_by: |e| matches!(e, EventKind::NodeStarted { .. }),
        ..Caption::BLANK
    },
    Caption {
        id: "leader",
        phase: 1,
        say: "**n1** has won the election and is the leader.",
        more: "Every write goes through the leader, which appends it to its own log and sends it to the \
               followers.",
        call: "raft.trigger().elect(false)",
        tikv: "campaign",
        names: &[1],
        is_shown_by: |e| matches!(e, EventKind::RoleChanged { role: Role::Leader, .. }),
        ..Caption::BLANK
    },
    Caption {
        id: "commit",
        phase: 1,
        say: "A write is **committed** once two of three replicas have stored it.",
        more: "The leader knows that first, and applies the entry to its data. The followers learn it from its next message. Any one node can now fail without losing \
               the write.",
        call: "raft.client_write(operation)",
        tikv: "Propose, Commit, Apply",
        is_shown_by: |e| matches!(e, EventKind::Completed { operation: Operation::Write(_), .. }),
        ..Caption::BLANK
    },
    Caption {
        id: "hot",
        phase: 1,
        say: "**n1** serves all {keys} keys, so every client waits in **one queue**.",
        more: "Adding nodes does not help yet: a shard has one leader, and every request goes through it.",
        call: "raft.metrics()",
        tikv: "load-based split",
        names: &[1],
        ends_phase: true,
        is_shown_by: |e| matches!(e, EventKind::PhaseCompleted { phase: 1 }),
        ..Caption::BLANK
    },
    Caption {
        id: "propose-split",
        phase: 2,
        say: "The split is **one entry** (✂) in the log, like any write.",
        more: "The entry holds no data. It only says that the keys from {split} on belong to a new shard, \
               {shard}. The leader sends it to the followers.",
        call: "raft.client_write(Proposal::Split)",
        tikv: "AdminCmd BatchSplit",
        is_shown_by: |e| matches!(e, EventKind::SplitProposed { .. }),
        ..Caption::BLANK
    },
    Caption {
        id: "apply-split",
        phase: 2,
        say: "A majority has the entry. **{node}** applies it and **splits** its replica.",
        more: "The entry is committed. A replica that applies it keeps the keys below {split}, and \
               creates a replica of {shard} with the rest. The others follow when they learn of the commit.",
        call: "RaftStateMachine::apply(entries)",
        tikv: "exec_batch_split",
        is_shown_by: creates_child,
        on_nodes: 1,
        ..Caption::BLANK
    },
    Caption {
        id: "split",
        phase: 2,
        say: "Each replica divides the keys it already has. **No data is sent**.",
        more: "All replicas apply the entry at the same log index, where they hold the same data. apply_split divides that data with ShardState::split, and saves both halves in one atomic write to its own disk.",
        call: "RaftStateMachine::apply(entries)",
        tikv: "exec_batch_split, write_initial_apply_state",
        is_shown_by: creates_child,
        on_nodes: 3,
        ..Caption::BLANK
    },
    Caption {
        id: "child-leads",
        phase: 2,
        say: "**{shard}** is a new Raft group and has elected its own leader.",
        more: "The node that led before the split starts an election at once. Even a replica that still awaits the split can vote. Writes resume when the new leader has committed its first entry.",
        call: "Raft::new(…), then raft.trigger().elect(false)",
        tikv: "RAFT_INIT_LOG_TERM, maybe_campaign",
        is_shown_by: |e| {
            matches!(e, EventKind::RoleChanged { role: Role::Leader, shard: SHARD_B, .. })
        },
        ..Caption::BLANK
    },
    Caption {
        id: "stale-route",
        phase: 2,
        say: "An **old route** is refused. The client updates it and retries.",
        more: "A route is a client's cached key range of a shard, with its version. A split raises the version, and a request with the old one has no effect. The refusal, EpochNotMatch, carries the new key range, so nothing is lost and \
               nothing is applied twice.",
        tikv: "EpochNotMatch",
        is_shown_by: |e| matches!(e, EventKind::RouteRepaired { from: 1, to: 2, .. }),
        ..Caption::BLANK
    },
    Caption {
        id: "two-shards",
        phase: 2,
        say: "Two shards, but **n1** leads both: there is still **one queue**.",
        more: "A split alone does not spread the load, because both shards are still on the same nodes. But \
               each shard can now move on its own.",
        tikv: "balance-region scheduler",
        names: &[1],
        ends_phase: true,
        is_shown_by: |e| matches!(e, EventKind::PhaseCompleted { phase: 2 }),
        ..Caption::BLANK
    },
    Caption {
        id: "room",
        phase: 3,
        say: "**{node}** creates an empty replica of {shard}, to join as a **learner**.",
        more: "A learner receives the log but does not vote. A node creates the replica when the first \
               message for it arrives, and serves nothing from it until it has data.",
        call: "Raft::new(…) on an empty log",
        tikv: "maybe_create_peer",
        is_shown_by: creates_learner,
        on_nodes: 1,
        ..Caption::BLANK
    },
    Caption {
        id: "snapshot",
        phase: 3,
        say: "The leader has sent **{node}** a **snapshot**, not the whole log.",
        more: "A snapshot holds all keys, values and members of the shard at one log index. The learner \
               then receives the entries after that index.",
        call: "RaftNetworkV2::full_snapshot, install_full_snapshot",
        tikv: "SnapshotTask",
        is_shown_by: |e| {
            matches!(e, EventKind::SnapshotInstalled { node: NodeId(4 | 5), shard: SHARD_B, .. })
        },
        on_nodes: 1,
        ..Caption::BLANK
    },
    Caption {
        id: "add-learner",
        phase: 3,
        say: "Learners have **no vote**, so writes do not wait for them.",
        more: "A write still needs two of n1, n2 and n3. As voters, n4 and n5 would raise the majority to \
               three before they could store anything, and a single failure would stop all writes.",
        call: "raft.append_membership(…)",
        tikv: "AddLearner",
        is_shown_by: creates_learner,
        on_nodes: 2,
        ..Caption::BLANK
    },
    Caption {
        id: "caught-up",
        phase: 3,
        say: "n4 and n5 have **caught up**. Now it is safe to let them vote.",
        more: "A learner has caught up if it is only a few entries behind the leader. It can then acknowledge new entries at once. So it no \
               longer delays a majority that includes it.",
        call: "raft.metrics().replication",
        tikv: "pending_peers is empty",
        ends_phase: true,
        is_shown_by: |e| matches!(e, EventKind::PhaseCompleted { phase: 3 }),
        ..Caption::BLANK
    },
    Caption {
        id: "promote",
        phase: 4,
        say: "A **membership entry** (⚙) promotes n4 and n5 to voting followers.",
        more: "The entry starts a joint consensus: each decision needs a majority of the old voters and a \
               majority of the new ones. So the two groups can never decide differently.",
        call: "raft.append_membership(…)",
        tikv: "EnterJoint",
        is_shown_by: |e| {
            matches!(
                e,
                EventKind::RoleChanged {
                    node: NodeId(4 | 5),
                    shard: SHARD_B,
                    role: Role::Follower,
                    ..
                }
            )
        },
        expires: true,
        on_nodes: 2,
        ..Caption::BLANK
    },
    Caption {
        id: "leave-joint",
        phase: 4,
        say: "Old and new voters agree. **Another entry** completes the change.",
        more: "Once both majorities have stored the first entry, the leader appends one that names the five voters as one group. From then on, a write needs three of them.",
        call: "raft.append_membership(…)",
        tikv: "LeaveJoint",
        is_shown_by: |e| has_voters(e, 5),
        ..Caption::BLANK
    },
    Caption {
        id: "transfer",
        phase: 4,
        say: "The leader **hands** {shard} to {node} without waiting for a timeout.",
        more: "The leader tells its successor to start an election at once. Otherwise, writes would stop \
               until an election timeout expired.",
        call: "raft.trigger().transfer_leader(to)",
        tikv: "TransferLeader",
        is_shown_by: |e| matches!(e, EventKind::TransferStarted { shard: SHARD_B, .. }),
        on_nodes: 1,
        ..Caption::BLANK
    },
    Caption {
        id: "remove",
        phase: 4,
        say: "Two more entries **remove** n1, n2 and n3 from shard_b.",
        more: "This is another joint consensus: a majority of the five old voters and both remaining ones \
               had to agree.",
        call: "raft.append_membership(…)",
        tikv: "RemovePeer",
        is_shown_by: |e| has_voters(e, 2),
        ..Caption::BLANK
    },
    Caption {
        id: "destroy",
        phase: 4,
        say: "n1, n2 and n3 have **deleted** their replicas of shard_b.",
        more: "Each node keeps a tombstone, so that a late message cannot create the replica again.",
        tikv: "PeerState::Tombstone",
        is_shown_by: |e| {
            matches!(e, EventKind::ReplicaDestroyed { node: NodeId(1..=3), shard: SHARD_B, .. })
        },
        on_nodes: 3,
        ..Caption::BLANK
    },
    Caption {
        id: "won-back",
        phase: 4,
        say: "**n1** and **n4** share the load now: **two queues** instead of one.",
        more: "Each client sends its request to the leader of the key's shard, so two nodes serve requests at the \
               same time. But shard_b has only two replicas: if one fails, its keys are unavailable.",
        names: &[1, 4],
        ends_phase: true,
        is_shown_by: |e| matches!(e, EventKind::PhaseCompleted { phase: 4 }),
        ..Caption::BLANK
    },
];
