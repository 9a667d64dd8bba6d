//! Runs the calls of a node's stores, and turns what goes wrong in them into problems.

use std::convert::Infallible;
use std::fmt::Display;
use std::future::{pending, poll_fn};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use shardscope_runtime::runtime::Time;

use super::NodeStores;
use crate::rule::{Call, DefectId, Rule};
use crate::system::{complete, in_call};

/// A call that takes more virtual time than this counts as hanging.
const CALL_MAX: Duration = Duration::from_secs(20);

/// Keeps a call in `open_calls` while it runs.
struct OpenCall<'a>(&'a NodeStores, (Call<'static>, Time));

impl<'a> OpenCall<'a> {
    fn new(stores: &'a NodeStores, name: Call<'static>) -> Self {
        let call = (name, stores.observer.runtime.now());
        stores.open_calls.borrow_mut().push(call);
        Self(stores, call)
    }
}

impl Drop for OpenCall<'_> {
    fn drop(&mut self) {
        let mut open = self.0.open_calls.borrow_mut();
        open.iter().position(|call| *call == self.1).map(|at| open.remove(at));
    }
}

impl NodeStores {
    /// Runs a call of a store.
    ///
    /// It never returns if the node crashes meanwhile. An error stops OpenRaft, so it ends the node's process too, and
    /// is reported unless a file operation has failed.
    pub(crate) async fn call<T, E: Display>(
        &self,
        name: Call<'static>,
        call: impl Future<Output = Result<T, E>>,
    ) -> T {
        let (files, _open) = (&self.host.files, OpenCall::new(self, name));
        let (mut call, records_reads) = (pin!(complete(call)), self.has_reader());
        if records_reads {
            files.begin_call(name.0);
        }
        let result = poll_fn(|context| {
            let poll = if self.host.is_stopping() {
                Poll::Pending
            } else {
                if records_reads {
                    files.set_reader(Some(name.0));
                }
                let poll = catch_unwind(AssertUnwindSafe(|| {
                    in_call(name.0, || call.as_mut().poll(context))
                }));
                self.panicked_call
                    .set(Some(name).filter(|_| poll.is_err() && !files.has_crashed()));
                let poll = poll.unwrap_or_else(|panic| resume_unwind(panic));
                if records_reads && poll.is_ready() {
                    files.set_reader(None);
                }
                self.host.forget_caught_panic();
                poll
            };
            if poll.is_pending() && !files.exist() {
                files.count_step();
            }
            if self.host.is_stopping() { Poll::Pending } else { poll }
        });
        match result.await {
            Ok(value) => value,
            Err(error) => {
                self.failed(name, &error);
                pending().await
            }
        }
    }

    /// Marks the start of a whole node. Its file operations count as opening the stores until it creates Raft.
    pub(crate) fn begin_own_opening(&self) {
        let files = &self.host.files;
        files.begin_opening();
        if self.has_reader() {
            files.begin_call(Call::OPEN.0);
            files.set_reader(Some(Call::OPEN.0));
        }
    }

    pub(crate) fn end_own_opening(&self) {
        self.host.files.set_reader(None);
        self.host.files.end_opening();
    }

    fn failed(&self, call: Call<'_>, error: &dyn Display) {
        let files = &self.host.files;
        if !files.has_failed() {
            let text = format!(
                "{} got an error from {call}, although no file operation had failed since it started: {error}{}",
                self.node,
                files.hint_for_error(call.0, "it")
            );
            self.observer.report(Rule::Error.at(call.0), text);
        }
        files.crash();
    }

    /// Reports the panic that ends the node's process, if there is one. A store may panic if a file operation fails.
    pub(crate) fn report_panic(&self, is_whole_node: bool) {
        let (files, node) = (&self.host.files, self.node);
        let call = self.panicked_call.take().or(files.is_opening().then_some(Call::OPEN));
        let Some(panic) = self.host.take_panic().filter(|_| !files.has_failed()) else { return };
        let id = DefectId::of_panic(&panic, call);
        let who = match call {
            _ if id.rule == Rule::RaftPanic => format!("OpenRaft panicked on {node}"),
            Some(Call::OPEN) if is_whole_node => format!("{node} panicked while it started"),
            Some(Call::OPEN) => format!("{node} cannot open its stores"),
            Some(call) => format!("{node} panicked in {call}"),
            None => format!("{node} panicked"),
        };
        let hint = call.map(|call| files.hint_for_error(call.0, "it")).unwrap_or_default();
        let is_first = self.observer.check().is_none();
        self.observer.report(id, format!("{who}: {panic}{hint}"));
        if is_first {
            self.observer.record.backtrace.set(panic.backtrace_text());
        }
    }

    /// Reports that this call has broken a rule. The text follows the node's name.
    pub(crate) fn report(&self, rule: Rule, call: Call<'_>, problem: impl Display) {
        self.report_as(rule.at(call.0), call, problem);
    }

    /// Like [`report`](Self::report), if `call` has only revealed the defect.
    pub(super) fn report_as(&self, id: DefectId, call: Call<'_>, problem: impl Display) {
        let files = &self.host.files;
        let problem = problem.to_string();
        let space = if problem.starts_with("'s") { "" } else { " " };
        // Many stores read their files when they are opened, and then answer from memory.
        let hint = match self.is_restarting.get() && !files.has_read(call.0) {
            true => files.hint_for_result(Call::OPEN.0, "the starting node"),
            false => files.hint_for_result(call.0, &call.to_string()),
        };
        let (sentence, lines) = problem.split_at(problem.find('\n').unwrap_or(problem.len()));
        self.observer.report(id, format!("{}{space}{sentence}{hint}{lines}", self.node));
    }

    /// Runs code of the application that returns no error.
    pub(crate) async fn run<T>(&self, name: Call<'static>, call: impl Future<Output = T>) -> T {
        self.call(name, async { Ok::<T, Infallible>(call.await) }).await
    }

    /// The oldest call in progress, if it is hanging.
    pub(crate) fn hanging_call(&self) -> Option<Call<'static>> {
        let (name, since) = *self.open_calls.borrow().first()?;
        (self.observer.runtime.now().since(since) > CALL_MAX).then_some(name)
    }

    /// OpenRaft waits for all other calls.
    pub(crate) fn is_building_snapshot(&self) -> bool {
        self.open_calls.borrow().iter().any(|(name, _)| *name == Call::BUILD_SNAPSHOT)
    }
}
