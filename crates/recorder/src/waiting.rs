//! The requests of a connection that have no answer yet.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::ring::Open;

/// Answers come in the order of their requests.
#[derive(Clone, Default)]
pub(crate) struct WaitingRequests(Arc<Mutex<VecDeque<Open>>>);

impl WaitingRequests {
    pub(crate) fn lock(&self) -> MutexGuard<'_, VecDeque<Open>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
