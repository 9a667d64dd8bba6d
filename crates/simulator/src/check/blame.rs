//! Decides whether the application or OpenRaft is to blame for a problem.

use std::sync::Arc;

use super::defects::known_defect;
use super::trial::{Detail, Trial};
use crate::application::Application;
use crate::plan::Plan;
use crate::problem::Problem;
use crate::rule::Rule;

/// The number of seeds with which the reference stores get the same faults. Their timing may differ from the
/// application's.
const REFERENCE_SEEDS: u64 = 10;

#[derive(Clone, Copy)]
pub(super) enum Blame {
    /// The problem itself shows that the application is at fault.
    Application,
    /// A known defect of OpenRaft, with its description.
    KnownDefect(&'static str),
    /// The reference stores fail in the same way.
    NewDefect,
    /// The reference stores fail even without faults.
    Setup,
    /// The cause is unknown. `has_reference` is whether the reference stores were tried.
    Unknown { has_reference: bool },
}

impl Blame {
    pub(super) fn without_reference(version: &str, problem: &Problem) -> Self {
        match known_defect(version, problem) {
            _ if !problem.id.can_be_openraft() => Self::Application,
            Some(defect) => Self::KnownDefect(defect),
            None => Self::Unknown { has_reference: false },
        }
    }

    pub(super) fn of(application: &Arc<dyn Application>, trial: &Trial, problem: &Problem) -> Self {
        let blame = Self::without_reference(application.setup().version, problem);
        let (Self::Unknown { .. }, Some(reference)) = (&blame, application.with_reference_stores())
        else {
            return blame;
        };
        let fails = |offset| {
            let trial = Trial { seed: trial.seed.wrapping_add(offset), ..trial.clone() };
            trial.run(&reference, Detail::None).problem.is_some_and(|found| found.id == problem.id)
        };
        // Many different defects keep a cluster from recovering, so only the same seed counts as evidence.
        let seeds = if problem.id.rule == Rule::RaftPanic { REFERENCE_SEEDS } else { 1 };
        if !(0..seeds).any(fails) {
            return Self::Unknown { has_reference: true };
        }
        let calm = Trial::new(trial.seed, Plan { faults: Vec::new(), ..trial.plan.clone() });
        match calm.run(&reference, Detail::None).problem {
            Some(_) => Self::Setup,
            None => Self::NewDefect,
        }
    }

    pub(super) fn is_known_defect(self) -> bool {
        matches!(self, Self::KnownDefect(_))
    }

    /// The problem's text, and what follows for the user.
    pub(super) fn explain(self, version: &str, problem: &Problem) -> String {
        let text = problem.text.trim_end_matches('.');
        match self {
            Self::Application => problem.text.clone(),
            Self::KnownDefect(defect) => {
                format!(
                    "{text}.\n\nThis is a known defect of OpenRaft {version}, and not one of your stores: {defect}"
                )
            }
            Self::NewDefect => format!(
                "{text}.\n\nThis is not a defect of your stores: with the same faults, the simulator's reference stores on OpenRaft \
                 {version} fail in the same way. So the cause is probably in OpenRaft, or in your configuration, such as a timeout that is too short"
            ),
            Self::Setup => format!(
                "{text}.\n\nThe simulator's reference stores fail too, even without faults. So the cause is in the configuration, in \
                 OpenRaft {version} or in the simulator"
            ),
            Self::Unknown { has_reference } => {
                let reference = match has_reference {
                    true => {
                        " The simulator's reference stores do not fail in this way with the same faults, but their timing may differ."
                    }
                    false => "",
                };
                format!(
                    "{text}.\n\nUntil then, your stores had broken no rule that the simulator checks.{reference} So the cause may be in \
                     your application, with its configuration and any network layer or client of its own, or in OpenRaft {version}"
                )
            }
        }
    }
}
