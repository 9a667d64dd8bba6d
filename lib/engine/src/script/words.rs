//! Splits a line into words, and normalizes the variants that people type: `Crash node 1`, `wait 0.5s`, `split a 101`.

/// The spellings of each unit of time, and its length in nanoseconds.
const UNITS: &[(&[&str], u64)] = &[
    (&["ns", "nanosecond", "nanoseconds"], 1),
    (&["us", "µs", "μs", "microsecond", "microseconds"], 1_000),
    (&["ms", "msec", "millisecond", "milliseconds"], 1_000_000),
    (&["s", "sec", "secs", "second", "seconds"], 1_000_000_000),
    (&["min", "mins", "minute", "minutes"], 60_000_000_000),
];

/// The words for a node before its number, as in `node 1` and `machine1`.
const NODE_NOUNS: [&str; 4] = ["n", "node", "machine", "server"];

/// Trailing punctuation, which is ignored.
const PUNCTUATION: [char; 5] = [',', ';', '.', ':', '!'];

/// The words of a line, without its comment and its number in a list.
pub(super) fn split(line: &str) -> Vec<String> {
    let comment = [line.find('#'), line.find("//")].into_iter().flatten().min();
    let line = line[..comment.unwrap_or(line.len())].to_ascii_lowercase();
    // Shells and spreadsheets save quotes with the text.
    let line = line.replace(['"', '\'', '`'], "").replace("->", " ").replace('→', " ");
    let mut words: Vec<String> = Vec::new();
    for word in line.split_whitespace() {
        let item = word.strip_suffix(['.', ')']);
        if words.is_empty() && item.is_some_and(|number| number.parse::<u16>().is_ok()) {
            continue;
        }
        // A comma between digits belongs to a number, and one in `voters=n1,n2` to a list.
        let trimmed = word.trim_end_matches(PUNCTUATION);
        if word.contains('=') || is_number(trimmed) || split_unit(trimmed).is_some() {
            add(trimmed, &mut words);
        } else {
            word.split([',', ';']).for_each(|part| add(part, &mut words));
        }
    }
    words
}

/// Adds a word, unless it is filler. The name of a node or a shard becomes one word.
fn add(word: &str, words: &mut Vec<String>) {
    let word = word.trim_end_matches(PUNCTUATION);
    if word == "the" || !word.contains(char::is_alphanumeric) {
        return;
    }
    let number = |word: &str| word.parse::<u16>().ok();
    let is_shard = |word: &str| word.len() == 1 || number(word).is_some();
    let joined = match words.last().map_or("", String::as_str) {
        noun if NODE_NOUNS.contains(&noun) => {
            number(word.trim_start_matches('n')).map(|number| format!("n{number}"))
        }
        "shard" if is_shard(word) => Some(format!("shard_{word}")),
        "shard" if word.starts_with("shard_") => Some(word.into()),
        "transfer" if ["leader", "leadership"].contains(&word) => Some("transfer_leader".into()),
        // In `transfer a follower of a`, the first `a` is a shard.
        "a" if is_role(word) && !words[0].starts_with("transfer") => Some(word.into()),
        _ => None,
    };
    if let Some(joined) = joined {
        words.pop();
        words.push(joined);
        return;
    }
    let (noun, digits) = word.split_at(word.find(|c: char| c.is_ascii_digit()).unwrap_or(0));
    if let Some((number, unit)) = split_unit(word) {
        words.extend([number.to_string(), unit.to_string()]);
    } else if let Some(number) = number(digits)
        && NODE_NOUNS.contains(&noun.trim_end_matches(['_', '-']))
    {
        words.push(format!("n{number}"));
    } else if word.contains(|c: char| c == '=' || c.is_ascii_digit()) {
        words.push(word.into());
    } else {
        // Names have underscores: `split-applied` is `split_applied`.
        words.push(word.replace('-', "_"));
    }
}

/// Whether this word stands for a node by its role.
pub(super) fn is_role(word: &str) -> bool {
    ["leader", "follower"].contains(&word)
}

/// Splits `500ms` into number and unit.
fn split_unit(word: &str) -> Option<(&str, &str)> {
    let (number, unit) = word.split_at(word.find(|c: char| c.is_alphabetic())?);
    is_time(&[number, unit]).then_some((number, unit))
}

/// Whether these words begin with a time, such as `3 s`.
pub(super) fn is_time(words: &[&str]) -> bool {
    matches!(words, [number, unit, ..] if is_number(number) && scale(unit).is_some())
}

/// Whether this word is a number, with or without a fraction.
pub(super) fn is_number(word: &str) -> bool {
    word.contains(|c: char| c.is_ascii_digit())
        && word.chars().all(|c| c.is_ascii_digit() || c == '.' || c == ',')
}

/// The nanoseconds of a unit of time.
pub(super) fn scale(unit: &str) -> Option<u64> {
    UNITS.iter().find(|(names, _)| names.contains(&unit)).map(|(_, scale)| *scale)
}

/// The nanoseconds of `number` times `scale`. A fraction may follow a point or a comma.
pub(super) fn nanoseconds(number: &str, scale: u64) -> Result<u64, String> {
    let error = || format!("\"{number}\" is not a number");
    let (whole, fraction) = number.split_once(['.', ',']).unwrap_or((number, ""));
    if number.contains(',') && fraction.len() == 3 {
        let (one, thousand) = (format!("{whole}.{fraction}"), format!("{whole}{fraction}"));
        return Err(format!("\"{number}\" is {one} or {thousand}: write it without the comma"));
    }
    let is_fraction_only = whole.is_empty() && !fraction.is_empty();
    let whole: u64 = if is_fraction_only { 0 } else { whole.parse().map_err(|_| error())? };
    let mut total = whole.saturating_mul(scale);
    let mut place = scale;
    for digit in fraction.chars() {
        place /= 10;
        total = total.saturating_add(u64::from(digit.to_digit(10).ok_or_else(error)?) * place);
    }
    Ok(total)
}

/// The candidate that was probably meant by `word`, if one is close enough: about one letter in three may be wrong,
/// missing, extra or swapped with the next.
pub(super) fn closest<'a>(word: &str, candidates: &[&'a str]) -> Option<&'a str> {
    let distance = |candidate: &&&str| strsim::osa_distance(word, candidate);
    // `pahse` is as close to `pause` as to `phase`, but has only the letters of the latter.
    let rank = |it: &&&str| (distance(it), word.chars().filter(|c| !it.contains(*c)).count());
    let best = candidates.iter().filter(|it| word.len() <= it.len() * 4).min_by_key(rank)?;
    (1..=(word.len().max(best.len()) + 1) / 3).contains(&distance(&best)).then_some(*best)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_read_as_they_are_meant() {
        let cases = [
            ("Crash N1 # now", "crash n1"),
            ("crash node 1 // now", "crash n1"),
            ("crash node n1.", "crash n1"),
            ("crash machine1", "crash n1"),
            ("crash node_1", "crash n1"),
            ("- crash n 1", "crash n1"),
            ("2. crash n1", "crash n1"),
            ("\"crash n1\"", "crash n1"),
            ("crash the leader", "crash leader"),
            ("crash a follower of shard-a", "crash follower of shard_a"),
            ("transfer a follower of a", "transfer a follower of a"),
            ("crash;n1;;", "crash n1"),
            ("cut n1->n2", "cut n1 n2"),
            ("wait 3s", "wait 3 s"),
            ("wait,500ms", "wait 500 ms"),
            ("Wait 0.5 Seconds", "wait 0.5 seconds"),
            ("wait 0,5s", "wait 0,5 s"),
            ("at .5s: crash n1", "at .5 s crash n1"),
            ("split shard a 101", "split shard_a 101"),
            ("split the shard shard_a 101", "split shard_a 101"),
            ("move shard_b n4, n5, learners n1,n2", "move shard_b n4 n5 learners n1 n2"),
            ("separate groups=n1,n2 one_way=on", "separate groups=n1,n2 one_way=on"),
            ("transfer leadership of shard_a to n2", "transfer_leader of shard_a to n2"),
            ("slow_link from=n1 to=n2 by_ns=5ms", "slow_link from=n1 to=n2 by_ns=5ms"),
        ];
        for (typed, meant) in cases {
            assert_eq!(split(typed).join(" "), meant, "{typed}");
        }
    }

    #[test]
    fn a_fraction_may_follow_a_point_or_a_comma() {
        let cases = [("2", 2_000), ("0.5", 500), ("0,25", 250), ("1.500", 1_500), ("0.0005", 0)];
        for (number, nanos) in cases {
            assert_eq!(nanoseconds(number, 1_000), Ok(nanos), "{number}");
        }
        assert_eq!(nanoseconds(".5", 1_000), Ok(500));
        let error = nanoseconds("1,500", 1_000).expect_err("it is ambiguous");
        assert_eq!(error, "\"1,500\" is 1.500 or 1500: write it without the comma");
        assert!(nanoseconds("1.2.3", 1_000).is_err());
    }

    #[test]
    fn only_a_close_word_is_suggested() {
        let names = ["crash", "heal", "restart"];
        assert_eq!(closest("craash", &names), Some("crash"));
        assert_eq!(closest("explode", &names), None);
    }
}
