//! What looks wrong in a run with sockets, but may be intended. The summary of a check mentions it.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::Group;
use super::sockets::Sockets;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Remark {
    Exit,
    SharedAddress,
    FewerVoters,
    NoBackoff,
    Nagle,
}

impl fmt::Display for Remark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Exit => "A node exited and was restarted",
            Self::SharedAddress => "Two members had the same address at the end",
            Self::FewerVoters => "The cluster ended with fewer voters than nodes",
            Self::NoBackoff => "A dead peer got ten times as many calls as a live one",
            Self::Nagle => "A connection lacked `TCP_NODELAY`",
        })
    }
}

impl Group {
    /// The remarks about a run that has ended, each with an example.
    pub(super) fn remarks(&self, sockets: &Sockets) -> BTreeMap<Remark, String> {
        let nagle = sockets.tcp.first_delayed_write().map(|(node, is_caller)| {
            let verb = if is_caller { "opened" } else { "accepted" };
            format!("n{node} wrote to one that it had {verb}. Linux can delay such a write by 40 ms, which is not simulated")
        });
        let all = [
            (Remark::Exit, sockets.first_exit.borrow().clone()),
            (Remark::SharedAddress, self.shared_address()),
            (Remark::FewerVoters, self.missing_voter()),
            (Remark::NoBackoff, sockets.calls.rates.borrow().flood.clone()),
            (Remark::Nagle, nagle),
        ];
        all.into_iter().filter_map(|(remark, example)| Some((remark, example?))).collect()
    }

    fn shared_address(&self) -> Option<String> {
        let (leader, replica) =
            self.leader().and_then(|node| Some((node, self.node(node).replica()?)))?;
        let mut addresses = self.on_node(leader, || replica.addresses());
        addresses.sort();
        let pair = addresses.windows(2).find(|pair| pair[0] == pair[1])?;
        Some(format!("that was {:?}", pair[0]))
    }

    fn missing_voter(&self) -> Option<String> {
        let voters = self.status(self.leader()?)?.members.voters.concat();
        let mut expected =
            self.nodes().filter(|(_, state)| state.has_started() && !state.was_demoted.get());
        expected
            .find(|(node, _)| !voters.contains(node))
            .map(|(node, _)| format!("n{node} had no vote"))
    }
}
