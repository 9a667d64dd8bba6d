//! How long each step of an outage took.

use crate::time_text::span;
use crate::view::{Fault, IncidentView, Outage};

/// A sentence for each step of an outage that is over. `lease_ns` is the length of a leader's lease, if it is known.
pub(super) fn describe(
    outage: &Outage,
    faults: &[IncidentView],
    lease_ns: Option<u64>,
) -> Vec<String> {
    let Some((to_ns, leader)) = outage.to_ns.zip(outage.leader_after) else { return Vec::new() };
    let during = outage.from_ns..=to_ns;
    let lasts = |fault: &&IncidentView| {
        fault.at_ns < to_ns && fault.ended_ns.is_none_or(|ns| ns > outage.from_ns)
    };
    let lasting: Vec<&IncidentView> = faults.iter().filter(lasts).collect();
    let mut steps: Vec<(u64, String)> = Vec::new();
    if let Some(at_ns) = outage.campaign_ns.filter(|ns| during.contains(ns)) {
        let why = lease_ns.and_then(|lease_ns| lease_of(outage, &lasting, lease_ns));
        steps.push((at_ns, format!("a node started an election.{}", why.unwrap_or_default())));
    }
    // After a single fault, an election does not wait for its end.
    let causes: Vec<_> = lasting.iter().filter(|fault| fault.hit.is_some()).collect();
    if causes.len() > 1 || steps.is_empty() {
        steps.extend(causes.iter().filter_map(|fault| {
            let at_ns = fault.ended_ns.filter(|ns| during.contains(ns))?;
            Some((at_ns, format!("the end of the fault \"{}\".", fault.what)))
        }));
    }
    if steps.is_empty() {
        return Vec::new();
    }
    steps.sort_by_key(|(at_ns, _)| *at_ns);
    steps.push((to_ns, format!("n{leader} took writes.")));
    let mut sentences = vec![format!("The longest outage took {}:", span(to_ns - outage.from_ns))];
    let mut since_ns = outage.from_ns;
    for (at_ns, text) in steps {
        if at_ns > since_ns {
            sentences.push(format!("{} until {text}", span(at_ns - since_ns)));
        }
        since_ns = at_ns;
    }
    sentences
}

/// Explains the wait for an election, if nothing but the loss of the leader can have caused it.
fn lease_of(outage: &Outage, lasting: &[&IncidentView], lease_ns: u64) -> Option<String> {
    let [only] = lasting else { return None };
    let (Fault::Crash { node } | Fault::Pause { node } | Fault::Isolation { node }) = only.fault
    else {
        return None;
    };
    let waited_ns = outage.campaign_ns? - outage.from_ns;
    let stays_away = only.at_ns == outage.from_ns
        && only.ended_ns.is_none_or(|ns| Some(ns) > outage.campaign_ns);
    (outage.leader_before == Some(node) && stays_away && waited_ns > lease_ns).then(|| {
        format!(
            " Nobody could vote while the followers trusted the lease of n{node}: for {} after its last message. Then an election \
             timeout had to pass.",
            span(lease_ns)
        )
    })
}
