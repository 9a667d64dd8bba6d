//! Earlier versions of the page. A run replays exactly only on the engine that recorded it. So a published page keeps
//! each version in the folder `v/…`, named after its engine, and never deletes one.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use duct::cmd;
use xtask::files::{copy_folder, files_below};
use xtask::process;
use xtask::project::Project;

#[path = "../../../sim/source_digest.rs"]
mod source_digest;

/// The folder of all versions, in a published page.
const VERSIONS: &str = "v";

/// Where the checkout has versions from before pages kept them. Each archive is named after its engine.
const ARCHIVES: &str = "web/versions";

/// Adds all versions to the new page in `partial`: this one, those of the page `published` before, and the archived ones.
pub(crate) fn add(project: &Project, partial: &Path, published: &Path) -> Result<()> {
    let versions = partial.join(VERSIONS);
    let this = versions.join(source_digest::source_digest(&project.root.join("sim")));
    copy_folder(partial, &this)?;
    let earlier = published.join(VERSIONS);
    if earlier.is_dir() {
        for folder in fs::read_dir(&earlier)? {
            let folder = folder?;
            let to = versions.join(folder.file_name());
            if !to.exists() {
                copy_folder(&folder.path(), &to)?;
            }
        }
    }
    for archive in archives(project)? {
        let name = archive.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let folder = versions.join(name.trim_end_matches(".tar.gz"));
        if !folder.exists() {
            fs::create_dir_all(&folder)?;
            let tar = cmd!("tar", "--extract", "--gzip", "--file", archive, "--directory", folder);
            process::run(&tar, "tar")?;
        }
    }
    let index = partial.join("index.html");
    let page = with_versions(&fs::read_to_string(&index)?, &names_in(&versions)?)?;
    fs::write(index, page).context("cannot write index.html")
}

/// Tells the page which versions it can open.
fn with_versions(page: &str, names: &[String]) -> Result<String> {
    let (before, after) = page.split_once("<body ").context("index.html has no body")?;
    Ok(format!("{before}<body data-versions=\"{}\" {after}", names.join(" ")))
}

fn names_in(folder: &Path) -> Result<Vec<String>> {
    let name = |entry: std::io::Result<fs::DirEntry>| {
        Ok(entry?.file_name().to_string_lossy().into_owned())
    };
    let mut names = fs::read_dir(folder)?.map(name).collect::<Result<Vec<_>>>()?;
    names.sort();
    Ok(names)
}

fn archives(project: &Project) -> Result<Vec<PathBuf>> {
    let folder = project.root.join(ARCHIVES);
    if folder.is_dir() { files_below(&folder) } else { Ok(Vec::new()) }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use xtask::project::Project;

    use super::{add, names_in};

    /// Given a page that was published before, and an archived one: the new page keeps both, adds itself, and names all.
    #[test]
    fn a_published_page_keeps_all_versions() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let [published, partial] = ["dist", "dist.partial"].map(|name| folder.path().join(name));
        fs::create_dir_all(published.join("v/00000001")).expect("a folder");
        fs::write(published.join("v/00000001/index.html"), "first").expect("a file");
        fs::create_dir_all(&partial).expect("a folder");
        fs::write(partial.join("index.html"), "<body class=\"\">").expect("a file");

        let project = Project::find().expect("this test runs in a checkout");
        add(&project, &partial, &published).expect("all files can be copied");

        let names = names_in(&partial.join("v")).expect("the versions");
        assert_eq!(names.len(), 3, "{names:?}");
        assert!(names.contains(&"e870c11a".to_owned()), "{names:?}");
        let read = |path: &str| fs::read_to_string(partial.join(path)).expect("the file");
        assert_eq!(read("v/00000001/index.html"), "first");
        assert_eq!(
            read("index.html"),
            format!("<body data-versions=\"{}\" class=\"\">", names.join(" "))
        );
        for name in names.iter().filter(|name| *name != "00000001") {
            assert!(read(&format!("v/{name}/index.html")).contains("<body"), "{name}");
        }
    }
}
