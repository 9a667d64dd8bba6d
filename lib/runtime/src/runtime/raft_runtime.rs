//! Implements openraft's `AsyncRuntime`. Each function uses the current [`Runtime`].

use std::fmt;
use std::future::Future;
use std::io;
use std::ops::{Add, AddAssign, Deref, DerefMut, Sub, SubAssign};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;

use futures::TryFutureExt;
use futures::channel::oneshot::{self, Canceled};
use openraft::rt::{
    AsyncRuntime, Instant, Mpsc, MpscReceiver, MpscSender, MpscWeakSender, Mutex, Oneshot,
    OneshotSender, RecvError, Select2, Select3, Select4, SendError, TryRecvError, Watch,
    WatchReceiver, WatchSender,
};
use openraft::{OptionalSend, OptionalSync};

use super::channel::{Closed, mpsc, mutex, watch};
use super::nanos;
use super::on_thread::{FutureOnThread, OnThread, on_thread};
use super::select::{FirstOf2, FirstOf3, FirstOf4, SendOutput};
use super::{Owner, Rng, Runtime, Sleep, Time, WakeOrder, context};

/// The runtime in OpenRaft's type configuration.
///
/// A value of this type is a separate runtime with virtual time. Only OpenRaft's test suites create one.
pub struct RaftRuntime(Runtime);

impl RaftRuntime {
    /// Wraps a runtime, and shuts it down when it is dropped.
    pub(super) fn of(runtime: Runtime) -> RaftRuntime {
        RaftRuntime(runtime)
    }
}

impl fmt::Debug for RaftRuntime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RaftRuntime").finish_non_exhaustive()
    }
}

impl Drop for RaftRuntime {
    fn drop(&mut self) {
        self.0.shutdown();
    }
}

impl AsyncRuntime for RaftRuntime {
    type JoinError = JoinError;
    type JoinHandle<T: OptionalSend + 'static> = JoinHandle<T>;
    type Sleep = OnThread<Sleep>;
    type Instant = LocalInstant;
    type TimeoutError = Elapsed;
    type Timeout<R, T: Future<Output = R> + OptionalSend> = FutureOnThread<Timeout<T>>;
    type ThreadLocalRng = Rng;
    type Mpsc = RuntimeChannels;
    type Watch = RuntimeChannels;
    type Oneshot = RuntimeChannels;
    type Mutex<T: OptionalSend + 'static> = RaftMutex<T>;

    fn spawn<T>(future: T) -> JoinHandle<T::Output>
    where
        T: Future + OptionalSend + 'static,
        T::Output: OptionalSend + 'static,
    {
        let (done, joined) = oneshot::channel();
        let task = Box::pin(SendOutput { future, to: Some(done) });
        Runtime::current().spawn_named(context::owner(), std::any::type_name::<T>(), task);
        JoinHandle(OnThread::new(joined))
    }

    fn sleep(duration: Duration) -> OnThread<Sleep> {
        OnThread::new(Runtime::current().sleep(duration))
    }

    fn sleep_until(deadline: LocalInstant) -> OnThread<Sleep> {
        OnThread::new(sleep_until(deadline))
    }

    fn timeout<R, F: Future<Output = R> + OptionalSend>(
        duration: Duration,
        future: F,
    ) -> FutureOnThread<Timeout<F>> {
        on_thread(Timeout { future, sleep: Runtime::current().sleep(duration) })
    }

    fn timeout_at<R, F: Future<Output = R> + OptionalSend>(
        deadline: LocalInstant,
        future: F,
    ) -> FutureOnThread<Timeout<F>> {
        on_thread(Timeout { future, sleep: sleep_until(deadline) })
    }

    fn select2<A: Future + OptionalSend, B: Future + OptionalSend>(
        a: A,
        b: B,
    ) -> impl Future<Output = Select2<A::Output, B::Output>> + OptionalSend {
        FirstOf2 { a, b }
    }

    fn select3<A: Future + OptionalSend, B: Future + OptionalSend, C: Future + OptionalSend>(
        a: A,
        b: B,
        c: C,
    ) -> impl Future<Output = Select3<A::Output, B::Output, C::Output>> + OptionalSend {
        FirstOf3 { a, b, c }
    }

    fn select4<A, B, C, D>(
        a: A,
        b: B,
        c: C,
        d: D,
    ) -> impl Future<Output = Select4<A::Output, B::Output, C::Output, D::Output>> + OptionalSend
    where
        A: Future + OptionalSend,
        B: Future + OptionalSend,
        C: Future + OptionalSend,
        D: Future + OptionalSend,
    {
        FirstOf4 { a, b, c, d }
    }

    /// Always false: a panic in a task is a bug and ends the run.
    fn is_panic(_: &JoinError) -> bool {
        false
    }

    fn thread_rng() -> Rng {
        Runtime::current().election_rng()
    }

    fn new(_threads: usize) -> RaftRuntime {
        RaftRuntime::of(Runtime::new(0, WakeOrder::Fifo))
    }

    fn block_on<F: Future<Output = T>, T>(&mut self, future: F) -> T {
        let runtime = &self.0;
        let woken = Arc::new(Woken(AtomicBool::new(true)));
        let waker = Waker::from(woken.clone());
        let mut future = pin!(future);
        loop {
            if woken.0.swap(false, Ordering::AcqRel) {
                let mut cx = Context::from_waker(&waker);
                let poll = runtime.enter(Owner::WORLD, || future.as_mut().poll(&mut cx));
                if let Poll::Ready(output) = poll {
                    return output;
                }
            }
            runtime.run_ready();
            let idle = !woken.0.load(Ordering::Acquire);
            if idle && runtime.fire_next(Time::MAX).is_none() {
                panic!("deadlock: the future waits, and no task and no timer can wake it");
            }
        }
    }

    /// Runs `f` at once, because there is no other thread.
    fn spawn_blocking<F, T>(f: F) -> impl Future<Output = Result<T, io::Error>> + Send
    where
        F: FnOnce() -> T + Send + 'static,
        T: Send + 'static,
    {
        std::future::ready(Ok(f()))
    }
}

// This import fails with a release of 0.10, and the compiler then prints its comment.
#[cfg(not(feature = "openraft-0.10"))]
#[allow(unused_imports)]
use openraft::raft::AppendEntriesResponse::Success as _; // With OpenRaft 0.10.2, turn on the feature "openraft-0.10" of openraft-simulator.

fn sleep_until(deadline: LocalInstant) -> Sleep {
    Sleep::new(Runtime::current(), context::owner(), deadline.0)
}

/// Whether the future in `block_on` was woken.
struct Woken(AtomicBool);

impl Wake for Woken {
    fn wake(self: Arc<Self>) {
        self.0.store(true, Ordering::Release);
    }
}

/// A reading of a node's clock, in nanoseconds. Negative before the start of the run.
#[derive(Copy, Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[doc(hidden)]
pub struct LocalInstant(i64);

impl LocalInstant {
    /// Wraps a clock reading.
    pub(super) fn of(reading: i64) -> Self {
        Self(reading)
    }
}

impl Instant for LocalInstant {
    /// The reading of the current node's clock.
    fn now() -> LocalInstant {
        let reading = context::with(|runtime, owner| runtime.reading(owner.node));
        LocalInstant(reading.expect("there is no current runtime, and so no clock"))
    }

    #[cfg(feature = "openraft-0.10")]
    fn checked_add(&self, duration: Duration) -> Option<Self> {
        self.0.checked_add_unsigned(duration.as_nanos().try_into().ok()?).map(Self)
    }

    #[cfg(feature = "openraft-0.10")]
    fn checked_sub(&self, duration: Duration) -> Option<Self> {
        self.0.checked_sub_unsigned(duration.as_nanos().try_into().ok()?).map(Self)
    }
}

impl Add<Duration> for LocalInstant {
    type Output = LocalInstant;

    fn add(self, duration: Duration) -> LocalInstant {
        LocalInstant(self.0.saturating_add_unsigned(nanos(duration)))
    }
}

impl Sub<Duration> for LocalInstant {
    type Output = LocalInstant;

    fn sub(self, duration: Duration) -> LocalInstant {
        LocalInstant(self.0.saturating_sub_unsigned(nanos(duration)))
    }
}

/// Saturates at zero, as in `std`.
impl Sub<LocalInstant> for LocalInstant {
    type Output = Duration;

    fn sub(self, earlier: LocalInstant) -> Duration {
        let nanos = if self > earlier { self.0.abs_diff(earlier.0) } else { 0 };
        Duration::from_nanos(nanos)
    }
}

impl AddAssign<Duration> for LocalInstant {
    fn add_assign(&mut self, duration: Duration) {
        *self = *self + duration;
    }
}

impl SubAssign<Duration> for LocalInstant {
    fn sub_assign(&mut self, duration: Duration) {
        *self = *self - duration;
    }
}

/// Completes with a task's output. Dropping it detaches the task.
#[derive(Debug)]
pub struct JoinHandle<T>(OnThread<oneshot::Receiver<T>>);

impl<T> Future for JoinHandle<T> {
    type Output = Result<T, JoinError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        Pin::new(&mut self.0).poll(cx).map_err(|Canceled| JoinError)
    }
}

/// The task was killed before it completed.
#[derive(Copy, Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("the task was killed before it was done")]
pub struct JoinError;

/// The deadline passed before the future completed.
#[derive(Copy, Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("the deadline has passed")]
pub struct Elapsed;

pin_project_lite::pin_project! {
    /// A future with a deadline. If it is ready exactly at the deadline, it is in time.
    pub struct Timeout<F> {
        #[pin]
        future: F,
        sleep: Sleep,
    }
}

impl<F: Future> Future for Timeout<F> {
    type Output = Result<F::Output, Elapsed>;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let this = self.project();
        if let Poll::Ready(output) = this.future.poll(cx) {
            return Poll::Ready(Ok(output));
        }
        Pin::new(this.sleep).poll(cx).map(|()| Err(Elapsed))
    }
}

/// Connects openraft's channel traits to [`super::channel`].
#[derive(Debug)]
pub struct RuntimeChannels;

/// Sends one value, from any thread. A log store can flush in another thread and report the end of the flush with it.
#[derive(Debug)]
pub struct ThreadSafeSender<T>(oneshot::Sender<T>);

impl Oneshot for RuntimeChannels {
    type Sender<T: OptionalSend> = ThreadSafeSender<T>;
    type Receiver<T: OptionalSend> = oneshot::Receiver<T>;
    type ReceiverError = Canceled;

    fn channel<T: OptionalSend>() -> (Self::Sender<T>, Self::Receiver<T>) {
        let (sender, receiver) = oneshot::channel();
        (ThreadSafeSender(sender), receiver)
    }
}

impl<T: OptionalSend> OneshotSender<T> for ThreadSafeSender<T> {
    fn send(self, value: T) -> Result<(), T> {
        self.0.send(value)
    }
}

impl Mpsc for RuntimeChannels {
    type Sender<T: OptionalSend> = OnThread<mpsc::Sender<T>>;
    type Receiver<T: OptionalSend> = OnThread<mpsc::Receiver<T>>;
    type WeakSender<T: OptionalSend> = OnThread<mpsc::WeakSender<T>>;

    fn channel<T: OptionalSend>(buffer: usize) -> (Self::Sender<T>, Self::Receiver<T>) {
        let (sender, receiver) = mpsc::channel(buffer);
        (OnThread::new(sender), OnThread::new(receiver))
    }

    #[cfg(feature = "openraft-0.10")]
    fn buffer_size_range() -> std::ops::RangeInclusive<usize> {
        1..=usize::MAX
    }
}

impl<T: OptionalSend> MpscSender<RuntimeChannels, T> for OnThread<mpsc::Sender<T>> {
    fn send(&self, message: T) -> impl Future<Output = Result<(), SendError<T>>> + OptionalSend {
        OnThread::new(mpsc::Sender::send(self, message).map_err(SendError))
    }

    fn downgrade(&self) -> OnThread<mpsc::WeakSender<T>> {
        OnThread::new(mpsc::Sender::downgrade(self))
    }
}

impl<T: OptionalSend> MpscWeakSender<RuntimeChannels, T> for OnThread<mpsc::WeakSender<T>> {
    fn upgrade(&self) -> Option<OnThread<mpsc::Sender<T>>> {
        mpsc::WeakSender::upgrade(self).map(OnThread::new)
    }
}

impl<T: OptionalSend> MpscReceiver<T> for OnThread<mpsc::Receiver<T>> {
    fn recv(&mut self) -> impl Future<Output = Option<T>> + OptionalSend {
        OnThread::new(mpsc::Receiver::recv(self))
    }

    fn try_recv(&mut self) -> Result<T, TryRecvError> {
        mpsc::Receiver::try_recv(self).map_err(|error| match error {
            mpsc::TryRecvError::Empty => TryRecvError::Empty,
            mpsc::TryRecvError::Closed => TryRecvError::Disconnected,
        })
    }
}

impl Watch for RuntimeChannels {
    type Sender<T: OptionalSend + OptionalSync> = OnThread<watch::Sender<T>>;
    type Receiver<T: OptionalSend + OptionalSync> = OnThread<watch::Receiver<T>>;
    type Ref<'a, T: OptionalSend + 'a> = std::cell::Ref<'a, T>;

    fn channel<T: OptionalSend + OptionalSync>(initial: T) -> (Self::Sender<T>, Self::Receiver<T>) {
        let (sender, receiver) = watch::channel(initial);
        (OnThread::new(sender), OnThread::new(receiver))
    }
}

impl<T: OptionalSend + OptionalSync> WatchSender<RuntimeChannels, T>
    for OnThread<watch::Sender<T>>
{
    fn send(&self, value: T) -> Result<(), openraft::rt::watch::SendError<T>> {
        watch::Sender::send(self, value).map_err(openraft::rt::watch::SendError)
    }

    fn send_if_modified<F: FnOnce(&mut T) -> bool>(&self, modify: F) -> bool {
        watch::Sender::send_if_modified(self, modify)
    }

    fn borrow_watched(&self) -> std::cell::Ref<'_, T> {
        watch::Sender::borrow(self)
    }

    fn subscribe(&self) -> OnThread<watch::Receiver<T>> {
        OnThread::new(watch::Sender::subscribe(self))
    }
}

impl<T: OptionalSend + OptionalSync> WatchReceiver<RuntimeChannels, T>
    for OnThread<watch::Receiver<T>>
{
    fn changed(&mut self) -> impl Future<Output = Result<(), RecvError>> {
        OnThread::new(watch::Receiver::changed(self).map_err(|Closed| RecvError(())))
    }

    fn borrow_watched(&self) -> std::cell::Ref<'_, T> {
        watch::Receiver::borrow(self)
    }

    fn borrow_and_update(&mut self) -> std::cell::Ref<'_, T> {
        watch::Receiver::borrow_and_update(self)
    }
}

/// OpenRaft's mutex.
#[derive(Debug)]
pub struct RaftMutex<T>(OnThread<mutex::Mutex<T>>);

/// Access to the value of a [`RaftMutex`].
pub struct RaftMutexGuard<'a, T>(OnThread<mutex::Guard<'a, T>>);

impl<T: OptionalSend + 'static> Mutex<T> for RaftMutex<T> {
    type Guard<'a> = RaftMutexGuard<'a, T>;

    fn new(value: T) -> RaftMutex<T> {
        RaftMutex(OnThread::new(mutex::Mutex::new(value)))
    }

    fn lock(&self) -> impl Future<Output = RaftMutexGuard<'_, T>> + OptionalSend {
        on_thread(async { RaftMutexGuard(OnThread::new(self.0.lock().await)) })
    }
}

impl<T> Deref for RaftMutexGuard<'_, T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

impl<T> DerefMut for RaftMutexGuard<'_, T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.0
    }
}
