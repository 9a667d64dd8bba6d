//! Asks placement what has become of a request.

use shardscope_core::placement::RequestResult;

use crate::addresses::Addresses;
use crate::admin::{
    AdminRequest, AdminResponse, ClusterStatus, RequestError, request_with_records,
};

/// Names an accepted request. An older placement gives out none.
#[derive(Clone, Copy)]
pub(super) struct Ticket(Option<u64>);

impl Ticket {
    pub(super) async fn submit(
        addresses: &Addresses,
        request: AdminRequest,
    ) -> Result<(AdminResponse, Self), RequestError> {
        let (response, records) = request_with_records(addresses, request).await?;
        Ok((response, Self(records.first().map(|it| it.ticket))))
    }

    /// The state of the cluster, and the result if there is one.
    pub(super) async fn look(
        self,
        addresses: &Addresses,
    ) -> Result<(ClusterStatus, Option<RequestResult>), RequestError> {
        let (AdminResponse::Status(status), records) =
            request_with_records(addresses, AdminRequest::Status).await?
        else {
            return Err(RequestError::NoAnswer(addresses.placement.clone()));
        };
        let own = records.into_iter().find(|it| Some(it.ticket) == self.0);
        Ok((status, own.map_or(Some(RequestResult::Unknown), |it| it.result)))
    }

    /// Whether the request is done, or the sentence that says why it never will be. Without a ticket, it is done once its
    /// effect `is_visible`.
    pub(super) fn is_done(
        self,
        result: Option<&RequestResult>,
        is_visible: bool,
    ) -> Result<bool, String> {
        let state = RequestResult::describe(result);
        match result {
            _ if self.0.is_none() => Ok(is_visible),
            None => Ok(false),
            Some(RequestResult::Done) => Ok(true),
            Some(RequestResult::Unknown) => {
                Err(format!("the result is {state}: run `status` to see the shards"))
            }
            Some(_) => Err(format!("the change was not completed: it was {state}")),
        }
    }
}
