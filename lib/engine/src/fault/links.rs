//! The sentences about a set of broken links, each from a sender to a receiver.

use std::collections::BTreeSet;

use crate::words::list;
use shardscope_runtime::order::inserted;

pub(super) fn broken(links: &[(u16, u16)]) -> String {
    match links {
        [(a, b), (c, d)] if (a, b) == (d, c) => {
            format!("**n{a}** and **n{b}** cannot reach each other")
        }
        _ if let Some([left, right]) = two_sides(links) => {
            format!("**{left}** cannot reach **{right}**")
        }
        [(from, to)] => format!("**n{from}** cannot reach **n{to}**"),
        _ => format!("**{} links** are broken", links.len()),
    }
}

pub(super) fn healed(links: &[(u16, u16)]) -> String {
    match links {
        [(a, b), (c, d)] if (a, b) == (d, c) => {
            format!("**n{a}** and **n{b}** reach each other again")
        }
        [(from, to)] => format!("**n{from}** reaches **n{to}** again"),
        _ if two_sides(links).is_some() => "The two sides **reach each other** again".into(),
        _ => format!("**{} links** work again", links.len()),
    }
}

/// The names of two groups of nodes, if these are exactly all links between them.
fn two_sides(links: &[(u16, u16)]) -> Option<[String; 2]> {
    let beyond = |node: u16| -> BTreeSet<u16> {
        inserted(links.iter().filter(|link| link.0 == node).map(|link| link.1))
    };
    let right = beyond(links.iter().min()?.0);
    let left = beyond(*right.first()?);
    let is_wall = left.iter().all(|node| beyond(*node) == right)
        && right.iter().all(|node| beyond(*node) == left)
        && links.len() == 2 * left.len() * right.len();
    let names = |side: BTreeSet<u16>| Vec::from_iter(side.iter().map(|node| format!("n{node}")));
    is_wall.then(|| [left, right].map(|side| list(&names(side), "and")))
}
