//! Deprecated names, kept so that existing code still compiles.
#![allow(missing_docs, reason = "the notes name the documented items")]

use shardscope_core::traffic::Endpoint;

use crate::cluster::{LiveCluster, LiveCommandError};

#[deprecated(note = "renamed to `cluster`")]
pub mod hub {
    #[deprecated(note = "renamed to `LiveCluster`")]
    pub type Hub = crate::cluster::LiveCluster;
    #[deprecated(note = "renamed to `StartError`")]
    pub type HubError = crate::cluster::StartError;
    #[deprecated(note = "renamed to `LiveCommandError`")]
    pub type Refused = crate::cluster::LiveCommandError;
    #[deprecated(note = "moved to `cluster::Report`")]
    pub type Report = crate::cluster::Report;
    #[deprecated(note = "moved to `cluster::Settings`")]
    pub type Settings = crate::cluster::Settings;
}

impl LiveCluster {
    #[deprecated(note = "renamed to `pid`")]
    pub fn process_id(&self, process: Endpoint) -> Option<u32> {
        self.pid(process)
    }
}

#[allow(non_upper_case_globals, reason = "they stand for variants")]
impl LiveCommandError {
    #[deprecated(note = "renamed to `SimulatorOnly`")]
    pub const OnlySimulated: Self = Self::SimulatorOnly;
}
