//! Explains an outage: how long each step of the recovery took, and which part has no known cause.

use super::facts::Facts;
use crate::statements::BEGAN_IN_MERGE;
use crate::time_text::{clock, span};
use crate::view::{Effect, Fault, IncidentView, Interruption, OUTAGE_MIN_NS, Outage};
use shardscope_runtime::order::Order;

/// Sentences about the course of one interruption.
pub(super) fn describe(outage: &Interruption, facts: &Facts) -> Vec<String> {
    let (from_ns, to_ns) = (outage.from_ns, outage.to_ns.unwrap_or(facts.now_ns));
    let name = name_of(outage, facts);
    let lasts =
        |fault: &&IncidentView| fault.at_ns < to_ns && fault.ended_ns.is_none_or(|ns| ns > from_ns);
    let lasting: Vec<&IncidentView> = facts.faults.iter().filter(lasts).collect();
    let Some(state) = outage.explanation else {
        let faults: Vec<&str> = lasting.iter().map(|fault| fault.text.as_str()).collect();
        let suspects = match faults.len() {
            0 => "No fault lasted then. Clients may have been waiting for another node, or in a queue.".into(),
            1..=4 => format!("Faults at that time: {}.", faults.join("; ")),
            count => format!("{count} faults lasted at that time."),
        };
        return vec![format!(
            "The {name} began at {}. Its keys had a leader all the time, and no cut link separated that leader from a majority. {suspects}",
            clock(from_ns)
        )];
    };
    let lost_ns = Some(state.from_ns).filter(|ns| *ns > from_ns + OUTAGE_MIN_NS);
    let deposed =
        state.deposed_by.map(|node| format!("n{node} deposed the leader with a higher term"));
    let lost = lost_ns.map(|ns| (ns, "no leader was working any more".into()));
    let campaign = state.campaign_ns.map(|ns| (ns, "a node started an election".into()));
    let led = state.to_ns.zip(state.leader_after);
    let works = if outage.began_in_merge() { "could take writes" } else { "was a working leader" };
    let led = led.map(|(ns, node)| (ns, format!("n{node} {works}")));
    // At the same moment, the end of a fault comes before its effect.
    let mut steps: Vec<(u64, String)> = Vec::new();
    steps.extend(
        lasting
            .iter()
            .filter(|fault| {
                fault.affected_keys.is_some_and(|(first, last)| outage.touches(first, last))
                    && !fault.fault.has(Effect::LosesData)
            })
            .filter_map(|fault| {
                let text = match fault.fault {
                    Fault::Crash { node } => format!("n{node} restarted"),
                    Fault::Pause { node } => format!("n{node} resumed"),
                    _ => format!("the fault \"{}\" ended", fault.text),
                };
                Some((fault.ended_ns?, text))
            }),
    );
    steps.extend([lost, campaign, led].into_iter().flatten());
    steps.retain(|(ns, _)| (from_ns..=to_ns).contains(ns));
    steps.order_by_key(|(ns, _)| *ns);
    if outage.is_measured() && !outage.is_open() && !outage.is_abandoned {
        let is_early = state.to_ns.is_none_or(|ns| ns > to_ns + OUTAGE_MIN_NS);
        let although = if is_early {
            ", although there was no working leader (a follower can answer a retry)"
        } else {
            ""
        };
        steps.push((to_ns, format!("a write was acknowledged{although}")));
    }
    let after = |(ns, text): &(u64, String)| format!("after {}, {text}", span(ns - from_ns));
    let steps: Vec<String> = steps.iter().map(after).collect();
    let steps = if steps.is_empty() { String::new() } else { format!(": {}", steps.join("; ")) };
    let mut sentences = vec![format!("The {name} began at {}{steps}.", clock(from_ns))];
    // If a new leader was needed, the merge does not explain the outage.
    sentences.extend(
        (outage.began_in_merge() && state.campaign_ns.is_none()).then(|| BEGAN_IN_MERGE.into()),
    );
    sentences.extend(deposed.map(|text| text + "."));
    sentences.extend(facts.lease_ns.and_then(|lease_ns| lease_of(&state, &lasting, lease_ns)));
    sentences
}

fn name_of(outage: &Interruption, facts: &Facts) -> String {
    let name = if outage.is_measured() { "outage" } else { "time without a working leader" };
    let alike = facts.failures.iter().filter(|one| one.kind == outage.kind).count();
    let name = if alike > 1 { format!("longest {name}") } else { name.into() };
    let is_elsewhere = |one: &Interruption| (one.first, one.last) != (outage.first, outage.last);
    match facts.failures.iter().any(is_elsewhere) {
        true => format!("{name} (keys {}–{})", outage.first, outage.last),
        false => name,
    }
}

/// Explains the wait for an election, if nothing but the loss of the leader can have caused it.
fn lease_of(state: &Outage, lasting: &[&IncidentView], lease_ns: u64) -> Option<String> {
    let [only] = lasting else { return None };
    let node = only.node.filter(|_| only.fault.silences_node())?;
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
