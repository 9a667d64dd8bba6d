//! A teacher's homework: the manual's example, its variants, and the marks of honest and of edited submissions.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::json;
use shardscope_sim::{Article, Futures, Homework, Options, Scenario, Script, Simulation, Verdict};

use crate::paper_model::Model;

/// The example of the manual.
fn example() -> &'static str {
    let manual = include_str!("../../docs/homework.md");
    manual
        .split("````markdown\n")
        .nth(1)
        .and_then(|it| it.split("````").next())
        .expect("it has one")
}

const SOLUTION: &str = "separate groups=n1,n2,n3/n4,n5\nafter 700 ms elect shard_a n3\nafter 700 ms elect shard_a n4\n\
                        after 700 ms heal\nafter 700 ms elect shard_a n3\nwait 100 ms";

/// What the page hands in after these moves, in the run of a file that the student may have edited.
fn attempt(file: &str, name: &str, moves: &str) -> String {
    let scenario = Scenario::parse(file).expect("valid").with_run(1).expect("a second run");
    let mut run = Simulation::at_turn(&scenario.options(Homework::seed_of(name))).expect("valid");
    Script::parse(moves).expect(moves).run(&mut run, Duration::from_secs(1)).expect(moves);
    Verdict::of_goals(&mut Futures::by_replays(&run)).expect("it is the reader's turn").attempt
}

fn submission(name: &str, work: &[&str]) -> String {
    let article = Article::of(&Scenario::parse(example()).expect("valid"), Homework::seed_of(name))
        .expect("an article");
    json!({ "homework": 1, "title": article.title, "file": article.homework, "variant": article.variant, "name": name, "work": work }).to_string()
}

fn mark(json: &str) -> Vec<String> {
    Homework::parse(example()).expect("valid").mark("a file", json).0
}

fn logs(options: &Options) -> Vec<Vec<u64>> {
    options.given_terms().into_iter().map(|it| it.0).collect()
}

/// The numbers of the nodes that can win in a student's variant, by the model.
fn winners(name: &str) -> String {
    let options = Scenario::parse(example()).expect("valid").options(Homework::seed_of(name));
    let model = Model::of_logs(&logs(&options));
    (0..5).filter(|it| model.after_win(*it).is_some()).map(|it| (it + 1).to_string()).collect()
}

#[test]
fn neighbours_get_different_logs_and_each_is_marked_by_their_own() {
    let names: Vec<String> = (1..=12).map(|it| format!("s{it}")).collect();
    assert!(names.iter().map(|it| winners(it)).collect::<BTreeSet<_>>().len() >= 5);
    for name in &names {
        let solved = attempt(example(), name, SOLUTION);
        assert_eq!(
            mark(&submission(name, &[&winners(name), &solved])),
            [name, "2", "1", "1", "", "a file"]
        );
        assert_eq!(mark(&submission(name, &[&winners(name)[1..], ""]))[1..4], ["0", "0", ""]);
    }
}

#[test]
fn a_name_keeps_its_variant() {
    assert_eq!(Homework::seed_of(" S 1024"), Homework::seed_of("s1024"));
    assert_eq!(Homework::seed_of("s1024"), 15_402_413);
}

#[test]
fn an_edited_goal_tool_or_option_gains_nothing() {
    let slow = SOLUTION.replace("after 700 ms heal", "heal\nheal\nheal");
    for (right, edited, moves) in [
        ("happened split-vote, then won on n3", "leader n3", "elect shard_a n3\nwait 100 ms"),
        ("moves 6", "moves 9", &*slow),
        ("tools wall, elect", "tools wall, elect, crash", &format!("{SOLUTION}\ncrash n5")),
        ("after 100 ms crash n1\nwait 1500 ms", "after 10 ms crash n1\nwait 1400 ms", SOLUTION),
    ] {
        assert!(example().contains(right), "{right}");
        let attempt = attempt(&example().replace(right, edited), "s1", moves);
        assert_eq!(mark(&submission("s1", &["", &attempt]))[3], "0", "{edited}");
    }
}

#[test]
fn a_broken_submission_gets_a_row_with_its_reason() {
    let other = submission("s1", &[])
        .replace("\"title\":\"", "\"title\":\"Not ")
        .replace("\"file\":\"", "\"file\":\"1");
    for (json, reason) in [
        ("{", "no submission"),
        (&*submission("s1", &[]).replace("\"homework\":1", "\"homework\":2"), "later version"),
        (&*submission(" ", &[]), "needs a name"),
        (&*other, "another homework"),
        (&*submission("s1", &[]).replace("s1", "s2"), "other logs"),
    ] {
        let row = mark(json);
        assert!(row[1].is_empty() && row[4].contains(reason), "{row:?}");
    }
    let endless = r#"[{"fired":0,"time_ns":18446744073709551615,"command":{"type":"mark"}}]"#;
    for work in [["12345", "["], ["é", endless]] {
        assert_eq!(mark(&submission("s1", &work))[1..4], ["0", "0", "0"]);
    }
}

#[test]
fn an_undecided_answer_earns_no_point() {
    let file = |stop: &str| {
        format!(
            "# Open\n\n```setup\nhomework\n```\n\n## A read.\n\n```run\nafter 100 ms read 3\n{stop}\n```\n\n\
             ```ask\nWhat holds?\nseveral\n- a\n  if leader n1\n- b\n  if not reads 10\n- c\n  if no leader\n```\n"
        )
    };
    let mark = |file: &str, work: &str| {
        let article = Article::of(&Scenario::parse(file).expect("valid"), Homework::seed_of("s1"))
            .expect("an article");
        let json = json!({ "homework": 1, "title": "Open", "file": article.homework, "variant": article.variant, "name": "s1", "work": [work] });
        Homework::parse(file).expect("valid").mark("-", &json.to_string()).0
    };
    assert_eq!(mark(&file("wait 100 ms"), "12")[1..4], ["1", "1", ""]);
    assert_eq!(mark(&file(""), "13")[1..4], ["0", "0", ""]);
    for (stop, work) in [("", "1"), ("", "12"), ("show snapshot_installed", "1")] {
        let row = mark(&file(stop), work);
        assert!(
            row[1..3] == ["0", ""] && row[3].contains("cannot decide"),
            "{stop} {work}: {row:?}"
        );
    }
}

/// The digest is that of the release `5e75e957`. A submission is marked only if its variant is the same.
#[test]
fn variants_keep_their_logs() {
    let scenario = Scenario::parse(example()).expect("valid");
    let all: Vec<_> = (0..300).map(|seed| logs(&scenario.options(seed))).collect();
    assert_eq!(shardscope_runtime::trace::digest_of(&all), 9_015_908_325_940_270_207);
}

#[test]
fn names_stay_text_in_a_spreadsheet() {
    let homework = Homework::parse(example()).expect("valid");
    let names = ["=1+1", "007", "1024", "a,\"b\"", "1/2", "S1", "s1"];
    let (table, csv) =
        homework.table(names.map(|it| homework.mark("-", &submission(it, &[]))).into());
    let firsts: Vec<_> =
        csv.lines().skip(1).map(|it| it.split(",\"0\"").next().expect("a cell")).collect();
    assert_eq!(
        firsts,
        ["\"'007\"", "\"'1/2\"", "\"1024\"", "\"'=1+1\"", "\"a,\"\"b\"\"\"", "\"S1\"", "\"s1\""]
    );
    let twice: Vec<_> =
        table.iter().filter(|it| it.0[4].contains("more than once")).map(|it| &it.0[0]).collect();
    assert_eq!(twice, ["S1", "s1"]);
}

#[test]
fn students_get_neither_solutions_nor_reasons_nor_right_answers() {
    let file = example().replace("if n1 can win", "if n1 can win\n  A secret.")
        + "\nThe secret\nis a wall.\n\n<!-- a secret -->\n";
    let scenario = Scenario::parse(&file).expect("valid");
    let shared = scenario.options(7).lesson;
    assert!(!shared.contains("secret") && !shared.contains("elect shard_a"), "{shared}");
    assert!(shared.contains("if n1 can win\n- n2") && !shared.contains("a wall"), "{shared}");
    let article = Article::of(&Scenario::parse(&shared).expect("valid"), 7).expect("an article");
    assert_eq!(Some(&article.homework), Article::of(&scenario, 7).map(|it| it.homework).as_ref());
    assert!(article.sections.iter().all(|it| it.question.is_none()));
}

#[test]
fn a_mistake_in_a_goal_names_its_line() {
    for (right, wrong, reason) in [
        ("won on n3", "won on n6", "no n6"),
        ("split-vote", "split-voet", "no event or step"),
        ("tools wall", "tools well", "no tool"),
        ("moves 6", "moves six", "not a number"),
        ("moves 6", "steps 6", "begins with -"),
        ("after 700 ms heal", "after 700 ms restart n2", "not down"),
    ] {
        let line = example().split(right).next().expect(right).matches('\n').count() + 1;
        let played = Scenario::parse(&example().replacen(right, wrong, 1))
            .map(|it| Article::play(&it, 7).mistake);
        let error = played.unwrap_or_else(|it| it.to_string());
        assert!(
            error.contains(&format!("line {line}:")) && error.contains(reason),
            "{wrong}: {error}"
        );
    }
    let mistake = |right, wrong| {
        Article::play(&Scenario::parse(&example().replace(right, wrong)).expect("valid"), 7).mistake
    };
    assert_eq!(mistake("", ""), "");
    assert!(mistake("moves 6", "moves 4").contains("the solution fails"));
    assert!(
        mistake("happened split-vote, then won on n3", "no leader")
            .contains("before the first move")
    );
}
