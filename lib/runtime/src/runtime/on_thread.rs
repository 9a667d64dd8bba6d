//! Values that stay on their thread, although OpenRaft may send them to others.
//!
//! Without its feature `single-threaded`, OpenRaft requires that channels, timers and futures can
//! be sent to another thread. Those of this runtime have no locks. In an [`OnThread`] they can be
//! sent, and panic when another thread uses or drops them.
//!
//! The runtime must work without that feature, because cargo would turn it on in the whole application under test.

use std::fmt;
use std::future::Future;
use std::ops::{Deref, DerefMut};
use std::pin::Pin;
use std::task::{Context, Poll};

#[cfg(feature = "single-threaded")]
type Inner<T> = T;
#[cfg(not(feature = "single-threaded"))]
type Inner<T> = fragile::Fragile<T>;

/// A value that only the thread that created it may use.
#[doc(hidden)]
pub struct OnThread<T>(Inner<T>);

/// A future that only the thread that created it may poll. See [`on_thread`].
#[cfg(feature = "single-threaded")]
#[doc(hidden)]
pub type FutureOnThread<F> = F;
/// A future that only the thread that created it may poll. See [`on_thread`].
#[cfg(not(feature = "single-threaded"))]
#[doc(hidden)]
pub type FutureOnThread<F> = OnThread<Pin<Box<F>>>;

/// Binds `future` to the current thread. If it is [`Unpin`], [`OnThread::new`] does so without an allocation.
#[doc(hidden)]
pub fn on_thread<F: Future>(future: F) -> FutureOnThread<F> {
    #[cfg(not(feature = "single-threaded"))]
    let future = OnThread::new(Box::pin(future));
    future
}

#[cfg(feature = "single-threaded")]
impl<T> OnThread<T> {
    /// Binds `value` to the current thread.
    pub fn new(value: T) -> Self {
        Self(value)
    }

    fn get(&self) -> &T {
        &self.0
    }

    fn get_mut(&mut self) -> &mut T {
        &mut self.0
    }
}

#[cfg(not(feature = "single-threaded"))]
impl<T> OnThread<T> {
    /// Binds `value` to the current thread.
    pub fn new(value: T) -> Self {
        Self(Inner::new(value))
    }

    fn get(&self) -> &T {
        self.0.try_get().unwrap_or_else(|_| other_thread())
    }

    fn get_mut(&mut self) -> &mut T {
        self.0.try_get_mut().unwrap_or_else(|_| other_thread())
    }
}

#[cfg(not(feature = "single-threaded"))]
#[cold]
fn other_thread() -> ! {
    panic!(
        "another thread used a part of the simulation, which runs on one thread: do not call Raft or \
         await its futures in std::thread::spawn, tokio::spawn or spawn_blocking"
    )
}

impl<T> Deref for OnThread<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.get()
    }
}

impl<T> DerefMut for OnThread<T> {
    fn deref_mut(&mut self) -> &mut T {
        self.get_mut()
    }
}

impl<T: Clone> Clone for OnThread<T> {
    fn clone(&self) -> Self {
        Self::new(T::clone(self))
    }
}

impl<F: Future + Unpin> Future for OnThread<F> {
    type Output = F::Output;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<F::Output> {
        Pin::new(&mut **self).poll(cx)
    }
}

impl<T> fmt::Debug for OnThread<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(std::any::type_name::<T>())
    }
}

#[cfg(all(test, not(feature = "single-threaded")))]
mod tests {
    use std::rc::Rc;

    use super::*;

    #[test]
    fn another_thread_cannot_use_the_value() {
        let value = OnThread::new(Rc::new(7));
        assert_eq!(**value, 7);
        let panicked = std::thread::scope(|scope| scope.spawn(|| **value).join());
        let panicked = panicked.expect_err("it is not its thread");
        let text = panicked.downcast_ref::<&str>().expect("the message is a text");
        assert!(text.contains("another thread used a part of the simulation"), "{text}");
    }
}
