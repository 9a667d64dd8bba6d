//! Small histories with a known verdict, and random ones compared with an independent checker.

use std::collections::BTreeMap;

use proptest::prelude::*;
use todc_utils::{Action, History, Specification, WGLChecker};

use super::*;
use shardscope_core::operation::Change;

/// A step of a history.
#[derive(Clone, Copy, Debug)]
enum Line {
    Begin(u64, Operation),
    Return(u64, Answer),
    Fail(u64),
    Abandon(u64),
}
use Line::{Abandon, Begin, Fail, Return};

const READ: Operation = Operation::Read;
const DONE: Answer = Answer::Written(WriteAnswer::Done);

const fn put(value: u64) -> Operation {
    Operation::Write(Change::Put { value })
}

const fn set(expected: Option<u64>, value: u64) -> Operation {
    Operation::Write(Change::CompareAndSet { expected, value })
}

const fn found(value: u64) -> Answer {
    Answer::Value(Some(value))
}

/// The position of a client in a list.
fn position(client: u64) -> usize {
    usize::try_from(client).expect("the history is small")
}

/// Whether some order explains the history. Each client has one operation at a time.
fn is_explained(history: &[Line]) -> bool {
    let mut search = LinearizationSearch::default();
    // The serial of each client's latest operation.
    let mut serials: BTreeMap<u64, u64> = BTreeMap::new();
    history.iter().all(|line| match *line {
        Begin(client, operation) => {
            let serial = serials.entry(client).or_default();
            *serial += 1;
            search.begin((client, *serial), operation);
            true
        }
        Return(client, answer) => {
            let searched = search.answered((client, serials[&client]), answer);
            assert_ne!(searched, Ok(false), "the history is small enough for the search");
            searched.is_ok()
        }
        Fail(client) => search.failed((client, serials[&client])).is_ok(),
        Abandon(client) => {
            search.abandoned((client, serials[&client]));
            true
        }
    })
}

#[test]
fn small_histories_have_the_expected_verdict() {
    // From Porcupine's README: once a read has seen a pending write, later reads must see it too.
    let mut seen = vec![Begin(0, put(100)), Begin(1, READ), Begin(2, READ), Return(2, found(100))];
    seen.push(Return(1, Answer::Value(None)));
    seen.push(Return(0, DONE));
    assert!(is_explained(&seen));
    let back = [
        Begin(0, put(100)),
        Begin(1, READ),
        Return(1, found(100)),
        Begin(2, READ),
        Return(2, Answer::Value(None)),
        Return(0, DONE),
    ];
    assert!(!is_explained(&back), "later reads must see it too");
    // From todc-utils: three concurrent writes, read in the opposite order.
    let writes = (0..3).map(|c| Begin(c, put(c)));
    let reads = [2, 1, 0].into_iter().flat_map(|v| [Begin(3, READ), Return(3, found(v))]);
    let ends = (0..3).map(|c| Return(c, DONE));
    let opposite: Vec<Line> = writes.chain(reads).chain(ends).collect();
    assert!(is_explained(&opposite));
    let again = [Begin(3, READ), Return(3, found(2))];
    assert!(!is_explained(&[&opposite[..], &again].concat()), "each value was written once");
}

#[test]
fn a_pending_read_may_return_a_value_that_is_overwritten_by_now() {
    let history = |value| {
        [
            Begin(0, put(1)),
            Return(0, DONE),
            Begin(1, READ),
            Begin(0, put(2)),
            Return(0, DONE),
            Begin(0, put(3)),
            Return(0, DONE),
            Return(1, Answer::Value(value)),
        ]
    };
    assert!([1, 2, 3].iter().all(|value| is_explained(&history(Some(*value)))));
    assert!(!is_explained(&history(None)));
    assert!(!is_explained(&history(Some(4))));
}

#[test]
fn only_one_of_two_equal_comparisons_succeeds() {
    let both = [Begin(0, set(None, 1)), Begin(1, set(None, 2)), Return(1, DONE)];
    let unequal = |found| Return(0, Answer::Written(WriteAnswer::Unequal { found }));
    assert!(is_explained(&[&both[..], &[unequal(Some(2))]].concat()));
    assert!(!is_explained(&[&both[..], &[Return(0, DONE)]].concat()));
    assert!(!is_explained(&[&both[..], &[unequal(Some(3))]].concat()));
    assert!(!is_explained(&[&both[..], &[unequal(None)]].concat()));
}

#[test]
fn a_write_of_unknown_outcome_takes_effect_late_or_never() {
    let lost = [Begin(0, put(1)), Abandon(0), Begin(1, READ), Return(1, Answer::Value(None))];
    assert!(is_explained(&lost));
    let late = [Begin(1, READ), Return(1, found(1))];
    let gone = [Begin(1, READ), Return(1, Answer::Value(None))];
    assert!(is_explained(&[&lost[..], &late].concat()));
    assert!(!is_explained(&[&lost[..], &late, &gone].concat()), "it took effect once");
    let failed = [Begin(0, put(1)), Fail(0), Begin(1, READ), Return(1, found(1))];
    assert!(!is_explained(&failed));
    let seen = [Begin(0, put(1)), Begin(1, READ), Return(1, found(1)), Fail(0)];
    assert!(!is_explained(&seen), "a failed write must not be seen");
}

#[test]
fn the_search_gives_up_on_too_many_unknown_outcomes() {
    let mut search = LinearizationSearch::default();
    for serial in 1..=60 {
        search.begin((0, serial), put(serial));
        search.abandoned((0, serial));
        search.begin((1, serial), put(1_000 + serial));
        assert_eq!(search.answered((1, serial), DONE), Ok(true));
    }
    assert!(search.configurations.len() < 4, "{}", search.configurations.len());
    search.begin((2, 1), READ);
    assert_eq!(search.answered((2, 1), found(7)), Ok(true), "it may take effect now");
    for serial in 61..=70 {
        search.begin((0, serial), put(serial));
    }
    assert_eq!(search.answered((0, 61), DONE), Ok(false));
}

/// The register as the independent checker needs it: an operation with its answer.
struct Register;

impl Specification for Register {
    type State = Option<u64>;
    type Operation = (Operation, Option<Answer>);

    fn init() -> Self::State {
        None
    }

    fn apply((operation, answer): &Self::Operation, state: &Self::State) -> (bool, Self::State) {
        let (value, says) = match operation {
            Operation::Write(change) => {
                let (value, says) = change.applied_to(*state);
                (value, Answer::Written(says))
            }
            Operation::Read | Operation::Scan { .. } => (*state, Answer::Value(*state)),
        };
        (answer.is_none_or(|answer| answer == says), value)
    }
}

/// The verdict of the independent checker. It supports only complete histories. So for operations
/// without an answer, all choices of which took effect are tried, and those operations end with the
/// history.
fn is_linearizable(history: &[Line]) -> bool {
    let open: Vec<usize> = history
        .iter()
        .enumerate()
        .filter(|(at, line)| matches!(line, Begin(..)) && answer_of(history, *at).is_none())
        .map(|(at, _)| at)
        .collect();
    (0..1u32 << open.len()).any(|choice| {
        let dropped = |at: usize| {
            open.iter().position(|o| *o == at).is_some_and(|bit| choice & (1 << bit) == 0)
        };
        let (mut actions, mut ends) = (Vec::new(), Vec::new());
        let mut current = [None; 8];
        // After an operation without an answer, the client continues as a new process.
        let mut process: Vec<usize> = (0..8).collect();
        let mut next_process = 8;
        for (at, line) in history.iter().enumerate() {
            match *line {
                Begin(client, operation) => {
                    let client = position(client);
                    let answer = answer_of(history, at);
                    current[client] = Some((operation, answer));
                    if dropped(at) {
                        continue;
                    }
                    actions.push((process[client], Action::Call((operation, answer))));
                    if answer.is_none() {
                        ends.push((process[client], Action::Response((operation, None))));
                        process[client] = next_process;
                        next_process += 1;
                    }
                }
                Return(client, answer) => {
                    let client = position(client);
                    let (operation, _) = current[client].expect("it began");
                    actions.push((process[client], Action::Response((operation, Some(answer)))));
                }
                Fail(_) | Abandon(_) => {}
            }
        }
        actions.extend(ends);
        actions.is_empty()
            || WGLChecker::<Register>::is_linearizable(History::from_actions(actions))
    })
}

/// The answer to the operation that begins at step `at`.
fn answer_of(history: &[Line], at: usize) -> Option<Answer> {
    let Begin(client, _) = history[at] else { return None };
    history[at + 1..].iter().find_map(|line| match *line {
        Return(by, answer) if by == client => Some(Some(answer)),
        Abandon(by) | Begin(by, _) if by == client => Some(None),
        _ => None,
    })?
}

/// A random step: the client's operation begins, takes effect or returns, whichever is next.
/// Rarely, it returns a wrong answer or none.
#[derive(Clone, Copy, Debug)]
struct Step {
    client: u64,
    operation: Operation,
    ends: u8,
    lie: Option<u64>,
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let operation = prop_oneof![
        Just(READ),
        (1..4u64).prop_map(put),
        Just(Operation::Write(Change::Delete)),
        (prop::option::of(1..4u64), 1..4u64).prop_map(|(expected, value)| set(expected, value)),
    ];
    let lie = prop_oneof![12 => Just(None), 1 => (0..4u64).prop_map(Some)];
    let step = (0..3u64, operation, 0..8u8, lie).prop_map(|(client, operation, ends, lie)| Step {
        client,
        operation,
        ends,
        lie,
    });
    prop::collection::vec(step, 1..28)
}

/// The history of a correct register, except for the wrong answers.
fn play(steps: &[Step]) -> Vec<Line> {
    let (mut value, mut history) = (None, Vec::new());
    let mut clients: [Option<(Operation, Option<Answer>)>; 3] = [None; 3];
    for step in steps {
        let at = position(step.client);
        match clients[at] {
            None => {
                clients[at] = Some((step.operation, None));
                history.push(Begin(step.client, step.operation));
            }
            Some((operation, None)) => {
                let answer = match operation {
                    Operation::Write(change) => Answer::Written(change.applied_to(value).1),
                    _ => Answer::Value(value),
                };
                value = Register::apply(&(operation, None), &value).1;
                clients[at] = Some((operation, Some(answer)));
            }
            Some((_, Some(answer))) => {
                clients[at] = None;
                let lied = match (answer, step.lie) {
                    (Answer::Value(_), Some(lie)) => Answer::Value((lie > 0).then_some(lie)),
                    (Answer::Written(WriteAnswer::Unequal { .. }), Some(_)) => DONE,
                    (answer, _) => answer,
                };
                let abandoned = step.ends == 0 && matches!(answer, Answer::Written(_));
                history.push(if abandoned {
                    Abandon(step.client)
                } else {
                    Return(step.client, lied)
                });
            }
        }
    }
    history
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2_000))]

    #[test]
    fn the_search_agrees_with_an_independent_checker(steps in steps()) {
        let history = play(&steps);
        prop_assert_eq!(is_explained(&history), is_linearizable(&history), "{:?}", history);
    }

    #[test]
    fn correct_histories_are_explained(steps in steps()) {
        let truthful: Vec<Step> = steps.into_iter().map(|s| Step { lie: None, ..s }).collect();
        prop_assert!(is_explained(&play(&truthful)));
    }
}

/// The random histories include both linearizable and non-linearizable ones.
#[test]
fn random_histories_have_both_verdicts() {
    use proptest::strategy::ValueTree;
    use proptest::test_runner::TestRunner;
    let mut runner = TestRunner::deterministic();
    let verdicts: Vec<bool> = (0..400)
        .map(|_| {
            let drawn =
                steps().new_tree(&mut runner).expect("the strategy has no filter").current();
            is_explained(&play(&drawn))
        })
        .collect();
    let explained = verdicts.iter().filter(|v| **v).count();
    assert!((80..380).contains(&explained), "{explained} of 400");
}
