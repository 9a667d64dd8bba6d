//! Rewrites the checkers' findings in the application's terms.

use std::cell::RefCell;
use std::collections::BTreeMap;

use crate::raft::Leader;

/// The leaders of a run.
pub(crate) struct Terms {
    node_count: u16,
    names: RefCell<BTreeMap<u64, &'static str>>,
}

impl Terms {
    pub(crate) fn new(node_count: u16) -> Self {
        Self { node_count, names: RefCell::default() }
    }

    pub(crate) fn add(&self, leader: Leader) {
        self.names.borrow_mut().insert(leader.number, leader.name);
    }

    /// Replaces the checkers' internal names in one of their texts. The checkers number leaders, and assume several
    /// shards with replicas.
    pub(crate) fn in_words(&self, text: &str) -> String {
        let text = text.replace("the group has", "the log has").replace(" of the group", "");
        let text = (1..=self.node_count).fold(text, |text, n| {
            text.replace(&format!("ReplicaId({n})"), &format!("n{n}"))
                .replace(&format!("[r{n}"), &format!("[n{n}"))
        });
        let mut words: Vec<String> = Vec::new();
        for word in text.split(' ') {
            let end = word.find(|c: char| !c.is_ascii_alphanumeric()).unwrap_or(word.len());
            let (name, rest) = word.split_at(end);
            let number = |text: &str| text.parse::<u64>().ok();
            let is_term = words.last().is_some_and(|before| before.ends_with("term"));
            words.push(match name.strip_prefix('r').and_then(number) {
                Some(node) => format!("n{node}{rest}"),
                None if is_term => match number(name)
                    .and_then(|number| self.names.borrow().get(&number).copied())
                {
                    Some(leader) => format!("{leader}{rest}"),
                    None => word.to_owned(),
                },
                None => word.to_owned(),
            });
        }
        let text = words.join(" ");
        let nodes = 1..=self.node_count;
        nodes.fold(text, |text, n| text.replace(&format!("n{n} on n{n} "), &format!("n{n} ")))
    }
}
