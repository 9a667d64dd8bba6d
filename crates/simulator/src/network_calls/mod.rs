//! OpenRaft's calls of a network layer that uses sockets. The page shows them as messages, and a report names the call
//! that keeps a cluster from recovering.

mod failures;
mod messages;
mod rates;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Display};
use std::rc::Rc;
use std::time::Duration;

use futures::channel::oneshot;
use shardscope_runtime::runtime::{Owner, Runtime, Time};
use shardscope_runtime::trace::Trace;
use shardscope_runtime::traffic::MessageKind;
use shardscope_runtime::wire::MessageView;

use crate::message::Content;
use crate::rule::{Call, DefectId, Rule};
use failures::{Failures, Waste};
use messages::Messages;
use rates::Rates;

/// How long a call can run, or fail without one success, before a report names it.
const PATIENCE: Duration = Duration::from_secs(10);
/// How many calls a report names.
const NAMED_MAX: usize = 3;
const OFFLINE: &str = ". Its client no longer uses the network: either it does not reconnect, or it is a global variable that \
    has outlived a crash. The second is a limit of the simulator, so create the client in the node's start";

/// The calls of one run.
pub(crate) struct NetworkCalls {
    runtime: Runtime,
    messages: Messages,
    /// Oldest first.
    open: RefCell<BTreeMap<u64, Open>>,
    begun: Cell<u64>,
    /// What has happened since the last success.
    failures: RefCell<BTreeMap<Channel, Failures>>,
    /// The channels whose failures have changed since they were last judged.
    changed: RefCell<BTreeSet<Channel>>,
    /// When each node last tried to connect or to send to another one.
    last_attempts: RefCell<BTreeMap<(u16, u16), Time>>,
    /// The bytes of all appends that each node has acknowledged. For node 0, the size of the test's requests, if known.
    written: RefCell<BTreeMap<u16, u64>>,
    /// The most bytes that a node has sent to another during a call that succeeded.
    pub(crate) largest_bytes: Cell<u64>,
    pub(crate) rates: RefCell<Rates>,
}

/// The calls of one kind from one node to another.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Channel {
    pub(crate) from: u16,
    pub(crate) to: u16,
    pub(crate) kind: MessageKind,
    pub(crate) method: &'static str,
}

struct Open {
    channel: Channel,
    began: Time,
    bytes: u64,
    /// Whether a connection between its nodes was reset meanwhile.
    has_met_reset: bool,
    /// The message of its request, while that is in flight.
    request: Option<u64>,
}

/// A call in progress. If it is dropped, OpenRaft has stopped waiting for it.
pub(crate) struct OpenCall {
    calls: Rc<NetworkCalls>,
    id: u64,
}

impl NetworkCalls {
    pub(crate) fn new(runtime: Runtime, trace: Trace) -> Rc<Self> {
        let messages = Messages::new(runtime.clone(), trace);
        let (open, begun, failures, changed, written, largest_bytes, rates) = Default::default();
        Rc::new(Self {
            runtime,
            messages,
            open,
            begun,
            failures,
            changed,
            last_attempts: RefCell::default(),
            written,
            largest_bytes,
            rates,
        })
    }

    /// A call without content only opens a stream, and is no message.
    pub(crate) fn begin(self: &Rc<Self>, channel: Channel, content: Option<Content>) -> OpenCall {
        let id = self.begun.replace(self.begun.get() + 1);
        let request = content.map(|content| self.messages.send(channel, content, false));
        let open =
            Open { channel, began: self.runtime.now(), bytes: 0, has_met_reset: false, request };
        self.open.borrow_mut().insert(id, open);
        OpenCall { calls: Rc::clone(self), id }
    }

    /// The test has made a request of this size.
    pub(crate) fn add_request(&self, bytes: u64) {
        *self.written.borrow_mut().entry(0).or_default() += bytes;
    }

    /// About how much data the cluster has at most.
    fn data_bytes(&self) -> u64 {
        self.written.borrow().values().copied().max().unwrap_or_default()
    }

    /// A socket does not say which call its bytes belong to, so they count for all calls to that node.
    pub(crate) fn on_sent(&self, from: u16, to: u16, bytes: u64) {
        self.on_attempt(from, to);
        let mut transfers = BTreeSet::new();
        for call in self.open.borrow_mut().values_mut().filter(|call| call.is_between(from, to)) {
            call.bytes += bytes;
            if matches!(call.channel.kind, MessageKind::Append | MessageKind::Snapshot) {
                transfers.insert(call.channel);
            }
        }
        for channel in transfers {
            self.update_failures(channel, |failures| failures.waste.bytes += bytes);
        }
    }

    /// A node has used the network to reach another one.
    pub(crate) fn on_attempt(&self, from: u16, to: u16) {
        self.last_attempts.borrow_mut().insert((from, to), self.runtime.now());
    }

    /// A hint, if failing calls have not used the network for this long, although they once did.
    fn offline_hint(&self, channel: Channel, duration: Duration) -> &'static str {
        let last = self.last_attempts.borrow().get(&(channel.from, channel.to)).copied();
        if last.is_some_and(|last| self.runtime.now().since(last) > duration) {
            OFFLINE
        } else {
            ""
        }
    }

    /// A request counts as delivered with the first bytes that were sent after its call began.
    pub(crate) fn on_delivered(&self, from: u16, to: u16, sent: Time) {
        let mut open = self.open.borrow_mut();
        let calls =
            open.values_mut().filter(|call| call.is_between(from, to) && call.began <= sent);
        calls.filter_map(|call| call.request.take()).for_each(|id| self.messages.deliver(id));
    }

    fn update_failures(&self, channel: Channel, update: impl FnOnce(&mut Failures)) {
        let mut all = self.failures.borrow_mut();
        let failures = all.entry(channel).or_insert_with(|| Failures::new(self.runtime.now()));
        update(failures);
        self.changed.borrow_mut().insert(channel);
    }

    /// A reset explains why the open calls between these nodes fail, and why they send their bytes again.
    pub(crate) fn on_reset(&self, one: u16, other: u16) {
        for call in self.open.borrow_mut().values_mut() {
            if call.is_between(one, other) || call.is_between(other, one) {
                call.has_met_reset = true;
                self.failures
                    .borrow_mut()
                    .entry(call.channel)
                    .and_modify(|own| own.waste.bytes = 0);
            }
        }
    }

    /// Finds calls whose retries would make the run very slow. It must be called after each step. `has_fault` says
    /// whether a fault affects two nodes.
    pub(crate) fn futile(
        &self,
        has_fault: impl Fn(u16, u16) -> bool,
    ) -> Option<(DefectId, String)> {
        let mut all = self.failures.borrow_mut();
        self.changed.take().into_iter().find_map(|channel| {
            let failures = all.get_mut(&channel)?;
            if has_fault(channel.from, channel.to) {
                failures.waste = Waste::default();
            }
            let text = failures.describe_if_futile(self.runtime.now(), self.data_bytes())?;
            let hint = failures.is_spinning().then(|| self.offline_hint(channel, Duration::ZERO));
            let hint = hint.unwrap_or_default();
            Some((Rule::CallFails.at(channel.method), format!("{channel} {text}{hint}")))
        })
    }

    /// Names the calls that hang or keep failing, the most telling one first.
    pub(crate) fn stuck(&self) -> Option<(DefectId, String)> {
        let (now, open, failures) =
            (self.runtime.now(), self.open.borrow(), self.failures.borrow());
        let hanging = open.values().filter(|call| now.since(call.began) > PATIENCE).map(|call| {
            (call.channel, Rule::CallHangs, format!("has not returned since {}", call.began))
        });
        let failing = failures.iter().filter_map(|(channel, failures)| {
            Some((*channel, Rule::CallFails, failures.describe_if_lasting(now, PATIENCE)?))
        });
        let mut all: Vec<_> = hanging.chain(failing).collect();
        all.sort_by_key(|(channel, ..)| {
            let order = [MessageKind::Snapshot, MessageKind::Append, MessageKind::Heartbeat];
            order.iter().position(|kind| *kind == channel.kind).unwrap_or(order.len())
        });
        let mut named = BTreeSet::new();
        all.retain(|(channel, ..)| named.insert((channel.from, channel.to)));
        let (first, rule, _) = all.first()?;
        let texts =
            all.iter().take(NAMED_MAX).map(|(channel, _, text)| format!("{channel} {text}"));
        let hint = if *rule == Rule::CallFails { self.offline_hint(*first, PATIENCE) } else { "" };
        Some((rule.at(first.method), texts.collect::<Vec<_>>().join(". ") + hint))
    }

    /// The latency of a healthy link.
    pub(crate) fn latency(&self, from: u16, to: u16) -> Duration {
        self.messages.latency(from, to)
    }

    pub(crate) fn message_views(&self) -> Vec<MessageView> {
        self.messages.views()
    }
}

impl Open {
    fn is_between(&self, from: u16, to: u16) -> bool {
        (self.channel.from, self.channel.to) == (from, to)
    }
}

impl OpenCall {
    /// Ends the call. After a success, the result completes when the reply has arrived on the page.
    pub(crate) fn end(&self, error: Option<&impl Display>) -> Option<oneshot::Receiver<()>> {
        match error {
            Some(error) => {
                self.end_without_reply(Some(error));
                None
            }
            None => self.close().map(|open| self.reply(&open)),
        }
    }

    /// Only now is it known that there is a reply, so its flight adds to the latency of the call.
    fn reply(&self, &Open { channel, bytes, request, .. }: &Open) -> oneshot::Receiver<()> {
        let (calls, (sender, receiver)) = (Rc::clone(&self.calls), oneshot::channel());
        request.inspect(|id| calls.messages.deliver(*id));
        calls.failures.borrow_mut().remove(&channel);
        calls.rates.borrow_mut().count(channel.from, channel.to, true);
        if channel.kind == MessageKind::Append {
            *calls.written.borrow_mut().entry(channel.to).or_default() += bytes;
        }
        calls.largest_bytes.update(|largest| largest.max(bytes));
        let back = Channel { from: channel.to, to: channel.from, ..channel };
        let reply = calls.messages.send(back, Content::Other(channel.kind), true);
        let due = calls.runtime.now() + calls.latency(back.from, back.to);
        self.calls.runtime.at(due, Owner::WORLD, move || match sender.send(()) {
            Ok(()) => calls.messages.deliver(reply),
            Err(()) => calls.messages.drop(reply),
        });
        receiver
    }

    /// The stream is open. That does not show that it works.
    #[cfg(feature = "alpha-25")]
    pub(crate) fn dismiss(&self) {
        self.close();
    }

    fn close(&self) -> Option<Open> {
        self.calls.open.borrow_mut().remove(&self.id)
    }

    fn end_without_reply(&self, error: Option<&dyn Display>) {
        let (calls, Some(open)) = (&self.calls, self.close()) else { return };
        open.request.inspect(|id| calls.messages.drop(*id));
        let (now, bytes) = (calls.runtime.now(), if open.has_met_reset { 0 } else { open.bytes });
        calls.rates.borrow_mut().count(open.channel.from, open.channel.to, false);
        let has_arrived = open.request.is_none();
        calls
            .update_failures(open.channel, |failures| failures.add(now, error, bytes, has_arrived));
    }
}

impl Drop for OpenCall {
    fn drop(&mut self) {
        self.end_without_reply(None);
    }
}

impl Display for Channel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}'s {} to n{}", self.from, Call(self.method), self.to)
    }
}

#[cfg(test)]
mod tests {
    use shardscope_runtime::event::{Event, EventKind};
    use shardscope_runtime::runtime::WakeOrder;

    use super::*;

    #[test]
    fn a_call_is_one_request_and_one_reply_however_many_segments_it_takes() {
        let (runtime, trace) = (Runtime::new(1, WakeOrder::Fifo), Trace::default());
        let calls = NetworkCalls::new(runtime.clone(), trace.clone());
        let channel = Channel { from: 1, to: 2, kind: MessageKind::Vote, method: "vote" };
        let begin = || calls.begin(channel, Some(Content::Other(MessageKind::Vote)));

        let answered = begin();
        (0..3).for_each(|_| calls.on_delivered(1, 2, runtime.now()));
        let _reply = answered.end(None::<&String>);
        while runtime.fire_next(Time::ZERO + PATIENCE).is_some() {}
        begin().end(Some(&"refused"));

        let describe = |event: Event| match event.kind {
            EventKind::MessageSent { from, reply, .. } => format!("{from} sends, reply: {reply}"),
            EventKind::MessageDelivered { to, .. } => format!("{to} gets it"),
            EventKind::MessageDropped { .. } => "it is lost".to_owned(),
            other => other.to_string(),
        };
        let events: Vec<_> = trace.since(0, usize::MAX).into_iter().map(describe).collect();
        let [request, reply] = ["n1 sends, reply: false", "n2 sends, reply: true"];
        assert_eq!(events, [request, "n2 gets it", reply, "n1 gets it", request, "it is lost"]);
        assert!(calls.message_views().is_empty());
    }
}
