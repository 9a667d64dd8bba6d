//! Traces an event back through its causes to the command or timeout that started it.
//!
//! Every event of a step is caused by the timer that the step fired, or by the command that it
//! carried out. If the timer delivered a message, the cause before it is the step that sent the
//! message. If the timer ended some work, such as a disk flush, the cause before it is the step
//! that created the timer. So it is enough to remember where each step started and which timers it
//! created.
//!
//! Timers do not show every cause. A message can carry work that began elsewhere: see [`origins`]. An election timeout
//! expires because the leader was silent, so its cause is the fault that silenced the leader: see [`silences`].

mod orders;
mod origins;
mod silences;

use std::collections::VecDeque;
use std::mem::take;
use std::time::Duration;

use super::{RunLog, TimedCommand};
use crate::command::Command;
use crate::event::{Event, EventKind, Role};
use crate::id::ShardId;
use crate::runtime::Time;
use crate::time_text::{microseconds, milliseconds};
use crate::trace::EVENTS_KEPT;
use crate::traffic::{Endpoint, MessageKind};
use crate::view::{CauseView, Fault};

/// Maximum length of a chain of causes.
pub const CAUSES_MAX: usize = 64;
/// Maximum number of steps that are remembered. Most steps record events, so they reach about as far back as the
/// trace.
const STEPS_MAX: usize = EVENTS_KEPT;
/// A longer sleep is not work in progress, but a timeout or a client's pause. A chain starts there.
const WORK_MAX: Duration = Duration::from_millis(20);
/// A shorter sleep only yields to other tasks.
const YIELD_MAX: Duration = Duration::from_micros(10);

/// The start of each step whose events the trace still keeps.
#[derive(Default)]
pub(super) struct StepStarts(VecDeque<StepStart>);

/// The start of a step.
#[derive(Clone, Copy)]
pub(super) struct StepStart {
    /// The number of its first event. If it records none, that of the next event.
    pub(super) event: u64,
    pub(super) has_events: bool,
    pub(super) time: Time,
    pub(super) trigger: Trigger,
    /// The numbers of the timers that the step created: the first one, and the one after the last.
    pub(super) created: (u64, u64),
    /// The number of the latest timer with which a node served a request.
    pub(super) serving_timer: u64,
}

/// What triggered a step.
#[derive(Clone, Copy)]
pub(super) enum Trigger {
    /// The start of the run.
    Start,
    /// The command with this index.
    Command(usize),
    /// The end of a sleep: the number of its timer.
    Sleep(u64),
    /// The end of a flush, or the arrival of a message: the number of its timer.
    Work(u64),
    /// A timer of another runtime. The step that created it is unknown.
    Foreign,
}

/// What caused a step, and the event that caused that; `None` if the chain starts here.
struct Cause {
    /// Empty if the step only yielded to other tasks.
    text: String,
    before: Option<u64>,
    /// Whether a node finished serving a request. A node serves one client at a time.
    has_served: bool,
}

impl Cause {
    /// The start of a chain.
    fn first(text: String) -> Self {
        Self::after(text, None)
    }

    fn after(text: String, before: Option<u64>) -> Self {
        Self { text, before, has_served: false }
    }
}

impl StepStarts {
    pub(super) fn push(&mut self, start: StepStart) {
        let (first, last) = start.created;
        if !start.has_events && first == last && !matches!(start.trigger, Trigger::Command(_)) {
            return;
        }
        if self.0.len() >= STEPS_MAX {
            self.0.pop_front();
        }
        self.0.push_back(start);
    }

    /// Marks the timer that has just fired as a stand-in for a timer of another runtime.
    pub(super) fn mark_foreign(&mut self, timer: u64) {
        if let Some(last) = self.0.back_mut()
            && matches!(last.trigger, Trigger::Sleep(fired) | Trigger::Work(fired) if fired == timer)
        {
            last.trigger = Trigger::Foreign;
        }
    }

    /// The step that recorded this event.
    fn with_event(&self, event: u64) -> Option<StepStart> {
        let at = self.0.partition_point(|start| start.event <= event);
        self.0.range(..at).rev().find(|start| start.has_events).copied()
    }

    /// The number of the first event after the step that began at `start`, unless that is the last step.
    fn next_event_after(&self, start: StepStart) -> Option<u64> {
        let next = self.0.partition_point(|other| other.event <= start.event);
        self.0.get(next).map(|next| next.event)
    }

    /// The step that created this timer.
    fn with_timer(&self, timer: u64) -> Option<StepStart> {
        let at = self.0.partition_point(|start| start.created.0 <= timer).checked_sub(1)?;
        self.0.get(at).copied().filter(|start| timer < start.created.1)
    }
}

impl RunLog {
    /// The causes of an event, the most direct one first. The last one started the chain, unless the trace has already
    /// dropped the start. Only recent events have causes: to ask about an older event, seek to it first.
    #[must_use]
    pub fn causes_of(&self, event: u64) -> Vec<CauseView> {
        let mut causes: Vec<CauseView> = Vec::new();
        let mut origin = None;
        let mut next = self.first_effect(event, &mut causes);
        let is_major = next.as_ref().is_some_and(|event| event.kind.is_major());
        // A timer leads to the first event of a step, which may concern any shard.
        let (mut shard, mut is_after_timer) = (None, false);
        while let Some(effect) = next.take()
            && causes.len() < CAUSES_MAX
        {
            let Some(start) = self.starts.with_event(effect.seq) else { break };
            let Some(first) = self.kept_event(start.event) else { break };
            if let Some(last) = self.start_of_chain(start, &first, &effect) {
                causes.push(last);
                break;
            }
            if !take(&mut is_after_timer) {
                shard = effect.kind.shard();
            }
            let is_message = matches!(first.kind, EventKind::MessageDelivered { .. });
            let of_step = || self.origin_of_step(start, shard.filter(|_| is_major)?);
            origin = self.origin(&effect, &first).or_else(of_step).or(origin);
            let earlier_in_step = first.seq + u64::from(is_message)..effect.seq;
            if let Some(began) = origin.take_if(|at| earlier_in_step.contains(at)) {
                next = self.go_to_origin(began, &mut causes);
                continue;
            }
            if let Some(outside) = self.outside_event(start, &first, &effect) {
                let is_named = outside == causes.last().map_or(event, |last| last.seq);
                // In a recording, the other events of the step are merely simultaneous.
                if !is_named && !self.is_recorded {
                    self.go_to_origin(outside, &mut causes);
                }
                break;
            }
            let Cause { text, mut before, has_served } = self.cause(start, &first, &effect, shard);
            causes.extend((!text.is_empty()).then(|| view(&first, text)));
            if let EventKind::MessageSent { from: Endpoint::Node(node), .. } = effect.kind
                && has_served
            {
                origin = origin.or_else(|| self.oldest_request(node, first.seq));
            }
            // Work can join a flush that unrelated work started earlier.
            let is_flush = matches!(start.trigger, Trigger::Work(_)) && !is_message;
            if is_flush || has_served {
                before = before.and_then(|before| self.work_of_shard(before, &first, shard));
                is_after_timer = true;
            }
            let has_joined = |at| is_flush && before.is_some_and(|before| before < at);
            let is_news = is_message || has_served || only_waited(&effect.kind);
            let news = origin.and_then(|origin| self.news_of_campaign(&effect, origin));
            next = if let Some(news) = news.filter(|at| has_joined(*at) && *at < first.seq) {
                self.kept_event(news)
            } else if (is_news || origin.is_some_and(has_joined))
                && let Some(began) = origin.take().filter(|at| *at < first.seq)
            {
                is_after_timer = false;
                self.go_to_origin(began, &mut causes)
            } else {
                before.and_then(|seq| self.kept_event(seq))
            };
        }
        causes
    }

    /// The event with which to begin. The split's phase also waits for a client, but its work is that of placement.
    fn first_effect(&self, event: u64, causes: &mut Vec<CauseView>) -> Option<Event> {
        let effect = self.kept_event(event)?;
        let is_reached = |kind: &EventKind| matches!(kind, EventKind::PlacementReached { .. });
        match effect.kind {
            EventKind::PhaseCompleted { phase: 2 }
                if let Some(at) = self.last_event(event, is_reached) =>
            {
                self.go_to_origin(at, causes)
            }
            _ => Some(effect),
        }
    }

    /// The direct initiator of `effect`, regardless of what triggered its step: a client, a command for placement, or a
    /// leader.
    fn start_of_chain(&self, start: StepStart, first: &Event, effect: &Event) -> Option<CauseView> {
        if let Some(invoked) = self.started_operation(effect, first) {
            // `load on` and the first phase only start the clients, which choose their own operations.
            let is_given =
                matches!(start.trigger, Trigger::Command(index) if !self.starts_clients(index));
            let given = if is_given { "a command was given: " } else { "" };
            return Some(view(&invoked, format!("{given}{}", invoked.kind)));
        }
        if let Some((index, given)) = self.command_for(effect) {
            let (time_ns, text) = (given.time.as_nanos(), self.describe_command(index));
            return Some(CauseView { seq: given.event, time_ns, node: None, text });
        }
        let node = self.hands_over_by_itself(effect, first)?;
        Some(view(effect, format!("{node} had decided to hand over")))
    }

    /// The fault, or end of a fault, that led to `effect` in a step without a command. The chain ends there, because
    /// the events do not say why it happened: a test can plan a crash, but a node can also stop by itself.
    fn outside_event(&self, start: StepStart, first: &Event, effect: &Event) -> Option<u64> {
        let is_ordered = matches!(start.trigger, Trigger::Start | Trigger::Command(_));
        if is_ordered || !is_from_outside(&first.kind) {
            return None;
        }
        self.trace.last_match(effect.seq + 1, &mut |event| is_from_outside(&event.kind))
    }

    fn starts_clients(&self, index: usize) -> bool {
        let command = self.commands.get(index).map(|timed| &timed.command);
        matches!(command, Some(Command::Load { .. } | Command::NextPhase | Command::Phase { .. }))
    }

    /// The event from which the search continues. A major event is also listed as a cause.
    fn go_to_origin(&self, origin: u64, causes: &mut Vec<CauseView>) -> Option<Event> {
        let event = self.kept_event(origin)?;
        causes.extend(event.kind.is_major().then(|| view(&event, event.kind.to_string())));
        Some(event)
    }

    /// The cause of the step that began with the event `first` and led to `effect`. The chain concerns `shard`.
    fn cause(
        &self,
        start: StepStart,
        first: &Event,
        effect: &Event,
        shard: Option<ShardId>,
    ) -> Cause {
        if let EventKind::MessageDelivered { id, kind, reply, from, to, .. } = first.kind {
            let text = format!("{to} got {}", describe_message(kind, reply, from, to));
            return Cause::after(text, self.sending_event(id, first.seq));
        }
        let actor = actor(&first.kind);
        if matches!(start.trigger, Trigger::Sleep(_))
            && let Some(order) = self.answered_order(effect)
        {
            // An order's timeout restarts whenever the replica changes, so its timer does not show the cause.
            let took = format_duration(first.time.since(order.time));
            return Cause::after(format!("{actor} had waited for {took}"), Some(order.seq));
        }
        let timeout = |took| match first.kind {
            EventKind::SteppedDown { node, shard: lost, .. } => {
                self.step_down(node, shard.unwrap_or(lost), first)
            }
            _ => self.timeout(first, effect, took),
        };
        let (mut step, mut until) = (start, first.time);
        // Steps without events only pass work on.
        loop {
            let (timer, is_sleep) = match step.trigger {
                Trigger::Start => return Cause::first("the run began".into()),
                Trigger::Command(index) => return Cause::first(self.describe_command(index)),
                Trigger::Sleep(timer) => (timer, true),
                Trigger::Work(timer) => (timer, false),
                Trigger::Foreign if is_campaign(&effect.kind) => {
                    return timeout(Duration::ZERO);
                }
                Trigger::Foreign => return Cause::first(format!("a timer of {actor} fired")),
            };
            let Some(before) = self.starts.with_timer(timer) else {
                return match self.is_recorded {
                    true => timeout(Duration::ZERO),
                    false => Cause::first(format!("a timer of {actor} fired")),
                };
            };
            // Work can wait behind a flush of the node's own rows, which no event describes.
            if is_sleep && let Some(input) = self.input_behind_flush(start, step, effect) {
                return Cause::after(format!("{actor} flushed its disk"), Some(input));
            }
            if is_sleep && until.since(before.time) > WORK_MAX {
                return timeout(until.since(before.time));
            }
            (step, until) = (before, before.time);
            if step.has_events {
                break;
            }
        }
        let took = first.time.since(step.time);
        let serves =
            |timer| self.starts.with_timer(timer).is_some_and(|step| step.serving_timer == timer);
        let has_served = matches!(start.trigger, Trigger::Sleep(timer) if serves(timer));
        let text = match start.trigger {
            _ if took <= YIELD_MAX => String::new(),
            Trigger::Work(timer) => {
                let began = self.starts.with_timer(timer).map_or(step.time, |step| step.time);
                format!("{actor} flushed its disk in {}", format_duration(first.time.since(began)))
            }
            _ if !has_served => format!("{actor} had waited for {}", format_duration(took)),
            _ => format!("{actor} finished serving a request after {}", format_duration(took)),
        };
        Cause { text, before: Some(step.event), has_served }
    }

    /// If `end` is the end of a flush: the last input for the replica of `effect`, unless that came before `begin`.
    fn input_behind_flush(&self, end: StepStart, begin: StepStart, effect: &Event) -> Option<u64> {
        let is_flush = matches!(end.trigger, Trigger::Work(_)) && !is_campaign(&effect.kind);
        let input = self.last_input(
            effect.kind.node().filter(|_| is_flush)?,
            effect.kind.shard()?,
            end.event,
        )?;
        (input >= begin.event).then_some(input)
    }

    /// The start of a client's operation, if `effect` is its first request or the start itself. `first` began the step.
    fn started_operation(&self, effect: &Event, first: &Event) -> Option<Event> {
        let client = match effect.kind {
            EventKind::Invoked { .. } => return Some(effect.clone()),
            EventKind::MessageSent { from: Endpoint::Client(client), reply: false, .. } => client,
            _ => return None,
        };
        let invoked = self.last_event(
            effect.seq,
            |kind| matches!(kind, EventKind::Invoked { client: of, .. } if *of == client),
        );
        invoked.filter(|seq| *seq >= first.seq).and_then(|seq| self.kept_event(seq))
    }

    /// Explains why a sleep of length `took` ended in `effect`.
    fn timeout(&self, first: &Event, effect: &Event, took: Duration) -> Cause {
        use EventKind as E;
        match effect.kind {
            E::MessageSent {
                kind: MessageKind::Vote | MessageKind::PreVote,
                reply: false,
                shard: Some(shard),
                from: Endpoint::Node(node),
                ..
            }
            | E::RoleChanged { role: Role::Candidate, node, shard, .. } => {
                self.election_timeout(node, shard, first)
            }
            E::MessageSent {
                kind: MessageKind::Append | MessageKind::Heartbeat,
                reply: false,
                from,
                ..
            } => Cause::first(format!("the next heartbeat of {from} was due")),
            E::MessageSent {
                kind: MessageKind::Placement,
                reply: false,
                from: from @ Endpoint::Node(_),
                ..
            } => Cause::first(format!("the next report of {from} was due")),
            _ if self.is_recorded => Cause::first(String::new()),
            _ => Cause::first(format!(
                "{} had waited for {} ms",
                actor(&first.kind),
                took.as_millis()
            )),
        }
    }

    /// The last retained event before number `before` that matches `is_it`. The search goes backwards.
    fn last_event(&self, before: u64, mut is_it: impl FnMut(&EventKind) -> bool) -> Option<u64> {
        self.trace.last_match(before, &mut |event| is_it(&event.kind))
    }

    /// A command with its nodes, such as `crash n1`.
    fn describe_command(&self, index: usize) -> String {
        let Some(TimedCommand { command, .. }) = self.commands.get(index) else {
            return "a command was given".into();
        };
        let mut text = format!("a command was given: {}", command.name().replace('_', " "));
        match command {
            Command::Phase { phase } => text += &format!(" {phase}"),
            Command::Merge { shard, with } => text += &format!(" {shard} {with}"),
            Command::Split { shard, .. }
            | Command::Move { shard, .. }
            | Command::TransferLeader { shard, .. } => {
                text += &format!(" {shard}");
            }
            _ => {}
        }
        let first_learner = match command {
            Command::Move { learners, .. } => learners.first(),
            _ => None,
        };
        for node in command.nodes() {
            text += if first_learner == Some(&node) { " learners" } else { "" };
            text += &format!(" {node}");
        }
        text
    }

    fn kept_event(&self, seq: u64) -> Option<Event> {
        self.trace.since(seq.checked_sub(1)?, 1).pop().filter(|event| event.seq == seq)
    }

    /// The event that sent the message which the event `delivered` delivered.
    fn sending_event(&self, mut message: u64, delivered: u64) -> Option<u64> {
        self.last_event(delivered, |kind| match *kind {
            EventKind::MessageSent { id, .. } => id == message,
            EventKind::MessageDuplicated { id, copy } if copy == message => {
                message = id;
                false
            }
            _ => false,
        })
    }
}

/// A cause that began with this event.
fn view(event: &Event, text: String) -> CauseView {
    let node = match event.kind {
        EventKind::MessageDelivered { to: Endpoint::Node(to), .. } => Some(to),
        ref kind => kind.node(),
    };
    CauseView {
        seq: event.seq,
        time_ns: event.time.as_nanos(),
        node: node.map(|node| node.0),
        text,
    }
}

/// A message as its receiver sees it, such as `n1's answer to its request for a vote`.
fn describe_message(kind: MessageKind, reply: bool, from: Endpoint, to: Endpoint) -> String {
    let is_client = |end| matches!(end, Endpoint::Client(_));
    let what = match (kind, to) {
        // It can also answer a heartbeat.
        (MessageKind::Append, _) if reply => return format!("{from}'s append reply"),
        (MessageKind::Vote, _) => "request for a vote".into(),
        (MessageKind::PreVote, _) => "request for a pre-vote".into(),
        (MessageKind::Placement, _) if is_client(from) || is_client(to) => {
            "request for a route".into()
        }
        (MessageKind::Placement, to) if (to == Endpoint::Placement) != reply => "report".into(),
        (MessageKind::Placement, _) => "order".into(),
        _ => kind.to_string(),
    };
    if reply { format!("{from}'s answer to its {what}") } else { format!("{from}'s {what}") }
}

fn format_duration(duration: Duration) -> String {
    match crate::runtime::nanos(duration) {
        ns @ ..1_000_000 => microseconds(ns),
        ns => milliseconds(ns, 1),
    }
}

/// Whether such an event comes from outside the cluster: from a test, or from the environment.
fn is_from_outside(kind: &EventKind) -> bool {
    use EventKind as E;
    matches!(kind, E::TimersHeld {} | E::TimersReleased {} | E::Noted { .. })
        || Fault::is_changed_by(kind)
}

fn is_campaign(kind: &EventKind) -> bool {
    use MessageKind::{PreVote, Vote};
    matches!(
        kind,
        EventKind::MessageSent { kind: Vote | PreVote, reply: false, .. }
            | EventKind::RoleChanged { role: Role::Candidate, .. }
    )
}

/// Whether the event was merely waiting for its step: a reply to a client, or placement's next action.
fn only_waited(kind: &EventKind) -> bool {
    matches!(kind, EventKind::MessageSent { reply: true, to: Endpoint::Client(_), .. })
        || is_of_placement(kind)
}

fn is_of_placement(kind: &EventKind) -> bool {
    use EventKind as E;
    matches!(
        kind,
        E::MessageSent { from: Endpoint::Placement, .. }
            | E::PlacementStep { .. }
            | E::PlacementReached { .. }
            | E::ShardHot { .. }
            | E::HotSpotMoves { .. }
            | E::ShardLarge { .. }
            | E::NodeDrained { .. }
            | E::RequestEnded { .. }
            | E::BalanceMoves { .. }
            | E::TransferDropped { .. }
            | E::MergeStarted { .. }
            | E::MergeCompleted { .. }
            | E::MergeCancelled { .. }
    )
}

/// The node or client that caused an event.
fn actor(kind: &EventKind) -> String {
    match kind {
        EventKind::MessageSent { from, .. } => from.to_string(),
        EventKind::Invoked { client, .. } | EventKind::Completed { client, .. } => {
            client.to_string()
        }
        kind if is_of_placement(kind) => "placement".to_owned(),
        kind => kind.node().map_or_else(|| "the cluster".to_owned(), |node| node.to_string()),
    }
}
