//! The state with which a voter starts, and its text in a script.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use super::Options;
use shardscope_core::id::{ClientId, NodeId};
use shardscope_core::key::Key;
use shardscope_core::operation::Change;
use shardscope_core::raft::entry::Write;

/// Maximum number of entries in a given log. Exam questions have about a dozen.
const LOG_MAX: usize = 50;
/// Maximum of a given term.
const TERM_MAX: u64 = 999;
const EXAMPLE: &str = "write, for example: given n1 log 1 1 2:3=20 term 3 vote n2 commit 2";

/// The log, term and vote with which a voter starts. It is written as in a script, after the word `given`.
///
/// ```
/// use shardscope_sim::{Options, Simulation};
///
/// // Entry 3 of n1 is from term 2, and writes 20 to key 3.
/// let given = vec!["n1 log 1 1 2:3=20 term 3 vote n1 commit 2".parse()?, "n2 log 1 1".parse()?];
/// let simulation = Simulation::new(&Options { given, ..Options::default() })?;
/// assert_eq!(simulation.logs()[1], "n2 log 1 1 term 3");
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// A voter that is not named has an empty log. Without `term`, a voter is in the highest term that any line names, or in
/// a later one if only a later leader can have spread the entries. What an entry writes needs to be said only once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Given {
    pub(crate) node: NodeId,
    pub(crate) log: Vec<GivenEntry>,
    pub(crate) term: Option<u64>,
    pub(crate) vote: Option<NodeId>,
    pub(crate) commit: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct GivenEntry {
    pub(crate) term: u64,
    /// A key and its value; `None` for an entry without content.
    pub(crate) write: Option<(Key, u64)>,
}

/// The state of a voter, with everything that its line leaves out.
pub(crate) struct StartingState {
    pub(crate) node: NodeId,
    pub(crate) log: Vec<GivenEntry>,
    pub(crate) term: u64,
    pub(crate) vote: Option<NodeId>,
    pub(crate) commit: u64,
}

impl Given {
    /// The client of all given writes. No real client has this id.
    pub(crate) const CLIENT: ClientId = ClientId(0);
}

impl GivenEntry {
    /// Its write, if it stands at this index. The serials rise along every log.
    pub(crate) fn write_at(self, index: u64) -> Option<Write> {
        let ((key, value), serial) = (self.write?, index * (TERM_MAX + 1) + self.term);
        Some(Write {
            client: Given::CLIENT,
            serial,
            key,
            change: Change::Put { value },
            version: 1,
        })
    }
}

impl Options {
    /// The highest term in any given line.
    pub(super) fn highest_given_term(&self) -> u64 {
        let terms = self.given.iter().flat_map(|it| it.log.iter().map(|it| it.term).chain(it.term));
        terms.max().unwrap_or(0)
    }

    /// The state of each voter, if those without a term or a vote are in `default_term`.
    pub(super) fn states_in(&self, default_term: u64) -> Vec<StartingState> {
        let term_of_vote = |line: &Given| line.vote.map(|_| self.highest_given_term());
        let complete = |(at, own): (usize, &GivenEntry)| {
            let mut same = self.given.iter().filter_map(|it| it.log.get(at));
            let named = same.find(|it| it.term == own.term && it.write.is_some());
            GivenEntry { write: own.write.or(named.and_then(|it| it.write)), ..*own }
        };
        let state = |node| {
            let line = self.given.iter().find(|it| it.node == node);
            StartingState {
                node,
                log: line.iter().flat_map(|it| it.log.iter().enumerate()).map(complete).collect(),
                term: line.and_then(|it| it.term.or(term_of_vote(it))).unwrap_or(default_term),
                vote: line.and_then(|it| it.vote),
                commit: line.map_or(0, |it| it.commit),
            }
        };
        (1..=self.voters).map(NodeId).filter(|_| !self.given.is_empty()).map(state).collect()
    }

    /// For each voter, the terms of its given entries, and its given term or 0.
    #[must_use]
    #[doc(hidden)]
    pub fn given_terms(&self) -> Vec<(Vec<u64>, u64)> {
        let terms = |it: &Given| (it.log.iter().map(|it| it.term).collect(), it.term.unwrap_or(0));
        let line = |node| self.given.iter().find(|it| it.node.0 == node);
        (1..=self.voters).map(|node| line(node).map(terms).unwrap_or_default()).collect()
    }

    /// Whether a given log has an entry of this term at this index.
    pub(crate) fn gives_entry(&self, index: u64, term: u64) -> bool {
        self.given
            .iter()
            .any(|it| (1..).zip(&it.log).any(|(at, it)| (at, it.term) == (index, term)))
    }

    /// Each given write once, and whether it is committed. Those that are come first, in the order of the log.
    pub(crate) fn given_writes(&self) -> Vec<(Write, bool)> {
        let (states, mut all) = (self.starting_states(), Vec::<(Write, bool)>::new());
        for state in states.iter().max_by_key(|it| it.commit).into_iter().chain(&states) {
            for (index, entry) in (1..).zip(&state.log) {
                let new = entry.write_at(index).filter(|new| all.iter().all(|it| it.0 != *new));
                all.extend(new.map(|write| (write, index <= state.commit)));
            }
        }
        all
    }
}

impl FromStr for Given {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        parse(text).map_err(|reason| format!("{reason}; {EXAMPLE}"))
    }
}

fn parse(text: &str) -> Result<Given, String> {
    let text = text.to_ascii_lowercase().replace([',', '[', ']'], " ");
    let mut words = text.split_whitespace().peekable();
    let node = parse_node(words.next().ok_or("the node is missing")?.trim_end_matches(':'))?;
    let mut given = Given { node, log: Vec::new(), term: None, vote: None, commit: 0 };
    let mut seen = Vec::new();
    while let Some(field) = words.next() {
        let mut value = || words.next().ok_or_else(|| format!("\"{field}\" has no value"));
        match field {
            _ if seen.contains(&field) => return Err(format!("\"{field}\" occurs twice")),
            "term" | "currentterm" => given.term = Some(parse_term(value()?, 0)?),
            "vote" | "votedfor" => {
                given.vote =
                    Some(value()?).filter(|it| *it != "none").map(parse_node).transpose()?;
            }
            "commit" | "commitindex" => given.commit = parse_number(value()?)?,
            "log" => {
                while let Some(word) = words.next_if(|it| !it.starts_with(char::is_alphabetic)) {
                    given.log.push(parse_entry(word)?);
                    if given.log.len() > LOG_MAX {
                        return Err(format!("a given log has at most {LOG_MAX} entries"));
                    }
                }
            }
            _ => return Err(format!("unexpected \"{field}\"")),
        }
        seen.push(field);
    }
    Ok(given)
}

fn parse_entry(word: &str) -> Result<GivenEntry, String> {
    let Some((term, write)) = word.split_once(':') else {
        return Ok(GivenEntry { term: parse_term(word, 1)?, write: None });
    };
    let (key, value) =
        write.split_once('=').ok_or_else(|| format!("\"{word}\" is not term:key=value"))?;
    let write = Some((Key(parse_number(key)?), parse_number(value)?));
    Ok(GivenEntry { term: parse_term(term, 1)?, write })
}

fn parse_term(word: &str, first: u64) -> Result<u64, String> {
    let term = word.parse().ok().filter(|it| (first..=TERM_MAX).contains(it));
    term.ok_or_else(|| format!("the term must be {first} to {TERM_MAX}, not {word}"))
}

fn parse_number(word: &str) -> Result<u64, String> {
    word.parse().map_err(|_| format!("\"{word}\" is not a number"))
}

fn parse_node(word: &str) -> Result<NodeId, String> {
    let number = word.strip_prefix(['n', 's']).and_then(|it| it.parse().ok()).filter(|it| *it > 0);
    number.map(NodeId).ok_or_else(|| format!("\"{word}\" is not a node"))
}

impl fmt::Display for Given {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} log", self.node)?;
        for entry in &self.log {
            write!(f, " {}", entry.term)?;
            entry.write.map_or(Ok(()), |(key, value)| write!(f, ":{key}={value}"))?;
        }
        self.term.map_or(Ok(()), |term| write!(f, " term {term}"))?;
        self.vote.map_or(Ok(()), |node| write!(f, " vote {node}"))?;
        if self.commit > 0 { write!(f, " commit {}", self.commit) } else { Ok(()) }
    }
}

impl TryFrom<String> for Given {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl From<Given> for String {
    fn from(given: Given) -> Self {
        given.to_string()
    }
}
