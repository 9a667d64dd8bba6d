//! A close-up as the page gets it. The page only lays out its parts.

use serde::Serialize;

/// The picture of a sentence's subject. It has `rows`, or `tiles` with their `brackets`, or both.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct CloseUp {
    /// What it shows, in a few words.
    pub title: String,
    /// The shards that it is about; the others recede. Empty for all.
    pub shards: Vec<u64>,
    /// The headings of the cells in `rows`, such as log indexes.
    pub columns: Vec<String>,
    /// Logs, a client's requests, or figures.
    pub rows: Vec<CloseUpRow>,
    /// Cells that stand below their nodes.
    pub tiles: Vec<(u16, CloseUpCell)>,
    /// The quorums among the tiles.
    pub brackets: Vec<Bracket>,
    /// The id and the content of each message that carries the subject.
    pub messages: Vec<(u64, String)>,
}

/// A named row of cells.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct CloseUpRow {
    /// Whose cells they are.
    pub name: String,
    /// The cells, from left to right.
    pub cells: Vec<CloseUpCell>,
    /// A remark after them.
    pub note: String,
}

/// An entry, a value or a state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct CloseUpCell {
    /// Its content.
    pub text: String,
    /// What it has replaced, which is struck out.
    pub former: String,
    /// How it is drawn.
    pub look: CellLook,
    /// The shard whose colour it has.
    pub shard: Option<u64>,
    /// How far it is filled, if it is a gauge.
    pub fill_permille: Option<u64>,
}

/// How a cell is drawn.
#[derive(Clone, Debug, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub enum CellLook {
    /// Nothing is there.
    Absent,
    /// Context for the subject.
    Plain,
    /// The subject is expected here.
    Coming,
    /// The subject is here, but does not count yet.
    Present,
    /// The subject counts here: it is applied, confirmed or granted.
    Done,
    /// Broken, lost or stale.
    Bad,
}

/// A set of voters, of which a majority is needed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Bracket {
    /// Such as `old voters`.
    pub name: &'static str,
    /// The nodes of the voters.
    pub nodes: Vec<u16>,
    /// How many of them count so far.
    pub count: usize,
    /// The size of their majority.
    pub needed: usize,
}

impl CloseUp {
    pub(super) fn of_tiles(title: String, tiles: Vec<(u16, CloseUpCell)>) -> Self {
        Self { title, tiles, ..Self::default() }
    }
}

impl CloseUpRow {
    pub(super) fn new(name: impl Into<String>, cells: Vec<CloseUpCell>) -> Self {
        Self { name: name.into(), cells, note: String::new() }
    }
}

impl CellLook {
    pub(super) fn cell(self, text: impl Into<String>) -> CloseUpCell {
        let (text, former) = (text.into(), String::new());
        CloseUpCell { text, former, look: self, shard: None, fill_permille: None }
    }
}

impl CloseUpCell {
    pub(super) fn of(self, shard: u64) -> Self {
        Self { shard: Some(shard), ..self }
    }

    pub(super) fn replacing(self, former: impl Into<String>) -> Self {
        Self { former: former.into(), ..self }
    }

    pub(super) fn filled(self, part: u64, whole: u64) -> Self {
        Self { fill_permille: Some(part.min(whole) * 1_000 / whole.max(1)), ..self }
    }
}
