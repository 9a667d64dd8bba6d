//! Writes the report of a check that has found defects.

use std::sync::Mutex;

use shardscope_runtime::trace::digest_of;

use super::parallel::on_all_processors;
use super::tally::{Defect, Tally, count_of};
use super::{Finding, Test};
use crate::failure::SavedFailure;
use crate::rule::Rule;

impl Test {
    /// The report of each defect that fails the test, and then the list of all. `check` is the number of the check
    /// within its test.
    pub(super) fn report(&self, tally: &Tally, check: u32) -> String {
        let defects = tally.defects();
        let new: Vec<&Defect> = defects.iter().copied().filter(|one| !one.is_known).collect();
        let limit = self.setup.shortening.as_secs();
        if limit > 0 {
            self.name.say(format_args!(
                "Looking for the faults that matter. For each defect, the search starts no new run after {limit} s."
            ));
        }
        let (waiting, reports) = (Mutex::new(new.iter().enumerate()), Mutex::new(Vec::new()));
        on_all_processors(|| {
            while let Some((at, defect)) = waiting.lock().ok().and_then(|mut all| all.next()) {
                let heading = match new.len() {
                    1 => String::new(),
                    count => {
                        format!("── Defect {} of {count}: {}\n", at + 1, defect.first.problem.id)
                    }
                };
                let report = heading + &self.report_of(defect.first.clone(), check);
                reports.lock().expect("no thread panics with it").push((at, report));
            }
        });
        let mut reports = reports.into_inner().expect("no thread panics with it");
        reports.sort();
        let reports: Vec<_> = reports.into_iter().map(|(_, report)| report).collect();
        format!("{}\n{}", reports.join("\n"), list(tally, &defects, &self.setup.known_defects))
    }

    fn report_of(&self, mut finding: Finding, check: u32) -> String {
        // Each run that stalls takes half a minute.
        let searches = finding.problem.id.rule != Rule::Stall;
        let heading = match searches.then(|| self.shorten(&mut finding)) {
            None => "Faults that reproduce it",
            Some(true) => "Minimal faults that reproduce it",
            Some(false) => "Faults that reproduce it (the search for fewer ran out of time)",
        };
        let (seed, command) = (finding.trial.seed, self.name.command());
        let mut advice = Vec::new();
        if finding.can_be_shown() {
            let check = if check > 1 { format!(" SHOW_CHECK={check}") } else { String::new() };
            advice.push(format!(
                "To see it, and to change what happens: SHOW={seed}{check} {command}"
            ));
        }
        advice.push(format!("To run it alone: SEED={seed} {command}"));
        let saved = SavedFailure {
            world: finding.trial.plan.world.clone(),
            failure: self.filmed(finding, "seed"),
            power_loss: self.setup.power_loss,
            options: self.setup.options.clone(),
        };
        let text = serde_json::to_string_pretty(&saved).unwrap_or_default();
        // Another failure of this seed must not replace the file that an earlier report names.
        let name = format!("seed-{seed}-{:06x}.json", digest_of(&text) & 0xff_ffff);
        if let Some(file) = self.name.write_file(&name, &text) {
            advice.push(format!(
                "To repeat just these faults: replay({:?}).unwrap()",
                file.display()
            ));
        }
        let (power_loss, repeat) = (self.setup.power_loss_calls(), saved.plan().repeat_call(seed));
        advice.push(format!("To keep them as a test: {power_loss}{repeat}"));
        saved.report(heading, &advice)
    }
}

/// A table of the defects, of which at least one is not known.
fn list(tally: &Tally, defects: &[&Defect], known: &[String]) -> String {
    let ids: Vec<_> = defects.iter().map(|one| one.first.problem.id.to_string()).collect();
    let width = ids.iter().map(|id| id.chars().count()).max().unwrap_or_default();
    let mut lines = vec![
        format!(
            "{} in {}, of which {} passed:",
            count_of(defects.len() as u64, "defect"),
            count_of(tally.ended(), "seed"),
            tally.passed
        ),
        format!("  {:width$}  first seed  seeds", "id"),
    ];
    for (Defect { first, seeds, is_known }, id) in defects.iter().zip(&ids) {
        let known = if *is_known { "  known" } else { "" };
        lines.push(format!("  {id:width$}  {:>10}  {seeds:>5}{known}", first.trial.seed));
    }
    lines.extend(tally.missing(known));
    if defects.len() > 1 {
        lines.push("One bug can cause several defects, and can hide others.".to_owned());
    }
    let new = defects.iter().zip(&ids).find(|(one, _)| !one.is_known);
    lines.extend(
        new.map(|(_, id)| format!("To tolerate a defect until it is fixed: known_defect({id:?})")),
    );
    lines.join("\n")
}
