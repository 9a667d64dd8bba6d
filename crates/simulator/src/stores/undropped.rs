//! Stores that a crash does not drop.
//!
//! A killed process runs no destructors. So a crash keeps a node's stores in memory until the run ends, when their
//! destructors can do no harm. Stores with files are an exception: their destructors run, because they unlock the
//! files, and what they write is rolled back (`system::files`).

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::mem::ManuallyDrop;
use std::ops::{Deref, DerefMut};
use std::rc::Rc;

use crate::system::InRun;

/// The stores of one node that crashes have left in memory.
#[derive(Default)]
pub(crate) struct Crashed {
    /// Whether the node is crashing right now.
    pub(crate) is_crashing: Cell<bool>,
    stores: RefCell<Vec<Box<dyn Any>>>,
}

impl Crashed {
    /// Drops the stores. Returns whether there were any.
    pub(crate) fn drop_stores(&self) -> bool {
        let stores = self.stores.take();
        !stores.is_empty()
    }
}

/// A store, or a part of one.
pub(crate) struct Undropped<T: 'static> {
    value: ManuallyDrop<T>,
    crashed: InRun<Rc<Crashed>>,
}

impl<T> Undropped<T> {
    pub(crate) fn new(value: T, crashed: &Rc<Crashed>) -> Self {
        Self { value: ManuallyDrop::new(value), crashed: InRun::new(Rc::clone(crashed)) }
    }
}

impl<T> Deref for Undropped<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl<T> DerefMut for Undropped<T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.value
    }
}

impl<T> Drop for Undropped<T> {
    fn drop(&mut self) {
        // SAFETY: nothing uses the value after this.
        let value = unsafe { ManuallyDrop::take(&mut self.value) };
        if self.crashed.is_crashing.get() {
            self.crashed.stores.borrow_mut().push(Box::new(value));
        }
    }
}
