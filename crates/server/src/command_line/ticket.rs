//! Asks placement what has become of a request.

use shardscope_core::id::ShardId;
use shardscope_core::placement::RequestResult;

use crate::addresses::Addresses;
use crate::admin::{self, AdminRequest, AdminResponse, ClusterStatus, RequestError};

/// Identifies an accepted request.
#[derive(Clone, Copy)]
pub(super) struct Ticket(u64);

impl Ticket {
    /// Starts a change. Also returns the shard that a split creates.
    pub(super) async fn submit(
        addresses: &Addresses,
        request: AdminRequest,
    ) -> Result<(Self, Option<ShardId>), RequestError> {
        match admin::request(addresses, request).await? {
            AdminResponse::Started { ticket, child } => Ok((Self(ticket), child)),
            _ => Err(RequestError::NoAnswer(addresses.placement.clone())),
        }
    }

    /// The state of the cluster, and the result if there is one.
    pub(super) async fn look(
        self,
        addresses: &Addresses,
    ) -> Result<(ClusterStatus, Option<RequestResult>), RequestError> {
        let AdminResponse::Status(status) = admin::request(addresses, AdminRequest::Status).await?
        else {
            return Err(RequestError::NoAnswer(addresses.placement.clone()));
        };
        let own = status.requests.iter().find(|it| it.ticket == self.0);
        let result = own.map_or(Some(RequestResult::Unknown), |it| it.result.clone());
        Ok((status, result))
    }

    /// Whether a request with this result is done, or the sentence that says why it never will be.
    pub(super) fn is_done(result: Option<&RequestResult>) -> Result<bool, String> {
        let state = RequestResult::describe(result);
        match result {
            None => Ok(false),
            Some(RequestResult::Done) => Ok(true),
            Some(RequestResult::Unknown) => {
                Err(format!("the result is {state}: run `status` to see the shards"))
            }
            Some(_) => Err(format!("the change was not completed: it was {state}")),
        }
    }
}
