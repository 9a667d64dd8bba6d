//! Sorts processes or folders by the history of the cluster that they have.

use std::fmt::Display;

use shardscope_core::guard::History;

/// The names in each history, as a list in words; empty if there is only one history. A name that fits several
/// histories is older than their fork, and is left out.
pub(crate) fn sides(all: &[(impl Display, &History)]) -> Vec<String> {
    let mut sides: Vec<(History, Vec<String>)> = Vec::new();
    for (name, own) in all.iter().filter(|(_, own)| all.iter().any(|it| it.1.forks_from(own))) {
        match sides.iter_mut().find(|(history, _)| !history.forks_from(own)) {
            Some((history, names)) => {
                history.absorb(own);
                names.push(name.to_string());
            }
            None => sides.push((History::clone(own), vec![name.to_string()])),
        }
    }
    sides.into_iter().map(|(_, names)| names.join(", ")).collect()
}
