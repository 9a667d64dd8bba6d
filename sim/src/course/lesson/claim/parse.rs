//! Reads the words of a claim, and checks its nodes, sites and stops.

use super::{Assertion, Claim, Part, Possession, Query};
use crate::course::lesson::cue::{event_or_step, node};
use crate::course::lesson::facts::Known;
use crate::options::{Given, Options};
use shardscope_core::id::NodeId;

impl Claim {
    /// # Errors
    /// Says how to write a claim, if this is none.
    pub(crate) fn parse(text: &str, options: &Options, known: Known<'_>) -> Result<Self, String> {
        let (parser, text) = (Parser { options, known }, text.to_lowercase().replace(',', " "));
        let part = |part: &str| parser.part(&part.split_whitespace().collect::<Vec<_>>());
        text.split(" and ").map(part).collect::<Result<_, _>>().map(Self)
    }
}

struct Parser<'a> {
    options: &'a Options,
    known: Known<'a>,
}

impl Parser<'_> {
    fn part(&self, words: &[&str]) -> Result<Part, String> {
        let is_negated = words.first() == Some(&"not");
        let (words, shard) = match &words[usize::from(is_negated)..] {
            [words @ .., "of" | "in", shard] if shard.starts_with("shard_") => {
                (words, Some(*shard))
            }
            words => (words, None),
        };
        let assertion = self.assertion(words)?;
        if shard.is_some_and(|it| it != "shard_a" || !assertion.is_of_shard()) {
            return Err("only a claim about leaders or logs names a shard, and only shard_a".into());
        }
        Ok(Part { assertion, is_negated, names_shard: shard.is_some() })
    }

    fn assertion(&self, words: &[&str]) -> Result<Assertion, String> {
        Ok(match *words {
            ["reads", "nothing"] => Assertion::Reads(None),
            ["reads", value] => Assertion::Reads(Some(number(value)?)),
            ["no", "answer"] => Assertion::NoAnswer,
            ["written", "at", "once"] => Assertion::Written { is_late: false },
            ["written", "late"] => Assertion::Written { is_late: true },
            ["stale", "read"] => Assertion::StaleRead,
            ["no", "leader"] => Assertion::LeaderCount(0),
            ["happened", ref chain @ ..] => self.chain(chain)?,
            [count, "leader" | "leaders"] => Assertion::LeaderCount(number(count)?),
            [name, verb @ ("accepts" | "refuses")] => {
                Assertion::Answers { node: self.node(name)?, accepts: verb == "accepts" }
            }
            [name, "has", ref what @ ..] => {
                let node = (name != "leader").then(|| self.node(name)).transpose()?;
                Assertion::Has(node, possession(what)?.ok_or_else(|| no_claim(words))?)
            }
            ["leader" | "leaders", ref names @ ..] if !names.is_empty() => {
                Assertion::Leaders(names.iter().map(|it| self.node(it)).collect::<Result<_, _>>()?)
            }
            ["writable"] => Assertion::Writable,
            ["at", "most", count, "shard" | "shards"] => Assertion::ShardsAtMost(number(count)?),
            ["at", "least", count, "voter" | "voters"] => Assertion::VotersAtLeast(number(count)?),
            ["entry", index, "of", "term", term, "is", "lost"] => {
                Assertion::IsLost { index: number(index)?, term: number(term)? }
            }
            ["entry", index, "of", name, "can", "be", "lost"] => {
                Assertion::CanLoseEntryOf { index: number(index)?, node: self.node(name)? }
            }
            [name, "was", "down", "for", time, unit @ ("s" | "ms")] => {
                let unit_ns = if unit == "s" { 1_000_000_000 } else { 1_000_000 };
                let for_ns = number(time)?.saturating_mul(unit_ns);
                Assertion::WasDown { node: self.node(name)?, for_ns }
            }
            ["impossible", ref logs @ ..] => {
                let lines =
                    logs.join(" ").split(';').map(str::parse).collect::<Result<Vec<Given>, _>>()?;
                lines.iter().try_for_each(|it| self.node(&it.node.to_string()).map(drop))?;
                Assertion::Impossible(lines)
            }
            ["rate" | "latency", ..] => self.about_load(words)?,
            _ => self.about_futures(words)?,
        })
    }

    /// Reads `split-vote then won on n3`.
    fn chain(&self, chain: &[&str]) -> Result<Assertion, String> {
        let link = |words: &[&str]| match *words {
            [name] => Ok((event_or_step(name)?, None)),
            [name, "on", place] => Ok((event_or_step(name)?, Some(self.node(place)?))),
            _ => Err(no_claim(chain)),
        };
        chain.split(|it| *it == "then").map(link).collect::<Result<_, _>>().map(Assertion::Happened)
    }

    fn about_load(&self, words: &[&str]) -> Result<Assertion, String> {
        let is_above = words.contains(&"above");
        Ok(match *words {
            ["rate", "above" | "below", limit] => {
                Assertion::Rate { is_above, limit: number(limit)?, of_stop: None }
            }
            ["rate", "above" | "below", percent, "%", "of", stop] => {
                self.known.position(Some(stop))?;
                Assertion::Rate { is_above, limit: number(percent)?, of_stop: Some(stop.into()) }
            }
            ["latency", "above" | "below", limit, "ms"] => {
                Assertion::Latency { site: None, is_above, limit_ms: number(limit)? }
            }
            ["latency", "near", "site", site, "above" | "below", limit, "ms"] => {
                Assertion::Latency {
                    site: Some(self.site(site)?),
                    is_above,
                    limit_ms: number(limit)?,
                }
            }
            _ => return Err(no_claim(words)),
        })
    }

    fn about_futures(&self, words: &[&str]) -> Result<Assertion, String> {
        Ok(Assertion::Query(match *words {
            ["healthy"] => Query::Healthy,
            ["no", "outage"] => Query::NoOutage,
            ["survives", "the", "crash", "of", name] => Query::SurvivesCrash(self.node(name)?),
            ["survives", "any", "crash"] => {
                let nodes = (1..=self.options.nodes).map(|it| Query::SurvivesCrash(NodeId(it)));
                return Ok(Assertion::SurvivesEach(nodes.collect(), "crash"));
            }
            ["survives", "the", "loss", "of", "any", "site"] => {
                self.site("1")?;
                let sites = (1..=Options::NODES_MAX).filter(|it| self.options.sites.contains(it));
                return Ok(Assertion::SurvivesEach(
                    sites.map(Query::SurvivesSiteLoss).collect(),
                    "loss",
                ));
            }
            ["survives", "the", "loss", "of", "site", site] => {
                Query::SurvivesSiteLoss(self.site(site)?)
            }
            [name, "can", "win"] => Query::CanWin { node: self.node(name)?, restarts: false },
            [name, "can", "win", "after", "restarts"] => {
                Query::CanWin { node: self.node(name)?, restarts: true }
            }
            ["entry", index, "of", "term", term, "can", "be", "lost"] => {
                Query::CanLose { index: number(index)?, term: number(term)? }
            }
            _ => return Err(no_claim(words)),
        }))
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

fn possession(words: &[&str]) -> Result<Option<Possession>, String> {
    Ok(Some(match *words {
        ["entry", index] => Possession::Entry { index: number(index)?, term: None },
        ["entry", index, "of", "term", term] => {
            Possession::Entry { index: number(index)?, term: Some(number(term)?) }
        }
        ["committed", "entry", index] => Possession::Committed(number(index)?),
        _ => return Ok(None),
    }))
}

fn no_claim(words: &[&str]) -> String {
    format!(
        "\"{}\" is no claim; write, for example: reads 20, stale read, leader n2, n2 refuses, \
         n3 has entry 2, n3 can win, happened split-vote, survives any crash, or rate above 200",
        words.join(" ")
    )
}

pub(in crate::course::lesson) fn number(word: &str) -> Result<u64, String> {
    word.parse().map_err(|_| format!("\"{word}\" is not a number"))
}
