//! A teacher's own lesson: the manual's example, its mistakes, and the ways in which people save it.

use shardscope_runtime::runtime::{Runtime, WakeOrder};
use shardscope_sim::{Article, Prose, Scenario, SeekTarget, Session, Simulation, StopConditions};

/// The example of the manual.
fn example() -> &'static str {
    let manual = include_str!("../../docs/writing-lessons.md");
    manual
        .split("````markdown\n")
        .nth(1)
        .and_then(|it| it.split("````").next())
        .expect("it has one")
}

fn play(text: &str) -> Result<Article, String> {
    let article = Article::play(&Scenario::parse(text).map_err(|it| it.to_string())?, 7);
    if article.mistake.is_empty() { Ok(article) } else { Err(article.mistake) }
}

fn right_answers(article: &Article) -> Vec<&str> {
    let answers = article.sections.iter().flat_map(|it| &it.question).flat_map(|it| &it.answers);
    answers.filter(|it| it.1).map(|it| &*it.0).collect()
}

#[test]
fn the_example_of_the_manual_has_a_question_and_a_switch() {
    let article = play(example()).expect("it has no mistake");
    assert_eq!(right_answers(&article), ["20"]);
    let last = article.sections.last().expect("a section");
    assert_eq!(Prose::caption(&last.heading), "The client reads **10**, and its 20 is lost.");
    assert_eq!(article.runs, ["lesson", "lesson-off"]);
}

#[test]
fn the_run_decides_the_right_answer() {
    let changed = example().replacen("write 3 20", "write 2 20", 1);
    assert_eq!(right_answers(&play(&changed).expect("it has no mistake")), ["10"]);
}

#[test]
fn a_file_gives_the_same_lesson_however_it_was_saved() {
    let (text, clean) = (example(), play(example()));
    for saved in [
        text.replace('\n', "\r\n"),
        text.replace('\n', "\r"),
        format!("\u{feff}{text}"),
        text.replace("\n\n", " \n\n\n"),
        text.trim_end().into(),
        text.replace("```run", "``` Run"),
    ] {
        assert_eq!(play(&saved), clean, "{saved:?}");
    }
}

#[test]
fn a_mistake_names_its_line() {
    for (right, wrong, reason) in [
        ("crash n1", "crush n1", "did you mean \"crash\""),
        ("crash n1", "crash n7", "there is no n7"),
        ("crash n1", "restart n1", "n1"),
        ("isolate n1", "option nodes = 4", "belongs in the setup block"),
        ("option plant", "option plnt", "did you mean \"plant\""),
        ("show completed", "show complete", "no event, step or command"),
        ("show completed", "show snapshot_installed", "never gets to this stop"),
        ("if reads 20", "if gets 20", "no claim"),
        ("```ask", "```question", "```ask"),
        ("```ask", "```ask later", "no stop \"later\""),
        (
            "```run cut\nisolate n1\nafter 10 ms write 3 20\nshow logged\n```",
            "```run cut\nisolate n1",
            "end this block",
        ),
        ("{value}", "{vlaue}", "no figure"),
        ("hide variables", "hide everything", "must be one of"),
        ("wait 100 ms", "wait 400 s", "at most five minutes"),
    ] {
        let line = example().split(right).next().expect(right).matches('\n').count() + 1;
        let error = play(&example().replacen(right, wrong, 1)).expect_err(wrong);
        assert!(
            error.contains(&format!("line {line}:")) && error.contains(reason),
            "{wrong}: {error}"
        );
    }
}

/// A lesson with one stop, and with this text below it.
fn with_text(text: &str) -> String {
    format!(
        "# T\n\n## One\n\n```run\nafter 100 ms write 3 10\nafter 100 ms read 3\nwait 100 ms\n```\n\n{text}\n"
    )
}

#[test]
fn ordinary_markdown_loses_nothing() {
    let words = |text: &str| {
        let article = play(&with_text(text)).expect(text);
        let all =
            article.sections.into_iter().skip(1).flat_map(|it| [it.heading, it.body].concat());
        shardscope_sim::Prose::caption(&all.collect::<Vec<_>>())
    };
    for (text, shown) in [
        ("---\n## Two {value}\n\n```run\nwait 1 ms\n```\n\n---\n## Three", "Two 10Three"),
        (
            "$\\lfloor \\frac{n}{2} \\rfloor$ and $\\frac{time}{2}$",
            "\\frac{n}{2} \\rfloor and \\frac{time}{2}",
        ),
        ("\\{n1, n2\\}, {n3}, \\{value\\} and {value}", "{n1, n2}, {n3}, {value} and 10"),
        ("##\u{a0}Two\n\n~~~run\nwait 1 ms\n~~~", "Two"),
        ("<!-- a note --> Shown.", "Shown."),
        ("`<!-- code -->`", "<!-- code -->"),
    ] {
        assert!(words(text).contains(shown), "{text}: {}", words(text));
    }
    assert!(shardscope_sim::Lesson::is_lesson(&with_text("").replace("```", "~~~")));
    let wrapped =
        "```ask\nQ?\n- It reads\n  10\n  if reads 10\n- It reads\n  20\n  if reads 20\n```";
    assert_eq!(right_answers(&play(&with_text(wrapped)).expect(wrapped)), ["It reads 10"]);
}

#[test]
fn a_lesson_without_a_block_is_told_what_it_lacks() {
    let error = |text| shardscope_sim::ScriptFile::parse(text).expect_err(text).to_string();
    let lesson = error("# Votes\n\nA node votes once.\n\n## The first vote\n");
    assert!(lesson.contains("line 3: ") && lesson.contains("needs a block"), "{lesson}");
    assert!(!error("# Votes\n\n## Crash\ncraash n1").contains("needs a block"));
}

#[test]
fn a_line_that_could_be_misread_is_refused() {
    let ask = |lines: &str| format!("```ask\nQ?\n{lines}\n- b\n  if no leader\n```");
    let goal = |lines: &str| format!("```goal\n- a\n  if no leader\n{lines}\n```");
    // The marker stands at the end of the line that must be named.
    for (text, reason) in [
        (ask("- a\n  if leader n1\n  if reads 99¶"), "on one line"),
        (ask("- a\n  if leader n1\n  and reads 99¶"), "on one line"),
        (ask("- a\n  if n1 has entry 2\n  of term 9¶"), "on one line"),
        (ask("- a\n  if leader n1\n  A reason.\n  If reads 99¶"), "belongs to no answer"),
        (ask("- a\n  if leader n1\n-c¶\n  if reads 99"), "a space after"),
        (ask("1. a\n  if leader n1¶\n- c\n  if leader n1"), "belongs to no answer"),
        (ask("- a\n  It is the leader.¶\n  if leader n1"), "below the claim"),
        (ask("> wait 200 s\n> wait 3600 s¶\n- a\n  if leader n1"), "five minutes"),
        (goal("hint Try.\n  if reads 99¶"), "belongs to no answer"),
        (goal("```\n\n```solution\npause n1 for 3600 s¶"), "five minutes"),
        ("<img src=a>\n```ask¶\n```".into(), "empty line"),
        ("    ```ask¶\n    ```".into(), "indented"),
        (ask("elect shard_a n2¶\n- a\n  if leader n1"), "begin a command with >"),
        (ask("- a\n  if leader n1\n\nAnd then?¶"), "of its own"),
        ("``ask¶\nQ?\n``".into(), "three backticks"),
        ("<!-- n1 --> n2 -->¶".into(), "would see its rest"),
        ("##Two¶".into(), "a space after ##"),
        ("Text <!-- a note¶\n\n<!-- another -->".into(), "end this comment"),
        ("{vaule}¶".into(), "no figure"),
    ] {
        let text = with_text(&text);
        let line = text.lines().position(|it| it.ends_with('¶')).expect("a marker") + 1;
        let error = Scenario::parse(&text.replace('¶', "")).expect_err(&text).to_string();
        assert!(
            error.contains(&format!("line {line}:")) && error.contains(reason),
            "{text}: {error}"
        );
    }
}

#[test]
fn notes_of_the_author_do_not_reach_the_reader() {
    let noted =
        example().replace("Only n1 gets", "<!--\n## {draft}\n-->\n\nOnly n1 <!-- a note -->gets");
    assert_eq!(play(&format!("---\ndate: today\n---\n\n{noted}")), play(example()));
}

#[test]
fn markup_in_a_file_stays_text() {
    let hostile = "<script>alert(1)</script>\n\n<b onclick=x>b</b> [a](javascript:alert(1)) ![c](https://a.example/c.png)";
    let article = play(&format!("{}\n{hostile}\n", example())).expect("it has no mistake");
    let body = &article.sections.last().expect("a section").body;
    assert!(Prose::caption(body).contains("<script>alert(1)</script>"));
    let json = serde_json::to_string(body).expect("plain data");
    assert!(!json.contains("javascript") && !json.contains("a.example"), "{json}");
    assert!(!json.contains("\"tag\":\"a\"") && !json.contains("\"tag\":\"script\""), "{json}");
}

#[test]
fn a_damaged_file_is_played_or_refused_with_a_line() {
    let mut rng = Runtime::new(145, WakeOrder::Fifo).rng("lesson files", &[]);
    for _ in 0..300 {
        let mut lines: Vec<&str> = example().lines().collect();
        for _ in 0..=rng.index(3) {
            let line = lines.remove(rng.index(lines.len()));
            if rng.index(2) == 0 {
                lines.insert(rng.index(lines.len()), line);
            }
        }
        let text = lines.join("\n");
        assert!(play(&text).err().is_none_or(|it| it.contains("line ")), "{text}");
    }
}

#[test]
fn a_saved_run_contains_its_own_lesson() {
    let scenario = Scenario::parse(example()).expect("valid").with_run(1).expect("a switch");
    let mut session = Session::new(&scenario.options(7)).expect("valid");
    let end = SeekTarget::Time(20_000_000_000);
    session.advance(end, StopConditions::default(), || true).expect("accepted");
    let (mut opened, _) = Session::from_text(&session.to_text()).expect("it was just saved");
    opened.advance(end, StopConditions::default(), || true).expect("accepted");
    let headline = Simulation::commentary(&opened).steps.pop().expect("a sentence");
    assert!(headline.caption.text.ends_with("its 20 is lost."), "{headline:?}");
    assert!(!opened.script().contains("lesson"), "{}", opened.script());
}
