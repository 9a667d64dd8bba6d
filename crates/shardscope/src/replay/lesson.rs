//! Plays a lesson's file, and prints its stops, its goals and the right answers.

use shardscope_sim::replay_study::in_parallel;
use shardscope_sim::{Article, ArticleSection, Homework, Options, Prose, Scenario, Time};

/// Without a `seed`, it prints a variant of a homework that students get.
///
/// # Errors
/// Names the line of the first mistake.
pub(super) fn print(text: &str, seed: Option<u64>) -> Result<(), String> {
    let scenario = Scenario::parse(text).map_err(|e| e.to_string())?;
    let Ok(homework) = Homework::parse(text) else {
        return print_article(&Article::play(&scenario, seed.unwrap_or(Options::default().seed)));
    };
    let seeds = homework.seeds();
    // A homework cannot be shared between threads.
    let mistakes = in_parallel(&seeds, |seed| Ok(Homework::parse(text)?.mistake_in(seed)))?;
    let working = seeds[mistakes.iter().position(String::is_empty).unwrap_or(0)];
    print_article(&Article::play(&scenario, seed.unwrap_or(working)))?;
    let copy = homework.for_students(&mistakes)?;
    println!("\n{}", copy.about_variants);
    print!(
        "The students' copy lacks the claims of the answers, the commands after >, and expect lines"
    );
    println!("{}", if copy.left_out.is_empty() { "." } else { ", and also:" });
    copy.left_out
        .iter()
        .for_each(|(line, text)| println!("{:>12}  {text}", format!("line {line}")));
    Ok(())
}

fn print_article(article: &Article) -> Result<(), String> {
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
    if article.mistake.is_empty() { Ok(()) } else { Err(article.mistake.clone()) }
}
