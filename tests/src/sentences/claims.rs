//! Compares what the page says at one moment with the events up to then.

use std::collections::BTreeSet;

use shardscope_sim::view::{
    Availability, CaptionView, DiskFault, Fault, Handover, IncidentView, MissingVoter, NodeStatus,
    Obstacle, ReplicaView, RoleView, ShardView, Statement, Trouble, View,
};
use shardscope_sim::{Role, Time};

use super::SentenceCheck;
use super::ledger::{Answered, Ledger, NodeFacts};

/// Load and latency are those of the last second.
const SECOND_NS: u64 = 1_000_000_000;

/// A phrase that follows the names of nodes, and a test of whether it is true of a node.
type Phrase = (&'static str, fn(&Ledger, u16) -> bool);

/// Compares the claims of one view with the ledger.
pub(crate) struct Claims<'a> {
    view: &'a View,
    ledger: &'a Ledger,
    check: &'a mut SentenceCheck,
}

/// Compares everything that a view says with the events, and adds the results to `check`.
pub(crate) fn compare(view: &View, ledger: &Ledger, check: &mut SentenceCheck) {
    let mut claims = Claims { view, ledger, check };
    claims.check_nodes();
    claims.check_leaders();
    // A flight recording has no data about clients.
    if view.has_keys() {
        claims.check_load();
    }
    claims.check_headline();
    claims.check_explanations();
    claims.check_incidents();
    claims.check_ends_of_incidents();
}

impl Claims<'_> {
    fn expect(&mut self, is_true: bool, claim: impl FnOnce() -> String) {
        self.check.compared += 1;
        if !is_true {
            let at = Time::from_nanos(self.view.time_ns);
            self.check.failures.push(format!("{at}: {}", claim()));
        }
    }

    fn check_nodes(&mut self) {
        for node in &self.view.nodes {
            let facts = self.ledger.facts(node.id);
            let status = match (facts.is_down, facts.is_paused) {
                (true, _) => NodeStatus::Down,
                (_, true) => NodeStatus::Paused,
                _ => NodeStatus::Up,
            };
            let name = &node.name;
            self.expect(node.status == status, || format!("{name} is {:?}", node.status));
            let id = node.id;
            let disk = |state| Fault::Disk { node: id, state };
            for (fault, is_active) in [
                (Fault::Crash { node: id }, facts.is_down),
                (Fault::Pause { node: id }, status == NodeStatus::Paused),
                (disk(DiskFault::Full), facts.has_full_disk),
                (disk(DiskFault::Stuck), facts.has_stuck_disk),
                (Fault::NoClients { node: id }, facts.is_hidden),
            ] {
                let is_listed = self.view.faults.iter().any(|it| it.fault == fault);
                self.expect(is_listed == is_active, || format!("{fault:?} is listed: {is_listed}"));
            }
            let is_cut_off = self.ledger.is_cut_off(node.id);
            self.expect(node.isolated == is_cut_off, || format!("{name} is cut off"));
            let serves = node.ops_per_second > 0 && node.status == NodeStatus::Down;
            self.expect(!serves, || format!("{name} is down and serves {}", node.ops_per_second));
        }
        let held = self.view.replicas.iter().filter(|r| r.keys == 0 && r.range.is_some());
        for replica in held {
            // Replicas that have applied the same entries have the same keys. One that has applied none may lack the
            // first data, and a learner may be installing a newer snapshot.
            let has_keys = |r: &&ReplicaView| {
                r.shard == replica.shard
                    && r.role != RoleView::Learner
                    && r.keys > 0
                    && r.applied == replica.applied
                    && r.applied > 0
            };
            let other = self.view.replicas.iter().find(has_keys).map(|r| r.node);
            self.expect(other.is_none(), || format!("{replica:?} has no keys, and n{other:?} has"));
        }
    }

    fn check_leaders(&mut self) {
        for row in &self.view.placement {
            let is_whole = row.cells.len() == self.view.nodes.len();
            self.expect(is_whole, || format!("{} has the cells {:?}", row.name, row.cells));
        }
        for shard in &self.view.shards {
            if let Some(leader) = shard.leader {
                let leads = self.ledger.leads(leader, Some(shard.id));
                self.expect(leads, || format!("n{leader} leads {}", shard.name));
            }
        }
    }

    fn check_load(&mut self) {
        let now_ns = self.view.time_ns;
        for shard in &self.view.shards {
            let name = &shard.name;
            let recent = self.ledger.answered.iter().rev();
            let recent = recent.take_while(|a| a.to.as_nanos() + SECOND_NS >= now_ns);
            let mut took: Vec<u64> = recent
                .filter(|a| (shard.first..=shard.last).contains(&a.key))
                .map(|a| a.to.as_nanos() - a.from.as_nanos())
                .collect();
            took.sort_unstable();
            let count = u32::try_from(took.len()).unwrap_or(u32::MAX);
            self.expect(shard.ops_per_second == count, || {
                format!("{name} has {} operations, and {count} were answered", shard.ops_per_second)
            });
            let median = took.get(took.len().div_ceil(2).saturating_sub(1)).copied().unwrap_or(0);
            self.expect(shard.latency_ns == median, || {
                format!("{name} answers within {} ns, and half took {median}", shard.latency_ns)
            });
            self.check_answers(shard);
            let is_right = match self.ledger.is_frozen(shard.id) {
                true => {
                    shard.handover == Some(Handover::Frozen)
                        && shard.availability == Availability::Unavailable
                }
                false => shard.handover != Some(Handover::Frozen),
            };
            self.expect(is_right, || {
                format!("{name} is {:?} and {:?}", shard.handover, shard.availability)
            });
        }
    }

    /// No operation that began after keys became unavailable can have been answered since.
    fn check_answers(&mut self, shard: &ShardView) {
        let (first, last) = (shard.first, shard.last);
        let from = Time::from_nanos(self.view.time_ns - shard.since_ns);
        // If the leader stores entries and applies none, a follower may acknowledge a retried write.
        let is_stuck = self.ledger.last_stuck_apply(shard.id).is_some_and(|at| at >= from);
        if shard.availability == Availability::Writable || is_stuck {
            return;
        }
        let answered = self.ledger.answered.iter().rev().take_while(|a| a.to > from);
        // A write that was in flight when a fault began may still be acknowledged.
        let is_late = |a: &&Answered| a.is_write && a.from > from && !a.is_disturbed;
        let mut late = answered.filter(is_late).filter(|a| (first..=last).contains(&a.key));
        let confirmed = late.next();
        self.expect(confirmed.is_none(), || {
            format!("keys {first} to {last} cannot be written since {from}, but {confirmed:?}")
        });
    }

    fn check_headline(&mut self) {
        let shown = self.view.captions.iter().filter(|caption| caption.shown_ns.is_some());
        let Some(headline) = shown.max_by_key(|caption| caption.shown_ns).cloned() else { return };
        for text in [&headline.text, &headline.details] {
            self.expect(!text.contains(['{', '}']), || format!("a placeholder is left: {text}"));
        }
        let CaptionView { text, details, statement, .. } = headline;
        let Some(statement) = statement else { return };
        self.check_words(&text.replace("**", ""));
        self.check_words(&details);
        self.check_statement(&statement, &text);
    }

    fn is_writable(&self, keys: &[(u64, u64)]) -> bool {
        let shards = self.view.shards.iter().filter(|s| s.availability == Availability::Writable);
        let writable: Vec<(u64, u64)> = shards.map(|shard| (shard.first, shard.last)).collect();
        let has = |key: u64| writable.iter().any(|(first, last)| (*first..=*last).contains(&key));
        keys.iter().any(|(first, last)| has(*first) || has(*last))
    }

    fn check_statement(&mut self, statement: &Statement, text: &str) {
        let view = self.view;
        // A split or a leader transfer may be under way.
        let all_writable = view
            .shards
            .iter()
            .all(|s| s.availability == Availability::Writable || s.handover.is_some());
        match statement {
            Statement::AllDown => {
                let down = view.nodes.iter().all(|node| self.ledger.facts(node.id).is_down);
                self.expect(down, || text.into());
            }
            Statement::NotWritable { keys, others, obstacle } => {
                let mut named = [&keys[..], others].concat();
                named.sort_unstable();
                let is_writable = self.is_writable(&named);
                self.expect(!is_writable, || format!("{text}: some of these keys can be written"));
                let missing =
                    view.shards.iter().filter(|s| s.availability != Availability::Writable);
                let is_named =
                    |key: u64| named.iter().any(|(first, last)| (*first..=*last).contains(&key));
                let left_out = missing.filter(|s| !is_named(s.first) || !is_named(s.last)).count();
                self.expect(left_out == 0, || {
                    format!("{text}: other keys cannot be written either")
                });
                self.check_obstacle(obstacle, keys[0].0, text);
            }
            Statement::NoClients { node } => {
                let is_hidden =
                    self.ledger.facts(*node).is_hidden && self.ledger.leads(*node, None);
                self.expect(is_hidden, || text.into());
            }
            Statement::WasNotWritable { leaders, .. } => {
                self.expect(all_writable, || format!("{text}: some keys cannot be written now"));
                let leads = leaders.iter().all(|node| self.ledger.leads(*node, None));
                self.expect(leads, || format!("{text}: it leads nothing"));
            }
            Statement::Harmless { .. } | Statement::Over { .. } => {
                self.expect(all_writable, || format!("{text}: some keys cannot be written"));
            }
            Statement::Idle => {
                let recent = self.ledger.answered.last().map_or(0, |a| a.to.as_nanos());
                let is_idle = recent == 0 || recent + SECOND_NS < view.time_ns;
                self.expect(is_idle, || text.into());
            }
            Statement::Leaders { nodes, .. } => {
                let leaders: BTreeSet<u16> = view
                    .nodes
                    .iter()
                    .map(|node| node.id)
                    .filter(|node| {
                        view.shards.iter().any(|s| {
                            self.ledger.leads(*node, Some(s.id)) && s.leader == Some(*node)
                        })
                    })
                    .collect();
                self.expect(leaders.iter().eq(nodes), || format!("{text}: {leaders:?} lead"));
                self.expect(all_writable, || format!("{text}: some keys cannot be written"));
            }
        }
    }

    fn check_obstacle(&mut self, obstacle: &Obstacle, key: u64, text: &str) {
        let shard = self.view.shards.iter().find(|s| (s.first..=s.last).contains(&key));
        let Some(shard) = shard else { return };
        match obstacle {
            Obstacle::NoQuorum { left, missing, needed } => {
                let quorum = shard.voters.len() / 2 + 1;
                self.expect(*needed == quorum && left.len() < quorum, || format!("{text}: quorum"));
                let electable = shard.voters.iter().find(|node| self.reaches_quorum(**node, shard));
                self.expect(electable.is_none(), || {
                    format!("{text}: n{electable:?} reaches a quorum")
                });
                for voter in missing {
                    self.check_trouble(*voter, left, shard.id, text);
                }
                for node in left {
                    let facts = self.ledger.facts(*node);
                    self.expect(
                        facts == NodeFacts { is_hidden: facts.is_hidden, ..Default::default() },
                        || format!("{text}: n{node} is {facts:?}"),
                    );
                }
            }
            Obstacle::StuckLeader { leader } => {
                let leads = self.ledger.leads(leader.node, Some(shard.id));
                self.expect(leads, || format!("{text}: it does not lead"));
                self.check_trouble(*leader, &shard.voters, shard.id, text);
                let is_wrong = leader.trouble == Trouble::Unreachable
                    && self.reaches_quorum(leader.node, shard);
                self.expect(!is_wrong, || format!("{text}: it reaches a quorum"));
            }
            Obstacle::Campaign { node, term } => {
                let role = self.ledger.role(*node, shard.id);
                // Events name the term on the disk, which may not have stored the new one yet.
                let campaigns = matches!(role, Some((Role::Candidate, stored)) if stored <= *term);
                self.expect(campaigns, || format!("{text}: {role:?}"));
            }
            Obstacle::UnconfirmedLeader { node } => {
                let leads = self.ledger.leads(*node, Some(shard.id));
                self.expect(leads, || format!("{text}: it does not lead"));
            }
            Obstacle::NoLeader { failed, next } => {
                let is_near = |node: u16| {
                    shard
                        .voters
                        .iter()
                        .filter(|v| !self.ledger.stops_votes(node, **v, shard.id))
                        .count()
                };
                let can_win = next.is_none_or(|node| 2 * is_near(node) > shard.voters.len());
                self.expect(can_win, || format!("{text}: n{next:?} cannot win an election"));
                let leader = shard.voters.iter().find(|node| {
                    self.ledger.leads(**node, Some(shard.id))
                        && !self.ledger.facts(**node).is_paused
                });
                self.expect(leader.is_none(), || format!("{text}: n{leader:?} leads"));
                let has_data = |node: u16| {
                    self.view.replicas.iter().any(|r| (r.shard, r.node) == (shard.id, node))
                };
                let works = failed.is_some_and(|node| {
                    let is_well = self.ledger.facts(node) == NodeFacts::default()
                        && !self.ledger.has_stuck_snapshot(node, shard.id);
                    is_well && has_data(node) && !self.ledger.is_cut_off(node)
                });
                self.expect(!works, || format!("{text}: the old leader n{failed:?} works"));
            }
            Obstacle::Handover { .. } | Obstacle::JointConfiguration { .. } => {}
        }
    }

    /// Whether a voter and a majority that it can exchange messages with can all store entries.
    fn reaches_quorum(&self, node: u16, shard: &ShardView) -> bool {
        let works = |node: u16| {
            let facts = NodeFacts { is_hidden: false, ..self.ledger.facts(node) };
            let has_data =
                |r: &ReplicaView| (r.shard, r.node) == (shard.id, node) && r.range.is_some();
            facts == NodeFacts::default()
                && self.view.replicas.iter().any(has_data)
                && !self.ledger.has_stuck_snapshot(node, shard.id)
        };
        let is_reached =
            |other: &&u16| works(**other) && !self.ledger.is_apart(node, **other, shard.id);
        works(node) && 2 * shard.voters.iter().filter(is_reached).count() > shard.voters.len()
    }

    fn check_trouble(&mut self, voter: MissingVoter, left: &[u16], shard: u64, text: &str) {
        let facts = self.ledger.facts(voter.node);
        let is_true = match voter.trouble {
            Trouble::Down => facts.is_down,
            Trouble::Paused => facts.is_paused,
            Trouble::CutOff => self.ledger.is_cut_off(voter.node),
            Trouble::Unreachable => {
                left.iter().any(|node| self.ledger.is_apart(*node, voter.node, shard))
            }
            Trouble::DiskFull => facts.has_full_disk,
            Trouble::DiskStuck => facts.has_stuck_disk,
            Trouble::NoData => !facts.is_down || self.ledger.emptied.contains(&voter.node),
            Trouble::ApplyStuck => !facts.is_down,
            Trouble::SnapshotStuck => self.ledger.has_stuck_snapshot(voter.node, shard),
        };
        self.expect(is_true, || format!("{text}: n{} is not {:?}", voter.node, voter.trouble));
    }

    fn check_explanations(&mut self) {
        for why in &self.view.explanations {
            // What a client was told may be out of date.
            if why.kind != "client" {
                self.check_words(&why.answer);
            }
        }
    }

    fn check_incidents(&mut self) {
        for incident in &self.view.incidents {
            let can_stop_writes =
                !matches!(incident.fault, Fault::PlacementDown | Fault::NoPlacement { .. })
                    || self.ledger.awaited_placement(Time::from_nanos(incident.at_ns));
            let has_effect = incident.affected_keys.is_some();
            self.expect(can_stop_writes || !has_effect, || {
                format!("{} stops writes", incident.text)
            });
        }
    }

    /// The newest incident with a fault lasts exactly as long as the fault does.
    fn check_ends_of_incidents(&mut self) {
        let (view, ledger) = (self.view, self.ledger);
        for (i, incident) in view.incidents.iter().enumerate() {
            // The loss of a disk includes a crash.
            let replaces = |later: &IncidentView| match later.fault {
                Fault::Disk { node, state: DiskFault::Lost } => {
                    incident.fault == Fault::Crash { node }
                }
                _ => later.fault == incident.fault,
            };
            if view.incidents[i + 1..].iter().any(replaces) {
                continue;
            }
            let lasts = match incident.fault {
                Fault::Crash { node } => ledger.facts(node).is_down,
                Fault::Pause { node } => ledger.facts(node).is_paused,
                Fault::Disk { node, state: DiskFault::Full } => ledger.facts(node).has_full_disk,
                Fault::Disk { node, state: DiskFault::Stuck } => ledger.facts(node).has_stuck_disk,
                Fault::NoClients { node } => ledger.facts(node).is_hidden,
                Fault::PlacementDown => view.placement_down,
                Fault::SlowLink { from, to } => view.links.iter().any(|link| {
                    let is_lossy = link.loss_permille > 0 || link.duplicate_permille > 0;
                    (link.from, link.to) == (from, to)
                        && (is_lossy || link.slow_ns > 0 || link.reorder_ns > 0)
                }),
                _ => continue,
            };
            self.expect(lasts == incident.ended_ns.is_none(), || {
                format!("{} has ended at {:?}", incident.text, incident.ended_ns)
            });
        }
    }

    /// Checks the phrases of a text that name nodes.
    fn check_words(&mut self, text: &str) {
        let phrases: [Phrase; 10] = [
            (" has lost its data", |ledger, node| ledger.emptied.contains(&node)),
            (" have lost their data", |ledger, node| ledger.emptied.contains(&node)),
            (" is down", |ledger, node| ledger.facts(node).is_down),
            (" are down", |ledger, node| ledger.facts(node).is_down),
            (" is paused", |ledger, node| ledger.facts(node).is_paused),
            (" are paused", |ledger, node| ledger.facts(node).is_paused),
            (" is full", |ledger, node| ledger.facts(node).has_full_disk),
            (" are full", |ledger, node| ledger.facts(node).has_full_disk),
            (" leads", |ledger, node| ledger.leads(node, None)),
            (" is cut off", |ledger, node| ledger.is_cut_off(node)),
        ];
        for (phrase, is_true) in phrases {
            for (at, _) in text.match_indices(phrase) {
                for node in nodes_before(&text[..at]) {
                    let is_true = is_true(self.ledger, node);
                    self.expect(is_true, || format!("\"{text}\": not true of n{node}"));
                }
            }
        }
        if let Some(at) = text.find(" does nearly all the work") {
            let recent = self
                .ledger
                .answered
                .iter()
                .filter(|it| it.to.as_nanos() + SECOND_NS >= self.view.time_ns);
            let led =
                self.view.shards.iter().filter(|it| it.leader == nodes_before(&text[..at]).pop());
            let own = led.map(|shard| {
                recent.clone().filter(|it| (shard.first..=shard.last).contains(&it.key)).count()
            });
            let is_true = own.sum::<usize>() * 10 > recent.count() * 9;
            self.expect(is_true, || format!("\"{text}\": the others work too"));
        }
        if text.contains("Writes still succeed") || text.contains("no client has to wait") {
            let all = self.view.shards.iter().all(|s| s.availability == Availability::Writable);
            self.expect(all, || format!("\"{text}\": some keys cannot be written"));
            let is_served = self.view.shards.iter().any(|shard| shard.ops_per_second > 0);
            let is_asked = self.view.clients.iter().any(|client| !client.pending.is_empty());
            self.expect(is_served || !is_asked, || format!("\"{text}\": nobody gets an answer"));
        }
    }
}

/// The nodes that a text lists at its end, such as `n1, n2 and n3`.
fn nodes_before(text: &str) -> Vec<u16> {
    let words = text.rsplit(' ').take_while(|word| *word == "and" || node_in(word).is_some());
    words.filter_map(node_in).collect()
}

fn node_in(word: &str) -> Option<u16> {
    word.trim_end_matches(',').strip_prefix('n')?.parse().ok()
}
