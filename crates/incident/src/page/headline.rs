//! The headline of a recording at each moment. It uses the sentences of the report, so the two cannot disagree.

use shardscope_engine::view::CaptionView;
use shardscope_runtime::id::NodeId;

use crate::analysis::Analysis;
use crate::observe::{Observation, Seen};
use crate::text::capitalized;
use crate::timeline::{MS, Period};

/// How long an error, or an outage that has ended, stays in the headline.
const LINGERS_NS: u64 = 3_000 * MS;

/// What matters most at a time: a violation or an error, then an outage, then any other fault, then a removal.
pub(super) fn headline(analysis: &Analysis, at: u64, leader: Option<NodeId>) -> CaptionView {
    let observations = || analysis.observations.iter().take_while(|one| one.period.from <= at);
    let is_recent =
        |period: Period| period.from <= at && period.to.is_none_or(|to| at < to + LINGERS_NS);
    let outage = analysis.notable_outages().filter(|outage| is_recent(outage.period)).last();
    let describe = |outage| format!("{}.", capitalized(&analysis.describe_outage(outage)));
    let cause = |outage| format!("Likely cause: {}.", analysis.describe_cause(outage));
    let evidence = |one: &Observation| format!("{}.", analysis.evidence(one));
    let violation =
        observations().filter(|one| one.seen.is_violation() && is_recent(one.period)).last();
    let error = observations().filter(|one| one.seen.is_alarm() && is_recent(one.period)).last();
    let fault = observations()
        .filter(|one| one.period.has(at) && !matches!(one.seen, Seen::Leads { .. }))
        .last();
    let current = outage.filter(|outage| outage.period.has(at));
    let leads = leader.map_or("No recorded node leads.".into(), |node| format!("{node} leads."));
    let (since, text, details) = match (violation.or(error), current, fault, outage) {
        (Some(alarm), ..) => {
            let kind = if alarm.seen.is_violation() { "**Violation:**" } else { "**Error** on" };
            (
                alarm.period.from,
                format!("{kind} {}", evidence(alarm)),
                current.map_or(leads, describe),
            )
        }
        (_, Some(outage), ..) => {
            let shown = outage
                .explanation
                .cause
                .observations()
                .iter()
                .map(|at| format!("Observed: {}", evidence(&analysis.observations[*at])));
            let details: Vec<String> =
                shown.chain(analysis.describe_prolongation(outage)).collect();
            let text =
                format!("**Outage:** {}. {}", analysis.describe_outage(outage), cause(outage));
            (outage.period.from, text, if details.is_empty() { leads } else { details.join(" ") })
        }
        (_, _, Some(fault), _) => {
            (fault.period.from, format!("**Observed:** {}", evidence(fault)), leads)
        }
        (.., Some(outage)) => (
            outage.period.to.unwrap_or(at),
            format!("The outage is over. {leads}"),
            format!("{} {}", describe(outage), cause(outage)),
        ),
        _ => match analysis.describe_removals(at) {
            Some(removals) => (0, format!("**Observed:** {removals}."), leads),
            None => (0, leads, "The Report tab says what was checked.".into()),
        },
    };
    let (call, tikv) = Default::default();
    CaptionView {
        id: format!("fault-{since}"),
        phase: 0,
        text,
        details,
        call,
        tikv,
        shown_ns: Some(since),
        statement: None,
    }
}
