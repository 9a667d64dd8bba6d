//! The pending timers, ordered by time, then by registration.
//!
//! This is a four-ary heap whose slots store their position, so a timer can be removed directly.
//! openraft creates and drops a timeout for nearly every wait. Such a timer is far in the future,
//! so it is added and removed near a leaf, in constant time. Memory use depends only on the number
//! of pending timers.

use std::mem;
use std::task::Waker;

use super::Time;
use super::context::Owner;

/// Children of each heap position. Four entries fit into about one cache line.
const ARITY: usize = 4;

/// The position of a timer that is not in the heap, because its node is paused.
const NOT_IN_HEAP: u32 = u32::MAX;

/// Identifies a timer. Has no effect once the timer has fired or was cancelled.
#[derive(Copy, Clone, PartialEq, Eq, Debug)]
#[doc(hidden)]
pub struct TimerId {
    index: u32,
    generation: u32,
}

/// What a timer does when it is due.
pub(super) enum Action {
    /// Wakes a sleeping task.
    Wake(Waker),
    /// Calls a function as the timer's owner.
    Call(Box<dyn FnOnce()>),
    /// The same, but chains of causes show it as a wait instead of a flush.
    EndWait(Box<dyn FnOnce()>),
}

/// The pending timers.
#[derive(Default)]
pub(super) struct Timers {
    /// A heap with the earliest timer first.
    heap: Vec<Entry>,
    slots: Vec<Slot>,
    /// For each slot, the position of its entry in the heap, or [`NOT_IN_HEAP`]. Separate from
    /// `slots`, because moving an entry changes nothing else.
    places: Vec<u32>,
    /// Slots without a timer. The last one freed is reused first.
    free: Vec<u32>,
    /// Number of timers registered so far. Orders timers that are due at the same time.
    pub(super) registered: u64,
}

/// A timer's sort key and slot.
#[derive(Copy, Clone)]
struct Entry {
    due: Time,
    serial: u64,
    slot: u32,
}

impl Entry {
    fn is_before(&self, other: &Entry) -> bool {
        (self.due, self.serial) < (other.due, other.serial)
    }
}

struct Slot {
    generation: u32,
    timer: Option<Timer>,
}

struct Timer {
    owner: Owner,
    due: Time,
    serial: u64,
    /// For a timer that follows its node's clock: the reading at which it is due.
    reading: Option<i64>,
    action: Action,
}

impl Timers {
    /// Registers a timer that fires at `due`. If `held` is true, it cannot fire before
    /// [`Timers::release`].
    pub(super) fn insert(
        &mut self,
        owner: Owner,
        due: Time,
        reading: Option<i64>,
        action: Action,
        held: bool,
    ) -> TimerId {
        let serial = self.registered;
        self.registered += 1;
        let index = self.free.pop().unwrap_or_else(|| {
            self.slots.push(Slot { generation: 0, timer: None });
            self.places.push(NOT_IN_HEAP);
            index_u32(self.slots.len() - 1)
        });
        let slot = &mut self.slots[index as usize];
        slot.timer = Some(Timer { owner, due, serial, reading, action });
        let id = TimerId { index, generation: slot.generation };
        if !held {
            self.push(Entry { due, serial, slot: index });
        }
        id
    }

    /// Removes a timer if it is still pending.
    pub(super) fn remove(&mut self, id: TimerId) -> Option<(Owner, Action)> {
        let slot = self.slots.get(id.index as usize)?;
        if slot.generation != id.generation {
            return None;
        }
        self.vacate(id.index)
    }

    /// Makes a pending timer wake `waker`, and returns the waker that this replaces, if any. Fails
    /// if the timer is no longer pending.
    pub(super) fn rearm(&mut self, id: TimerId, waker: &Waker) -> Result<Option<Waker>, ()> {
        let slot = self.slots.get_mut(id.index as usize).ok_or(())?;
        if slot.generation != id.generation {
            return Err(());
        }
        match &mut slot.timer {
            Some(Timer { action: Action::Wake(armed), .. }) if armed.will_wake(waker) => Ok(None),
            Some(Timer { action: Action::Wake(armed), .. }) => {
                Ok(Some(mem::replace(armed, waker.clone())))
            }
            _ => Err(()),
        }
    }

    /// When the earliest timer is due.
    pub(super) fn next_due(&self) -> Option<Time> {
        self.heap.first().map(|entry| entry.due)
    }

    /// The serial number of the earliest timer, and whether it wakes a task.
    pub(super) fn next(&self) -> Option<(u64, bool)> {
        let entry = self.heap.first()?;
        let timer = self.slots[entry.slot as usize].timer.as_ref()?;
        Some((entry.serial, !matches!(timer.action, Action::Call(_))))
    }

    /// Removes the earliest timer.
    pub(super) fn pop(&mut self) -> Option<(Owner, Action)> {
        let slot = self.heap.first()?.slot;
        self.vacate(slot)
    }

    /// Removes all timers whose owner is `selected`, ordered by slot.
    pub(super) fn remove_all(&mut self, selected: impl Fn(Owner) -> bool) -> Vec<(Owner, Action)> {
        let slots = self.slots_of(selected);
        slots.into_iter().filter_map(|slot| self.vacate(slot)).collect()
    }

    /// Keeps a node's timers from firing.
    pub(super) fn hold(&mut self, node: u16) {
        for slot in self.slots_of(|owner| owner.node == node) {
            self.take_from_heap(slot);
        }
    }

    /// Lets a node's timers fire again. Overdue ones fire at once, in order.
    pub(super) fn release(&mut self, node: u16) {
        for slot in self.slots_of(|owner| owner.node == node) {
            self.put_in_heap(slot);
        }
    }

    /// Updates the due times of all timers that follow the node's clock.
    pub(super) fn reschedule(&mut self, node: u16, when: impl Fn(i64) -> Time) {
        for slot in self.slots_of(|owner| owner.node == node) {
            let held = self.places[slot as usize] == NOT_IN_HEAP;
            self.take_from_heap(slot);
            if let Some(timer) = &mut self.slots[slot as usize].timer {
                timer.due = timer.reading.map_or(timer.due, &when);
            }
            if !held {
                self.put_in_heap(slot);
            }
        }
    }

    /// Number of pending timers of `owner`.
    pub(super) fn count(&self, owner: Owner) -> usize {
        let timers = self.slots.iter().filter_map(|slot| slot.timer.as_ref());
        timers.filter(|timer| timer.owner == owner).count()
    }

    /// The number of entries in the heap, and of allocated slots.
    #[cfg(test)]
    pub(super) fn capacity(&self) -> (usize, usize) {
        (self.heap.len(), self.slots.len())
    }

    fn slots_of(&self, wanted: impl Fn(Owner) -> bool) -> Vec<u32> {
        let owner_of = |slot: &Slot| slot.timer.as_ref().map(|timer| timer.owner);
        let slots = self.slots.iter().enumerate();
        slots
            .filter(|(_, slot)| owner_of(slot).is_some_and(&wanted))
            .map(|(index, _)| index_u32(index))
            .collect()
    }

    fn vacate(&mut self, index: u32) -> Option<(Owner, Action)> {
        self.take_from_heap(index);
        let slot = &mut self.slots[index as usize];
        let timer = slot.timer.take()?;
        slot.generation = slot.generation.wrapping_add(1);
        self.free.push(index);
        Some((timer.owner, timer.action))
    }

    fn put_in_heap(&mut self, index: u32) {
        let place = self.places[index as usize];
        if let (NOT_IN_HEAP, Some(timer)) = (place, &self.slots[index as usize].timer) {
            self.push(Entry { due: timer.due, serial: timer.serial, slot: index });
        }
    }

    fn take_from_heap(&mut self, index: u32) {
        let place = self.places[index as usize];
        if place == NOT_IN_HEAP {
            return;
        }
        self.places[index as usize] = NOT_IN_HEAP;
        let last = self.heap.pop().expect("a timer with a position is in the heap");
        let place = place as usize;
        if place < self.heap.len() {
            // The last entry fills the gap. It may belong further up or down.
            if place > 0 && last.is_before(&self.heap[(place - 1) / ARITY]) {
                self.sift_up(place, last);
            } else {
                self.sift_down(place, last);
            }
        }
    }

    fn push(&mut self, entry: Entry) {
        self.heap.push(entry);
        self.sift_up(self.heap.len() - 1, entry);
    }

    /// Puts `entry` at `place` or at one of its ancestors.
    fn sift_up(&mut self, mut place: usize, entry: Entry) {
        while place > 0 {
            let parent = (place - 1) / ARITY;
            let above = self.heap[parent];
            if !entry.is_before(&above) {
                break;
            }
            self.place_entry(place, above);
            place = parent;
        }
        self.place_entry(place, entry);
    }

    /// Puts `entry` at `place` or at one of its descendants.
    fn sift_down(&mut self, mut place: usize, entry: Entry) {
        loop {
            let first = (place * ARITY + 1).min(self.heap.len());
            let children = &self.heap[first..self.heap.len().min(first + ARITY)];
            let mut earliest = (0, entry);
            for (nth, child) in children.iter().enumerate() {
                if child.is_before(&earliest.1) {
                    earliest = (first + nth, *child);
                }
            }
            self.place_entry(place, earliest.1);
            // 0 stands for `entry` itself, since the root is never a child.
            if earliest.0 == 0 {
                return;
            }
            place = earliest.0;
        }
    }

    fn place_entry(&mut self, place: usize, entry: Entry) {
        self.heap[place] = entry;
        self.places[entry.slot as usize] = index_u32(place);
    }
}

/// Converts an index, which stays far below 2^32.
fn index_u32(index: usize) -> u32 {
    u32::try_from(index).expect("memory runs out long before there are 2^32 timers")
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::super::rng::Rng;
    use super::*;

    const OWNER: Owner = Owner { node: 1, scope: 0 };

    fn insert(timers: &mut Timers, owner: Owner, due: u64, reading: Option<i64>) -> TimerId {
        let action = Action::Call(Box::new(|| ()));
        timers.insert(owner, Time::from_nanos(due), reading, action, false)
    }

    /// A sorted map is the model for random insertions, removals and pops.
    #[test]
    fn the_heap_agrees_with_a_sorted_map() {
        for seed in 0..50 {
            let (mut rng, mut timers) = (Rng::new(seed, "test", &[]), Timers::default());
            let mut model = BTreeMap::new();
            for serial in 0..2_000 {
                let due = rng.below(100);
                model.insert((due, serial), insert(&mut timers, OWNER, due, None));
                if rng.chance(2, 5) {
                    let keys: Vec<_> = model.keys().copied().collect();
                    let id = model
                        .remove(&keys[rng.index(keys.len())])
                        .expect("the key is from the model");
                    assert!(timers.remove(id).is_some());
                    assert!(timers.remove(id).is_none());
                }
                while rng.chance(2, 5) {
                    let expected = model.pop_first().map(|((due, _), _)| Time::from_nanos(due));
                    assert_eq!(timers.next_due(), expected);
                    assert_eq!(timers.pop().is_some(), expected.is_some());
                }
            }
            while let Some(((due, _), _)) = model.pop_first() {
                assert_eq!(timers.next_due(), Some(Time::from_nanos(due)));
                timers.pop();
            }
            assert_eq!(timers.next_due(), None);
        }
    }

    #[test]
    fn setting_a_clock_moves_only_the_timers_that_follow_it() {
        let mut timers = Timers::default();
        insert(&mut timers, OWNER, 50, None);
        insert(&mut timers, Owner { node: 2, scope: 0 }, 40, Some(40));
        let by_clock = (0..30).map(|n| insert(&mut timers, OWNER, 100 + n, Some(n.cast_signed())));
        let by_clock: Vec<_> = by_clock.collect();
        timers.reschedule(OWNER.node, |reading| Time::from_nanos(30 - reading.cast_unsigned()));

        assert_eq!(timers.next_due(), Some(Time::from_nanos(1)));
        timers.hold(OWNER.node);
        assert_eq!(timers.next_due(), Some(Time::from_nanos(40)));
        timers.release(OWNER.node);
        for id in by_clock.into_iter().rev() {
            assert!(timers.remove(id).is_some());
        }
        timers.pop();
        assert_eq!(timers.next_due(), Some(Time::from_nanos(50)));
    }
}
