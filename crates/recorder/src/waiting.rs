//! A connection's requests that are still waiting for a response.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::ring::Open;

/// A queue, because responses arrive in the order of their requests.
#[derive(Clone, Default)]
pub(crate) struct WaitingRequests(Arc<Mutex<VecDeque<Open>>>);

impl WaitingRequests {
    pub(crate) fn lock(&self) -> MutexGuard<'_, VecDeque<Open>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
