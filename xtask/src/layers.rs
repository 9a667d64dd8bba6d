//! Checks that imports run one way, between crates and inside each.
//!
//! The compiler rejects cycles between crates, not inside one. Modules in a cycle can only be understood together.
//! The check searches the sources for `crate::…` and leaves out tests.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use duct::cmd;

use crate::package::folders_below;

/// The folders that have a crate in each of their own folders.
const FOLDERS_OF_CRATES: [&str; 4] = ["", "crates", "examples", LIB];

/// The crates in this folder depend on none of ours outside it.
const LIB: &str = "lib";

/// A package, how the names of packages begin that it must not need, and the exceptions.
const LIMITS: [(&str, &[&str], &[&str]); 4] = [
    (
        "shardscope-core",
        &["shardscope", "openraft-recorder", "openraft-simulator"],
        &["shardscope-runtime"],
    ),
    ("shardscope-server", &["shardscope-engine"], &[]),
    ("shardscope-engine", &["openraft"], &[]),
    // It only reads files, so it must not choose the OpenRaft of an application that uses it.
    ("shardscope-incident", &["openraft"], &["openraft-recorder"]),
];

/// A folder of a crate whose modules count one by one, and the modules beside it that must import none of them.
const COURSE: (&str, &[&str]) =
    ("course", &["checker", "cluster", "medium", "observer", "options", "phase"]);

/// What each module imports, by name.
type Imports = BTreeMap<String, BTreeSet<String>>;

/// Fails if a crate needs one that it must not, or if its modules have a cycle. The error names them.
pub(crate) fn check(root: &Path) -> Result<()> {
    for (package, forbidden, allowed) in LIMITS {
        let options = ["--all-features", "--target=all", "--edges=normal,build", "--prefix=none"];
        let tree = cmd("cargo", ["tree", "--package", package].iter().chain(&options));
        let tree = tree.dir(root).read().context("cargo tree failed")?;
        if let Some(name) = first_forbidden(&tree, forbidden, allowed) {
            bail!(
                "{package} must not need {name}: see `cargo tree --package {package} --invert {name}`"
            );
        }
    }
    for folder in crates(root)? {
        if folder.starts_with(LIB) {
            check_lib(root, &folder)?;
        }
        let sources = root.join(&folder).join("src");
        let imports = imports(&sources)?;
        if let Some((module, import)) = first_import_of_course(&sources, &imports) {
            bail!(
                "`{module}` of {} must not know the course, but imports `{import}`",
                folder.display()
            );
        }
        let cycle = Vec::from_iter(cycle(imports)).join(", ");
        ensure!(
            cycle.is_empty(),
            "these modules of {} have an import cycle: {cycle}",
            folder.display()
        );
    }
    Ok(())
}

fn first_import_of_course<'a>(sources: &Path, imports: &'a Imports) -> Option<(&'a str, &'a str)> {
    let (folder, outsiders) = COURSE;
    let is_of_course = |name: &&String| {
        let path = sources.join(folder).join(name);
        path.exists() || path.with_extension("rs").exists()
    };
    let first = |module: &&'a str| {
        Some((*module, imports.get(*module)?.iter().find(is_of_course)?.as_str()))
    };
    outsiders.iter().find_map(first)
}

fn check_lib(root: &Path, folder: &Path) -> Result<()> {
    let options = ["--all-features", "--target=all", "--edges=normal,build,dev", "--prefix=none"];
    let tree = cmd("cargo", ["tree"].iter().chain(&options)).dir(root.join(folder));
    let needed = folders_below(root, &tree.read().context("cargo tree failed")?);
    match needed.iter().find(|other| !Path::new(other).starts_with(LIB)) {
        Some(other) => bail!("{} must not need {other}, which is outside {LIB}", folder.display()),
        None => Ok(()),
    }
}

/// The first dependency in the output of `cargo tree` whose name begins with one of `forbidden`, and is not `allowed`.
fn first_forbidden<'a>(tree: &'a str, forbidden: &[&str], allowed: &[&str]) -> Option<&'a str> {
    let mut needed = tree.lines().skip(1).filter_map(|line| line.split(' ').next());
    needed.find(|name| {
        forbidden.iter().any(|start| name.starts_with(start)) && !allowed.contains(name)
    })
}

/// The folders of all crates, relative to `root`.
fn crates(root: &Path) -> Result<Vec<PathBuf>> {
    let mut crates = Vec::new();
    for folder in FOLDERS_OF_CRATES {
        for entry in fs::read_dir(root.join(folder))? {
            crates.push(Path::new(folder).join(entry?.file_name()));
        }
    }
    crates.retain(|folder| root.join(folder).join("Cargo.toml").is_file());
    Ok(crates)
}

/// Removes all modules that import none of the others until there are no more. The rest is a cycle, or imports one.
fn cycle(mut imports: Imports) -> BTreeSet<String> {
    loop {
        let without_imports =
            |(name, of): (&String, &BTreeSet<String>)| of.is_empty().then(|| name.clone());
        let without_imports: BTreeSet<String> =
            imports.iter().filter_map(without_imports).collect();
        if without_imports.is_empty() {
            return imports.into_keys().collect();
        }
        imports.retain(|name, _| !without_imports.contains(name));
        imports.values_mut().for_each(|of| of.retain(|name| !without_imports.contains(name)));
    }
}

fn imports(sources: &Path) -> Result<Imports> {
    let mut imports = Imports::new();
    let top = fs::read_dir(sources).with_context(|| format!("{}", sources.display()))?;
    for entry in top.chain(fs::read_dir(sources.join(COURSE.0)).into_iter().flatten()) {
        let path = entry?.path();
        let module = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let is_module = !["lib", "mod", COURSE.0].contains(&module.as_str());
        if !is_module || !path.is_dir() && path.extension().is_none_or(|e| e != "rs") {
            continue;
        }
        read(&path, &module, &mut imports)?;
    }
    let root = fs::read_to_string(sources.join("lib.rs")).unwrap_or_default();
    let owners = owners(&without_course(&root), imports.keys());
    for (name, of) in &mut imports {
        let modules = of.iter().filter_map(|item| owners.get(item)).filter(|other| *other != name);
        *of = modules.cloned().collect();
    }
    Ok(imports)
}

/// The module of each name at the top of a crate: the modules themselves, and what `root` re-exports from them.
fn owners<'a>(root: &str, modules: impl Iterator<Item = &'a String>) -> BTreeMap<String, String> {
    let mut owners = BTreeMap::new();
    for module in modules {
        for statement in root.split(&format!("use {module}::")).skip(1) {
            let items = statement.split(';').next().unwrap_or_default().split(is_separator);
            owners.extend(
                items.filter(|item| !item.is_empty()).map(|item| (item.to_owned(), module.clone())),
            );
        }
        owners.insert(module.clone(), module.clone());
    }
    owners
}

/// Adds what is imported by a file, or by all files of a folder.
fn read(path: &Path, module: &str, imports: &mut Imports) -> Result<()> {
    if path.is_dir() {
        for entry in fs::read_dir(path)? {
            read(&entry?.path(), module, imports)?;
        }
        return Ok(());
    }
    let name = path.file_stem().unwrap_or_default().to_string_lossy();
    if name.ends_with("tests") {
        return Ok(());
    }
    let text = fs::read_to_string(path).with_context(|| format!("{}", path.display()))?;
    // `plant/in_raft.rs` is a submodule of `raft`.
    let owner = name.strip_prefix("in_").filter(|_| module == "plant");
    imports
        .entry(owner.unwrap_or(module).into())
        .or_default()
        .extend(imported(&without_course(&text)));
    Ok(())
}

/// The text as if the modules of the course stood at the top of their crate.
fn without_course(text: &str) -> String {
    text.replace(&format!("{}::", COURSE.0), "")
}

/// The first names of the paths after `crate::`, outside of comments and tests.
fn imported(text: &str) -> BTreeSet<String> {
    // In this project, tests are at the end of a file or in their own file.
    let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    let code: String =
        code.split_inclusive('\n').filter(|line| !line.trim_start().starts_with("//")).collect();
    let paths = code.split("crate::").skip(1).flat_map(|rest| match rest.strip_prefix('{') {
        Some(group) => paths_in(group),
        None => vec![rest],
    });
    paths.filter_map(|path| path.trim_start().split(is_separator).next().map(Into::into)).collect()
}

/// The paths of a group such as `{a::B, c::{D, E}}`, from the text after its first brace.
fn paths_in(group: &str) -> Vec<&str> {
    let (mut paths, mut depth) = (vec![group], 0);
    for (at, character) in group.char_indices() {
        match (character, depth) {
            ('}', 0) => break,
            (',', 0) => paths.push(&group[at + 1..]),
            ('{', _) => depth += 1,
            ('}', _) => depth -= 1,
            _ => {}
        }
    }
    paths
}

fn is_separator(character: char) -> bool {
    !character.is_alphanumeric() && character != '_'
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(imports: &[(&str, &[&str])]) -> Imports {
        let set = |names: &[&str]| names.iter().map(ToString::to_string).collect();
        imports.iter().map(|(name, of)| ((*name).to_owned(), set(of))).collect()
    }

    #[test]
    fn the_sharding_layer_may_need_the_runtime_and_not_the_engine() {
        let (_, forbidden, allowed) = LIMITS[0];
        let tree = "shardscope-core v0.1.0 (/core)\nopenraft v0.10.0\nshardscope-runtime v0.1.0 (/runtime)\n";
        assert_eq!(first_forbidden(tree, forbidden, allowed), None);
        let tree = format!("{tree}shardscope-engine v0.1.0 (/engine)\n");
        assert_eq!(first_forbidden(&tree, forbidden, allowed), Some("shardscope-engine"));
    }

    #[test]
    fn finds_the_modules_that_import_each_other() {
        let fine = [("node", &["raft", "id"][..]), ("raft", &["id"]), ("id", &[])];
        assert!(cycle(of(&fine)).is_empty());
        let cyclic =
            [("node", &["raft"][..]), ("raft", &["event"]), ("event", &["raft"]), ("id", &[])];
        assert_eq!(cycle(of(&cyclic)), ["event", "node", "raft"].map(Into::into).into());
    }

    #[test]
    fn a_cycle_through_a_group_and_a_re_export_is_found() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        for (name, text) in [
            ("lib.rs", "pub use node::{Node, NodeId};"),
            ("node.rs", "use crate::{\n    id::{A, B},\n    raft::Raft,\n};"),
            ("raft.rs", "use crate::NodeId;"),
            ("id.rs", ""),
        ] {
            fs::write(folder.path().join(name), text).expect("a file");
        }
        let imports = imports(folder.path()).expect("the files are there");
        assert_eq!(cycle(imports), ["node", "raft"].map(Into::into).into());
    }

    #[test]
    fn the_cluster_must_not_import_the_course() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        fs::create_dir(folder.path().join("course")).expect("a folder");
        for (name, text) in [
            ("course/lesson.rs", "use crate::checker::Checker;"),
            ("checker.rs", ""),
            ("cluster.rs", "use crate::course::lesson::Lesson;"),
        ] {
            fs::write(folder.path().join(name), text).expect("a file");
        }
        let imports = imports(folder.path()).expect("the files are there");
        assert_eq!(first_import_of_course(folder.path(), &imports), Some(("cluster", "lesson")));
    }

    #[test]
    fn comments_and_tests_import_nothing() {
        let text = "use crate::raft::{Group};\n// crate::page\n#[cfg(test)]\nmod tests {\nuse crate::sim;\n}";
        assert_eq!(imported(text), ["raft".to_owned()].into());
    }
}
