//! Deprecated names, kept so that existing code still compiles.
#![allow(missing_docs, reason = "the notes name the documented items")]

#[deprecated(note = "renamed to `ToWorker`")]
pub type Heard = crate::ToWorker;
#[deprecated(note = "renamed to `WorkerConfig`")]
pub type Invitation = crate::WorkerConfig;
#[deprecated(note = "renamed to `ClientConfig`")]
pub type Place = crate::ClientConfig;
#[deprecated(note = "renamed to `FromWorker`")]
pub type Said = crate::FromWorker;
