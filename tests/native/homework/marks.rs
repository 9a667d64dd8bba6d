//! Variants, and the marks of honest and of edited submissions.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::json;
use shardscope_sim::{
    Article, Futures, Homework, Options, Scenario, Script, Simulation, Submission, Variant, Verdict,
};

use super::{checked_copy, example, hand_in, mark, unchecked_copy};
use crate::paper_model::Model;

const SOLUTION: &str = "separate groups=n1,n2,n3/n4,n5\nafter 700 ms elect shard_a n3\nafter 700 ms elect shard_a n4\n\
                        after 700 ms heal\nafter 700 ms elect shard_a n3\nwait 100 ms";

fn seed_of(file: &str, name: &str) -> u64 {
    unchecked_copy(file).variant_of(name, None).seed
}

/// What the page hands in after these moves, in the last run of a file that the student may have edited.
fn attempt(file: &str, name: &str, moves: &str) -> String {
    let copy = unchecked_copy(file);
    let scenario = copy.with_run(1).unwrap_or(copy);
    let mut run = Simulation::at_turn(&scenario.options(seed_of(file, name))).expect("valid");
    Script::parse(moves).expect(moves).run(&mut run, Duration::from_secs(1)).expect(moves);
    let futures = &mut Futures::with_outcomes(&run, Vec::new());
    Verdict::of_goals(futures).expect("it is the reader's turn").attempt
}

fn submission(name: &str, work: &[&str]) -> Submission {
    hand_in(&unchecked_copy(example()), name, work)
}

fn logs(options: &Options) -> Vec<Vec<u64>> {
    options.given_terms().into_iter().map(|it| it.0).collect()
}

/// The numbers of the nodes that can win in a student's variant, by the model.
fn winners(name: &str) -> String {
    let options = Scenario::parse(example()).expect("valid").options(seed_of(example(), name));
    let model = Model::of_logs(&logs(&options));
    (0..5).filter(|it| model.after_win(*it).is_some()).map(|it| (it + 1).to_string()).collect()
}

#[test]
fn neighbours_get_different_logs_and_each_is_marked_by_their_own() {
    let names: Vec<String> = (1..=12).map(|it| format!("s{it}")).collect();
    assert!(names.iter().map(|it| winners(it)).collect::<BTreeSet<_>>().len() >= 5);
    for name in &names {
        let solved = attempt(example(), name, SOLUTION);
        let row = |work: &[&str]| mark(example(), &submission(name, work));
        assert_eq!(row(&[&winners(name), &solved]), [name, "2", "1", "1", "", "a file"]);
        assert_eq!(row(&[&winners(name)[1..], ""])[1..4], ["0", "0", ""]);
    }
}

#[test]
fn a_name_keeps_its_variant_of_one_sheet_and_gets_another_of_the_next() {
    assert_eq!(seed_of(example(), " S 1024"), seed_of(example(), "s1024"));
    assert_ne!(
        seed_of(example(), "s1024"),
        seed_of(&example().replace("Sheet 1", "Sheet 2"), "s1024")
    );
    // Submissions depend on these.
    assert_eq!(
        (Variant::of_name("s1024").seed, seed_of(example(), "s1024")),
        (15_402_413, 316_002_699)
    );
    let copy = unchecked_copy(example());
    let seeds: Vec<u64> =
        (0..320).map(|it| copy.variant_of(&format!("s{it}"), None).seed).collect();
    let most = seeds.iter().map(|seed| seeds.iter().filter(|it| *it == seed).count()).max();
    assert!(most <= Some(20), "{most:?} of 320 students share one of 32 variants");
}

#[test]
fn no_student_gets_a_variant_that_misses_its_stop_or_has_no_right_answer() {
    let sheet = |end: &str| {
        format!(
            "# V\n\n```setup\nhomework\ngiven random\n```\n\n## One\n\n```run\nhold_timers\nwait 10 ms\n```\n\n\
             ```ask\nQ?\n- a\n  if n2 can win\n- b\n  if 2 leaders\n```\n{end}"
        )
    };
    for file in [sheet(""), sheet("## Two\n\n```run\nelect shard_a n2\nshow won on n2\n```")] {
        let (copy, teacher) = (checked_copy(&file), Scenario::parse(&file).expect("valid"));
        let can_win = |seed| Model::of_logs(&logs(&teacher.options(seed))).after_win(1).is_some();
        let names: Vec<String> = (0..20).map(|it| format!("s{it}")).collect();
        assert!(names.iter().all(|it| can_win(copy.variant_of(it, None).seed)));

        // A link from before a correction can have such a variant.
        let unlucky = names.iter().find(|it| !can_win(seed_of(&file, it))).expect("some fail");
        let row = mark(&file, &hand_in(&unchecked_copy(&file), unlucky, &["1"]));
        assert!(row[2].is_empty() && row[3].contains("has no mark"), "{row:?}");
        assert_eq!(mark(&file, &hand_in(&copy, unlucky, &["1"]))[1..4], ["1", "1", ""]);
    }
}

#[test]
fn a_chosen_variant_gets_a_note() {
    let homework = Homework::parse(example()).expect("valid");
    let mut mistakes = vec!["left out".to_owned(); 32];
    mistakes[homework.seeds().iter().position(|it| *it != seed_of(example(), "s1")).expect("32")]
        .clear();
    let copy = Scenario::parse(&homework.for_students(&mistakes).expect("one works").text);
    assert!(
        mark(example(), &hand_in(&copy.expect("valid"), "s1", &[]))[4].contains("another variant")
    );
}

#[test]
fn a_claim_must_name_its_shard_if_there_are_several() {
    let sheet = |task: &str| {
        format!(
            "# V\n\n```setup\nhomework\n```\n\n## One\n\n```run\nafter 100 ms split shard_a 3\nwait 1 s\n```\n\n{task}"
        )
    };
    for task in [
        "```ask\nQ?\n- a\n  if leader n1\n- b\n  if reads 10\n```",
        "```goal\n- a\n  if not leader n1\n```",
    ] {
        let mistake = |task: &str| Homework::parse(&sheet(task)).expect(task).mistake_in(7);
        assert!(mistake(task).contains("names no shard"), "{}", mistake(task));
        assert_eq!(mistake(&task.replace("n1", "n1 of shard_a")), "");
    }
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
        assert_eq!(mark(example(), &submission("s1", &["", &attempt]))[3], "0", "{edited}");
    }
}

#[test]
fn a_solution_of_another_engine_gets_no_zero() {
    let mut handed_in = submission("s1", &["", &attempt(example(), "s1", "elect shard_a n3")]);
    (handed_in.engine, handed_in.tasks[1].is_solved) = ("0123abcd".into(), true);
    let row = mark(example(), &handed_in);
    assert!(row[3].is_empty() && row[4].contains("ShardScope (0123abcd)"), "{row:?}");
}

#[test]
fn a_long_attempt_under_load_is_marked_with_shorter_pauses() {
    let file = "# L\n\n```setup\nhomework\ncluster large\noption clients = 2\n```\n\n## One\n\n```run\nphase 1\nwait 1 s\n```\n\n\
                ```goal\n- a\n  if healthy and not at most 1 shard\n```";
    let row = |moves| {
        let mut attempt: serde_json::Value =
            serde_json::from_str(&attempt(file, "s1", moves)).expect("JSON");
        let end = attempt.as_array_mut().and_then(|it| it.last_mut()).expect("a mark");
        (end["time_ns"], end["fired"]) = (json!(290_000_000_000_u64), json!(9_000_000));
        mark(file, &hand_in(&unchecked_copy(file), "s1", &[&attempt.to_string()]))
    };
    assert_eq!(row("split shard_a 101")[2..4], ["1", ""]);
    let failed = row("transfer_leader shard_a n2");
    assert!(failed[2].is_empty() && failed[3].contains("shorter pauses"), "{failed:?}");
}

#[test]
fn a_broken_submission_gets_a_row_with_its_reason() {
    let (homework, whole) = (Homework::parse(example()).expect("valid"), submission("s1", &[]));
    let edited = |from, to| json!(whole).to_string().replace(from, to);
    for (json, reason) in [
        ("{".into(), "no submission"),
        (edited("\"homework\":2", "\"homework\":3"), "later version"),
        (edited("\"s1\"", "\" \""), "needs a name"),
        (edited("Sheet 1", "Sheet 2"), "another homework"),
        (edited("\"s1\"", "\"s2\""), "other logs"),
    ] {
        let row = homework.mark("-", &json).0;
        assert!(row[1].is_empty() && row[4].contains(reason), "{row:?}");
    }
    let endless = r#"[{"fired":0,"time_ns":18446744073709551615,"command":{"type":"mark"}}]"#;
    for work in [["12345", "["], ["é", endless]] {
        assert_eq!(mark(example(), &submission("s1", &work))[1..4], ["0", "0", "0"]);
    }
}

#[test]
fn an_undecided_answer_earns_no_point() {
    let row = |stop: &str, work: &str| {
        let file = format!(
            "# Open\n\n```setup\nhomework\n```\n\n## A read.\n\n```run\nafter 100 ms read 3\n{stop}\n```\n\n\
             ```ask\nWhat holds?\nseveral\n- a\n  if leader n1\n- b\n  if not reads 10\n- c\n  if no leader\n```\n"
        );
        mark(&file, &hand_in(&unchecked_copy(&file), "s1", &[work]))
    };
    assert_eq!(row("wait 100 ms", "12")[1..4], ["1", "1", ""]);
    assert_eq!(row("", "13")[1..4], ["0", "0", ""]);
    for (stop, work) in [("", "1"), ("", "12"), ("show snapshot_installed", "1")] {
        let row = row(stop, work);
        assert!(
            row[1..3] == ["", ""] && row[3].contains("cannot decide"),
            "{stop} {work}: {row:?}"
        );
    }
}

/// The page of the release `5e75e957` has made these digests.
#[test]
fn a_submission_of_format_1_gets_its_marks_unless_the_file_has_changed() {
    let with_notes = include_str!("../../page/stored/homework-with-notes.txt");
    let practice = include_str!("../../../course/exercises/sheet.md");
    for (file, title, digest, logs, right) in [
        (with_notes, "Sheet 3: notes", "12167674145420067278", "15650543791756714728", "21"),
        (practice, "Ten exercises on Raft", "6964437580766901283", "16253118812946005407", "1245"),
    ] {
        let json = |work| {
            json!({ "homework": 1, "title": title, "file": digest, "variant": logs, "name": "Ada", "work": [work] }).to_string()
        };
        let row = |file: &str, work| Homework::parse(file).expect("valid").mark("-", &json(work)).0;
        assert_eq!([&row(file, right)[2], &row(file, "23")[2]], ["1", "0"]);
        let corrected = row(&file.replacen("- n1", "- Not n1", 1), right);
        assert!(
            corrected[2].is_empty() && corrected.concat().contains("another version of the file")
        );

        let resumed = unchecked_copy(file).resume(&json(right)).expect("it is this homework");
        assert_eq!(mark(file, &resumed)[2], "1");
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
    let names = ["=1+1", "0012345", "a;=1", "b, \"@x\"", "c-d", "S1", "s1"];
    let rows = names.map(|it| homework.mark("a; +b", &json!(submission(it, &[])).to_string()));
    let (table, csv) = homework.table(rows.into());
    assert!(csv.contains("\n\"0012345\",") && csv.contains("\n\"c-d\","), "{csv}");
    for cell in csv.split([',', ';', '\n']) {
        assert!(!cell.trim_start_matches([' ', '"']).starts_with(['=', '+', '-', '@']), "{csv}");
    }
    let twice: Vec<_> =
        table.iter().filter(|it| it.0[4].contains("more than once")).map(|it| &it.0[0]).collect();
    assert_eq!(twice, ["S1", "s1"]);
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
