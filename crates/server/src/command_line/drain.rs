//! The commands that take a node out of service and return it.

use std::error::Error;
use std::time::Duration;

use shardscope_core::id::NodeId;
use shardscope_io::println;
use tokio::time::{Instant, sleep};

use super::ticket::Ticket;
use crate::addresses::Addresses;
use crate::admin::{AdminRequest, AdminResponse, request};

const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// How long the command waits for a spare node once nothing else is left to do. One may be starting.
const SPARE_WAIT: Duration = Duration::from_secs(5);

pub(super) async fn drain(
    addresses: &Addresses,
    node: NodeId,
    wait: Option<u32>,
) -> Result<(), Box<dyn Error>> {
    let (ticket, _) = Ticket::submit(addresses, AdminRequest::Drain { node }).await?;
    let Some(seconds) = wait else {
        println!("started to drain {node}: run `status` to see the progress");
        return Ok(());
    };
    let (started, mut last_busy) = (Instant::now(), Instant::now());
    loop {
        let progress = match request(addresses, AdminRequest::Nodes).await {
            Ok(AdminResponse::Nodes { drains, .. }) => {
                drains.into_iter().find(|it| it.node == node)
            }
            _ => None,
        };
        if let Ok((_, result)) = ticket.look(addresses).await
            && Ticket::is_done(result.as_ref())?
        {
            println!("{node} is drained, and can be switched off");
            return Ok(());
        }
        let state =
            progress.map_or_else(|| "placement reports no progress".into(), |it| it.to_string());
        match progress {
            Some(it) if it.replicas > 0 && it.replicas == it.without_spare => {}
            _ => last_busy = Instant::now(),
        }
        if last_busy.elapsed() >= SPARE_WAIT {
            return Err(format!("{state}. Add a node, or run `undrain {node}`").into());
        } else if started.elapsed().as_secs() >= seconds.into() {
            return Err(format!(
                "the drain is not complete after {seconds} s, and continues: {state}"
            )
            .into());
        }
        sleep(POLL_INTERVAL).await;
    }
}

pub(super) async fn undrain(addresses: &Addresses, node: NodeId) -> Result<(), Box<dyn Error>> {
    request(addresses, AdminRequest::Undrain { node }).await?;
    println!("{node} is in service");
    Ok(())
}
