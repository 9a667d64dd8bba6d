//! What an answer, a goal or an `expect` line says about a run, such as `reads 20` or `leader n2 and not n3 has entry 2`.

use super::cue::{event_or_step, node};
use super::facts::{Facts, Known};
use crate::options::{Given, Options};
use crate::view::OUTAGE_MIN_NS;
use shardscope_core::id::NodeId;
use shardscope_core::operation::Answer;
use shardscope_engine::words::list;
use shardscope_runtime::time_text::span;

/// What a run says about a claim.
#[derive(Clone, Debug, Default)]
pub(crate) struct Finding {
    pub(crate) holds: bool,
    /// Whether this run cannot decide it. Then neither it nor its opposite holds.
    pub(crate) is_unknown: bool,
    /// What is the case, in sentences.
    pub(crate) text: String,
    /// A script that shows it, from the moment of the claim on.
    pub(crate) script: String,
    /// An earlier moment that shows it.
    pub(crate) past_ns: Option<u64>,
    /// The answer to [`Query::Rate`] or [`Query::Latency`].
    pub(crate) figure: u64,
}

/// What the facts of a stop do not say. The answer needs the whole run, or copies of it that go on.
#[derive(Clone, Copy)]
pub(crate) enum Query {
    Rate,
    /// That of all clients, or of those in a site.
    Latency(Option<u16>),
    Healthy,
    NoOutage,
    WasDown(NodeId, u64),
    SurvivesCrash(NodeId),
    SurvivesSiteLoss(u16),
    CanWin(NodeId),
    /// The index and the term of an entry.
    CanLose(u64, u64),
}

/// A moment about which claims are made.
pub(crate) struct Case<'a> {
    pub(crate) options: &'a Options,
    pub(crate) facts: &'a Facts,
    /// The stops before it.
    pub(crate) known: Known<'a>,
    pub(crate) ask: &'a mut dyn FnMut(Query) -> Finding,
}

impl Finding {
    pub(crate) fn new(holds: bool, text: String) -> Self {
        Self { holds, text, ..Self::default() }
    }

    pub(crate) fn unknown(text: String) -> Self {
        Self { is_unknown: true, ..Self::new(false, text) }
    }

    /// The first one that is false, or else all of them together.
    fn all(findings: Vec<Self>) -> Self {
        let join = |all: Self, next: Self| match (all.holds, next.holds) {
            (false, _) => all,
            (_, false) => next,
            _ if all.text.contains(&next.text) => all,
            _ => Self { text: format!("{} {}", all.text, next.text), ..all },
        };
        findings.into_iter().reduce(join).unwrap_or_default()
    }
}

/// Checks the words of a claim, without a run.
pub(crate) fn check(claim: &str, options: &Options, known: Known<'_>) -> Result<(), String> {
    let (facts, ask) = (&Facts::default(), &mut |_| Finding::default());
    Case { options, facts, known, ask }.judge(claim).map(drop)
}

impl Case<'_> {
    /// # Errors
    /// Says how to write a claim, if this is none. That does not depend on the facts.
    pub(crate) fn judge(&mut self, claim: &str) -> Result<Finding, String> {
        let mut findings = Vec::new();
        for part in claim.to_lowercase().replace(',', " ").split(" and ") {
            findings.push(match &part.split_whitespace().collect::<Vec<_>>()[..] {
                ["not", words @ ..] => {
                    self.one(words).map(|it| Finding { holds: !it.holds && !it.is_unknown, ..it })
                }
                words => self.one(words),
            }?);
        }
        Ok(Finding::all(findings))
    }

    fn one(&mut self, words: &[&str]) -> Result<Finding, String> {
        let facts = self.facts;
        let answer = facts.request.and_then(|it| it.answer);
        let is_written = matches!(answer, Some(Answer::Written(_)));
        let is_late = facts.request.is_some_and(|it| it.took_ns >= OUTAGE_MIN_NS);
        let (of_request, of_leaders) = (facts.describe_request(), facts.describe_leaders());
        let (holds, text) = match *words {
            ["reads", "nothing"] => (answer == Some(Answer::Value(None)), of_request),
            ["reads", value] => (answer == Some(Answer::Value(Some(number(value)?))), of_request),
            ["no", "answer"] => (answer.is_none(), of_request),
            ["written", "at", "once"] => (is_written && !is_late, of_request),
            ["written", "late"] => (is_written && is_late, of_request),
            ["stale", "read"] => (
                facts.stale_read.is_some(),
                facts.stale_read.map_or(of_request, |it| it.describe()),
            ),
            ["no", "leader"] => (facts.leaders.is_empty(), of_leaders),
            [count, "leader" | "leaders"] => {
                (facts.leaders.len() as u64 == number(count)?, of_leaders)
            }
            [name, verb @ ("accepts" | "refuses")] => {
                let accepts = facts.answers.get(&self.node(name)?).copied();
                let text = match accepts {
                    Some(true) => format!("{name} has accepted its last call."),
                    Some(false) => format!("{name} has refused its last call."),
                    None => return Ok(Finding::unknown(format!("No answer of {name} is known."))),
                };
                (accepts == Some(verb == "accepts"), text)
            }
            [name, "has", ..] => return self.about_log(name, words),
            ["leader" | "leaders", ref names @ ..] if !names.is_empty() => {
                let nodes = names.iter().map(|it| self.node(it)).collect::<Result<Vec<_>, _>>()?;
                let are_all = facts.leaders.iter().all(|it| nodes.contains(it));
                (nodes.len() == facts.leaders.len() && are_all, of_leaders)
            }
            ["happened", ref chain @ ..] => return self.happened(chain),
            ["writable"] => {
                let which = if facts.is_writable { "All keys have a" } else { "Some keys have no" };
                (facts.is_writable, format!("{which} working leader."))
            }
            ["at", "most", count, "shard" | "shards"] => (
                facts.shards <= number(count)?,
                format!("The number of shards is {}.", facts.shards),
            ),
            ["at", "least", count, "voter" | "voters"] => {
                let fewest = facts.fewest_voters;
                (fewest >= number(count)?, format!("The smallest number of voters is {fewest}."))
            }
            ["entry", index, "of", "term", term, "is", "lost"] => {
                let (index, term) = (number(index)?, number(term)?);
                let holders = facts.logs.iter().filter(|it| it.has(index, term));
                let holders = names(&holders.map(|it| it.node).collect::<Vec<_>>());
                let place = if holders.is_empty() { "no node" } else { &holders };
                (holders.is_empty(), format!("Entry {index} of term {term} is on {place}."))
            }
            ["impossible", ref logs @ ..] => self.impossible(logs)?,
            _ => return self.about_run(words),
        };
        Ok(Finding::new(holds, text))
    }

    fn about_log(&self, name: &str, words: &[&str]) -> Result<Finding, String> {
        let nodes =
            if name == "leader" { self.facts.leaders.clone() } else { vec![self.node(name)?] };
        let logs = || self.facts.logs.iter().filter(|it| nodes.contains(&it.node));
        let (holds, what) = match words[2..] {
            ["entry", index] => {
                let index = number(index)?;
                (logs().any(|it| it.term_at(index).is_some()), format!("entry {index}"))
            }
            ["entry", index, "of", "term", term] => {
                let (index, term) = (number(index)?, number(term)?);
                let holds = logs().any(|it| it.term_at(index) == Some(term));
                (holds, format!("entry {index} of term {term}"))
            }
            ["committed", "entry", index] => {
                let (index, commit) =
                    (number(index)?, logs().map(|it| it.commit).max().unwrap_or(0));
                let text = format!("The commit index of {name} is {commit}.");
                return Ok(Finding::new(index <= commit, text));
            }
            _ => return Err(no_claim(words)),
        };
        let (name, verb) =
            (name.replace("leader", "The leader"), if holds { "has" } else { "lacks" });
        Ok(Finding::new(holds, format!("{name} {verb} {what}.")))
    }

    /// Reads `split-vote then won on n3`.
    fn happened(&self, chain: &[&str]) -> Result<Finding, String> {
        let (mut events, mut findings) = (self.facts.events.iter(), Vec::new());
        for words in chain.split(|it| *it == "then") {
            let (name, on) = match *words {
                [name] => (event_or_step(name)?, None),
                [name, "on", place] => (event_or_step(name)?, Some(self.node(place)?)),
                _ => return Err(no_claim(chain)),
            };
            let holds = events.any(|it| it.0 == name && on.is_none_or(|on| it.1 == Some(on)));
            let who = on.map(|node| format!("{node} ")).unwrap_or_default();
            let what = who + &name.replace(['-', '_'], " ");
            let when = match (holds, findings.is_empty()) {
                (true, _) => "Seen",
                (false, true) => "Not seen",
                (false, false) => "Not seen after that",
            };
            findings.push((holds, format!("{when}: {what}.")));
        }
        let shown = findings.iter().position(|it| !it.0).map_or(findings.len(), |at| at + 1);
        let texts: Vec<&str> = findings[..shown].iter().map(|it| it.1.as_str()).collect();
        Ok(Finding::new(findings[shown - 1].0, texts.join(" ")))
    }

    /// Reads `n1 log 1 2; n2 log 1`.
    fn impossible(&self, words: &[&str]) -> Result<(bool, String), String> {
        let given =
            words.join(" ").split(';').map(str::parse).collect::<Result<Vec<Given>, _>>()?;
        for line in &given {
            self.node(&line.node.to_string())?;
        }
        Ok(match (Options { given, ..self.options.clone() }).check_given() {
            Ok(()) => (false, "These logs break no rule.".into()),
            Err(reason) => (true, format!("{}.", reason.trim_start_matches("given "))),
        })
    }

    fn about_run(&mut self, words: &[&str]) -> Result<Finding, String> {
        let query = match *words {
            ["rate", ..] | ["latency", ..] => return self.about_load(words),
            ["healthy"] => Query::Healthy,
            ["no", "outage"] => Query::NoOutage,
            [name, "was", "down", "for", time, unit @ ("s" | "ms")] => {
                let unit_ns = if unit == "s" { 1_000_000_000 } else { 1_000_000 };
                Query::WasDown(self.node(name)?, number(time)?.saturating_mul(unit_ns))
            }
            ["survives", "the", "crash", "of", name] => Query::SurvivesCrash(self.node(name)?),
            ["survives", "any", "crash"] => {
                let nodes = (1..=self.options.nodes).map(|it| Query::SurvivesCrash(NodeId(it)));
                return Ok(self.survives(nodes.collect(), "each crash"));
            }
            ["survives", "the", "loss", "of", "any", "site"] => {
                let sites =
                    (1..=Options::NODES_MAX).filter(|it| self.site(&it.to_string()).is_ok());
                self.site("1")?;
                return Ok(self.survives(sites.map(Query::SurvivesSiteLoss).collect(), "each loss"));
            }
            ["survives", "the", "loss", "of", "site", site] => {
                Query::SurvivesSiteLoss(self.site(site)?)
            }
            [name, "can", "win"] => Query::CanWin(self.node(name)?),
            ["entry", index, "of", "term", term, "can", "be", "lost"] => {
                Query::CanLose(number(index)?, number(term)?)
            }
            ["entry", index, "of", name, "can", "be", "lost"] => {
                let (index, node) = (number(index)?, self.node(name)?);
                let log = self.facts.logs.iter().find(|it| it.node == node);
                let Some(term) = log.and_then(|it| it.term_at(index)) else {
                    return Ok(Finding::unknown(format!("{name} has no entry {index}.")));
                };
                Query::CanLose(index, term)
            }
            _ => return Err(no_claim(words)),
        };
        Ok((self.ask)(query))
    }

    fn survives(&mut self, queries: Vec<Query>, what: &str) -> Finding {
        let failure = queries.into_iter().map(&mut self.ask).find(|it| !it.holds);
        failure.unwrap_or_else(|| Finding::new(true, format!("Writes resume after {what}.")))
    }

    fn about_load(&mut self, words: &[&str]) -> Result<Finding, String> {
        let (query, rest) = match *words {
            ["latency", "near", "site", site, ref rest @ ..] => {
                (Query::Latency(Some(self.site(site)?)), rest)
            }
            ["latency", ref rest @ ..] => (Query::Latency(None), rest),
            _ => (Query::Rate, &words[1..]),
        };
        // Both sides are in hundredths.
        let limit = match (query, rest) {
            (Query::Rate, ["above" | "below", limit]) => number(limit)?.saturating_mul(100),
            (Query::Rate, ["above" | "below", percent, "%", "of", stop]) => {
                self.known.at(Some(stop))?.rate.saturating_mul(number(percent)?)
            }
            (Query::Latency(_), ["above" | "below", limit, "ms"]) => {
                number(limit)?.saturating_mul(100_000_000)
            }
            _ => return Err(no_claim(words)),
        };
        let figure = (self.ask)(query).figure;
        let text = match query {
            Query::Rate => format!("The throughput is {figure} requests/s."),
            _ if figure == 0 => return Ok(Finding::unknown("No request is answered.".into())),
            _ => format!("The median latency is {}.", span(figure)),
        };
        let holds = if rest[0] == "above" { figure * 100 > limit } else { figure * 100 < limit };
        Ok(Finding::new(holds, text))
    }

    fn node(&self, name: &str) -> Result<NodeId, String> {
        let (node, nodes) = (node(name)?, self.options.nodes);
        match (1..=nodes).contains(&node.0) {
            true => Ok(node),
            false => Err(format!("there is no {node}: this cluster has the nodes n1 to n{nodes}")),
        }
    }

    fn site(&self, word: &str) -> Result<u16, String> {
        let site = word.parse().ok().filter(|it| self.options.sites.contains(it));
        site.ok_or_else(|| format!("there is no site {word}: see the option sites"))
    }
}

/// Such as `n1 and n2`.
pub(crate) fn names(nodes: &[NodeId]) -> String {
    list(&nodes.iter().map(ToString::to_string).collect::<Vec<_>>(), "and")
}

fn no_claim(words: &[&str]) -> String {
    format!(
        "\"{}\" is no claim; write, for example: reads 20, stale read, leader n2, n2 refuses, \
         n3 has entry 2, n3 can win, happened split-vote, survives any crash, or rate above 200",
        words.join(" ")
    )
}

pub(super) fn number(word: &str) -> Result<u64, String> {
    word.parse().map_err(|_| format!("\"{word}\" is not a number"))
}
