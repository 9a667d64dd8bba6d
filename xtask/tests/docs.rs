//! The manual agrees with the repository: its links, its sample of a test, and the browsers that it names.

use std::fs;
use std::path::Path;

use xtask::browsers;
use xtask::files::files_below;

#[test]
fn the_readme_and_the_page_name_the_browsers_that_it_is_built_for() {
    let names = browsers::OLDEST.map(|(name, version)| format!("{name} {version}")).join(", ");
    for text in [include_str!("../../README.md"), include_str!("../../www/main.js")] {
        assert!(text.contains(&format!("{names}, or newer")), "{names}");
    }
}

#[test]
fn the_sample_in_contributing_is_a_test_that_runs() {
    let (_comment, sample) =
        include_str!("../../tests/native/sample.rs").split_once("\n\n").expect("code follows");
    assert!(
        include_str!("../../CONTRIBUTING.md").contains(&format!("```rust\n{sample}```")),
        "{sample}"
    );
}

/// Each link leads to a file, and to a heading if it names one.
#[test]
fn the_links_of_the_manual_lead_somewhere() -> anyhow::Result<()> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let mut pages = files_below(&root.join("docs"))?;
    pages.retain(|file| file.extension().is_some_and(|extension| extension == "md"));
    pages.extend(["README.md", "CONTRIBUTING.md"].map(|name| root.join(name)));
    let (mut checked, mut broken) = (0, Vec::new());
    for page in &pages {
        let text = fs::read_to_string(page)?;
        let links = text.split("](").skip(1).filter_map(|rest| Some(rest.split_once(')')?.0));
        for link in links.filter(|link| !link.contains("://")) {
            checked += 1;
            if !leads_somewhere(page, link) {
                broken.push(format!("{}: {link}", page.display()));
            }
        }
    }
    assert!(checked > pages.len() && broken.is_empty(), "of {checked} links: {broken:#?}");
    Ok(())
}

fn leads_somewhere(page: &Path, link: &str) -> bool {
    let (path, anchor) = link.split_once('#').unwrap_or((link, ""));
    let target = if path.is_empty() { page.to_owned() } else { page.with_file_name(path) };
    let has_anchor = |text: String| text.lines().filter_map(anchor_of).any(|one| one == anchor);
    if anchor.is_empty() {
        target.exists()
    } else {
        fs::read_to_string(target).is_ok_and(has_anchor)
    }
}

/// The anchor that GitHub gives this line, if it is a heading.
fn anchor_of(line: &str) -> Option<String> {
    let heading = line.strip_prefix('#')?.trim_start_matches('#').trim();
    let mut anchor = heading.to_lowercase().replace(' ', "-");
    anchor.retain(|c| c.is_alphanumeric() || matches!(c, '-' | '_'));
    Some(anchor)
}
