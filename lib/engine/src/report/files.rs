//! Writes a report as Markdown or as a standalone HTML page.

use std::fmt::Write as _;

use super::{Report, ReportSection};

/// The style of the page: readable on a phone, on paper, and in the dark.
const STYLE: &str = "body{font:16px/1.5 system-ui,sans-serif;max-width:68rem;margin:2rem auto;padding:0 1rem}\
h1{font-size:1.5rem}h2{font-size:1.1rem;margin-top:2rem}table{border-collapse:collapse;display:block;overflow-x:auto}\
td:last-child{min-width:14em}th,td{text-align:left;vertical-align:top;padding:.25rem 1rem .25rem 0;border-bottom:1px solid #8886}\
pre{overflow-x:auto;padding:.75rem;background:#8881}svg{max-width:100%;height:auto}:root{color-scheme:light dark}";

const LINK: &str = "Open this run in the page";

/// Escapes text for HTML and SVG.
pub(super) fn escape(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for char in text.chars() {
        match char {
            '&' => escaped += "&amp;",
            '<' => escaped += "&lt;",
            '>' => escaped += "&gt;",
            '"' => escaped += "&quot;",
            other => escaped.push(other),
        }
    }
    escaped
}

/// Escapes text for a line of Markdown.
fn plain(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    let mut chars = text.chars().peekable();
    while let Some(char) = chars.next() {
        // An underscore within a word, as in `slow_link`, needs no escape.
        let is_in_word = char == '_'
            && escaped.ends_with(char::is_alphanumeric)
            && chars.peek().is_some_and(|next| next.is_alphanumeric());
        let is_special =
            matches!(char, '\\' | '`' | '*' | '_' | '[' | ']' | '<' | '>' | '|' | '#' | '~');
        if is_special && !is_in_word {
            escaped.push('\\');
        }
        escaped.push(if char == '\n' { ' ' } else { char });
    }
    escaped
}

/// A code fence that is longer than any in `code`.
fn fence(code: &str) -> String {
    let longest = code.split(|char| char != '`').map(str::len).max().unwrap_or(0);
    "`".repeat(3.max(longest + 1))
}

impl Report {
    /// The report as Markdown, for an issue or a chat.
    #[must_use]
    pub fn to_markdown(&self) -> String {
        let mut text = format!("# {}\n", plain(&self.title));
        for ReportSection { heading, text: sentences, table, sketch, link, code, .. } in
            &self.sections
        {
            write!(text, "\n## {}\n", plain(heading)).expect("it is a string");
            for sentence in sentences {
                write!(text, "\n{}\n", plain(sentence)).expect("it is a string");
            }
            for (number, row) in table.iter().enumerate() {
                let cells: Vec<String> = row.iter().map(|cell| plain(cell)).collect();
                let start = if number == 0 { "\n" } else { "" };
                writeln!(text, "{start}| {} |", cells.join(" | ")).expect("it is a string");
                if number == 0 {
                    writeln!(text, "|{}", " --- |".repeat(row.len())).expect("it is a string");
                }
            }
            for block in [sketch, code].into_iter().filter(|block| !block.is_empty()) {
                let fence = fence(block);
                write!(text, "\n{fence}text\n{}\n{fence}\n", block.trim_end())
                    .expect("it is a string");
            }
            if !link.is_empty() {
                write!(text, "\n[{LINK}](<{link}>)\n").expect("it is a string");
            }
        }
        text
    }

    /// The report as a standalone HTML page.
    #[must_use]
    pub fn to_html(&self) -> String {
        let title = escape(&self.title);
        let mut page = format!(
            "<!doctype html>\n<html lang=\"en\"><meta charset=\"utf-8\">\
             <meta name=\"viewport\" content=\"width=device-width\">\n<title>{title}</title>\
             <style>{STYLE}</style>\n<h1>{title}</h1>\n"
        );
        for section in &self.sections {
            let ReportSection { heading, text, table, picture, link, code, .. } = section;
            let mut add = |text: String| page += &text;
            add(format!("<h2>{}</h2>\n", escape(heading)));
            text.iter().for_each(|text| add(format!("<p>{}</p>\n", escape(text))));
            add(picture.clone());
            for (number, row) in table.iter().enumerate() {
                let tag = if number == 0 { "th" } else { "td" };
                let cells = row.iter().map(|cell| format!("<{tag}>{}</{tag}>", escape(cell)));
                let start = if number == 0 { "<table>" } else { "" };
                add(format!("{start}<tr>{}</tr>\n", cells.collect::<String>()));
            }
            if !table.is_empty() {
                add("</table>\n".into());
            }
            if !link.is_empty() {
                add(format!("<p><a href=\"{}\">{LINK}</a></p>\n", escape(link)));
            }
            if !code.is_empty() {
                add(format!("<pre>{}</pre>\n", escape(code.trim_end())));
            }
        }
        page + "</html>\n"
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_of_users_stays_text() {
        let section = ReportSection {
            heading: "<b>".into(),
            text: vec!["a | b <script> slow_link _x_".into()],
            table: vec![vec!["x|y".into()], vec!["`&`".into()]],
            code: "say \"```\"".into(),
            ..ReportSection::default()
        };
        let report = Report { title: "</title>".into(), sections: vec![section] };
        let (markdown, html) = (report.to_markdown(), report.to_html());
        assert!(markdown.contains("a \\| b \\<script\\> slow_link \\_x\\_"), "{markdown}");
        assert!(markdown.contains("\n````text\nsay \"```\"\n````\n"), "{markdown}");
        assert!(markdown.contains("| x\\|y |\n| --- |\n| \\`&\\` |"), "{markdown}");
        assert!(html.contains("<h2>&lt;b&gt;</h2>"), "{html}");
        assert!(!html.contains("<script>") && html.matches("</title>").count() == 1, "{html}");
    }
}
