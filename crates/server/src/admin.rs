//! Requests to placement: show the cluster, or split, merge, move and transfer shards. Each request opens a new
//! connection.

use std::time::Duration;

use thiserror::Error;
use tokio::time::{Instant, sleep};

use crate::addresses::{Addresses, HostPort};
use crate::frame::Frame;
pub use crate::frame::admin::{AdminError, AdminRequest, AdminResponse, ClusterStatus};
use crate::wire::{CloseReason, Connection};

/// Why a request to placement failed.
#[derive(Debug, Error)]
pub enum RequestError {
    /// Placement rejects the request.
    #[error(transparent)]
    Rejected(#[from] AdminError),
    /// Placement refuses the connection, or this process does.
    #[error("cannot use placement at {0}: {1}")]
    Refused(HostPort, CloseReason),
    /// Placement cannot be reached.
    #[error("cannot reach placement at {0}: {1}. Is it running?")]
    Unreachable(HostPort, CloseReason),
    /// The connection ended without a valid answer, so the outcome is unknown.
    #[error("placement at {0} did not answer: run `status` to see whether the request took effect")]
    NoAnswer(HostPort),
}

/// How long [`request_with_retry`] waits for placement to start.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(10);
/// The pause between two attempts.
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// Sends a request, and repeats it for up to ten seconds while placement does not answer. Placement may carry out the
/// request more than once.
///
/// # Errors
/// If placement rejects the request or does not answer in time.
pub async fn request_with_retry(
    addresses: &Addresses,
    request: AdminRequest,
) -> Result<AdminResponse, RequestError> {
    let started = Instant::now();
    loop {
        match self::request(addresses, request.clone()).await {
            Err(error @ (RequestError::Rejected(_) | RequestError::Refused(..)))
                if !matches!(error, RequestError::Rejected(AdminError::Waiting(_))) =>
            {
                return Err(error);
            }
            Err(_) if started.elapsed() < STARTUP_TIMEOUT => sleep(RETRY_INTERVAL).await,
            answer => return answer,
        }
    }
}

/// Sends a request to placement once.
///
/// # Errors
/// If placement rejects the request or does not answer.
pub async fn request(
    addresses: &Addresses,
    request: AdminRequest,
) -> Result<AdminResponse, RequestError> {
    let placement = &addresses.placement;
    let connection = Connection::connect(placement, &addresses.secret).await;
    let mut connection = connection.map_err(|reason| {
        let is_refused = reason.is_permanent();
        let error = if is_refused { RequestError::Refused } else { RequestError::Unreachable };
        error(placement.clone(), reason)
    })?;
    let answer = match connection.send(&Frame::AdminRequest(request)).await {
        Ok(()) => connection.receive().await,
        Err(reason) => Err(reason),
    };
    match answer {
        Ok(Frame::AdminResponse(answer)) => Ok(answer?),
        _ => Err(RequestError::NoAnswer(placement.clone())),
    }
}
