//! Opens archives and mails, and gives the texts in them.

use std::io::{Cursor, Read as _};

use zip::ZipArchive;

use crate::links::MARKER;

/// An archive of a class, a student's archive in it, and a document or a mail with an attachment in that.
const DEPTH_MAX: usize = 4;
/// What an entry of an archive may inflate to, with all that is inside it: so many times its size, and so many bytes more.
/// Each entry has its own limit, so one student's cannot use up that of the others.
const RATIO_MAX: u64 = 50;
const SLACK_BYTES: u64 = 256 << 10;
const ENTRY_MAX: u64 = 64 << 20;

type Visitor<'a> = dyn FnMut(&str, Result<&[String], &str>) + 'a;

/// Calls `visitor` for each file that a student may have handed in, with its texts or the reason why it has none.
pub(crate) fn visit(name: &str, bytes: &[u8], visitor: &mut Visitor<'_>) {
    let mut visit_file = |name: &str, bytes: Result<&[u8], &str>, left_bytes: u64| {
        let mut file = File { texts: Vec::new(), left_bytes };
        let read = bytes.map(|it| file.add(it, 1));
        visitor(name, read.map(|()| &file.texts[..]));
    };
    // A mailbox begins each mail with such a line.
    if bytes.starts_with(b"From ") {
        for (number, mail) in (1..).zip(String::from_utf8_lossy(bytes).split("\nFrom ")) {
            let limit = limit_of(mail.len() as u64);
            visit_file(&format!("{name}, mail {number}"), Ok(mail.as_bytes()), limit);
        }
        return;
    }
    // A document of a word processor is an archive too, but one student's.
    if !name.to_lowercase().ends_with(".zip") {
        return visit_file(name, Ok(bytes), limit_of(bytes.len() as u64));
    }
    let Ok(mut archive) = ZipArchive::new(Cursor::new(bytes)) else {
        return visit_file(name, Err("This archive is damaged, or cut off."), 0);
    };
    let entries = entries_of(&mut archive);
    if entries.is_empty() {
        visit_file(name, Err("This archive has no files."), 0);
    }
    for (index, path, size) in entries {
        let mut left_bytes = limit_of(size);
        let content = read_entry(&mut archive, index, &mut left_bytes);
        visit_file(&format!("{name}/{path}"), content.as_deref().map_err(|it| *it), left_bytes);
    }
}

fn limit_of(size: u64) -> u64 {
    ENTRY_MAX.min(size.saturating_mul(RATIO_MAX).saturating_add(SLACK_BYTES))
}

/// The index, the path and the compressed size of each file, except for those that an operating system has added.
fn entries_of(archive: &mut ZipArchive<Cursor<&[u8]>>) -> Vec<(usize, String, u64)> {
    let count = archive.len();
    let entry = |index| {
        let entry = archive.by_index_raw(index).ok().filter(|it| !it.is_dir())?;
        let path = String::from_utf8_lossy(entry.name_raw()).into_owned();
        let is_added = |part: &str| part == "__MACOSX" || part.starts_with('.') && part != ".";
        (!path.split('/').any(is_added)).then(|| (index, path, entry.compressed_size()))
    };
    (0..count).filter_map(entry).collect()
}

fn read_entry(
    archive: &mut ZipArchive<Cursor<&[u8]>>,
    index: usize,
    left_bytes: &mut u64,
) -> Result<Vec<u8>, &'static str> {
    const UNREADABLE: &str =
        "It is damaged, encrypted, or packed in another way: unpack the archive first.";
    let (entry, mut content) = (archive.by_index(index).map_err(|_| UNREADABLE)?, Vec::new());
    if entry.size() > *left_bytes {
        return Err("It is too large for a submission. If it is one, unpack the archive first.");
    }
    let read = entry.take(*left_bytes).read_to_end(&mut content);
    *left_bytes -= content.len() as u64;
    read.map(|_| content).map_err(|_| UNREADABLE)
}

/// The texts in one student's file.
struct File {
    texts: Vec<String>,
    /// How much more may be inflated.
    left_bytes: u64,
}

impl File {
    fn add(&mut self, bytes: &[u8], depth: usize) {
        if depth > DEPTH_MAX {
            return;
        }
        if bytes.starts_with(b"PK\x03\x04")
            && let Ok(mut archive) = ZipArchive::new(Cursor::new(bytes))
        {
            for (index, ..) in entries_of(&mut archive) {
                let content = read_entry(&mut archive, index, &mut self.left_bytes);
                self.add(&content.unwrap_or_default(), depth + 1);
            }
            return;
        }
        // A link has only ASCII, so any encoding will do that has no byte order mark.
        let text = encoding_rs::UTF_8.decode(bytes).0;
        if !self.add_mail(&text, depth) {
            self.texts.push(text.into_owned());
        }
    }

    /// Returns whether the text is a mail whose parts are encoded.
    fn add_mail(&mut self, text: &str, depth: usize) -> bool {
        let lower = text.to_ascii_lowercase();
        // The parser calls itself for each level of parts, so their number must not overflow the stack.
        if !lower.contains("content-transfer-encoding:") || lower.matches("multipart/").count() > 50
        {
            return false;
        }
        let Ok(mail) = mailparse::parse_mail(text.as_bytes()) else { return false };
        // Any text can name that header, and its first paragraph would be lost as the head of a mail.
        if mail
            .headers
            .iter()
            .any(|it| it.get_value().contains(MARKER) || it.get_key().contains(MARKER))
        {
            return false;
        }
        for part in mail.parts().filter(|it| it.subparts.is_empty()) {
            self.add(&part.get_body_raw().unwrap_or_default(), depth + 1);
        }
        true
    }
}
