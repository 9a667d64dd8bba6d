//! The lessons about the two rules that keep a committed entry in the log of every later leader.

use super::{
    COMMON, FIRST_WRITE, Lesson, N1, N3, Rule, Scenario, Switch, guess, one_entry_at_a_time, trap,
};
use crate::command::Command as C;
use crate::narrator::Claim::{KeepsEntry, Leaders, NoAnswer, Reads};
use crate::narrator::Cue::{Command, Event, Step};
use crate::narrator::Words::{Continued, Own, Reworded, Verdict};
use crate::narrator::step::{ElectionStep, Step as S, TakeoverStep};
use crate::narrator::{Prediction, Topic, Variant};
use crate::options::Options;
use crate::stage::NoVote;
use shardscope_core::event::{EventKind as E, Role};
use shardscope_core::id::NodeId;
use shardscope_core::plant::Plant;
use shardscope_core::traffic::{Endpoint, MessageKind};

const N5: NodeId = NodeId(5);

pub(super) const LOG_CHECK: Lesson = Lesson {
    scenario: Scenario {
        name: "why-log-check",
        title: "Why does a voter compare logs?",
        about: "Otherwise a node that lacks an acknowledged write can win, and erase it.",
        script: "hold_timers\n\
                 after 100 ms write 3 10\n\
                 after 100 ms separate groups=n1,n2/n3\n\
                 write 3 20\n\
                 when write_applied on n1 cut n1 n2 # OpenRaft asserts that no known commit is overwritten\n\
                 after 4 ms crash n1\n\
                 heal\n\
                 after 1400 ms elect shard_a n3\n\
                 after 100 ms release_timers\n\
                 after 4 s read 3\n\
                 after 1 s load off",
        stops: lesson_stops![
            Both "first": Event(E::Completed { .. }) => FIRST_WRITE,
            Both "second": Event(E::Completed { .. }) => Own(
                "The client writes 20, and is told **“done”**. n3 has missed it.",
                "n1 and n2 are a majority, so the entry is committed. n2 has not learned that yet.",
            ),
            Both "crash": Command(C::Heal) => Own(
                "**n1 crashes**, and n3 is back. n3 will time out first.",
                "Which node times out first has nothing to do with its log. In this lesson, the script decides it.",
            ),
            With "refused": Step(S::Election(_, ElectionStep::Vote { refusal: Some(NoVote::NewerLog), .. })) => Reworded(
                "n2 **refuses** its vote, because its own log is newer.",
                "A candidate names its last entry. The log whose last entry has the higher term is newer. If the \
                 terms are equal, the longer one is.",
            ),
            With "elected": Event(E::RoleChanged { role: Role::Leader, .. }) => Own(
                "Then n2 times out, and **wins**. It has the 20.",
                "n3 votes for it, and gets the missing entry from its new leader.",
            ),
            Without "elected": Step(S::Election(_, ElectionStep::Won(N3))) => Reworded(
                "n2 votes for n3, which **wins without the 20**.",
                "A leader never fetches entries from its followers. Its own log is the one that counts.",
            ),
            Without "overwritten": Step(S::Takeover(_, TakeoverStep::Overwritten(..))) => Reworded(
                "The log of n3 **overwrites** the 20 on n2.",
                "n2 never learned that this entry was committed. Otherwise, an assertion in a debug build of \
                 OpenRaft would stop it here.",
            ),
            With "ending": Command(C::Load { .. }) => Verdict(
                "A majority has each committed entry, and a winner needs a majority. So at least one of its voters \
                 has the entry, and refuses a candidate that lacks it.",
            ),
            Without "ending": Command(C::Load { .. }) => Verdict(
                "The 20 was committed on two of three nodes. But a node without it won, and copied its own log to \
                 the other.",
            ),
        ],
        ..COMMON
    },
    rule: Some(Rule {
        label: "Compare logs before voting",
        switch: Switch::Plant(Plant::VoteIgnoresLog),
        instead: "The node tells OpenRaft that each candidate's log is as new as its own, so the comparison inside \
                  OpenRaft always passes.",
    }),
    choice: None,
    predictions: &[Prediction {
        variant: Variant::Both,
        stops: ("crash", "elected"),
        question: "Which node is the next leader?",
        guesses: &[
            guess(
                "n3, because it asks first",
                Leaders(&[3]),
                "n2 did not compare the logs, and still had its vote.",
                "n3 needed the vote of n2, whose log is newer.",
            ),
            guess(
                "n2, because it has the 20",
                Leaders(&[2]),
                "n2 refused the older log of n3, and then won itself.",
                "Without the comparison, n2 voted for the first node that asked.",
            ),
            trap("Neither, until n1 is back", Leaders(&[]), "n2 and n3 are a majority without n1."),
        ],
    }],
    explains: &[Topic::NotWon, Topic::Held],
};

/// Part (b) of figure 8 in the Raft paper.
const FIGURE_8: [&str; 5] = [
    "n1 log 1:3=10 2:3=20 commit 1",
    "n2 log 1 2 commit 1",
    "n3 log 1 vote n5 commit 1",
    "n4 log 1 vote n5 commit 1",
    "n5 log 1 3 vote n5 commit 1",
];

/// Figure 8 of the Raft paper.
pub(super) const OLD_TERM: Lesson = Lesson {
    scenario: Scenario {
        name: "why-old-term",
        title: "Figure 8: is an entry safe once a majority has it?",
        about: "Not if it is from an older term. A later leader can still overwrite it, as in figure 8 of the Raft paper.",
        script: "after 10 ms hold_timers\n\
                 after 10 ms crash n5\n\
                 separate groups=n1,n2,n3/n4,n5\n\
                 hold n1 n3 kind=append\n\
                 after 100 ms elect shard_a n1\n\
                 after 30 ms release_message append n1 n3 # n3 lacks the entry before it\n\
                 after 20 ms release_message append n1 n3 # entry 1\n\
                 after 20 ms release_message append n1 n3 # entry 2\n\
                 after 20 ms write 3 20\n\
                 after 40 ms crash n1\n\
                 cut n1 n3 # loses entry 3\n\
                 heal\n\
                 restart n5\n\
                 after 1400 ms elect shard_a n5 # n3 has voted in this term\n\
                 after 100 ms elect shard_a n5\n\
                 after 2 s read 3\n\
                 after 1 s load off",
        options: || Options {
            given: FIGURE_8.map(|line| line.parse().expect("a test runs each lesson")).into(),
            ..one_entry_at_a_time()
        },
        stops: lesson_stops![
            Both "minority": Command(C::HoldTimers) => Own(
                "In term 2, n1 has copied a client's write of **20** only to n2.",
                "Each column is a log, and each entry begins with its term. Two of five is not a majority, so the \
                 client has got no answer. Key 3 still has the 10 of entry 1.",
            ),
            Both "rival": Command(C::Hold(_)) => Own(
                "**n5** has won term 3, appended its own entry 2, and crashed.",
                "n3 and n4 voted for n5, because they lack the 20 too. This is part (b) of the figure.",
            ),
            Both "back": Step(S::Election(_, ElectionStep::Won(N1))) => Reworded(
                "**n1** wins term 4, and appends an **empty entry** as number 3.",
                "Every new leader appends an entry of its own term at once. This lesson shows why. n1 sends the \
                 followers their missing entries, one at a time.",
            ),
            Both "majority": Step(S::Takeover(_, TakeoverStep::OldEntry { .. })) => Reworded(
                "**Three of five** have the 20 now. But it is from an **older term**.",
                "n1 has copied its old entry 2 to n3. Entry 3, the one of the current term, will not arrive there. \
                 This is part (c) of the figure, except that n2 has entry 3 too.",
            ),
            With "waits": Event(E::MessageDelivered { to: Endpoint::Node(N1), kind: MessageKind::Write, .. }) => Continued(
                "The client retries, and must **wait**: n1 does not count those copies.",
                "A leader commits by counting only entries of its own term. Its empty entry would commit the 20 \
                 with it, but only two of five have that one.",
            ),
            Without "told": Event(E::Completed { .. }) => Continued(
                "The client retries. n1 counts three of five, and says **“done”**.",
                "OpenRaft itself has not committed the entry. Only the layer around it has counted the copies.",
            ),
            Both "elected": Step(S::Election(_, ElectionStep::Won(N5))) => Reworded(
                "n1 crashes. **n5** wins, because term 3 is newer than term 2.",
                "Voters compare the terms of the last entries. So n3 votes for n5, although it has the 20. With \
                 entry 3 of term 4, it would refuse, as n2 does.",
            ),
            Both "overwritten": Step(S::Takeover(_, TakeoverStep::Overwritten(..))) => Reworded(
                "n5 repairs the logs. Its entry 2 **overwrites the 20**.",
                "The leader finds the last entry that both logs share, here number 1. The follower deletes what it \
                 has after that, and takes the leader's entries. This is part (d) of the figure.",
            ),
            With "retry": Event(E::Completed { .. }) => Own(
                "The client has no answer yet, so it **retries**, and n5 commits the 20.",
                "This entry is from the leader's own term, so a majority makes it safe.",
            ),
            With "ending": Command(C::Load { .. }) => Verdict(
                "An entry on a majority was overwritten, but no client had been told “done”. An entry is safe once a \
                 majority has one of the leader's own term at or after it. That is what the empty entry is for.",
            ),
            Without "ending": Command(C::Load { .. }) => Verdict(
                "Three of five had the 20, but from term 2. A node with an entry of term 3 could still win, and did.",
            ),
        ],
        ..COMMON
    },
    rule: Some(Rule {
        label: "Count only the current term",
        switch: Switch::Plant(Plant::OldEntryCounted),
        instead: "The leader answers a retry as soon as a majority has its entry, whatever the term.",
    }),
    choice: None,
    predictions: &[
        Prediction {
            variant: Variant::With,
            stops: ("majority", "overwritten"),
            question: "n1 will crash before n3 gets entry 3, and n5 returns. What happens to the 20?",
            guesses: &[
                trap(
                    "It is safe",
                    KeepsEntry(20, true),
                    "n3 voted for n5, whose last entry has a newer term than the 20.",
                ),
                guess(
                    "It is overwritten",
                    KeepsEntry(20, false),
                    "Voters compare last terms, and n5 ends with term 3, n3 only with term 2.",
                    "",
                ),
                trap(
                    "No node wins",
                    Leaders(&[]),
                    "n3 and n4 voted for n5, whose log is newer than theirs.",
                ),
            ],
        },
        Prediction {
            variant: Variant::Without,
            stops: ("majority", "ending"),
            question: "The client retries. n1 crashes before n3 gets entry 3. What is read later?",
            guesses: &[
                trap(
                    "20",
                    Reads(Some(20)),
                    "n5 overwrote the 20, and after “done” the client did not send it again.",
                ),
                guess(
                    "10",
                    Reads(Some(10)),
                    "The client was told “done” for an entry that n5 could still overwrite.",
                    "",
                ),
                trap(
                    "It gets no answer",
                    NoAnswer,
                    "n5 won the election, and answered from its own log.",
                ),
            ],
        },
    ],
    explains: &[
        Topic::OldEntry,
        Topic::FirstCommit,
        Topic::Mismatch,
        Topic::Repaired,
        Topic::Diverged,
        Topic::Overwritten,
    ],
};
