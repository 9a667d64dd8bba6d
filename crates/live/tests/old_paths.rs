//! The public paths of earlier versions of this crate and of its clients still exist.
#![allow(deprecated, reason = "the deprecated names are what is tested")]
#![allow(unused_imports, reason = "the build fails if a path is missing")]

use shardscope_clients::{
    ClientConfig, FromWorker, Heard, Invitation, Place, Said, ToWorker, WorkerConfig,
};
use shardscope_live::cluster::{LiveCluster, LiveCommandError, Report, Settings, StartError};
use shardscope_live::hub::{Hub, HubError, Refused, Report as _, Settings as _};
use shardscope_live::page::{listen, serve};
