//! Keeps what has become of an operator's requests. Each accepted request gets exactly one result.
//!
//! A result becomes durable together with the change of plans that causes it, and only then is it an event.

use std::sync::Arc;

use super::state::State;
use super::{OperatorRequest, RequestRecord, RequestResult};

/// Maximum number of results that are kept. There are at most three open requests for each shard and one for each node.
const RESULTS_MAX: usize = 64;

impl State {
    /// The open requests and the recent results, in the order of their last change.
    pub(super) fn requests(&self) -> Arc<Vec<RequestRecord>> {
        Arc::clone(&self.store.durable_requests.borrow())
    }

    pub(super) fn open_requests(&self) -> Vec<RequestRecord> {
        self.store.requests().iter().filter(|it| it.result.is_none()).cloned().collect()
    }

    pub(super) fn open_ticket(&self, request: &OperatorRequest) -> Option<u64> {
        let is_it = |it: &&RequestRecord| it.result.is_none() && it.request == *request;
        self.store.requests().iter().find(is_it).map(|it| it.ticket)
    }

    /// Opens a request, unless the same one is open. Returns its ticket. The caller must change a plan or commit.
    pub(super) fn accept(&mut self, request: &OperatorRequest) -> u64 {
        self.end_requests(|open| request.replaces(open), &request.result_of_replaced());
        self.open_ticket(request).unwrap_or_else(|| {
            let mut all = Arc::unwrap_or_clone(self.store.requests());
            let results = all.iter().filter(|it| it.result.is_some()).count();
            let oldest = all.extract_if(.., |it| it.result.is_some());
            oldest.take(results.saturating_sub(RESULTS_MAX)).for_each(drop);
            self.last_ticket += 1;
            let (ticket, request) = (self.last_ticket, request.clone());
            all.push(RequestRecord { ticket, request, result: None });
            self.store.set_requests(all);
            ticket
        })
    }

    /// Gives open requests their result. The caller must change a plan or commit.
    pub(super) fn end_requests(
        &mut self,
        is_meant: impl Fn(&OperatorRequest) -> bool,
        result: &RequestResult,
    ) {
        plant!(ResultForgotten if matches!(result, RequestResult::Refused(_)) => return);
        let ends = |it: &RequestRecord| it.result.is_none() && is_meant(&it.request);
        if self.store.requests().iter().any(ends) {
            let mut all = Arc::unwrap_or_clone(self.store.requests());
            let ended: Vec<_> = all.extract_if(.., |it| ends(it)).collect();
            all.extend(
                ended.into_iter().map(|it| RequestRecord { result: Some(result.clone()), ..it }),
            );
            self.store.set_requests(all);
        }
    }

    /// Ends a request whose end changes no plan.
    pub(super) fn finish(&mut self, request: &OperatorRequest, result: &RequestResult) {
        self.end_requests(|it| it == request, result);
        self.store.commit_requests();
    }

    /// After a restart, continues the open moves and transfers. Splits, merges and drains continue from their own rows.
    pub(super) fn resume_requests(&mut self) {
        for RequestRecord { request, .. } in self.open_requests() {
            match request {
                OperatorRequest::Move(shard, _) => self.ensure_driver(shard),
                OperatorRequest::Transfer(shard, to) => self.spawn_transfer(shard, to, true),
                _ => {}
            }
        }
    }
}
