//! A teacher's homework, from the students' copy to the table of marks.

mod copy;
mod corrections;
mod marks;

use shardscope_sim::{Article, Homework, SOURCE_DIGEST, Scenario, Submission, TaskWork};

/// The example of the manual.
fn example() -> &'static str {
    let manual = include_str!("../../../docs/homework.md");
    manual
        .split("````markdown\n")
        .nth(1)
        .and_then(|it| it.split("````").next())
        .expect("it has one")
}

fn copy_with(file: &str, mistake_in: fn(&Homework, u64) -> String) -> Scenario {
    let homework = Homework::parse(file).expect(file);
    let mistakes: Vec<_> = homework.seeds().iter().map(|it| mistake_in(&homework, *it)).collect();
    Scenario::parse(&homework.for_students(&mistakes).expect(file).text).expect(file)
}

/// The students' copy, as the page makes it.
fn checked_copy(file: &str) -> Scenario {
    copy_with(file, Homework::mistake_in)
}

/// A copy that gives out all variants.
fn unchecked_copy(file: &str) -> Scenario {
    copy_with(file, |_, _| String::new())
}

/// What a student's page hands in. The work on a question is the positions of the ticked answers, from 1.
fn hand_in(copy: &Scenario, name: &str, work: &[&str]) -> Submission {
    let variant = copy.variant_of(name, None);
    let article = Article::of(copy, variant.seed).expect("an article");
    let sections = article.sections.iter().filter(|it| it.task.is_some() || it.goal.is_some());
    let ids =
        article.homework.iter().flat_map(|it| it.tasks.clone().into_iter().zip(it.texts.clone()));
    let tasks = sections.zip(ids).enumerate().map(|(at, (section, (id, text)))| {
        let tick = |it: char| {
            let digits = &section.task.as_ref()?.digits;
            digits.chars().nth(it.to_digit(10)? as usize - 1)
        };
        let work = work.get(at).unwrap_or(&"").chars().map(|it| tick(it).unwrap_or(it)).collect();
        TaskWork { id, text, work, is_solved: false }
    });
    Submission {
        homework: 2,
        engine: SOURCE_DIGEST.into(),
        title: article.title.clone(),
        name: name.into(),
        variant,
        tasks: tasks.collect(),
        ..Submission::default()
    }
}

fn mark(file: &str, submission: &Submission) -> Vec<String> {
    let json = serde_json::to_string(submission).expect("plain data");
    Homework::parse(file).expect(file).mark("a file", &json).0
}
