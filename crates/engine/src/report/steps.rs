//! Explains an outage: how long each step of the recovery took, and which part has no known cause.

use super::facts::Facts;
use crate::time_text::{clock, span};
use crate::view::{Fault, IncidentView, Interruption, OUTAGE_MIN_NS, Outage};

/// Sentences about the course of one interruption.
pub(super) fn describe(outage: &Interruption, facts: &Facts) -> Vec<String> {
    let (from_ns, to_ns) = (outage.from_ns, outage.to_ns.unwrap_or(facts.now_ns));
    let name = if outage.is_measured() { "outage" } else { "time without a leader" };
    let name = if facts.failures.len() > 1 { format!("longest {name}") } else { name.into() };
    let Some(state) = outage.explanation else {
        return vec![format!(
            "The events do not show the cause of the {name}: a leader had a path to a majority all the time. Messages, \
             disks or queues may have been slow, or clients may have been waiting for another node."
        )];
    };
    let lasts =
        |fault: &&IncidentView| fault.at_ns < to_ns && fault.ended_ns.is_none_or(|ns| ns > from_ns);
    let lasting: Vec<&IncidentView> = facts.faults.iter().filter(lasts).collect();
    let lost_ns = Some(state.from_ns).filter(|ns| *ns > from_ns + OUTAGE_MIN_NS);
    let deposed =
        state.deposed_by.map(|node| format!("n{node} deposed the leader with a higher term"));
    let lost = lost_ns.map(|ns| (ns, "no leader could commit any more".into()));
    let campaign = state.campaign_ns.map(|ns| (ns, "a node started an election".into()));
    let led = state.to_ns.zip(state.leader_after);
    let led = led.map(|(ns, node)| (ns, format!("n{node} could commit")));
    let mut steps: Vec<(u64, String)> = [lost, campaign, led].into_iter().flatten().collect();
    steps.extend(
        lasting
            .iter()
            .filter(|fault| fault.hit.is_some() && !fault.fault.is_lost_disk())
            .filter_map(|fault| {
                Some((fault.ended_ns?, format!("the fault \"{}\" ended", fault.what)))
            }),
    );
    steps.retain(|(ns, _)| (from_ns..=to_ns).contains(ns));
    crate::insertion_sort::by_key(&mut steps, |(ns, _)| *ns);
    if outage.is_measured() && !outage.is_open() && !outage.is_abandoned {
        steps.push((to_ns, "a write was acknowledged".into()));
    }
    let after = |(ns, text): &(u64, String)| format!("after {}, {text}", span(ns - from_ns));
    let steps: Vec<String> = steps.iter().map(after).collect();
    let steps = if steps.is_empty() { String::new() } else { format!(": {}", steps.join("; ")) };
    let mut sentences = vec![format!("The {name} began at {}{steps}.", clock(from_ns))];
    sentences.extend(deposed.map(|text| text + "."));
    sentences.extend(facts.lease_ns.and_then(|lease_ns| lease_of(&state, &lasting, lease_ns)));
    sentences
}

/// Explains the wait for an election, if nothing but the loss of the leader can have caused it.
fn lease_of(state: &Outage, lasting: &[&IncidentView], lease_ns: u64) -> Option<String> {
    let [only] = lasting else { return None };
    let (Fault::Crash { node } | Fault::Pause { node } | Fault::Isolation { node }) = only.fault
    else {
        return None;
    };
    let waited_ns = state.campaign_ns? - state.from_ns;
    let stays_away =
        only.at_ns == state.from_ns && only.ended_ns.is_none_or(|ns| Some(ns) > state.campaign_ns);
    (state.leader_before == Some(node) && stays_away && waited_ns > lease_ns).then(|| {
        format!(
            "Before an election, the followers had to wait for the lease of n{node}, which lasts {} from its last message, and \
             then for an election timeout.",
            span(lease_ns)
        )
    })
}
