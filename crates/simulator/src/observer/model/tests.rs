use std::rc::Rc;

use shardscope_runtime::runtime::{Runtime, WakeOrder};

use super::*;

/// An id, and a change of a balance. A change of 0 is a read.
type Change = (u64, i64);

/// Refuses to overdraw the account.
fn account(balance: &mut i64, (_, by): &Change, _index: u64) -> Option<i64> {
    let new = Some(*balance + by).filter(|new| *new >= 0)?;
    *balance = new;
    Some(new)
}

fn request(change: Change) -> Request {
    Request { value: Rc::new(change), text: |_| String::new() }
}

/// A model after clients were asked to send `sent`, and the nodes have applied `log`, from index 1.
fn model_after(sent: &[Change], log: &[Change]) -> impl Model + use<> {
    let mut model = Replay::new(account);
    sent.iter().for_each(|change| model.sent(&request(*change)));
    (1..).zip(log).for_each(|(index, change)| model.apply(index, &request(*change)));
    model
}

const DEPOSIT: Change = (1, 5);
const WITHDRAWAL: Change = (2, -3);
const READ: Change = (3, 0);

#[test]
fn any_entry_of_a_repeated_read_may_answer_it() {
    let check = |answer: i64| {
        let mut model = model_after(&[READ, DEPOSIT], &[READ, DEPOSIT, READ]);
        model.check_request(0, &request(READ), &Some(answer)).ok()
    };
    assert_eq!([0, 5, 2].map(check), [Some(Some(1)), Some(Some(3)), None]);
}

#[test]
fn a_repeated_write_must_take_effect_only_once() {
    let check = |answer: i64| {
        let mut model = model_after(&[DEPOSIT, READ], &[DEPOSIT, DEPOSIT, READ]);
        model.check_request(0, &request(READ), &Some(answer)).is_ok()
    };
    assert_eq!([0, 5, 10].map(check), [false, true, false]);
}

#[test]
fn another_choice_of_entries_must_keep_the_earlier_answers() {
    let start = || model_after(&[DEPOSIT, WITHDRAWAL, READ], &[DEPOSIT, READ, WITHDRAWAL, DEPOSIT]);
    assert_eq!(start().check_request(0, &request(WITHDRAWAL), &None::<i64>), Ok(Some(3)));
    let mut model = start();
    assert_eq!(model.check_request(0, &request(READ), &Some(5_i64)), Ok(Some(2)));
    assert!(model.check_request(0, &request(WITHDRAWAL), &None::<i64>).is_err());
}

#[test]
fn an_entry_from_before_a_request_does_not_answer_it() {
    let mut model = model_after(&[READ, DEPOSIT, READ], &[READ, DEPOSIT]);
    let report = model.check_request(2, &request(READ), &Some(0_i64)).expect_err("it is stale");
    assert!(report.contains("too old"), "{report}");
}

#[test]
fn an_answer_without_an_entry_is_counted_and_not_compared() {
    let mut model = model_after(&[DEPOSIT, READ], &[DEPOSIT]);
    assert_eq!(model.check_request(0, &request(DEPOSIT), &Some(5_i64)), Ok(Some(1)));
    assert_eq!(model.check_request(1, &request(READ), &Some(9_i64)), Ok(None));
    assert_eq!((model.comparisons().made, model.comparisons().missed), (1, 1));
}

#[test]
fn a_wrong_answer_names_the_repetition_of_its_own_request_first() {
    let log = [DEPOSIT, DEPOSIT, WITHDRAWAL, WITHDRAWAL, READ];
    let report = |change| {
        let mut model = model_after(&[DEPOSIT, WITHDRAWAL, READ], &log);
        model.check_request(0, &request(change), &Some(99_i64)).expect_err("it is wrong")
    };
    let (of_own, of_single) = (report(DEPOSIT), report(READ));
    assert!(of_own.contains("Before that") && of_own.ends_with("1 and in entry 2"), "{of_own}");
    assert!(of_single.contains("may be related"), "{of_single}");
}

#[test]
fn a_report_does_not_guess_which_of_several_equal_requests_was_repeated() {
    let mut model = model_after(&[DEPOSIT, DEPOSIT], &[DEPOSIT, DEPOSIT, DEPOSIT]);
    let report = model.check_request(0, &request(DEPOSIT), &Some(99_i64)).expect_err("it is wrong");
    assert!(report.ends_with("more often than the test had made that request"), "{report}");
}

/// Lets clients resend at random. Their reads are all equal. A service that `deduplicates` remembers only the writes
/// that have succeeded, so a refused one can succeed when it is resent. Returns the number of answers that were
/// compared.
fn serve(seed: u64, deduplicates: bool) -> Result<u64, String> {
    let mut rng = Runtime::new(seed, WakeOrder::Fifo).rng("clients", &[]);
    let mut model = Replay::new(account);
    let (mut balance, mut done) = (0, BTreeMap::new());
    let (mut index, mut answered) = (0, 0);
    // For each waiting client: its request, what had been answered before, and the service's last answer.
    let mut waiting: Vec<(Change, u64, Option<Option<i64>>)> = Vec::new();
    for id in 1..=600 {
        if waiting.len() < 4 {
            let by = [0, 0, 1, 4, -2, -5][rng.below(6) as usize];
            let change = if by == 0 { READ } else { (id, by) };
            model.sent(&request(change));
            waiting.push((change, answered, None));
        }
        let at = rng.below(waiting.len() as u64) as usize;
        let (change, after, last) = waiting[at];
        match last {
            Some(_) if rng.chance(1, 20) => drop(waiting.remove(at)),
            Some(answer) if rng.chance(4, 5) => {
                let entry = model.check_request(after, &request(change), &answer)?;
                answered = answered.max(entry.expect("it is in the log"));
                waiting.remove(at);
            }
            _ => {
                index += 1;
                model.apply(index, &request(change));
                let answer =
                    done.get(&change).copied().or_else(|| account(&mut balance, &change, index));
                done.extend(
                    answer
                        .filter(|_| deduplicates && change != READ)
                        .map(|answer| (change, answer)),
                );
                waiting[at].2 = Some(answer);
            }
        }
    }
    Ok(model.comparisons().made)
}

#[test]
fn a_correct_service_passes_whatever_its_clients_resend() {
    for seed in 1..=300 {
        let compared = serve(seed, true);
        assert!(matches!(compared, Ok(100..)), "seed {seed}: {compared:?}");
    }
}

#[test]
fn a_service_that_applies_resent_writes_again_fails() {
    (1..=300).for_each(|seed| assert!(serve(seed, false).is_err(), "seed {seed}"));
}

/// `follow` runs its script to the end even after a wrong answer. Searching again for each later answer would take
/// minutes.
#[test]
fn the_model_rests_after_a_wrong_answer() {
    let steps = std::cell::Cell::new(0);
    let mut model = Replay::new(|balance: &mut i64, change: &Change, index| {
        steps.set(steps.get() + 1);
        account(balance, change, index)
    });
    model.sent(&request(DEPOSIT));
    (1..=2).for_each(|index| model.apply(index, &request(DEPOSIT)));
    assert!(model.check_request(0, &request(DEPOSIT), &Some(10_i64)).is_err());
    let before = steps.get();
    drop(model.check_request(0, &request(DEPOSIT), &Some(10_i64)));
    assert_eq!(steps.get(), before);
}
