//! Normalizes typed text, in which editors, shells and web pages have replaced some characters.

use std::borrow::Cow;

/// Restores the plain characters: removes the byte-order mark and invisible characters, and replaces
/// typographic quotes and dashes, special spaces, and the line ends `\r\n` and `\r`.
pub(crate) fn to_plain(text: &str) -> Cow<'_, str> {
    let text = text.trim_start_matches('\u{feff}');
    if text.is_ascii() && !text.contains('\r') {
        return text.into();
    }
    text.replace("\r\n", "\n").chars().filter_map(plain).collect()
}

/// The plain equivalent of a character; `None` if it is invisible.
pub fn plain(c: char) -> Option<char> {
    match c {
        '\r' => Some('\n'),
        '“' | '”' | '„' | '‟' | '«' | '»' => Some('"'),
        '‘' | '’' | '‚' | '‛' => Some('\''),
        '\u{2010}'..='\u{2015}' | '−' => Some('-'),
        '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{ad}' | '\u{feff}' => None,
        c if c.is_whitespace() && c != '\n' => Some(' '),
        c => Some(c),
    }
}

/// Shortens an error message that may quote a file to one line. Its end often says what to do, so it loses its middle.
pub(crate) fn shorten(message: &str) -> String {
    const WORD_MAX: usize = 80;
    const MESSAGE_MAX: usize = 800;
    let cut = |text: &str, limit: usize| match text.chars().count() {
        count if count > limit => {
            let (start, end) = (text.chars().take(limit / 2), text.chars().skip(count - limit / 2));
            start.chain(['…']).chain(end).collect()
        }
        _ => text.to_owned(),
    };
    let words: String = message.split_inclusive(' ').map(|word| cut(word, WORD_MAX)).collect();
    cut(&words, MESSAGE_MAX).replace('\n', " ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_characters_are_restored() {
        let cases = [
            ("\u{feff}phase 1\r\ncrash n1\r\n", "phase 1\ncrash n1\n"),
            ("phase 1\rcrash n1", "phase 1\ncrash n1"),
            ("{“seed”:\u{a0}7}", "{\"seed\": 7}"),
            ("offset_ns=−5ms\u{200b} – ‘x’", "offset_ns=-5ms - 'x'"),
        ];
        for (saved, typed) in cases {
            assert_eq!(to_plain(saved), typed);
        }
    }
}
