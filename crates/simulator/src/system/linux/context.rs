//! The state of a node's process that the intercepted C functions need.

use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::task::Waker;

use crate::system::Host;

/// One process of a node. Only the thread whose turn it is uses it. It is never freed, because threads may outlive
/// their run.
pub(super) struct Context {
    /// 0 for the clients and the test itself.
    pub(super) node: u16,
    /// `None` once the process has ended.
    pub(super) host: RefCell<Option<Arc<Host>>>,
    pub(super) has_ended: Cell<bool>,
    /// The node's clock, when the process last ran.
    pub(super) clock_ns: Cell<u64>,
    /// How long the process has blocked the run's thread. The run cannot advance meanwhile, so the process's clock is
    /// ahead by that much.
    pub(super) ahead_ns: Cell<u64>,
    entropy: Cell<u64>,
    /// The scheduler's own random stream, so that an extra turn does not change the application's random numbers.
    turns: Cell<u64>,
    /// The task that runs its tokio runtime and its threads.
    pub(super) driver: RefCell<Option<Waker>>,
    /// Whether its tokio runtime may have something to do.
    pub(super) is_woken: Cell<bool>,
    /// Set while its tokio runtime runs.
    pub(super) turn: RefCell<Option<RuntimeTurn>>,
}

/// A tokio runtime that runs until it would sleep.
pub(super) struct RuntimeTurn {
    /// Ends the turn.
    pub(super) waker: Waker,
    /// How often the runtime has polled for events without sleeping.
    pub(super) rounds: u32,
    pub(super) end: Option<TurnEnd>,
}

#[derive(Clone, Copy)]
pub(super) enum TurnEnd {
    /// The milliseconds until its next timer, if it has one.
    Idle(Option<u64>),
    /// Its tasks keep waking each other.
    Busy,
}

impl Context {
    pub(super) fn new(node: u16, host: Option<Arc<Host>>, seed: u64) -> &'static Self {
        Box::leak(Box::new(Self {
            node,
            host: RefCell::new(host),
            has_ended: Cell::default(),
            clock_ns: Cell::default(),
            ahead_ns: Cell::default(),
            entropy: Cell::new(seed),
            turns: Cell::new(!seed),
            driver: RefCell::default(),
            is_woken: Cell::new(true),
            turn: RefCell::default(),
        }))
    }

    /// Whether the process has ended, or is about to.
    pub(super) fn has_crashed(&self) -> bool {
        self.has_ended.get() || self.host.borrow().as_ref().is_some_and(|host| host.is_stopping())
    }

    pub(super) fn now_ns(&self) -> u64 {
        self.clock_ns.get() + self.ahead_ns.get()
    }

    /// Moves the clock forward to this time.
    pub(super) fn skip_to(&self, time_ns: u64) {
        self.ahead_ns.update(|ahead| ahead + time_ns.saturating_sub(self.now_ns()));
        self.wake_driver();
    }

    /// A random number for the application.
    pub(super) fn draw(&self) -> u64 {
        next_of(&self.entropy)
    }

    /// A random number for the scheduler.
    pub(super) fn draw_turn(&self) -> u64 {
        next_of(&self.turns)
    }

    pub(super) fn wake_runtime(&self) {
        self.is_woken.set(true);
        self.wake_driver();
    }

    pub(super) fn wake_driver(&self) {
        if let Some(driver) = self.driver.take() {
            driver.wake();
        }
    }

    pub(super) fn end(&self) {
        self.has_ended.set(true);
        drop((self.host.take(), self.driver.take()));
    }
}

/// The next number of a random stream (SplitMix64).
fn next_of(stream: &Cell<u64>) -> u64 {
    stream.update(|state| state.wrapping_add(0x9e37_79b9_7f4a_7c15));
    let state = stream.get();
    let mixed = (state ^ (state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ (mixed >> 31)
}
