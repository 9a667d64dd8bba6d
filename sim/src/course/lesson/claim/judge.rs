//! Compares a claim with the facts of a moment.

use super::{Assertion, Claim, Finding, Part, Possession, Query, Truth};
use crate::course::lesson::facts::{Facts, Known};
use crate::course::run_history::{Kind, Request, StoredLog};
use crate::options::{Options, Reachability};
use crate::view::OUTAGE_MIN_NS;
use shardscope_core::id::NodeId;
use shardscope_core::operation::{Answer, Operation, WriteAnswer};
use shardscope_engine::words::names;
use shardscope_runtime::time_text::span;

/// A moment about which claims are made.
pub(crate) struct Case<'a> {
    pub(crate) options: &'a Options,
    pub(crate) facts: &'a Facts,
    /// The stops before it.
    pub(crate) known: Known<'a>,
    pub(crate) ask: &'a mut dyn FnMut(Query) -> Finding,
}

impl Case<'_> {
    /// # Errors
    /// Says how to write a claim, if this is none. That does not depend on the facts.
    pub(crate) fn judge(&mut self, claim: &str) -> Result<Finding, String> {
        let Claim(parts) = Claim::parse(claim, self.options, self.known)?;
        let findings = parts.into_iter().map(|Part { assertion, is_negated, .. }| {
            let found = self.assertion(assertion);
            if is_negated { found.negated() } else { found }
        });
        Ok(findings.reduce(Finding::and).expect("a claim has a part"))
    }

    /// Refuses a claim that leaves its shard open although there are several. No mark may depend on such a guess.
    pub(crate) fn check_shard(&self, claim: &str) -> Result<(), String> {
        let shards = self.facts.shards;
        match shards > 1 && Claim::parse(claim, self.options, self.known)?.implies_shard() {
            true => Err(format!(
                "\"{claim}\" names no shard, but there are {shards}. If you mean shard_a, write, for \
                 example: leader n1 of shard_a"
            )),
            false => Ok(()),
        }
    }

    fn assertion(&mut self, assertion: Assertion) -> Finding {
        let facts = self.facts;
        match assertion {
            Assertion::Reads(value) => facts.of_request(|it| match it.ended {
                None if it.operation == Operation::Read => None,
                _ => Some(it.answer == Some(Answer::Value(value))),
            }),
            Assertion::NoAnswer => facts.of_request(|it| Some(it.answer.is_none())),
            Assertion::Written { is_late } => facts.written(is_late),
            Assertion::StaleRead => match facts.stale_read {
                Some(read) => Finding::new(true, read.describe()),
                None => Finding::new(false, facts.describe_request()),
            },
            Assertion::LeaderCount(count) => {
                Finding::new(facts.leaders.len() as u64 == count, facts.describe_leaders())
            }
            Assertion::Leaders(nodes) => {
                let are_all = facts.leaders.iter().all(|it| nodes.contains(it));
                let all_lead = nodes.iter().all(|it| facts.leaders.contains(it));
                Finding::new(are_all && all_lead, facts.describe_leaders())
            }
            Assertion::Answers { node, accepts } => facts.answered(node, accepts),
            Assertion::Has(Some(node), what) => facts.has(node, what),
            Assertion::Has(None, what) => facts.leader_has(what),
            Assertion::IsLost { index, term } => facts.is_lost(index, term),
            Assertion::Happened(chain) => facts.happened(&chain),
            Assertion::Writable => {
                let text = match facts.is_writable {
                    Some(true) => "All keys have a working leader.",
                    Some(false) => "Some keys have no working leader.",
                    None => {
                        "Links are slow or lossy, and a leader has not heard from a majority lately."
                    }
                };
                Finding::new(facts.is_writable, text.into())
            }
            Assertion::ShardsAtMost(count) => Finding::new(
                facts.shards <= count,
                format!("The number of shards is {}.", facts.shards),
            ),
            Assertion::VotersAtLeast(count) => {
                let fewest = facts.fewest_voters;
                Finding::new(fewest >= count, format!("The smallest number of voters is {fewest}."))
            }
            Assertion::WasDown { node, for_ns } => facts.was_down(node, for_ns),
            Assertion::Impossible(given) => match (Options { given, ..self.options.clone() })
                .reachability()
            {
                Reachability::Reachable => Finding::new(false, "Raft can reach these logs.".into()),
                Reachability::Unreachable(reason) => Finding::new(true, format!("{reason}.")),
                Reachability::Unknown(reason) => Finding::new(None, format!("{reason}.")),
            },
            Assertion::Rate { is_above, limit, of_stop } => {
                self.rate(is_above, limit, of_stop.as_deref())
            }
            Assertion::Latency { site, is_above, limit_ms } => {
                self.latency(site, is_above, limit_ms)
            }
            Assertion::CanLoseEntryOf { node, index } => {
                match facts.log_of(node).and_then(|it| facts.entries.term_in(it, index)) {
                    Some(term) => (self.ask)(Query::CanLose { index, term }),
                    None => Finding::new(None, format!("{node} has no entry {index}.")),
                }
            }
            Assertion::SurvivesEach(queries, fault) => self.survives_each(queries, fault),
            Assertion::Query(query) => (self.ask)(query),
        }
    }

    fn survives_each(&mut self, queries: Vec<Query>, fault: &str) -> Finding {
        let mut found = Finding::new(true, String::new());
        for query in queries {
            // Each trial takes seconds of virtual time.
            if found.truth != Truth::False {
                found = found.and((self.ask)(query));
            }
        }
        if found.holds() {
            found.text = format!("Writes resume after each {fault}.");
        }
        found
    }

    fn latency(&mut self, site: Option<u16>, is_above: bool, limit_ms: u64) -> Finding {
        let ns = (self.ask)(Query::Latency(site)).figure;
        if ns == 0 {
            return Finding::new(None, "No request is answered.".into());
        }
        let holds = is_beyond(ns, is_above, limit_ms.saturating_mul(1_000_000));
        Finding::new(holds, format!("The median latency is {}.", span(ns)))
    }

    fn rate(&mut self, is_above: bool, limit: u64, of_stop: Option<&str>) -> Finding {
        let hundredths = match of_stop.map(|id| (id, self.known.reached(Some(id)))) {
            None => limit.saturating_mul(100),
            Some((_, Some(then))) => then.rate.saturating_mul(limit),
            Some((id, None)) => {
                return Finding::new(None, format!("The run has not reached the stop \"{id}\"."));
            }
        };
        let rate = (self.ask)(Query::Rate).figure;
        let holds = is_beyond(rate * 100, is_above, hundredths);
        Finding::new(holds, format!("The throughput is {rate} requests/s."))
    }
}

fn is_beyond(figure: u64, is_above: bool, limit: u64) -> bool {
    if is_above { figure > limit } else { figure < limit }
}

impl Facts {
    /// Without a request, every claim about the last one is undecided.
    fn of_request(&self, holds: impl FnOnce(Request) -> Option<bool>) -> Finding {
        Finding::new(self.request.and_then(holds), self.describe_request())
    }

    fn written(&self, is_late: bool) -> Finding {
        let took_ns = self.request.map_or(0, |it| it.took_ns(self.time));
        let was_late = took_ns >= OUTAGE_MIN_NS;
        let mut found = self.of_request(|it| match it.ended {
            None if it.operation.is_write() && (is_late || !was_late) => None,
            _ => Some(it.answer == Some(Answer::Written(WriteAnswer::Done)) && is_late == was_late),
        });
        if self.request.is_some_and(|it| it.operation.is_write()) {
            found.text += &format!(" It has taken {}.", span(took_ns));
        }
        found
    }

    fn answered(&self, node: NodeId, accepts: bool) -> Finding {
        let has_accepted = self.answers.get(&node).copied();
        let text = match has_accepted {
            Some(true) => format!("{node} has accepted its last call."),
            Some(false) => format!("{node} has refused its last call."),
            None => format!("{node} has answered no AppendEntries and no RequestVote."),
        };
        Finding::new(has_accepted.map(|it| it == accepts), text)
    }

    fn log_of(&self, node: NodeId) -> Option<&StoredLog> {
        self.logs.iter().find(|it| it.node == node)
    }

    fn has(&self, node: NodeId, what: Possession) -> Finding {
        let log = self.log_of(node);
        let (index, term) = match what {
            Possession::Entry { index, term } => (index, term),
            Possession::Committed(index) => {
                let commit = log.map_or(0, |it| it.commit);
                return Finding::new(
                    index <= commit,
                    format!("The commit index of {node} is {commit}."),
                );
            }
        };
        let entry =
            format!("entry {index}{}", term.map(|it| format!(" of term {it}")).unwrap_or_default());
        if log.is_some_and(|it| (1..=it.purged).contains(&index)) {
            return Finding::new(
                false,
                format!("{node} has a snapshot in place of entry {index}."),
            );
        }
        let own = log.and_then(|it| self.entries.term_in(it, index));
        let holds = own.is_some_and(|own| term.is_none_or(|it| it == own));
        Finding::new(holds, format!("{node} {} {entry}.", if holds { "has" } else { "lacks" }))
    }

    /// Several nodes that believe that they lead decide it only if they agree.
    fn leader_has(&self, what: Possession) -> Finding {
        let all: Vec<Finding> = self.leaders.iter().map(|it| self.has(*it, what)).collect();
        let agreed = all.first().filter(|first| all.iter().all(|it| it.truth == first.truth));
        let texts =
            [self.describe_leaders()].into_iter().chain(all.iter().map(|it| it.text.clone()));
        let text = texts.collect::<Vec<_>>().join(" ");
        Finding {
            truth: agreed.map_or(Truth::Undecided, |it| it.truth),
            text,
            ..Finding::default()
        }
    }

    pub(crate) fn is_lost(&self, index: u64, term: u64) -> Finding {
        let name = format!("Entry {index} of term {term}");
        let nodes_with = |found| {
            let logs = self.logs.iter().filter(|it| index <= it.last_index());
            let logs = logs.filter(|it| self.entries.term_in(it, index) == found);
            logs.map(|it| it.node).collect::<Vec<_>>()
        };
        match (&nodes_with(Some(term))[..], &nodes_with(None)[..]) {
            _ if !self.entries.has_existed(index, term) => {
                Finding::new(None, format!("{name} has never been in a log."))
            }
            ([], []) => Finding::new(true, format!("{name} is on no node any more.")),
            ([], unknown) => {
                Finding::new(None, format!("{name} may be in a snapshot on {}.", names(unknown)))
            }
            (holders, _) => Finding::new(false, format!("{name} is on {}.", names(holders))),
        }
    }

    fn happened(&self, chain: &[(Kind, Option<NodeId>)]) -> Finding {
        let all = &self.occurrences;
        let is_possible =
            chain.iter().try_fold(0, |after, it| all.earliest(it.0, it.1, after)).is_some();
        let (mut after, mut text) = (0, String::new());
        for &(kind, node) in chain {
            let who = node.map(|node| format!("{node} ")).unwrap_or_default();
            let what = who + &kind.name().replace(['-', '_'], " ");
            let Some(position) = all.next(kind, node, after) else {
                text += &format!("Not seen{}: {what}.", if after > 0 { " after that" } else { "" });
                text += match (is_possible, chain.iter().any(|it| it.0.is_only_told())) {
                    (false, _) => "",
                    (true, true) => {
                        " The narrator does not tell every step, so it may have happened."
                    }
                    (true, false) => {
                        " The run has had too many of these events to remember their order."
                    }
                };
                return Finding::new((!is_possible).then_some(false), text);
            };
            (after, text) = (position, format!("{text}Seen: {what}. "));
        }
        Finding::new(true, text.trim_end().into())
    }

    fn was_down(&self, node: NodeId, for_ns: u64) -> Finding {
        let downtime = self.downtimes.get(&node).copied().unwrap_or_default();
        let holds = downtime.longest_ns >= for_ns.max(1);
        let text = match (downtime.since, downtime.longest_ns) {
            (Some(_), _) if !holds => format!("{node} is still down."),
            (_, 0) => format!("{node} has not been down."),
            (_, ns) => format!("{node} was down for {}.", span(ns)),
        };
        Finding::new(holds, text)
    }
}
