//! Plays a lesson's file, and prints its stops and the right answers.

use shardscope_sim::{Article, ArticleSection, Prose, Scenario, Time};

/// # Errors
/// Names the line of the first mistake.
pub(super) fn print(text: &str, seed: u64) -> Result<(), String> {
    let article = Article::play(&Scenario::parse(text).map_err(|e| e.to_string())?, seed);
    println!("{}", article.title);
    let mut shown_run = 0;
    for ArticleSection { run, heading, stop, question, .. } in &article.sections {
        if std::mem::replace(&mut shown_run, *run) != *run {
            println!("\nAfter the switch “{}”:", article.switch);
        }
        if let Some(stop) = stop {
            let time = Time::from_nanos(stop.at_ns).to_string();
            println!("{time:>12}  {}", Prose::caption(heading).replace("**", ""));
        }
        let Some(question) = question else { continue };
        println!("{:12}  ? {}", "", question.text);
        for (answer, is_right, _) in &question.answers {
            println!("{:12}    {} {answer}", "", if *is_right { "✓" } else { "✗" });
        }
    }
    if article.mistake.is_empty() { Ok(()) } else { Err(article.mistake) }
}
