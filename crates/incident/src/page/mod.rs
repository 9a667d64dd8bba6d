//! Makes the film that the page plays: the records as a run of the engine, with the sentences of the analysis.

mod cluster;
mod headline;
mod replay;

pub(crate) use replay::film;
