//! Three nodes and placement, with the layer's own clients.

use std::collections::BTreeMap;
use std::error::Error;
use std::ops::ControlFlow;

use shardscope_core::client::LoadOptions;
use shardscope_core::event::{EventKind, OperationOutcome};
use shardscope_core::key::KeyRange;
use shardscope_server::client::manual_load;
use shardscope_server::node::NodeConfig;
use shardscope_tools::real;
use tokio::time::{Instant, timeout_at};

use super::closed_loop::{LatencyRecorder, LoadResult};
use super::{KEYS, NODES, Workload};
use crate::bench::processes::server;

/// The first port to use on this machine.
const PORT: u16 = 7_400;

pub(super) struct Cluster(real::Cluster);

impl Cluster {
    pub(super) async fn start() -> Result<Self, Box<dyn Error>> {
        let (server, node_config) = (server()?, NodeConfig::default());
        let config =
            real::ClusterConfig { server, port: PORT, nodes: NODES, shards: 1, node_config };
        Ok(Self(real::Cluster::start(config)?))
    }

    /// Runs `clients` clients in this process.
    pub(super) async fn run(
        &self,
        workload: Workload,
        clients: u16,
    ) -> Result<LoadResult, Box<dyn Error>> {
        let load = LoadOptions {
            key_space: KeyRange::inclusive(1, KEYS),
            write_percent: if workload == Workload::Writes { 100 } else { 0 },
            ..manual_load(NODES)
        };
        let host = self.0.load(clients, &load).await?;
        let (mut recorder, mut started) = (LatencyRecorder::start(), BTreeMap::new());
        let end = recorder.end();
        let operations = host.run(|event| {
            match event.kind {
                EventKind::Invoked { client, .. } => _ = started.insert(client, Instant::now()),
                EventKind::Completed { client, outcome: OperationOutcome::Ok, .. } => {
                    started
                        .remove(&client)
                        .into_iter()
                        .for_each(|started| recorder.record(started));
                }
                EventKind::Completed { key, outcome, .. } => {
                    return ControlFlow::Break(format!("key {key}: {outcome:?}"));
                }
                _ => {}
            }
            ControlFlow::Continue(())
        });
        match timeout_at(end, operations).await {
            Ok(failed) => Err(failed.into()),
            Err(_) => Ok(recorder.finish()),
        }
    }
}
