//! The rules for the steps about a request that looks for its replica, and about a replica that has missed a change.

use shardscope_sim::view::{MessageView, RoleView};
use shardscope_sim::{ClientId, Endpoint, EventKind, MessageKind, NodeId, ShardId};

use super::steps::Claim;

impl Claim<'_> {
    /// The messages that have left at this instant.
    fn sent_now(&self) -> impl Iterator<Item = &MessageView> {
        self.view.messages.iter().filter(|it| it.sent_ns == self.view.time_ns)
    }

    /// The key of a client's pending request, and the nodes and shards that it has named in its attempts, newest first.
    pub(super) fn request_of(&self, client: u64) -> Option<(u64, Vec<(u16, u64)>)> {
        let (own, mut attempts) = (ClientId(client), Vec::new());
        for event in self.events() {
            match *event {
                EventKind::Invoked { client, key, .. } if client == own => {
                    return Some((key.0, attempts));
                }
                EventKind::MessageSent {
                    from,
                    to: Endpoint::Node(node),
                    shard: Some(shard),
                    ..
                } if from == Endpoint::Client(own) => {
                    attempts.push((node.0, shard.0));
                }
                _ => {}
            }
        }
        None
    }

    pub(super) fn names(&self, shard: u64) -> bool {
        self.text.split([' ', ',', '.']).any(|word| word == ShardId(shard).to_string())
    }

    fn has_destroyed(&self, on: u16, of: u64) -> bool {
        self.replica(of, on).is_none()
            && self.events().any(|event| {
                matches!(*event, EventKind::ReplicaDestroyed { node, shard, .. } if (node.0, shard.0) == (on, of))
            })
    }

    pub(super) fn of_hop(&self, about: Option<u64>) -> Option<bool> {
        let Self { text, nodes, numbers, .. } = self;
        let is_sent = |from: &str, to: &str, is_it: &dyn Fn(&MessageView) -> bool| {
            self.sent_now().any(|it| it.from == from && it.to == to && is_it(it))
        };
        let peer = nodes.first().filter(|_| !text.starts_with("Placement"));
        let peer = peer.map_or("placement".into(), |node| format!("n{node}"));
        Some(match self.topic {
            "refusal" => {
                let (key, attempts) = self.request_of(numbers[0])?;
                // The reply can be to an attempt that the client has given up.
                let &(node, shard) = attempts.iter().find(|it| it.0 == nodes[0])?;
                is_sent(&peer, &format!("c{}", numbers[0]), &|it| it.reply && !it.ok)
                    && (self.names(shard) || !text.contains("shard_"))
                    && self.has_reason(node, shard, key)?
            }
            "lookup" => {
                let (key, attempts) = self.request_of(numbers[0])?;
                let asks = |it: &MessageView| it.kind == MessageKind::Placement;
                key == numbers[1]
                    && !attempts.is_empty()
                    && is_sent(&format!("c{}", numbers[0]), &peer, &asks)
            }
            "located" => self.sent_now().any(|it| {
                let named = it.summary.split(' ').next().unwrap_or_default();
                let says = text.contains(&format!("is in {named}"))
                    || named == "unknown" && text.contains("not know");
                it.from == peer
                    && it.to.starts_with('c')
                    && it.kind == MessageKind::Placement
                    && says
            }),
            "retry" => {
                let (_, attempts) = self.request_of(numbers[0])?;
                let [now, before, ..] = attempts[..] else { return Some(false) };
                let names_epoch = |it: &MessageView| {
                    numbers
                        .get(1)
                        .is_none_or(|epoch| it.summary.ends_with(&format!("epoch {epoch}")))
                };
                (Some(&now.0), Some(now.1)) == (nodes.last(), about)
                    && (nodes.len() == 1 || nodes[0] == before.0)
                    && is_sent(&format!("c{}", numbers[0]), &format!("n{}", now.0), &names_epoch)
            }
            _ => return None,
        })
    }

    fn has_reason(&self, node: u16, shard: u64, key: u64) -> Option<bool> {
        let (replica, why) = (self.replica(shard, node), self.text.split_once(": ")?.1);
        let has_key =
            replica.and_then(|it| it.range).map(|(first, last)| (first..=last).contains(&key));
        Some(match why {
            _ if why.contains("no longer in") => self.numbers[1] == key && has_key == Some(false),
            _ if why.contains("has epoch") => {
                replica?.epoch.0 == self.numbers[1] && self.numbers[1] != self.numbers[2]
            }
            _ if why.contains("tombstone") => {
                replica.is_none()
                    && self.events().any(|it| {
                        it.node() == Some(NodeId(node))
                            && matches!(it.name(), "replica_destroyed" | "merge_applied")
                    })
            }
            _ if why.contains("no data") => has_key.is_none() || replica?.role == RoleView::Asleep,
            _ if why.contains("follows") => {
                replica?.role != RoleView::Leader && replica?.leader == Some(self.nodes[1])
            }
            _ if why.contains("does not lead") => replica?.role != RoleView::Leader,
            _ if why.contains("queue") => self.view.nodes[usize::from(node) - 1].queued > 0,
            _ => why.contains("cannot serve"),
        })
    }

    pub(super) fn of_catch_up(&self, of: u64) -> Option<bool> {
        let on = *self.nodes.first()?;
        let here = || self.events_now().filter(|it| it.node() == Some(NodeId(on)));
        let has_keys = || {
            let (first, last) = self.replica(of, on)?.range?;
            let is_installed = here()
                .any(|it| it.name() == "snapshot_installed" && it.shard() == Some(ShardId(of)));
            Some(is_installed && self.text.ends_with(&format!("keys {first}–{last}.")))
        };
        let splits = || {
            self.events().filter_map(|event| match event {
                EventKind::SplitApplied { node, parent, child, .. } => {
                    Some((node.0, parent.shard.0, child.shard.0))
                }
                _ => None,
            })
        };
        let is_member = || {
            self.view
                .shards
                .iter()
                .any(|it| it.id == of && (it.voters.contains(&on) || it.learners.contains(&on)))
        };
        Some(match self.topic {
            "late-split" => {
                let (node, parent, child) = splits().find(|it| it.0 == on && self.names(it.2))?;
                here().any(|it| it.name() == "split_applied")
                    && parent == of
                    && splits().any(|it| it.0 != node && it.2 == child)
            }
            "late-merge" => here().any(|it| it.name() == "merge_applied"),
            "late-snapshot" => has_keys()?,
            "second-snapshot" => {
                let applied = |by_it: bool| splits().any(|it| (it.0 == on, it.2) == (by_it, of));
                has_keys()? && applied(false) && !applied(true)
            }
            "told-removed" => {
                let tells = |it: &MessageView| {
                    it.from == "placement"
                        && it.to == format!("n{on}")
                        && it.summary.contains("destroy")
                };
                let own = self.replica(of, on).map_or(u64::MAX, |it| it.id);
                let has_newer = || {
                    self.events().any(|it| matches!(it, EventKind::MembershipApplied { descriptor, .. }
                    if descriptor.shard.0 == of && descriptor.members.iter().any(|it| it.node.0 == on && it.replica.0 > own)))
                };
                self.sent_now().any(tells) && (!is_member() || has_newer())
            }
            "late-destroy" => {
                let gone = here().find_map(|it| match *it {
                    EventKind::ReplicaDestroyed { shard, replica, .. } if shard.0 == of => {
                        Some(replica)
                    }
                    _ => None,
                })?;
                let had_data = self.events().any(|it| {
                    matches!(*it, EventKind::ReplicaStarted { replica, range: Some(_), .. }
                        | EventKind::SnapshotInstalled { replica, .. } if replica == gone)
                });
                had_data != self.text.contains("no data")
            }
            "tombstone-refuses" => {
                let ends = (format!("n{on}"), format!("n{}", self.nodes[1]));
                self.has_destroyed(on, of)
                    && self
                        .sent_now()
                        .any(|it| (&it.from, &it.to) == (&ends.0, &ends.1) && it.reply && !it.ok)
            }
            _ => return None,
        })
    }
}
