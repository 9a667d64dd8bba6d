use std::io::{Cursor, Write as _};

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use flate2::write::DeflateEncoder;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use zip::write::SimpleFileOptions;

use super::find;

fn json(student: usize) -> String {
    let work: Vec<_> = (0..40 + student).map(|it| it * it * 7919 % 1000).collect();
    format!("{{\"name\":\"s{student}\",\"work\":{work:?}}}")
}

fn link_of(json: &str) -> String {
    let mut encoder = DeflateEncoder::new(Vec::new(), flate2::Compression::default());
    encoder.write_all(json.as_bytes()).expect("a vector takes everything");
    let packed = URL_SAFE_NO_PAD.encode(encoder.finish().expect("a vector takes everything"));
    format!("https://course.example/raft/#hand-in={packed}")
}

fn wrapped(text: &str, width: usize, gap: &str) -> String {
    let lines = text.as_bytes().chunks(width).map(String::from_utf8_lossy);
    lines.collect::<Vec<_>>().join(gap)
}

fn zip(files: &[(&str, &[u8])]) -> Vec<u8> {
    let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (name, content) in files {
        archive.start_file(*name, SimpleFileOptions::default()).expect(name);
        archive.write_all(content).expect(name);
    }
    archive.finish().expect("a vector takes everything").into_inner()
}

fn results(name: &str, bytes: &[u8]) -> Vec<String> {
    find(name, bytes).iter().map(|it| it.json().unwrap_or_else(|problem| problem)).collect()
}

#[test]
fn a_link_survives_the_way_through_mail() {
    // The lengths differ, so a link ends at each place in a group of Base64, and a line at each place in the marker.
    for student in 0..40 {
        let (link, width) = (link_of(&json(student)), 25 + student);
        let encode = |it: &str| utf8_percent_encode(it, NON_ALPHANUMERIC).to_string();
        let printable = wrapped(&link.replace('=', "=3D"), 70, "=\r\n");
        let in_base64 = wrapped(&STANDARD.encode(&link), 76, "\r\n");
        let attached = format!(
            "Content-Type: multipart/mixed; boundary=b\n\n--b\n\nSee the file.\n--b\n\
             Content-Transfer-Encoding: base64\n\n{in_base64}\n--b--\n"
        );
        for text in [
            format!("Here:\r\n{}\r\nThanks for your time", wrapped(&link, width, "\r\n")),
            format!("> > {}\n> > Thanks", wrapped(&link, width, "\n> > ")),
            format!("https://scan.example/?url={}&data=1", encode(&link)),
            format!("https://scan.example/?url={}&data=1", encode(&encode(&link))),
            format!("<a href=\"{link}\">{}…</a>", &link[..60]),
            format!("Subject: 2\nContent-Transfer-Encoding: quoted-printable\n\n{printable}\n"),
            format!("From b Sat\n{attached}"),
            attached,
        ] {
            assert_eq!(results("mail", text.as_bytes()), [json(student)], "{text}");
        }
    }
}

#[test]
fn a_list_has_its_links_in_any_encoding() {
    let list = format!("Zoë;{}\r\nÜnal;{}\r\n", link_of(&json(1)), link_of(&json(2)));
    let utf16 = format!("\u{feff}{list}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    for bytes in [encoding_rs::WINDOWS_1252.encode(&list).0.into_owned(), utf16] {
        assert_eq!(results("list.csv", &bytes), [json(1), json(2)]);
        assert_eq!(find("list.csv", &bytes)[1].source, "list.csv, line 2");
    }
}

#[test]
fn each_line_of_a_list_and_each_mail_of_a_mailbox_is_a_submission() {
    let [one, two] = [1, 2].map(|it| link_of(&json(it)));
    assert_eq!(
        results("list", format!("a,{one}\nb,{two}\nc,{one}").as_bytes()),
        [json(1), json(2), json(1)]
    );
    let found = find("box", format!("From a Sat\n\nHello\n\nFrom b Sat\n\n{one}").as_bytes());
    assert!(found[0].problem.contains("no link") && found[1].source == "box, mail 2", "{found:?}");
}

#[test]
fn a_link_that_is_cut_off_gives_no_submission() {
    let link = link_of(&json(1));
    for end in 40..link.len() - 2 {
        let found = results("cut", format!("{}\nThanks for your time", &link[..end]).as_bytes());
        assert_eq!(found, ["Its link is damaged, or cut off."], "{end}");
    }
}

#[test]
fn each_file_of_an_archive_gets_its_own_result() {
    let link = |student| link_of(&json(student)).into_bytes();
    let document = zip(&[("styles.xml", b"<a/>"), ("word/document.xml", &link(3))]);
    let archive = zip(&[
        ("a/zeros.txt", &vec![0; 4 << 20]),
        ("b/onlinetext.html", &link(1)),
        ("__MACOSX/b/._onlinetext.html", b""),
        ("c/mine.zip", &zip(&[("link.txt", &link(2))])),
        ("d/sheet.docx", &document),
        ("e/photo.png", b"\x89PNG"),
    ]);
    let found = results("All.ZIP", &archive);
    assert!(found[0].contains("too large") && found[4].contains("no link"), "{found:?}");
    assert_eq!((&found[1..4], found.len()), (&[json(1), json(2), json(3)][..], 5));
    assert_eq!(find("all.zip", &archive)[1].source, "all.zip/b/onlinetext.html");
    assert_eq!(results("sheet.docx", &document), [json(3)]);
    assert!(results("all.zip", &archive[..100])[0].contains("damaged"));
}

#[test]
fn a_link_that_inflates_too_far_costs_only_its_own_row() {
    let large = link_of(&format!("{{\"name\":\"{}\"}}", " ".repeat(3 << 20)));
    let found = results("list", format!("{large}\n{}", link_of(&json(1))).as_bytes());
    assert_eq!(found, ["Its link is too large for a submission.".into(), json(1)]);
    assert!(results("list", "#hand-in=A\n".repeat(5_000).as_bytes())[0].contains("2,000 links"));
}
