//! A person who follows the four phases on the page.

use std::time::Duration;

use shardscope_sim::view::Interruption;
use shardscope_sim::{Command, Options, Script, Session, Simulation};
use shardscope_tests::sentences::StepChecker;

/// A person who gives commands on the page, with a checker of all that the page shows meanwhile.
pub(crate) struct Reader {
    pub(crate) session: Session,
    pub(crate) checker: StepChecker,
}

impl Reader {
    /// Opens the story after some phases.
    pub(crate) fn after(phases: u8, seed: u64) -> Self {
        let session = Session::new(&Options::seeded(seed)).expect("valid");
        let mut reader = Self { session, checker: StepChecker::default() };
        for phase in 1..=phases {
            reader.submit(Command::NextPhase);
            while reader.run().phase() < phase {
                reader.wait_ms(100);
            }
        }
        reader
    }

    pub(crate) fn run(&self) -> &Simulation {
        self.session.run().simulation()
    }

    /// Returns whether the command is accepted.
    pub(crate) fn submit(&mut self, command: Command) -> bool {
        let is_accepted = self.session.submit(command).is_ok();
        self.wait_ms(0);
        is_accepted
    }

    pub(crate) fn wait_ms(&mut self, ms: u64) {
        self.checker.wait(&mut self.session, Duration::from_millis(ms));
    }

    pub(crate) fn give(&mut self, lines: &str) {
        for step in Script::parse(&lines.replace("; ", "\n")).expect(lines).steps {
            self.wait_ms(step.after_ns / 1_000_000);
            assert!(step.command.is_none_or(|command| self.submit(command)), "{lines}");
        }
    }

    /// Plays until no outage lasts.
    pub(crate) fn await_recovery(&mut self) {
        while self.run().interruptions().iter().any(Interruption::is_open) {
            self.wait_ms(10);
        }
    }

    /// Plays until the page shows the figures of the newest step, if it has any.
    pub(crate) fn await_figures(&mut self) {
        let headline = Simulation::commentary(&self.session).steps.pop();
        let holds_ns = headline.and_then(|it| it.holds_ns).unwrap_or(0);
        let left_ns = holds_ns.saturating_sub(self.run().time().as_nanos());
        self.checker.wait(&mut self.session, Duration::from_nanos(left_ns));
    }
}
