//! Scenarios: the four phases, and the built-in scenarios with their scripts and captions.

mod builtin_scenarios;
mod phases;

pub use builtin_scenarios::{SCENARIOS, Scenario};

pub(crate) use builtin_scenarios::{Benefit, Figure, merge_caption};
pub(crate) use phases::Phases;

#[cfg(test)]
mod tests {
    use super::SCENARIOS;
    use crate::phase::{CAPTIONS, Caption};

    /// The page has room for three lines, so that the button below never moves.
    const SAY_MAX: usize = 75;

    #[test]
    fn every_caption_is_one_short_sentence_with_an_explanation() {
        let scenarios = SCENARIOS.iter().flat_map(|scenario| scenario.captions);
        for Caption { id, say, more, .. } in CAPTIONS.iter().chain(scenarios) {
            let length = say.replace("**", "").chars().count();
            assert!(length <= SAY_MAX, "{id}: {length} characters: {say}");
            assert!(say.ends_with(['.', '?']), "{id}: {say}");
            assert!(say.matches("**").count() >= 2, "{id} marks no important words: {say}");
            assert!(more.ends_with('.'), "{id}: {more}");
        }
    }
}
