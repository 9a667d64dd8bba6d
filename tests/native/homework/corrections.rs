//! A teacher corrects a sheet after students have handed in. A model of the sheet says which marks are right.

use shardscope_runtime::runtime::{Rng, Runtime, WakeOrder};

use super::{hand_in, mark, unchecked_copy};

/// A run with one question, which asks which of some nodes have an entry.
#[derive(Clone, Debug)]
struct Exercise {
    heading: u64,
    /// The length of each node's log.
    logs: [u64; 3],
    wait_ms: u64,
    /// That of its "what if".
    later_ms: u64,
    entry: u64,
    nodes: Vec<usize>,
}

impl Exercise {
    fn random(rng: &mut Rng) -> Self {
        let logs = [3, 1 + rng.below(3), 1 + rng.below(3)];
        Self {
            heading: 0,
            logs,
            wait_ms: 1 + rng.below(1 << 10),
            later_ms: 1,
            entry: 1 + rng.below(3),
            nodes: vec![0, 1, 2],
        }
    }

    fn text(&self) -> String {
        let Self { heading, logs, wait_ms, later_ms, entry, nodes } = self;
        let given = (1..)
            .zip(logs)
            .map(|(node, length)| format!("given n{node} log{}\n", " 1".repeat(*length as usize)));
        let answers =
            nodes.iter().map(|it| format!("- n{0}\n  if n{0} has entry {entry}\n", it + 1));
        format!(
            "## Heading {heading}\n\nText {heading}.\n\n```setup\nhomework\n{}```\n\n```run\nhold_timers # {heading}\nwait {wait_ms} ms\n```\n\n\
             ```ask\nWho has entry {entry}?\nseveral\n> wait {later_ms} ms\n{}```\n\n",
            given.collect::<String>(),
            answers.collect::<String>()
        )
    }

    fn is_same_task(&self, other: &Self) -> bool {
        let task = |it: &Self| (it.logs, it.wait_ms, it.later_ms, it.entry, it.nodes.len());
        task(self) == task(other)
    }
}

fn text_of(sheet: &[Exercise]) -> String {
    format!("# Sheet\n\n{}", sheet.iter().map(Exercise::text).collect::<String>())
}

fn correct(sheet: &mut Vec<Exercise>, rng: &mut Rng) {
    let (one, other) = (rng.index(sheet.len()), rng.index(sheet.len()));
    match rng.below(10) {
        0 => sheet.swap(one, other),
        1 => sheet.insert(one, Exercise::random(rng)),
        2 if sheet.len() > 1 => drop(sheet.remove(one)),
        3 => sheet[one].heading += 1,
        4 => sheet[one].wait_ms += 1,
        5 => sheet[one].entry = 1 + rng.below(3),
        6 => sheet[one].logs[1] = 1 + rng.below(3),
        7 => sheet[one].nodes.retain(|it| *it < 2),
        8 => sheet[one].later_ms += 1,
        _ => sheet[one].nodes.swap(0, 1),
    }
}

#[test]
fn a_question_about_fixed_logs_outlasts_a_change_of_the_variant() {
    let sheet = text_of(&[Exercise::random(&mut Runtime::new(1, WakeOrder::Fifo).rng("one", &[]))]);
    let tasks = |sheet: &str| {
        ["s1", "s2", "s3", "s4"].map(|it| hand_in(&unchecked_copy(sheet), it, &[]).tasks)
    };
    assert!(tasks(&sheet).is_sorted_by(|a, b| a == b));
    assert!(!tasks(&sheet.replace("hold_timers", "")).is_sorted_by(|a, b| a == b));
}

#[test]
fn after_random_corrections_each_task_has_its_mark_or_a_reason() {
    let mut seen = std::collections::BTreeSet::new();
    for seed in 0..100 {
        let rng = &mut Runtime::new(seed, WakeOrder::Fifo).rng("corrections", &[]);
        let given: Vec<_> = (0..3).map(|_| Exercise::random(rng)).collect();
        // The student gives the right answer, or forgets n2 and n3.
        let ticks = |it: &Exercise| {
            let all =
                ["1", "2", "3"].into_iter().zip(it.logs).filter(|(_, length)| it.entry <= *length);
            all.map(|it| it.0).collect::<String>()
        };
        let work: Vec<String> =
            given.iter().map(|it| if rng.chance(2, 3) { ticks(it) } else { "1".into() }).collect();
        let work: Vec<&str> = work.iter().map(String::as_str).collect();
        let submission = hand_in(&unchecked_copy(&text_of(&given)), "s1", &work);

        let mut sheet = given.clone();
        (0..=rng.below(3)).for_each(|_| correct(&mut sheet, rng));
        let row = mark(&text_of(&sheet), &submission);
        for (number, (exercise, cell)) in (1..).zip(sheet.iter().zip(&row[2..])) {
            let same = given.iter().position(|it| it.is_same_task(exercise));
            let wanted = same.map_or("", |at| if work[at] == ticks(exercise) { "1" } else { "0" });
            assert_eq!(cell, wanted, "seed {seed}: {given:?} became {sheet:?}: {row:?}");
            assert!(
                same.is_some() || row[sheet.len() + 2].contains("another version of the task"),
                "{row:?}"
            );
            let has_other_text = same.is_some() && exercise.heading > 0;
            assert_eq!(
                row[sheet.len() + 2].contains(&format!("task {number}")),
                has_other_text,
                "{row:?}"
            );
            seen.insert(wanted);
        }
    }
    assert_eq!(seen.len(), 3);
}
