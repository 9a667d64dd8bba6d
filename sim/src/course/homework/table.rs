//! The table of marks, as rows and as a CSV file.

use super::marking::Mark;
use super::{Homework, on_one_line};
use shardscope_core::order::Order;
use shardscope_engine::words::list;

/// A row of the table, and for each task a sentence about its mark.
pub type Marks = (Vec<String>, Vec<String>);

/// A spreadsheet takes a cell that begins with one of these for a formula.
const FORMULA_STARTS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

impl Homework {
    fn task_count(&self) -> usize {
        self.scenario.lesson.tasks().count()
    }

    /// The row of a submission that cannot be read. `source` says where it came from.
    #[must_use]
    pub fn broken(&self, source: &str, reason: &str) -> Marks {
        self.refused(String::new(), source, reason)
    }

    pub(super) fn refused(&self, name: String, source: &str, reason: &str) -> Marks {
        let mut row = vec![name];
        row.resize(self.task_count() + 2, String::new());
        row.extend([reason.into(), on_one_line(source)]);
        (row, Vec::new())
    }

    pub(super) fn row(
        name: String,
        source: &str,
        marks: Vec<Mark>,
        mut notes: Vec<String>,
    ) -> Marks {
        for (at, Mark { obstacle, .. }) in marks.iter().enumerate() {
            let same = (1..).zip(&marks).filter(|it| it.1.obstacle == *obstacle);
            let numbers: Vec<String> = same.map(|it| it.0.to_string()).collect();
            if !obstacle.is_empty() && numbers[0] == (at + 1).to_string() {
                let (tasks, have) =
                    if numbers.len() > 1 { ("Tasks", "have") } else { ("Task", "has") };
                notes.push(format!(
                    "{tasks} {} {have} no mark, because {obstacle}.",
                    list(&numbers, "and")
                ));
            }
        }
        let points = marks.iter().filter(|it| it.is_right == Some(true)).count();
        let cell = |it: &Mark| it.is_right.map_or(String::new(), |it| u8::from(it).to_string());
        // A sum of 0 would be taken for a mark.
        let is_withheld = marks.iter().all(|it| it.is_right.is_none())
            && marks.iter().any(|it| !it.obstacle.is_empty());
        let mut row = vec![name, if is_withheld { String::new() } else { points.to_string() }];
        row.extend(marks.iter().map(cell).chain([notes.join(" "), on_one_line(source)]));
        (row, marks.into_iter().map(|it| on_one_line(&it.text)).collect())
    }

    /// Returns the table of marks, as rows and as a CSV file. Rows are sorted by name, and a repeated name gets a note.
    #[must_use]
    pub fn table(&self, mut rows: Vec<Marks>) -> (Vec<Marks>, String) {
        let (tasks, key) = (self.task_count(), |row: &Marks| {
            row.0[0].to_lowercase().split_whitespace().collect::<String>()
        });
        rows.order_by_key(key);
        for same in rows.chunk_by_mut(|a, b| key(a) == key(b) && !key(a).is_empty()) {
            let is_repeated = same.len() > 1;
            for note in same.iter_mut().filter(|_| is_repeated).map(|it| &mut it.0[tasks + 2]) {
                *note = format!("This name has handed in more than once. {note}").trim_end().into();
            }
        }
        let mut head = vec!["Name".into(), format!("Points of {tasks}")];
        head.extend((1..=tasks).map(|it| it.to_string()).chain(["Note".into(), "Source".into()]));
        rows.insert(0, (head, Vec::new()));
        let line =
            |row: &Marks| row.0.iter().map(|it| cell(it)).collect::<Vec<_>>().join(",") + "\r\n";
        // Excel needs the byte order mark to read UTF-8.
        let csv = ["\u{feff}".into()].into_iter().chain(rows.iter().map(line)).collect();
        (rows, csv)
    }
}

/// An apostrophe keeps a formula from running. Depending on its region, a spreadsheet splits at commas or at semicolons,
/// and then ignores the quotation marks, so a cell can begin after either.
fn cell(text: &str) -> String {
    let (mut safe, mut can_begin) = (String::new(), true);
    for next in text.chars() {
        safe.extend((can_begin && FORMULA_STARTS.contains(&next)).then_some('\''));
        can_begin = matches!(next, ',' | ';') || can_begin && matches!(next, ' ' | '"');
        safe.push(next);
    }
    format!("\"{}\"", safe.replace('"', "\"\""))
}
