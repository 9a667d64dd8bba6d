//! Checks the band that the stage draws around a quorum, such as "2 of 5 have it on disk, but 3 are needed".
//!
//! The events show which entries are committed, because a replica applies only those.

use shardscope_sim::Commentary;

use super::ledger::Ledger;

/// Why the band under the headline is false; `None` if it is true, or if there is none.
pub(crate) fn fault(commentary: &Commentary, ledger: &Ledger) -> Option<String> {
    let headline = commentary.steps.last()?;
    let focus = headline.focus.as_ref()?;
    let (log, band) = (focus.logs.first()?, focus.quorums.first()?);
    let is_reached = focus.quorums.iter().all(|it| it.counted.len() >= it.needed);
    let says_majority = is_reached && !band.is_replaced && !band.is_of_old_term;
    let is_working = |node: &u16| {
        let facts = ledger.facts(*node);
        let mut others = band.counted.iter();
        !(facts.is_down || facts.is_paused || facts.has_full_disk || facts.has_stuck_disk)
            && (band.counted.len() == 1
                || others.any(|it| it != node && !ledger.is_apart(*node, *it, log.shard)))
    };
    // The band names the term only if the entries in its row differ.
    let named_term = band.claim.rsplit(' ').next().and_then(|word| word.parse().ok());
    let row = log.entries.iter().filter(|it| Some(it.index) == log.subject);
    let term = named_term.or(row.map(|it| it.term).max());
    let entry = log.subject.zip(term).filter(|_| band.claim.starts_with("have"));
    let is_committed = entry.and_then(|(index, term)| ledger.is_committed(log.shard, index, term));

    let rules = [
        (
            focus.quorums.iter().all(|it| {
                it.needed == it.nodes.len() / 2 + 1
                    && it.counted.iter().all(|node| it.nodes.contains(node))
            }),
            "it does not count a majority of its own voters",
        ),
        (
            !band.claim.starts_with("voters") || band.counted.iter().all(is_working),
            "it counts a voter that does not work",
        ),
        (is_committed != Some(true) || says_majority, "its entry is committed"),
        (
            !band.is_of_old_term || ledger.leader_of(log.shard).is_none_or(|it| Some(it.0) != term),
            "its entry is from the leader's own term",
        ),
        (is_committed != Some(false) || band.is_replaced, "its entry can never be committed"),
        (
            !headline.caption.text.contains("has written")
                || entry.is_some_and(|(index, _)| Some(index) == ledger.last_answered_index)
                    && is_committed == Some(true),
            "it is not on the entry that the sentence is about",
        ),
        (
            match headline.topic {
                "commit" | "applied" | "first-commit" | "leader" | "child-leads" | "won" => {
                    says_majority
                }
                "majority" | "old-entry" => is_reached,
                "minority" | "half-lost" | "split-vote" => !is_reached,
                _ => true,
            },
            "it contradicts the sentence",
        ),
    ];
    let (_, why) = rules.into_iter().find(|(holds, _)| !holds)?;
    Some(format!("the band is false, because {why}: entry {entry:?}, {:?}", focus.quorums))
}
