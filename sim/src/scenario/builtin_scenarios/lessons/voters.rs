//! The lessons about the number of voters, their elections, and how they change.

use super::{COMMON, FIRST_WRITE, Lesson, N1, Rule, Scenario, Switch, small_cluster};
use crate::command::Command as C;
use crate::narrator::Cue::{Command, Event, Step};
use crate::narrator::Topic;
use crate::narrator::Words::{Own, Verdict};
use crate::narrator::step::{Step as S, WriteStep};
use crate::options::Options;
use shardscope_core::event::{EventKind as E, Role};
use shardscope_core::plant::Plant;
use shardscope_core::traffic::MessageKind;

pub(super) const THREE: Lesson = Lesson {
    scenario: Scenario {
        name: "why-three",
        title: "Why three replicas, and not two or four?",
        about: "Two survive no crash, and four survive no more crashes than three.",
        script: "after 100 ms write 3 10\n\
                 after 100 ms crash n2\n\
                 after 100 ms write 3 20\n\
                 after 10 s load off",
        stops: lesson_stops![
            Both "first": Event(E::Completed { .. }) => FIRST_WRITE,
            Both "crash": Command(C::Crash { .. }) => Own(
                "The follower **n2 crashes**.",
                "A majority is more than half of all voters, including those that are down.",
            ),
            Both "second": Command(C::Write { .. }) => Own(
                "The client writes **20**. The leader n1 is healthy.",
                "The write needs a majority, and the leader counts towards it.",
            ),
            With "majority": Step(S::Write(.., WriteStep::Majority { .. })) => Own(
                "n1 and n3 have stored the 20. Two of three are a **majority**.",
                "A fourth replica would not help: a majority of four is three, so four also survive only one crash.",
            ),
            Without "alone": Step(S::Write(.., WriteStep::Logged(_))) => Own(
                "Only n1 has the 20. One of two is **not a majority**.",
                "n1 cannot tell a crash from a broken link. If half were enough, both nodes could continue alone, \
                 with different data.",
            ),
            Without "steps-down": Event(E::SteppedDown { .. }) => Own(
                "n1 **steps down**, and cannot win an election alone.",
                "The idle n3 cannot help, because adding a voter needs a majority too.",
            ),
            With "ending": Command(C::Load { .. }) => Verdict(
                "Three replicas need two, and survive one crash. Four need three, so they also survive only one. Five \
                 survive two. That is why clusters have odd sizes.",
            ),
            Without "ending": Command(C::Load { .. }) => Verdict(
                "Two replicas need both, so they survive no crash, just like a single one. In the same way, four \
                 survive no more crashes than three.",
            ),
        ],
        ..COMMON
    },
    rule: Some(Rule {
        label: "Keep a third replica",
        switch: Switch::TwoVoters,
        instead: "The shard starts with two replicas. No code changes.",
    }),
    explains: &[Topic::HalfLost, Topic::Start],
};

pub(super) const PRE_VOTE: Lesson = Lesson {
    scenario: Scenario {
        name: "why-pre-vote",
        title: "Why hold a pre-vote?",
        about: "Otherwise a returning node deposes a healthy leader.",
        script: "after 100 ms write 3 10\n\
                 after 100 ms isolate n3\n\
                 after 100 ms write 3 20\n\
                 after 5 s heal\n\
                 after 220 ms write 3 30\n\
                 after 6 s load off",
        stops: lesson_stops![
            Both "first": Event(E::Completed { .. }) => FIRST_WRITE,
            Both "cut": Event(E::Completed { .. }) => Own(
                "The follower n3 is **cut off**. The other two keep serving writes.",
                "n3 gets no heartbeats, and cannot tell that from a crash of the leader.",
            ),
            With "asks": Event(E::MessageSent { kind: MessageKind::PreVote, .. }) => Own(
                "n3 times out, but keeps its term. It only **asks** whether it could win.",
                "This is the pre-vote. A node starts an election only after a majority has said yes.",
            ),
            Without "campaigns": Event(E::MessageSent { kind: MessageKind::Vote, .. }) => Own(
                "n3 times out, **raises its term**, and starts an election.",
                "Terms number the elections. n3 gets no votes, so it tries again and again.",
            ),
            With "back": Command(C::Heal) => Own(
                "n3 is back, in the **same term** as the others.",
                "It will follow n1 again at the next heartbeat.",
            ),
            Without "back": Command(C::Heal) => Own(
                "n3 is back, with a **higher term** than the leader.",
                "A node that sees a higher term must assume that it has missed an election.",
            ),
            Without "deposed": Event(E::RoleChanged { node: N1, .. }) => Own(
                "n1 sees that term, and **steps down**. Now no node leads.",
                "n3 cannot win either, because its log lacks the 20.",
            ),
            With "third": Command(C::Write { .. }) => Own(
                "The client writes **30**. n1 was the leader throughout.",
                "A follower came and went, and the client has not noticed.",
            ),
            Without "elected": Event(E::RoleChanged { role: Role::Leader, .. }) => Own(
                "The client's next write has to **wait** until {node} is elected.",
                "The election was needless: the leader and its majority were healthy throughout.",
            ),
            With "ending": Command(C::Load { .. }) => Verdict(
                "n3 could not win a pre-vote, so it never raised its term. Its return did not disturb the leader.",
            ),
            Without "ending": Command(C::Load { .. }) => Verdict(
                "No data was lost, but the write had to wait for an election. n3 had raised its term while it was cut \
                 off, and its return deposed a healthy leader.",
            ),
        ],
        ..COMMON
    },
    rule: Some(Rule {
        label: "Hold a pre-vote",
        switch: Switch::NoPreVote,
        instead: "A follower that times out raises its term at once, and asks for real votes.",
    }),
    explains: &[Topic::PreVote, Topic::NotWon],
};

pub(super) const JOINT: Lesson = Lesson {
    scenario: Scenario {
        name: "why-joint",
        title: "Why change the voters in two steps?",
        about: "Otherwise the old and the new voters can each form a majority.",
        script: "after 100 ms write 3 10\n\
                 after 100 ms move shard_a n1 n2 n3 learners n4 n5\n\
                 after 1 s move shard_a n1 n2 n3 n4 n5\n\
                 when applied on n1 # an empty entry tests the voters, and the change follows at once\n\
                 after 1500 us separate groups=n1,n4,n5/n2,n3\n\
                 after 7 s cut_off n2 from=clients\n\
                 cut_off n3 from=clients\n\
                 write 3 20\n\
                 after 500 ms reconnect n2 to=clients\n\
                 reconnect n3 to=clients\n\
                 cut_off n1 from=clients\n\
                 cut_off n4 from=clients\n\
                 cut_off n5 from=clients\n\
                 after 2500 ms read 3\n\
                 after 1500 ms load off",
        options: || Options { nodes: 5, first_key: 3, last_key: 3, ..small_cluster() },
        stops: lesson_stops![
            Both "learners": Event(E::PlacementReached { .. }) => Own(
                "Three nodes vote. **n4 and n5** have the data, and will get a vote.",
                "They have joined as learners, so that they delay no majority while they catch up. A change of the \
                 voters is an entry in the log, and a replica uses it as soon as it has that entry.",
            ),
            With "partition": Event(E::SteppedDown { .. }) => Own(
                "The network splits. Only n1, n4 and n5 got the **first step** of the change.",
                "That step is the joint configuration: every decision needs two of the three old voters, and also \
                 three of the five new ones. The second step drops the old majority.",
            ),
            Without "partition": Event(E::SteppedDown { .. }) => Own(
                "The network splits. Only n1, n4 and n5 know of the **five voters**.",
                "No entry reaches all nodes at the same instant. n2 and n3 still count three voters.",
            ),
            With "elected": Event(E::RoleChanged { role: Role::Leader, .. }) => Own(
                "Only n2 and n3, a **majority of the old voters**, can elect a leader.",
                "The other side has three of five, but only one of the three old voters.",
            ),
            Without "elected": Event(E::RoleChanged { role: Role::Leader, .. }) => Own(
                "One side elects **{node}**, by its own count of the voters.",
                "n2 and n3 are two of three. n1, n4 and n5 are three of five.",
            ),
            Without "second-leader": Event(E::RoleChanged { role: Role::Leader, .. }) => Own(
                "The other side elects {node}. There are **two majorities**, and two leaders.",
                "The two majorities share no node, so neither learns of the other.",
            ),
            With "waits": Command(C::Write { .. }) => Own(
                "The client reaches only the side of n1, so its write of 20 must **wait**.",
                "That side has no leader.",
            ),
            Without "told": Event(E::Completed { .. }) => Own(
                "The client writes 20 on the side of n1, and is told **“done”**.",
                "Three of five have stored the entry.",
            ),
            With "retry": Event(E::Completed { .. }) => Own(
                "Then it reaches only n2 and n3, which **commit** the 20.",
                "There is only one leader, so there is only one history.",
            ),
            Without "read": Command(C::Read { .. }) => Own(
                "Then it reaches only n2 and n3, and **reads** the key there.",
                "Their leader confirms the read with two of three.",
            ),
            With "ending": Command(C::Load { .. }) => Verdict(
                "During the change, each decision needs a majority of the old voters. So only one side could elect a \
                 leader.",
            ),
            Without "ending": Command(C::Load { .. }) => Verdict(
                "Two of three and three of five had no node in common. Each side elected a leader, and the shard now \
                 has two histories.",
            ),
        ],
        ..COMMON
    },
    rule: Some(Rule {
        label: "Change voters in two steps",
        switch: Switch::Plant(Plant::JointConfigurationSkipped),
        instead: "The log store drops the old voters from the joint entry, so every replica that reads it uses only \
                  the new ones.",
    }),
    explains: &[Topic::Promote, Topic::Joint, Topic::LeaveJoint],
};
