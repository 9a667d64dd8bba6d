//! Reads the name of each property from the comment at the top of its source file.

use std::fs;
use std::path::Path;

/// The description of a property.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Property {
    /// The id, such as `R1`.
    pub(super) id: String,
    pub(super) name: String,
    /// The source file of its checker, relative to the repository's root.
    pub(super) file: String,
}

/// Where the checkers are.
const FOLDERS: [&str; 2] = ["lib/runtime/src/checker", "sim/src/checker"];

/// All properties, ordered by id.
pub(super) fn read(root: &Path) -> Result<Vec<Property>, String> {
    let mut found = Vec::new();
    for folder in FOLDERS {
        let failed = |e: std::io::Error| format!("{folder}: {e}");
        for entry in fs::read_dir(root.join(folder)).map_err(failed)? {
            let path = entry.map_err(failed)?.path();
            let Some(file) = path.file_name().and_then(|name| name.to_str()) else {
                continue;
            };
            if path.is_file() {
                let text = fs::read_to_string(&path).map_err(failed)?;
                found.extend(property(&format!("{folder}/{file}"), &text));
            }
        }
    }
    found.sort_by_key(|p| (p.id.chars().next(), p.id.len(), p.id.clone(), p.file.clone()));
    Ok(found)
}

/// Parses the comment at the top of a file; `None` if it describes no property.
fn property(file: &str, text: &str) -> Option<Property> {
    let lines = text.lines().map_while(|line| line.strip_prefix("//!"));
    let lines: Vec<&str> = lines.map(str::trim).take_while(|line| !line.is_empty()).collect();
    let paragraph = lines.join(" ");
    let (id, rest) = paragraph.split_once(", ")?;
    let is_id = id.starts_with(['R', 'S', 'T']) && id[1..].parse::<u8>().is_ok();
    if !is_id {
        return None;
    }
    let name = rest.split([':', '(', '.']).next()?.trim_end();
    Some(Property { id: id.into(), name: name.into(), file: file.into() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_property_is_read_from_the_first_paragraph() {
        let text = "//! R9, terms never go back: a\n//! replica does not (Raft, figure 2).\n//!\n//! So.\n";
        let found = property("terms_grow.rs", text).expect("it is one");
        assert_eq!((found.id.as_str(), found.name.as_str()), ("R9", "terms never go back"));
        assert_eq!(property("story.rs", "//! Short stories, told.\n"), None);
    }
}
