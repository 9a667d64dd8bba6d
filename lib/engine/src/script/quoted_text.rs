//! Splits a line of a script into words. The text after `say`, `title` or `expect` is one word, as it was
//! typed, between quotation marks; no other word has any.

use std::borrow::Cow;

use super::words;
use crate::typed_text::{plain, to_plain};

/// The words that take free text.
const VERBS: [&str; 5] = ["say", "caption", "title", "name", "expect"];

/// The words of a line, without its comment.
pub(super) fn split_line(line: &str) -> Result<Vec<String>, String> {
    let Some((before, verb, rest)) = find_verb(line) else {
        return Ok(words::split(&to_plain(line)));
    };
    let (text, after) = take_text(rest)?;
    let mut words = words::split(&to_plain(before));
    words.push(verb.into());
    words.extend((!text.is_empty()).then(|| quote(&text)));
    words.extend(words::split(&to_plain(after)));
    Ok(words)
}

/// Writes a text between quotation marks.
pub(super) fn quote(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}

/// The text of a word that [`quote`] wrote.
pub(super) fn unquote(word: &str) -> Option<String> {
    let (text, _) = take_text(word.starts_with('"').then_some(word)?).ok()?;
    Some(text)
}

/// Finds the first of the [`VERBS`] before a comment, and returns the text before and after it.
fn find_verb(line: &str) -> Option<(&str, &'static str, &str)> {
    let mut start = 0;
    for word in line.split_inclusive(char::is_whitespace) {
        if word.starts_with("//") || word.contains('#') {
            return None;
        }
        let is_verb = |verb: &&&str| {
            let (head, tail) = word.split_at_checked(verb.len()).unwrap_or_default();
            let is_whole = |c: char| c.is_whitespace() || c == ':' || is_quotation_mark(c);
            head.eq_ignore_ascii_case(verb) && tail.chars().next().is_none_or(is_whole)
        };
        if let Some(verb) = VERBS.iter().find(is_verb) {
            return Some((&line[..start], verb, &line[start + verb.len()..]));
        }
        start += word.len();
    }
    None
}

fn is_quotation_mark(c: char) -> bool {
    matches!(plain(c), Some('"' | '\''))
}

/// Takes the text from the start of a line, and returns it with what follows. Without quotation
/// marks, the text ends with the line or at a comment.
fn take_text(line: &str) -> Result<(String, &str), String> {
    let line = line.trim_start_matches(|c: char| c.is_whitespace() || c == ':');
    let Some(first) = line.chars().next().filter(|c| is_quotation_mark(*c)) else {
        let comment = [" #", " //"].iter().filter_map(|start| line.find(start)).min();
        let text = if line.starts_with('#') { "" } else { &line[..comment.unwrap_or(line.len())] };
        return Ok((text.trim_end().into(), ""));
    };
    let closes = |c: char, next: Option<char>| match first {
        '"' => c == '"',
        // An apostrophe can occur inside a word.
        _ if plain(first) == Some('\'') => {
            plain(c) == Some('\'') && !next.is_some_and(char::is_alphanumeric)
        }
        _ => plain(c) == plain(first),
    };
    let mut text = String::new();
    let mut rest = line[first.len_utf8()..].chars();
    while let Some(c) = rest.next() {
        let next = rest.clone().next();
        if c == '\\' && next.is_some_and(|next| next == '\\' || is_quotation_mark(next)) {
            text.extend(rest.next());
        } else if closes(c, next) {
            if next.is_some_and(char::is_alphanumeric) {
                return Err("write \\\" for a quotation mark inside the text".into());
            }
            return Ok((text.trim().into(), rest.as_str()));
        } else {
            text.push(c);
        }
    }
    Err("the quotation mark at the end of the text is missing".into())
}

/// Replaces the line ends `\r\n` and `\r`.
pub(super) fn with_plain_line_ends(text: &str) -> Cow<'_, str> {
    let text = text.trim_start_matches('\u{feff}');
    if text.contains('\r') {
        text.replace("\r\n", "\n").replace('\r', "\n").into()
    } else {
        text.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_one_word_as_it_was_typed() {
        let cases = [
            ("say \"Now n1 is Cut Off\"", "say|\"Now n1 is Cut Off\""),
            ("Say: “n1’s lease – 2 s”", "say|\"n1’s lease – 2 s\""),
            ("say 'n1's lease has ended'", "say|\"n1's lease has ended\""),
            ("say «Ça va» # a comment", "say|\"Ça va\""),
            ("say \"issue #42 // at 2 s\"", "say|\"issue #42 // at 2 s\""),
            ("say Now the leader is cut off # a comment", "say|\"Now the leader is cut off\""),
            ("after 20ms say \"when\"", "after|20|ms|say|\"when\""),
            ("say \"n1 is down\" at 2 s", "say|\"n1 is down\"|at|2|s"),
            ("2. title: A crash", "title|\"A crash\""),
            ("say", "say"),
            ("say \"\"", "say"),
            ("crash n1 # say \"no\"", "crash|n1"),
        ];
        for (typed, meant) in cases {
            assert_eq!(split_line(typed).expect(typed).join("|"), meant, "{typed}");
        }
        for (typed, error) in [
            ("say \"n1 is down", "the quotation mark at the end of the text is missing"),
            ("say \"he said \"stop\" now\"", "write \\\" for a quotation mark inside the text"),
        ] {
            assert_eq!(split_line(typed).expect_err(typed), error);
        }
    }

    #[test]
    fn a_quoted_text_reads_back() {
        for text in ["n1 is down", "he said \"stop\"", "C:\\temp\\", "\\\"", "n1’s “lease”"] {
            assert_eq!(unquote(&quote(text)).as_deref(), Some(text));
        }
    }
}
