//! The lessons about elections: when they start, and how they avoid two leaders and needless ones.

use super::{
    COMMON, FIRST_WRITE, Lesson, N1, N3, Rule, Scenario, Switch, guess, small_cluster, trap,
};
use crate::command::Command as C;
use crate::narrator::Claim::{LeaderCount, Leaders, NoAnswer, Reads, WrittenAtOnce, WrittenLate};
use crate::narrator::Cue::{Command, Event, Step};
use crate::narrator::Words::{OfStep, Own, Reworded, Verdict};
use crate::narrator::step::{ElectionStep, Step as S};
use crate::narrator::{Prediction, Topic, Variant};
use crate::options::Options;
use crate::stage::NoVote;
use shardscope_core::event::{EventKind as E, Role};
use shardscope_core::plant::Plant;
use shardscope_core::traffic::MessageKind;

pub(super) const RANDOM: Lesson = Lesson {
    scenario: Scenario {
        name: "why-random",
        title: "Why are election timeouts random?",
        about: "Otherwise the followers campaign together, and split the votes again and again.",
        script: "after 100 ms write 3 10\n\
                 after 100 ms crash n1\n\
                 after 100 ms read 3\n\
                 after 9 s load off",
        // ShardScope's pre-vote would break the tie.
        options: || Options { pre_vote: false, ..small_cluster() },
        stops: lesson_stops![
            Both "first": Event(E::Completed { .. }) => FIRST_WRITE,
            With "crash": Command(C::Crash { .. }) => Own(
                "The leader **crashes**. Each follower has drawn its own timeout.",
                "The ring of a follower is its election timer. Each heartbeat has refilled it, and now it runs out.",
            ),
            Without "crash": Command(C::Crash { .. }) => Own(
                "The leader **crashes**. Both followers have the same timeout.",
                "They got the last heartbeat within a millisecond of each other, so their rings run out together.",
            ),
            With "campaign": Step(S::Election(_, ElectionStep::Campaign { .. })) => Reworded(
                "{node} times out **first**, votes for itself, and asks the other.",
                "A request for a vote takes a few milliseconds, and the timeouts differ by hundreds. So the other \
                 follower usually still has its vote.",
            ),
            With "elected": Step(S::Election(_, ElectionStep::Won(_))) => Reworded(
                "**{node}** has two of three votes, and is the new leader.",
                "Two timeouts can still fall together. Both candidates then draw new ones, so a split vote seldom \
                 repeats.",
            ),
            Without "campaign": Step(S::Election(_, ElectionStep::Campaign { .. })) => Reworded(
                "Both time out **together**. Each votes for itself, and asks the other.",
                "A node has one vote in each term, and a candidate has spent it.",
            ),
            Without "split": Step(S::Election(_, ElectionStep::SplitVote(..))) => OfStep,
            Without "again": Step(S::Election(_, ElectionStep::SplitVote(..))) => Reworded(
                "Both wait equally long, so the next term is **split again**.",
                "Their timers have started together, at the last election. In a real network, small differences add \
                 up and end the tie, but no one can say when.",
            ),
            With "ending": Command(C::Load { .. }) => Verdict(
                "One follower timed out before the other, and got its vote. Randomness breaks the tie without any \
                 message.",
            ),
            Without "ending": Command(C::Load { .. }) => Verdict(
                "No data is lost, and a majority runs. But the two have split every vote, so the shard has no leader.",
            ),
        ],
        ..COMMON
    },
    rule: Some(Rule {
        label: "Draw timeouts at random",
        switch: Switch::EqualTimeouts,
        instead: "Every node has the same election timeout. No code changes. This lesson also switches the pre-vote \
                  off, which the Raft paper does not have.",
    }),
    choice: None,
    predictions: &[Prediction {
        variant: Variant::Both,
        stops: ("crash", "ending"),
        question: "The client now reads key 3. Does it get an answer?",
        guesses: &[
            guess(
                "No, neither follower wins",
                NoAnswer,
                "With equal timeouts, each has voted for itself before the other's request arrives.",
                "One follower timed out first, so the other still had its vote to give.",
            ),
            guess(
                "Yes, one follower is elected",
                Reads(Some(10)),
                "One follower timed out first, and got the other's vote.",
                "Each voted for itself in every term, and one of three is not a majority.",
            ),
            trap(
                "Yes, both become leaders",
                LeaderCount(2),
                "A leader needs two votes, and each node has only one.",
            ),
        ],
    }],
    explains: &[Topic::Silence, Topic::SplitVote],
};

pub(super) const VOTE: Lesson = Lesson {
    scenario: Scenario {
        name: "why-vote",
        title: "Why does a node vote once, and store that vote?",
        about: "Otherwise one term has two leaders, and one key has two values.",
        script: "hold_timers\n\
                 after 50 ms transfer_leader shard_a n2 # so that the voter stands between the candidates\n\
                 after 100 ms write 3 10\n\
                 after 100 ms transfer_leader shard_a n1\n\
                 when role_changed on n1 separate groups=n1,n2/n3\n\
                 when role_changed on n1 after 1500 us crash n2 # before the leader's first entry arrives\n\
                 after 100 ms heal\n\
                 separate groups=n1/n2,n3\n\
                 restart n2\n\
                 after 1200 ms elect shard_a n3\n\
                 after 100 ms cut_off n1 from=clients\n\
                 write 3 20\n\
                 after 1 s crash n2\n\
                 after 100 ms heal\n\
                 separate groups=n1,n2/n3\n\
                 cut_off n3 from=clients\n\
                 restart n2\n\
                 after 3 s read 3\n\
                 after 1 s load off",
        // n1 must not step down while it is alone.
        options: || Options { election_timeout_ms: (3_000, 6_000), ..small_cluster() },
        stops: lesson_stops![
            Both "first": Event(E::Completed { .. }) => Own(
                "The client has written **10** to key 3. This time, n2 leads.",
                "Terms number the elections. A replica stores its term, and whom it has voted for in that term.",
            ),
            Both "elected": Step(S::Election(_, ElectionStep::Won(N1))) => Reworded(
                "n3 is cut off during an election. **n2 votes for n1**, which wins term 3.",
                "n2 has handed its leadership over, as before a planned restart. n3 knows nothing of term 3.",
            ),
            Both "restart": Event(E::ReplicaStarted { .. }) => Own(
                "**n2 restarts**, and now reaches only n3. Then n3 times out.",
                "n2 went down before the first entry of n1 arrived. So only its vote can remind it of term 3.",
            ),
            With "second": Step(S::Election(_, ElectionStep::Vote { refusal: Some(NoVote::VotedFor(N1)), .. })) => Reworded(
                "n3 asks in term 3 too. n2 **refuses**, because it has voted for n1.",
                "It had flushed that vote to its disk before it answered n1.",
            ),
            Without "second": Step(S::Election(_, ElectionStep::Won(N3))) => Reworded(
                "n2 has forgotten its vote, and votes again. Term 3 has **two leaders**.",
                "Both have two of three votes, because n2 counts twice.",
            ),
            With "waits": Command(C::Write { .. }) => Own(
                "The client writes 20 on the side without a leader, and must **wait**.",
                "n3 could win a later term. It would then replace n1, and not lead beside it.",
            ),
            Without "told": Event(E::Completed { .. }) => Own(
                "The client writes 20 through n3, and is told **“done”**.",
                "n2 and n3 have stored the entry.",
            ),
            With "retry": Event(E::Completed { .. }) => Own(
                "n2 restarts on the side of n1, and the write **succeeds** there.",
                "n1 is the only leader of term 3.",
            ),
            Without "read": Command(C::Read { .. }) => Own(
                "n2 restarts on the side of n1, and follows it. The client **reads** there.",
                "n2 has forgotten again. Two leaders of one term cannot tell which of them is out of date.",
            ),
            With "ending": Command(C::Load { .. }) => Verdict(
                "Any two majorities share a voter. That voter votes once in a term, and remembers it. So a term has \
                 at most one leader.",
            ),
            Without "ending": Command(C::Load { .. }) => Verdict(
                "n1 and n3 both lead term 3. One has 10 for key 3, and the other 20.",
            ),
        ],
        ..COMMON
    },
    rule: Some(Rule {
        label: "Remember the vote",
        switch: Switch::Plant(Plant::VoteGoesBack),
        instead: "A restarted replica does not get its vote back, and starts in the term before.",
    }),
    choice: None,
    predictions: &[Prediction {
        variant: Variant::Both,
        stops: ("restart", "second"),
        question: "n3 asks n2 for its vote in term 3. Who leads then?",
        guesses: &[
            trap(
                "Only n3",
                Leaders(&[3]),
                "n1 hears nothing of this election, so it keeps leading.",
            ),
            guess(
                "Only n1",
                Leaders(&[1]),
                "n2 read its vote back from its disk, and refused a second one.",
                "n2 no longer knew of its vote, so n3 got a majority too.",
            ),
            guess(
                "Both n1 and n3",
                Leaders(&[1, 3]),
                "n2 no longer knew of its vote, so both got two of three.",
                "n2 read its vote back from its disk, so n3 has only its own.",
            ),
        ],
    }],
    explains: &[Topic::Campaign, Topic::Vote, Topic::Won],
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
                "Its reply to the next heartbeat will name that term. A leader that learns of a higher term has \
                 missed an election.",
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
    choice: None,
    predictions: &[Prediction {
        variant: Variant::Both,
        stops: ("back", "ending"),
        question: "The client now writes 30. What happens?",
        guesses: &[
            guess(
                "It is done at once",
                WrittenAtOnce,
                "n3 was still in the leader's term, and simply followed it again.",
                "The higher term of n3 deposed n1, so the write waited for an election.",
            ),
            guess(
                "It waits for an election",
                WrittenLate,
                "The higher term of n3 deposed n1, although n3 could not win.",
                "n3 had never raised its term, so nothing deposed n1.",
            ),
        ],
    }],
    explains: &[Topic::PreVote, Topic::Deposed],
};
