//! Finds links in text, even if a mail program has wrapped, quoted or encoded them.

use std::io::Read as _;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use flate2::bufread::DeflateDecoder;
use percent_encoding::percent_decode_str;

use crate::Found;

/// What precedes a submission in its link.
pub(crate) const MARKER: &str = "#hand-in=";
/// Twenty attempts with the most commands have less JSON.
const JSON_MAX: u64 = 2 << 20;
/// JSON shrinks to a tenth. A link that inflates much further was made to waste time.
const RATIO_MAX: u64 = 100;
/// A list can have a large class, each student twice.
const LINKS_MAX: usize = 2_000;

/// The submissions in the texts of one file.
pub(crate) fn find(source: &str, texts: &[String]) -> Vec<Found> {
    let all: Vec<_> = texts.iter().flat_map(|it| candidates(it)).take(2 * LINKS_MAX + 1).collect();
    if all.len() > 2 * LINKS_MAX {
        return vec![Found::broken(source, "It has more than 2,000 links: split it.")];
    }
    let is_list = texts.len() == 1 && all.iter().any(|it| it.1.get(..40) != all[0].1.get(..40));
    let mut links: Vec<(usize, String, Result<(), &str>)> = Vec::new();
    for (line, letters) in all {
        let (packed, result) =
            exact(&letters).map_or_else(|it| (letters, Err(it)), |it| (it, Ok(())));
        // A web page has a link both as its address and as its text, and a mail in both of its parts. In a list, another
        // line is another student's.
        if links.iter().all(|it| it.1 != packed || is_list && it.0 != line) {
            links.push((line, packed, result));
        }
    }
    // The text of a link can be shortened, while its address is whole.
    let whole: Vec<String> =
        links.iter().filter(|it| it.2.is_ok()).map(|it| it.1.clone()).collect();
    links.retain(|it| it.2.is_ok() || !whole.iter().any(|other| other.starts_with(&it.1)));
    let (has_lines, is_empty) = (links.len() > 1 && texts.len() == 1, links.is_empty());
    let found = links.into_iter().map(|(line, packed, result)| {
        let source = if has_lines { format!("{source}, line {line}") } else { source.into() };
        match result {
            Ok(()) => Found { source, packed, problem: String::new() },
            Err(problem) => Found::broken(&source, problem),
        }
    });
    found
        .chain(is_empty.then(|| Found::broken(source, "It has no link of a submission.")))
        .collect()
}

/// The line of each marker, and the letters of Base64 after it. These can run on into the next words.
fn candidates(text: &str) -> Vec<(usize, String)> {
    // A scanner puts a link into one of its own, and the next one does so again.
    let decode = |it: &str| percent_decode_str(it).decode_utf8_lossy().into_owned();
    let (mut joined, mut starts) = (String::new(), Vec::new());
    for line in text.replace("\r\n", "\n").split(['\n', '\r']) {
        starts.push(joined.len());
        let line = decode(&decode(line.trim_start_matches([' ', '>', '|'])));
        joined.extend(line.chars().filter(|it| !it.is_whitespace()));
    }
    let candidate = |(at, _): (usize, &str)| {
        let is_letter = |it: &char| it.is_ascii_alphanumeric() || matches!(it, '-' | '_');
        let letters = joined[at + MARKER.len()..].chars().take_while(is_letter);
        (starts.partition_point(|it| *it <= at), letters.collect())
    };
    // The page's own code has the marker too, with nothing after it.
    let all =
        joined.match_indices(MARKER).map(candidate).filter(|it: &(usize, String)| !it.1.is_empty());
    all.take(2 * LINKS_MAX + 1).collect()
}

/// The link at the start of these letters. Deflated data says itself where it ends.
fn exact(letters: &str) -> Result<String, &'static str> {
    // Whole groups of four letters always decode.
    let padded = format!("{letters}{}", "A".repeat(letters.len().wrapping_neg() % 4));
    let mut bytes = URL_SAFE_NO_PAD.decode(padded).expect("they are letters of Base64");
    bytes.truncate(letters.len() * 3 / 4);
    let length = inflate(&bytes)?.1;
    Ok(URL_SAFE_NO_PAD.encode(&bytes[..length]))
}

/// The JSON at the start of these bytes, and how many of them it takes.
pub(crate) fn inflate(bytes: &[u8]) -> Result<(Vec<u8>, usize), &'static str> {
    let limit = JSON_MAX.min(RATIO_MAX * bytes.len() as u64);
    let (mut decoder, mut json) = (DeflateDecoder::new(bytes), Vec::new());
    match decoder.by_ref().take(limit + 1).read_to_end(&mut json) {
        Ok(length) if length as u64 > limit => Err("Its link is too large for a submission."),
        // What follows a link that was cut off can look like the end of its data.
        Ok(_) if json.trim_ascii_end().ends_with(b"}") => Ok((json, decoder.total_in() as usize)),
        _ => Err("Its link is damaged, or cut off."),
    }
}
