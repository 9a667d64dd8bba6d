//! The order in which an overloaded node admits the clients that it has rejected.
//!
//! A rejected client backs off for longer each time. Without this order, each free slot in the queue would go to a
//! client that has only just begun to try, and some clients would starve. The oldest operation comes first, so a client
//! keeps its position if another node becomes the leader.
//!
//! An operation keeps that priority for two turns, because the first may only correct its route. After that, it goes to
//! the back each time. Otherwise the operations on an unavailable shard, which only grow older, would take every turn.
//! The count starts again whenever this node gains or loses the leadership, because such a change wastes turns.

use std::time::Duration;

use crate::message::Retry;
use crate::runtime::Time;
use crate::traffic::Endpoint;

/// Maximum number of clients that have a turn. Further ones are admitted after all of these.
const TURNS_MAX: usize = 1 << 12;
/// A client that still wants its turn usually tries again within this time.
const RETRY_GAP_MAX: Duration = Duration::from_millis(200);
/// How many waiting clients another one may overtake at an idle node. A slow node has a short queue, and so is often
/// idle while the first client backs off. Without this limit, new operations would take those slots.
const OVERTAKEN_MAX: usize = 3;

/// A client's claim to a slot in the queue.
#[derive(Clone, Copy)]
pub(super) struct Turn {
    pub(super) client: Endpoint,
    /// When its operation began.
    pub(super) since: Time,
    /// The term in which this node leads the operation's shard.
    pub(super) leads_in: Option<u64>,
}

impl Turn {
    pub(super) fn new(client: Endpoint, since: Time) -> Self {
        Self { client, since, leads_in: None }
    }

    pub(super) fn of(retry: &Retry, now: Time) -> Self {
        let since_ns = now.as_nanos().saturating_sub(u64::from(retry.age_ms) * 1_000_000);
        Self::new(Endpoint::Client(retry.client), Time::from_nanos(since_ns))
    }
}

/// The last two times that a client was admitted.
struct Admitted {
    client: Endpoint,
    leads_in: Option<u64>,
    last: Time,
    before: Option<Time>,
}

#[derive(Default)]
pub(super) struct Turns {
    /// The turns of the rejected clients, oldest first, each with the time of its last attempt.
    waiting: Vec<(Turn, Time)>,
    /// The clients that were admitted while others waited, in that order.
    admitted: Vec<Admitted>,
}

impl Turns {
    /// Removes the turns of the clients that have not retried for `patience`.
    pub(super) fn expire(&mut self, now: Time, patience: Duration) {
        self.waiting.retain(|(_, tried)| now.since(*tried) <= patience);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Whether a client gets one of the `free` slots in the queue. Clients with older operations have priority. A node
    /// that `is_idle` waits for them only if one is sure to retry soon.
    pub(super) fn admit(&mut self, turn: Turn, free: usize, is_idle: bool, now: Time) -> bool {
        self.admitted.retain(|it| it.client != turn.client || it.leads_in == turn.leads_in);
        self.waiting.retain(|(it, _)| it.client != turn.client || it.leads_in == turn.leads_in);
        let turn = Turn { since: self.waits_since(turn), ..turn };
        let waiting = &mut self.waiting;
        let known = waiting.iter().position(|(other, _)| other.client == turn.client);
        let place = known
            .unwrap_or_else(|| waiting.partition_point(|(other, _)| other.since <= turn.since));
        let older = waiting[..place].iter().filter(|(_, tried)| now.since(*tried) <= RETRY_GAP_MAX);
        let is_admitted = place < free || is_idle && older.count() <= OVERTAKEN_MAX;
        match (known.is_some(), is_admitted) {
            (true, true) => drop(waiting.remove(place)),
            (true, false) => waiting[place].1 = now,
            (false, false) if waiting.len() < TURNS_MAX => waiting.insert(place, (turn, now)),
            (false, _) => {}
        }
        if is_admitted {
            self.record_admission(turn, now);
        }
        is_admitted
    }

    /// When the operation began or, if it has had two turns already, when it had the last one.
    fn waits_since(&self, turn: Turn) -> Time {
        match self.admitted.iter().find(|admitted| admitted.client == turn.client) {
            Some(&Admitted { last, before: Some(before), .. }) if before >= turn.since => last,
            _ => turn.since,
        }
    }

    fn record_admission(&mut self, Turn { client, leads_in, .. }: Turn, now: Time) {
        if self.waiting.is_empty() {
            return self.admitted.clear();
        }
        let known = self.admitted.iter().position(|admitted| admitted.client == client);
        let before = known.map(|place| self.admitted.remove(place).last);
        if self.admitted.len() == TURNS_MAX {
            self.admitted.remove(0);
        }
        self.admitted.push(Admitted { client, leads_in, last: now, before });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::ClientId;

    #[test]
    fn an_older_operation_comes_first_although_it_arrives_later() {
        let (mut turns, now) = (Turns::default(), Time::from_nanos(9));
        let mut admit = |client, since, free| {
            let turn = Turn::new(Endpoint::Client(ClientId(client)), Time::from_nanos(since));
            turns.admit(turn, free, false, now)
        };
        assert!(!admit(1, 5, 0) && !admit(2, 3, 0));
        assert!(!admit(1, 5, 1) && admit(2, 3, 1));
        assert!(admit(1, 5, 1) && turns.is_empty(), "no client waits any longer");
    }

    #[test]
    fn an_operation_goes_to_the_back_after_two_turns() {
        let mut turns = Turns::default();
        let mut admit = |client, since, free, now| {
            let turn = Turn::new(Endpoint::Client(ClientId(client)), Time::from_nanos(since));
            turns.admit(turn, free, false, Time::from_nanos(now))
        };
        assert!(!admit(2, 5, 0, 10));
        assert!(admit(1, 3, 1, 11) && admit(1, 3, 1, 12));
        assert!(!admit(1, 3, 1, 13) && admit(2, 5, 1, 14));
        assert!(!admit(2, 15, 1, 15) && admit(1, 3, 1, 16));
    }

    #[test]
    fn a_free_place_is_kept_for_the_first_client_while_it_retries() {
        let mut turns = Turns::default();
        let mut admit = |client, free, ms: u64| {
            let (client, now) =
                (Endpoint::Client(ClientId(client)), Time::from_nanos(ms * 1_000_000));
            turns.expire(now, Duration::from_millis(300));
            turns.admit(Turn::new(client, now), free, false, now)
        };
        assert!(!admit(1, 0, 0) && !admit(2, 0, 0) && !admit(3, 0, 0));
        assert!(!admit(2, 1, 100) && !admit(4, 3, 100));
        assert!(admit(1, 1, 200));
        assert!(!admit(4, 2, 250));
        assert!(admit(4, 2, 350), "the third client has given up");
    }
}
