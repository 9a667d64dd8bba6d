//! The text of a lesson as a tree. It has only the tags that this file names, so a file's text never becomes markup.

use pulldown_cmark::{HeadingLevel, Tag};
use serde::Serialize;

/// Text, or an element with its content.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(untagged)]
pub enum Prose {
    /// Plain text.
    Text(String),
    /// An element of HTML.
    Element {
        /// Its name.
        tag: &'static str,
        /// Where a link leads: to a web address, or to `#scenario=…`. Empty for other elements.
        link: String,
        /// The number of the first item of a list; 0 for other elements.
        start: u64,
        /// Its content.
        children: Vec<Prose>,
    },
}

impl Prose {
    pub(super) fn element(tag: &Tag<'_>, is_in_head: bool, children: Vec<Self>) -> Self {
        let link = match tag {
            Tag::Link { dest_url, .. } => link_to(dest_url),
            _ => String::new(),
        };
        let start = if let Tag::List(Some(start)) = tag { *start } else { 0 };
        let tag = match tag {
            Tag::Paragraph | Tag::HtmlBlock => "p",
            Tag::Heading { level: HeadingLevel::H1, .. } => "h1",
            Tag::Heading { level: HeadingLevel::H2, .. } => "h2",
            Tag::Heading { .. } => "h4",
            Tag::BlockQuote(_) => "blockquote",
            Tag::CodeBlock(_) => "pre",
            Tag::List(None) => "ul",
            Tag::List(Some(_)) => "ol",
            Tag::Item => "li",
            Tag::Table(_) => "table",
            Tag::TableHead | Tag::TableRow => "tr",
            Tag::TableCell if is_in_head => "th",
            Tag::TableCell => "td",
            Tag::Emphasis => "em",
            Tag::Strong => "strong",
            Tag::Link { .. } if !link.is_empty() => "a",
            // An image leaves its description, because the page loads nothing from other hosts.
            _ => "span",
        };
        Self::Element { tag, link, start, children }
    }

    pub(super) fn code(text: String) -> Self {
        Self::around("code", text)
    }

    /// What `\{` stands for. As an element of its own, it begins no figure.
    pub(super) fn brace() -> Self {
        Self::around("span", "{".into())
    }

    fn around(tag: &'static str, text: String) -> Self {
        Self::Element { tag, link: String::new(), start: 0, children: vec![Self::Text(text)] }
    }

    /// Empty for a text.
    pub(super) fn tag(&self) -> &'static str {
        if let Self::Element { tag, .. } = self { tag } else { "" }
    }

    pub(super) fn children(&self) -> &[Self] {
        if let Self::Element { children, .. } = self { children } else { &[] }
    }

    /// The texts that can have figures.
    pub(super) fn texts(&self) -> Vec<&str> {
        match self {
            Self::Text(text) => vec![text],
            Self::Element { tag: "code" | "pre", .. } => Vec::new(),
            Self::Element { children, .. } => children.iter().flat_map(Self::texts).collect(),
        }
    }

    /// The text alone, with `**` around important words, as a caption has it.
    #[must_use]
    pub fn caption(all: &[Self]) -> String {
        let text = |prose: &Self| match prose {
            Self::Text(text) => text.clone(),
            Self::Element { tag: "strong", children, .. } => {
                format!("**{}**", Self::caption(children))
            }
            Self::Element { tag: "p" | "li" | "h4" | "th" | "td", children, .. } => {
                Self::caption(children) + " "
            }
            Self::Element { children, .. } => Self::caption(children),
        };
        all.iter().map(text).collect()
    }

    /// A copy in which `fill` has rewritten each text, except for code.
    pub(crate) fn filled(all: &[Self], fill: &dyn Fn(&str) -> String) -> Vec<Self> {
        let copy = |prose: &Self| match prose {
            Self::Text(text) => Self::Text(fill(text)),
            Self::Element { tag: "code" | "pre", .. } => prose.clone(),
            Self::Element { tag, link, start, children } => Self::Element {
                tag,
                link: link.clone(),
                start: *start,
                children: Self::filled(children, fill),
            },
        };
        all.iter().map(copy).collect()
    }
}

/// A link to a file of the course opens its lesson, and `….md#name` its run of that name.
fn link_to(address: &str) -> String {
    if ["https://", "http://", "#scenario=", "#phases"].iter().any(|it| address.starts_with(it)) {
        return address.into();
    }
    let Some((path, run)) = address.split_once(".md") else { return String::new() };
    let file = path.rsplit('/').next().unwrap_or_default();
    format!("#scenario={}", run.strip_prefix('#').unwrap_or(file))
}
