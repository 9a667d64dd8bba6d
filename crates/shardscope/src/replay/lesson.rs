//! Plays a lesson's file, and prints its stops, its goals and the right answers.

use shardscope_sim::{Article, ArticleSection, Prose, Scenario, Time};

/// The number of variants of a homework that are checked besides the printed one.
const VARIANTS: u64 = 20;

/// # Errors
/// Names the line of the first mistake.
pub(super) fn print(text: &str, seed: u64) -> Result<(), String> {
    let scenario = Scenario::parse(text).map_err(|e| e.to_string())?;
    let article = Article::play(&scenario, seed);
    println!("{}", article.title);
    let mut shown_run = 0;
    for ArticleSection { run, heading, stop, question, task, goal, .. } in &article.sections {
        if std::mem::replace(&mut shown_run, *run) != *run {
            match article.switch.as_str() {
                "" => println!(),
                switch => println!("\nAfter the switch “{switch}”:"),
            }
        }
        if let Some(stop) = stop {
            let time = Time::from_nanos(stop.at_ns).to_string();
            println!("{time:>12}  {}", Prose::caption(heading).replace("**", ""));
        }
        for (node, terms) in
            (1..).zip(task.iter().filter(|_| stop.is_some()).flat_map(|it| &it.logs))
        {
            println!("{:12}  n{node} {terms:?}", "");
        }
        if let Some(goal) = goal {
            goal.items.iter().for_each(|item| println!("{:12}  Goal: {item}", ""));
        }
        let Some(question) = question else { continue };
        println!("{:12}  ? {}", "", question.text);
        for (at, (answer, is_right, _)) in question.answers.iter().enumerate() {
            match question.undecided.iter().find(|it| it.0 == at) {
                Some((_, why)) => println!("{:12}    ? {answer} (undecided: {why})", ""),
                None => println!("{:12}    {} {answer}", "", if *is_right { "✓" } else { "✗" }),
            }
        }
    }
    if !article.mistake.is_empty() {
        return Err(article.mistake);
    }
    if article.homework.is_empty() {
        return Ok(());
    }
    for seed in (1..=VARIANTS).map(|it| seed.wrapping_add(it)) {
        let mistake = Article::play(&scenario, seed).mistake;
        if !mistake.is_empty() {
            return Err(format!("{mistake} (in the variant of --seed {seed})"));
        }
    }
    println!("\nThe file also works in {VARIANTS} other variants.");
    Ok(())
}
