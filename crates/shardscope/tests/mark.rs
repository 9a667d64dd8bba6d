//! `shardscope mark`, on a link as the page has written it. Such links must stay readable.

use std::fs;
use std::process::Command;

const LINK: &str = include_str!("../../../tests/page/stored/hand-in.txt");
const SHEET: &str = include_str!("../../../tests/page/stored/homework.txt");

#[test]
fn each_submission_gets_a_row_and_no_input_is_overwritten() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let write = |name: &str, bytes: &[u8]| fs::write(folder.path().join(name), bytes).expect(name);
    fs::create_dir_all(folder.path().join("in/ada")).expect("it is writable");
    write("sheet.md", SHEET.as_bytes());
    let utf16 = format!("\u{feff}Here is my link:\r\n<{}>", LINK.trim());
    write("in/ada/mail.txt", &utf16.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>());
    write("in/cut.txt", &LINK.as_bytes()[..LINK.len() - 40]);
    write("in/.hidden", b"");
    write("in/list.csv", &[b"Zo\xeb;", LINK.as_bytes()].concat());
    let mark = |csv| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_shardscope"));
        let arguments = ["mark", "sheet.md", "in", "--csv", csv];
        command.args(arguments).current_dir(&folder).output().expect("it starts").status.success()
    };

    assert!(!mark("in/cut.txt"));
    assert!(mark("marks.csv"));
    let csv = fs::read_to_string(folder.path().join("marks.csv")).expect("it was written");
    let [_, broken, ada, listed] = csv.lines().collect::<Vec<_>>()[..] else { panic!("{csv}") };
    assert!(broken.contains("damaged"), "{csv}");
    let marks = r#""Ada","2","1","1","This name has handed in more than once.","#;
    assert!(ada.starts_with(marks) && listed.starts_with(marks), "{csv}");
}
