//! Writes [`Prose`] as Markdown that gives the same prose when it is read.

use super::Prose;

const BLOCKS: [&str; 9] = ["p", "h1", "h2", "h4", "blockquote", "pre", "ul", "ol", "table"];

/// Paragraphs, lists and the like. In a tight list, an item has words without a paragraph around them.
pub(super) fn blocks(all: &[Prose]) -> String {
    let is_inline = |it: &Prose| !BLOCKS.contains(&it.tag());
    let gap = if all.iter().any(is_inline) { "\n" } else { "\n\n" };
    let (mut parts, mut before) = (Vec::new(), "");
    for group in all.chunk_by(|a, b| is_inline(a) && is_inline(b)) {
        let tag = group[0].tag();
        // The reader ignores a rule, which keeps two lists apart.
        parts.extend((tag == before && matches!(tag, "ul" | "ol")).then(|| "***".into()));
        parts.push(if is_inline(&group[0]) { line(group) } else { block(&group[0]) });
        before = tag;
    }
    parts.join(gap)
}

fn block(prose: &Prose) -> String {
    let children = prose.children();
    match prose.tag() {
        "h1" => format!("# {}", line(children)),
        "h2" => format!("## {}", line(children)),
        "h4" => format!("### {}", line(children)),
        "blockquote" => indented(&blocks(children), "> ", "> "),
        "pre" => {
            let code = Prose::caption(children);
            let fence = backticks_around(&code, 3);
            format!("{fence}text\n{}\n{fence}", code.trim_end_matches('\n'))
        }
        "ul" | "ol" => list(prose),
        "table" => table(children),
        _ => line(children),
    }
}

fn list(list: &Prose) -> String {
    let Prose::Element { tag, start, children: items, .. } = list else { return String::new() };
    let is_loose = items.iter().flat_map(Prose::children).any(|it| it.tag() == "p");
    let marker = if *tag == "ol" { format!("{start}. ") } else { "- ".into() };
    let item = |it: &Prose| indented(&blocks(it.children()), &marker, &" ".repeat(marker.len()));
    items.iter().map(item).collect::<Vec<_>>().join(if is_loose { "\n\n" } else { "\n" })
}

fn table(rows: &[Prose]) -> String {
    let cell = |it: &Prose| format!(" {} |", line(it.children()).replace('|', "\\|"));
    let row = |it: &Prose| format!("|{}", it.children().iter().map(cell).collect::<String>());
    let mut lines: Vec<String> = rows.iter().map(row).collect();
    lines.insert(1, format!("|{}", " --- |".repeat(rows[0].children().len())));
    lines.join("\n")
}

fn indented(text: &str, first: &str, others: &str) -> String {
    format!("{first}{}", text.replace('\n', &format!("\n{others}")))
}

/// Words on a line of their own, whose first character must not begin a block.
pub(super) fn line(all: &[Prose]) -> String {
    let text = inline(all);
    let text = text.trim();
    let (number, rest) = text.split_at(text.find(|it: char| !it.is_ascii_digit()).unwrap_or(0));
    let starts = if number.is_empty() { ">-+~" } else { ".)" };
    let escape = if rest.starts_with(|it| starts.contains(it)) { "\\" } else { "" };
    format!("{number}{escape}{rest}")
}

fn inline(all: &[Prose]) -> String {
    let mut text = String::new();
    for prose in all {
        match prose {
            Prose::Text(words) => push_escaped(&mut text, words),
            _ if *prose == Prose::brace() => text += "\\{",
            Prose::Element { tag: "code", children, .. } => {
                let code = Prose::caption(children);
                let fence = backticks_around(&code, 1);
                let gap = if code.contains('`') || code.starts_with(' ') { " " } else { "" };
                text += &format!("{fence}{gap}{code}{gap}{fence}");
            }
            Prose::Element { tag: "a", link, children, .. } => {
                // Otherwise the link would become an image.
                if text.ends_with('!') {
                    text.insert(text.len() - 1, '\\');
                }
                text += &format!("[{}](<", inline(children));
                let escaped = |it| if "\\<>&".contains(it) { vec!['\\', it] } else { vec![it] };
                text.extend(link.chars().flat_map(escaped));
                text += ">)";
            }
            Prose::Element { tag: "em", children, .. } => {
                text += &format!("*{}*", inline(children));
            }
            Prose::Element { tag: "strong", children, .. } => {
                text += &format!("**{}**", inline(children));
            }
            Prose::Element { children, .. } => text += &inline(children),
        }
    }
    text
}

fn push_escaped(text: &mut String, words: &str) {
    let mut rest = words.chars().peekable();
    while let Some(next) = rest.next() {
        let is_markup = match next {
            '_' => {
                !text.ends_with(char::is_alphanumeric)
                    || !rest.peek().is_some_and(|it| it.is_alphanumeric())
            }
            '%' => text.ends_with('%'),
            _ => "\\`*[]<&$#".contains(next),
        };
        text.extend(is_markup.then_some('\\'));
        text.push(if next == '\n' { ' ' } else { next });
    }
}

/// At least `least` backticks, and more than `code` has in a row.
fn backticks_around(code: &str, least: usize) -> String {
    let longest = code.split(|it| it != '`').map(str::len).max().unwrap_or(0);
    "`".repeat(least.max(longest + 1))
}
