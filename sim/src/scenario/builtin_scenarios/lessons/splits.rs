//! The lessons about the three traps of a split.

use super::{COMMON, FIRST_WRITE, Lesson, N3, Rule, Scenario, Switch, guess, trap};
use crate::command::Command as C;
use crate::narrator::Claim::{NoAnswer, Reads};
use crate::narrator::Cue::{Command, Event, Step};
use crate::narrator::Words::{Own, Verdict};
use crate::narrator::step::{Step as S, WriteStep};
use crate::narrator::{Prediction, Topic, Variant};
use shardscope_core::event::{EventKind as E, Role};
use shardscope_core::plant::Plant;
use shardscope_core::traffic::Endpoint;

pub(super) const ROUTE: Lesson = Lesson {
    scenario: Scenario {
        name: "why-route",
        title: "Why does a shard check that it has the key?",
        about: "Otherwise a client that missed a split finds its key empty.",
        script: "after 100 ms write 3 10\n\
                 after 100 ms split shard_a 3\n\
                 after 500 ms read 3\n\
                 after 100 ms load off",
        stops: lesson_stops![
            Both "first": Event(E::Completed { .. }) => FIRST_WRITE,
            Both "split": Event(E::RoleChanged { role: Role::Leader, .. }) => Own(
                "The shard **splits**. Key 3 and its 10 now belong to shard_b.",
                "A shard is a range of keys with its own Raft group. Its epoch is a version number that each split \
                 raises. No message tells the client.",
            ),
            Both "read": Command(C::Read { .. }) => Own(
                "The client has **missed the split**, and asks shard_a for key 3.",
                "A client caches which shard has which keys. That is its route, and it is now out of date.",
            ),
            With "refused": Event(E::MessageSent { to: Endpoint::Client(_), .. }) => Own(
                "Key 3 is no longer in the range of shard_a, so n1 **refuses** the read.",
                "The refusal contains the new ranges of both shards. Their epoch, now 2, tells the client that they \
                 are newer than its route.",
            ),
            With "retry": Event(E::RouteRepaired { .. }) => Own(
                "The client **corrects its route**, and asks shard_b.",
                "That costs one more round trip, once.",
            ),
            Without "answered": Event(E::MessageSent { to: Endpoint::Client(_), .. }) => Own(
                "n1 looks for key 3 in shard_a, and finds **nothing**.",
                "A key that has moved away looks the same as one that was never written.",
            ),
            With "ending": Command(C::Load { .. }) => Verdict(
                "A shard answers only for the keys in its range. So a split need not notify any client.",
            ),
            Without "ending": Command(C::Load { .. }) => Verdict(
                "The 10 is safe in shard_b. But the client asked shard_a, and nothing told it that its route was out \
                 of date.",
            ),
        ],
        ..COMMON
    },
    rule: Some(Rule {
        label: "Check the range of a read",
        switch: Switch::Plant(Plant::EpochCheckedOnlyForWrites),
        instead: "The node reads the key in the shard that the client names, and checks neither that shard's epoch \
                  nor its range.",
    }),
    choice: None,
    predictions: &[Prediction {
        variant: Variant::Both,
        stops: ("read", "ending"),
        question: "What does the client get?",
        guesses: &[
            guess(
                "10",
                Reads(Some(10)),
                "shard_a refused a key outside its range, and named the shard that has it.",
                "shard_a answered for a key that it no longer has.",
            ),
            guess(
                "Nothing: the key looks empty",
                Reads(None),
                "shard_a no longer has key 3, and answered all the same.",
                "shard_a refused a key outside its range, and the client asked shard_b.",
            ),
            trap(
                "No answer",
                NoAnswer,
                "shard_a has a leader, so it replies, with a value or with a refusal.",
            ),
        ],
    }],
    explains: &[Topic::StaleRoute],
};

pub(super) const EPOCH: Lesson = Lesson {
    scenario: Scenario {
        name: "why-epoch",
        title: "Why check the range again when a write is applied?",
        about: "Otherwise a write just after a split lands in the wrong shard.",
        script: "after 100 ms write 3 10\n\
                 after 100 ms split shard_a 3\n\
                 when split_proposed hold_apply n1 shard_a\n\
                 hold_apply n2 shard_a\n\
                 hold_apply n3 shard_a\n\
                 after 100 ms write 3 20\n\
                 after 50 ms release_apply n1 shard_a\n\
                 release_apply n2 shard_a\n\
                 release_apply n3 shard_a\n\
                 after 500 ms read 3\n\
                 after 100 ms load off",
        stops: lesson_stops![
            Both "first": Event(E::Completed { .. }) => FIRST_WRITE,
            Both "split": Command(C::Write { .. }) => Own(
                "A **split** is in the log, but not applied yet, when the client writes 20.",
                "The split will give keys 3 and 4 to a new shard. An entry always waits before it is applied. \
                 Here it waits longer, so that one can see it.",
            ),
            Both "behind": Step(S::Write(.., WriteStep::Majority { .. })) => Own(
                "The write passes the first check, and enters the log **after the split**.",
                "When the request arrived, the shard still had key 3.",
            ),
            With "refused": Command(C::ReleaseApply { node: N3, .. }) => Own(
                "The split takes key 3 away. So shard_a **refuses** the write that follows.",
                "When the write is applied, its key is outside the range. Every replica makes the same decision.",
            ),
            Without "applied": Command(C::ReleaseApply { node: N3, .. }) => Own(
                "The split takes key 3 away, but shard_a **applies** the write that follows.",
                "shard_b has started with the 10. The 20 is in a shard that no longer serves key 3.",
            ),
            With "retry": Event(E::Completed { .. }) => Own(
                "n1 **hands the write** to shard_b, where it succeeds.",
                "n1 leads both shards. Otherwise it would tell the client the new ranges, and the client would retry.",
            ),
            Without "read": Command(C::Read { .. }) => Own(
                "The client was told **“done”**, and now reads the key.",
                "shard_a will refuse the read, and send the client to shard_b.",
            ),
            With "ending": Command(C::Load { .. }) => Verdict(
                "Only the order of the log decides whether a write comes before or after a split. So the check at \
                 apply is the one that counts.",
            ),
            Without "ending": Command(C::Load { .. }) => Verdict(
                "Its write entered the log just after the split. shard_a applied it, although key 3 belonged to \
                 shard_b by then.",
            ),
        ],
        ..COMMON
    },
    rule: Some(Rule {
        label: "Check the range at apply",
        switch: Switch::Plant(Plant::NoEpochCheckAtApply),
        instead: "The epoch and the range are checked only when the request arrives.",
    }),
    choice: None,
    predictions: &[Prediction {
        variant: Variant::Both,
        stops: ("behind", "ending"),
        question: "Both entries are applied. What does the client read then?",
        guesses: &[
            guess(
                "20",
                Reads(Some(20)),
                "shard_a refused the write, so it went to shard_b.",
                "The 20 went into shard_a, but key 3 belongs to shard_b.",
            ),
            guess(
                "10",
                Reads(Some(10)),
                "shard_b started with the 10, and the 20 went into shard_a.",
                "shard_a refused the write, so it went to shard_b.",
            ),
            trap(
                "Nothing: the key is empty",
                Reads(None),
                "The split gave key 3 to shard_b together with its value.",
            ),
        ],
    }],
    explains: &[Topic::ApplySplit],
};

pub(super) const ATOMIC: Lesson = Lesson {
    scenario: Scenario {
        name: "why-atomic-split",
        title: "Why is a split one atomic write on each replica?",
        about: "Otherwise a crash leaves keys that belong to no shard.",
        script: "after 100 ms write 3 10\n\
                 after 100 ms split shard_a 3\n\
                 when split_proposed hold_apply n1 shard_a # so that all replicas split at the same instant\n\
                 hold_apply n2 shard_a\n\
                 hold_apply n3 shard_a\n\
                 after 100 ms release_apply n1 shard_a\n\
                 release_apply n2 shard_a\n\
                 release_apply n3 shard_a\n\
                 after 3 ms crash n1 # one flush has ended, but not a second one\n\
                 crash n2\n\
                 crash n3\n\
                 after 100 ms restart n1\n\
                 restart n2\n\
                 restart n3\n\
                 after 6 s read 3\n\
                 after 10 s load off",
        stops: lesson_stops![
            Both "first": Event(E::Completed { .. }) => FIRST_WRITE,
            Both "entry": Command(C::HoldApply { node: N3, .. }) => Own(
                "A **split** enters the log. It will give keys 3 and 4 to a new shard.",
                "Each replica divides its own data when it applies this entry.",
            ),
            With "split": Command(C::ReleaseApply { node: N3, .. }) => Own(
                "Each replica splits, and saves both shards in **one write** to its disk.",
                "After a crash, the disk has either both shards, or the old one with the split still to be applied.",
            ),
            Without "split": Command(C::ReleaseApply { node: N3, .. }) => Own(
                "Each replica splits, and saves the shards in **two writes**, shard_a first.",
                "The first write drops keys 3 and 4 from shard_a, and records that the split is applied.",
            ),
            With "power": Command(C::Crash { node: N3 }) => Own(
                "The **power fails** after one disk write. Both shards are on disk.",
                "A moment earlier, neither would have been, and the replicas would apply the split again.",
            ),
            Without "power": Command(C::Crash { node: N3 }) => Own(
                "The **power fails** after one disk write. shard_b was only in memory.",
                "The split counts as applied, so no replica will repeat it.",
            ),
            Both "read": Command(C::Read { .. }) => Own(
                "The nodes have restarted from their disks. The client **reads** key 3.",
                "It asks shard_a first, which no longer has that key.",
            ),
            With "ending": Command(C::Load { .. }) => Verdict(
                "At every instant, each key on a disk belonged to exactly one shard.",
            ),
            Without "ending": Command(C::Load { .. }) => Verdict(
                "shard_a has given keys 3 and 4 away, and shard_b was never saved. No shard will ever serve these \
                 keys again.",
            ),
        ],
        ..COMMON
    },
    rule: Some(Rule {
        label: "Save both halves at once",
        switch: Switch::Plant(Plant::ChildNotInParentsBatch),
        instead: "The replica flushes the smaller shard_a first, and the new shard_b in a second write.",
    }),
    choice: None,
    predictions: &[Prediction {
        variant: Variant::Both,
        stops: ("split", "ending"),
        question: "The power fails after one disk write. What is read then?",
        guesses: &[
            guess(
                "10",
                Reads(Some(10)),
                "That one write had saved both shards.",
                "That write had saved only shard_a, without key 3.",
            ),
            trap(
                "Nothing: the key is empty",
                Reads(None),
                "shard_a refuses a key that it has given away.",
            ),
            guess(
                "It gets no answer",
                NoAnswer,
                "shard_a has given key 3 away, and shard_b was never saved.",
                "That one write had saved both shards, so shard_b answered.",
            ),
        ],
    }],
    explains: &[Topic::Split],
};
