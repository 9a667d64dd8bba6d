//! The order in which an overloaded node admits the clients that it has turned away.
//!
//! A client that was turned away pauses longer each time. Without this order, each free place in the queue would go to
//! a client that has only just begun to try, and some would never get one.

use std::time::Duration;

use crate::id::ClientId;
use crate::key::Key;
use crate::message::Request;
use crate::runtime::Time;
use crate::traffic::Endpoint;

/// Maximum number of clients that have a turn. Further ones are admitted after all of these.
const TURNS_MAX: usize = 1 << 12;

/// Whose turn it is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Requester {
    Client(ClientId),
    /// A read does not name its client, so if another node forwards it, its first key stands for the client.
    ForwardedRead(Key),
}

impl Requester {
    pub(super) fn of(sender: Endpoint, request: &Request) -> Self {
        match (sender, request) {
            (Endpoint::Client(client), _) => Self::Client(client),
            (_, Request::Write(write)) => Self::Client(write.client),
            (_, read) => Self::ForwardedRead(read.keys().start),
        }
    }
}

/// The clients that were turned away, in the order of their first attempts, each with the time of its last one.
#[derive(Default)]
pub(super) struct Turns(Vec<(Requester, Time)>);

impl Turns {
    /// Ends the turns of the clients that have not tried for `patience`.
    pub(super) fn expire(&mut self, now: Time, patience: Duration) {
        self.0.retain(|(_, tried)| now.since(*tried) <= patience);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether `client` gets one of the `free` places in the queue. The clients before it have the first right to them,
    /// unless the node `is_idle`.
    pub(super) fn admit(
        &mut self,
        client: Requester,
        free: usize,
        is_idle: bool,
        now: Time,
    ) -> bool {
        let turn = self.0.iter().position(|(waiting, _)| *waiting == client);
        let is_admitted = is_idle || turn.unwrap_or(self.0.len()) < free;
        match (turn, is_admitted) {
            (Some(turn), true) => drop(self.0.remove(turn)),
            (Some(turn), false) => self.0[turn].1 = now,
            (None, false) if self.0.len() < TURNS_MAX => self.0.push((client, now)),
            (None, _) => {}
        }
        is_admitted
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_free_place_is_kept_for_the_first_client_while_it_retries() {
        let mut turns = Turns::default();
        let mut admit = |client, free, ms: u64| {
            let (client, now) =
                (Requester::Client(ClientId(client)), Time::from_nanos(ms * 1_000_000));
            turns.expire(now, Duration::from_millis(300));
            turns.admit(client, free, false, now)
        };
        assert!(!admit(1, 0, 0) && !admit(2, 0, 0) && !admit(3, 0, 0));
        assert!(!admit(2, 1, 100) && !admit(4, 3, 100));
        assert!(admit(1, 1, 200));
        assert!(!admit(4, 2, 250));
        assert!(admit(4, 2, 350), "the third client has given up");
    }
}
