//! Notices that a request to a follower is lost, without waiting for its timeout (etcd: `MsgHeartbeatResp` resumes a
//! paused follower).
//!
//! A link keeps the order of its messages, and the reply to a heartbeat says whether the follower is still working on
//! an earlier request. So if a later heartbeat is answered first, and the follower is not busy, the request or its reply
//! is lost. A follower with a slow disk is busy, and gets the whole timeout. A link that does reorder messages only
//! causes a request to be sent twice.

use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::rc::Rc;
use std::task::{Poll, Waker};

use litemap::LiteMap;

use crate::id::ReplicaId;

/// A leader's unanswered requests. It has at most one for each follower, apart from heartbeats.
#[derive(Clone, Default)]
pub(super) struct Unanswered(Rc<RefCell<Requests>>);

#[derive(Default)]
struct Requests {
    sent: u64,
    /// The number of each request, and the task that waits for its reply.
    open: LiteMap<ReplicaId, (u64, Option<Waker>)>,
}

impl Unanswered {
    /// Records a request that is about to be sent to `follower`.
    pub(super) fn add(&self, follower: ReplicaId) -> Request<'_> {
        let requests = &mut *self.0.borrow_mut();
        requests.sent += 1;
        requests.open.insert(follower, (requests.sent, None));
        Request { all: self, follower, number: requests.sent }
    }

    /// The number of the last request so far.
    pub(super) fn last(&self) -> u64 {
        self.0.borrow().sent
    }

    /// Records that `follower` has finished all requests up to the number `last` that have reached it.
    pub(super) fn give_up(&self, follower: ReplicaId, last: u64) {
        if let Some(waker) = self.remove(follower, last) {
            waker.wake();
        }
    }

    fn remove(&self, follower: ReplicaId, last: u64) -> Option<Waker> {
        let open = &mut self.0.borrow_mut().open;
        open.get(&follower).filter(|(number, _)| *number <= last)?;
        open.remove(&follower)?.1
    }
}

/// A request counts as unanswered until this is dropped.
pub(super) struct Request<'a> {
    all: &'a Unanswered,
    follower: ReplicaId,
    number: u64,
}

impl Request<'_> {
    /// Waits until the request is known to be lost.
    pub(super) fn lost(&self) -> impl Future<Output = ()> + Unpin {
        poll_fn(|task| match self.all.0.borrow_mut().open.get_mut(&self.follower) {
            Some((number, waker)) if *number == self.number => {
                *waker = Some(task.waker().clone());
                Poll::Pending
            }
            _ => Poll::Ready(()),
        })
    }
}

impl Drop for Request<'_> {
    fn drop(&mut self) {
        self.all.remove(self.follower, self.number);
    }
}

/// Counts the requests that a follower is working on.
#[derive(Clone, Default)]
pub(super) struct Workload(Rc<Cell<u32>>);

impl Workload {
    pub(super) fn add(&self) -> Busy {
        self.0.update(|count| count + 1);
        Busy(self.clone())
    }

    pub(super) fn is_busy(&self) -> bool {
        self.0.get() > 0
    }
}

/// The follower is busy until this is dropped.
pub(crate) struct Busy(Workload);

impl Drop for Busy {
    fn drop(&mut self) {
        self.0.0.update(|count| count - 1);
    }
}
