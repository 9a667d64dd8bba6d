//! The students' copy has all that their page needs, and nothing else.

use shardscope_runtime::runtime::{Rng, Runtime, WakeOrder};
use shardscope_sim::{Article, CourseUnit, Homework, Prose, Scenario};

use super::{hand_in, mark, unchecked_copy};

const NOTES: [&str; 10] = [
    "Shown\n[//]: # (a (SECRET)\nSECRET)\nShown",
    "[comment]: <> SECRET",
    "<!-- SECRET -->",
    "<!-- SECRET\n\n```ask\nSECRET\n```\n-->",
    "[//]: # (SECRET)",
    "[SECRET]: https://secret.example 'SECRET'",
    "<img src=\"a.png\">\n<!-- SECRET\n\nSECRET -->",
    "Shown <!-- SECRET\n\nSECRET --> and %% SECRET %% shown.",
    "* Shown <!-- SECRET -->\n\n    <!-- SECRET -->",
    "![Shown](SECRET.png \"SECRET\") [shown](https://a.example 'SECRET')",
];

/// Each `§` can become a note, each `¶` a comment at the end of a line, and each `†` a line of comment. The claims of
/// questions, and no other lines, have the number 4242.
const SHEET: &str = "---\nkey: SECRET\n---\n§# Title\n§Shown.\n§```setup\n†homework¶\noption nodes = 3¶\npaper SECRET\n†\
    hide fields¶\n```\n§## One\n§```run secret-name\n†hold_timers¶\nafter 100 ms write 3 10¶\nexpect not reads 4242¶\n\
    after 20 ms expect not n1 has entry 4242\nwait 1 ms\n```\n§```ask\n†Shown?\n†several\n> after 4242 us crash n3¶\n> wait 1 ms\n\
    - shown\n†  if not n1 has entry 4242¶\n  A SECRET\n  reason.\n- also shown\n  if n2 has entry 4242\n†```\n§\
    ## Two\n§```run\nexpect not n1 has entry 4242\nwait 10 ms¶\n```\n§```goal\n†- Shown.\n  if no leader¶\ntools crash¶\nmoves 2¶\n\
    hint Shown.\n†```\n§SECRET.\n\n## SECRET\n§- SECRET\n\n```solution\ncrash n1 # SECRET\nwait 4242 us\n```\n§";

fn random_sheet(rng: &mut Rng) -> String {
    let fill = |place| match place {
        '§' => format!("\n{}\n\n", NOTES[rng.index(NOTES.len())]),
        '¶' => [" # SECRET", " // SECRET", " <!-- SECRET -->", ""][rng.index(4)].into(),
        '†' => ["# SECRET\n", "  <!-- SECRET\nSECRET -->\n", ""][rng.index(3)].into(),
        other => other.to_string(),
    };
    let text: String = SHEET.chars().map(fill).collect();
    let text = if rng.chance(1, 3) { text.replace("```", "~~~") } else { text };
    if rng.chance(1, 3) { text.replace('\n', "\r\n") } else { text }
}

#[test]
fn nothing_private_is_in_the_copy_or_in_what_the_page_gets() {
    for seed in 0..100 {
        let file = random_sheet(&mut Runtime::new(seed, WakeOrder::Fifo).rng("sheet", &[]));
        let (teacher, copy) = (Scenario::parse(&file).expect(&file), unchecked_copy(&file));
        assert_eq!(Article::play(&teacher, 7).mistake, "", "{file}");
        assert_eq!(mark(&file, &hand_in(&copy, "s1", &["1"]))[2], "1", "{file}");
        let mut article = Article::of(&copy, 7).expect("an article");
        // Digests can have any digits.
        let ids = article.homework.take();
        assert_eq!(ids, Article::of(&teacher, 7).and_then(|it| it.homework), "{file}");
        let all =
            format!("{:?} {:?} {:?} {article:?}", teacher.options(7), copy.options(7), copy.view());
        assert!(!all.to_lowercase().contains("secret") && !all.contains("4242"), "{file}\n{all}");
        assert!(all.contains("also shown"), "{all}");
    }
}

#[test]
fn the_teacher_is_told_which_text_is_left_out() {
    let file = include_str!("../../page/stored/homework-with-notes.txt");
    let copy = Homework::parse(file).expect("valid").for_students(&[String::new()]).expect("valid");
    let line = |text: &str| file.lines().position(|it| it.contains(text)).expect(text) as u32 + 1;
    for text in [
        "<!-- a comment",
        "[//]:",
        "# a comment of a script",
        "A reason",
        "A paragraph after",
        "How it is done",
    ] {
        assert!(
            copy.left_out.iter().any(|it| it.0 == line(text) && it.1.contains(text)),
            "{text}: {:?}",
            copy.left_out
        );
    }
    assert!(Homework::parse(&copy.text).is_err_and(|it| it.contains("students' copy")));
}

#[test]
fn a_note_beside_an_answer_is_refused() {
    for answer in ["- n1 # right", "- n1 #right", "- [x] n1", "#1 is right\n- n1"] {
        let file = super::example().replacen("- n1", answer, 1);
        assert!(Scenario::parse(&file).is_err_and(|it| it.reason.contains("comment")), "{answer}");
    }
}

/// Its text with its tags. A span has no effect, and neither has white space.
fn outline(all: &[Prose]) -> String {
    let one = |prose: &Prose| match prose {
        Prose::Text(text) => text.split_whitespace().collect(),
        Prose::Element { tag: "span", children, .. } => outline(children),
        Prose::Element { tag, link, start, children } => {
            format!("<{tag} {link} {start}>{}</>", outline(children))
        }
    };
    all.iter().map(one).collect()
}

const MARKDOWN: &str = "# A *title* \\#\n\n## `Code` and **{rate}**\n\n```run\nwait 10 ms\n```\n\n\
    1\\. No list\\! [a *link*](<https://a.example/(x)?a&b>), a\\_b \\_c\\_ `` ` `` $\\frac{rate}{2}$ \\{rate\\} &lt;!-- 5%\\% \\$1\\$\n\n\
    \\- No list, \\*no emphasis\\*, <b>no tag</b>\n\n3. a\n   - b\n   - c\n4. d\n\n- e\n\n  f\n- g\n\n* h\n\n> i\n>\n> ### j\n\n\
    | k | l |\n| - | - |\n| `m\\|n` | o \\| p |\n\n````text\n```run\n````\n\n    indented\n";

#[test]
fn the_copy_of_any_lesson_shows_and_runs_the_same() {
    let course = CourseUnit::all().filter_map(CourseUnit::text).map(String::from);
    let small = course.filter(|it| !it.contains("cluster large"));
    for text in small.chain([MARKDOWN.into()]) {
        let file = format!("```setup\nhomework\n```\n\n{text}");
        let article = |scenario: &Scenario| {
            let mut article = Article::of(scenario, 7)?;
            let goal = article.sections.iter().position(|it| it.goal.is_some());
            article.sections.truncate(goal.map_or(usize::MAX, |it| it + 1));
            for section in &mut article.sections {
                section.stop.iter_mut().for_each(|it| it.id.clear());
                section.body =
                    vec![Prose::Text(outline(&[&section.heading[..], &section.body].concat()))];
                section.heading.clear();
            }
            article.paper.clear();
            Some(article)
        };
        let copy = unchecked_copy(&file);
        assert_eq!(
            article(&copy),
            article(&Scenario::parse(&file).expect(&file)),
            "{}",
            copy.shared_text()
        );
    }
}
