//! Checks that the modules of a crate have no import cycle.
//!
//! The compiler rejects cycles between crates, not inside one. Modules in a cycle can only be understood together.
//! The check searches the sources for `crate::…` and leaves out tests.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use anyhow::{Context, Result, bail};

/// The crates whose modules are checked.
const CRATES: [&str; 4] = ["core", "core/sim", "server", "simulator/base"];

/// What each module imports, by name.
type Imports = BTreeMap<String, BTreeSet<String>>;

/// Fails if there is a cycle. The error names its modules.
pub(crate) fn check(root: &Path) -> Result<()> {
    for name in CRATES {
        let cycle = cycle(imports(&root.join(name).join("src"))?);
        if !cycle.is_empty() {
            let cycle = cycle.into_iter().collect::<Vec<_>>().join(", ");
            bail!("these modules of {name}/ have an import cycle: {cycle}");
        }
    }
    Ok(())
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
    for entry in fs::read_dir(sources).with_context(|| format!("{}", sources.display()))? {
        let path = entry?.path();
        let module = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        if module == "lib" || !path.is_dir() && path.extension().is_none_or(|e| e != "rs") {
            continue;
        }
        read(&path, &module, &mut imports)?;
    }
    let modules: BTreeSet<String> = imports.keys().cloned().collect();
    for (name, of) in &mut imports {
        of.retain(|other| other != name && modules.contains(other));
    }
    Ok(imports)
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
    imports.entry(owner.unwrap_or(module).into()).or_default().extend(imported(&text));
    Ok(())
}

/// The modules named after `crate::`, outside of comments and tests.
fn imported(text: &str) -> BTreeSet<String> {
    // In this project, tests are at the end of a file or in their own file.
    let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    let lines = code.lines().filter(|line| !line.trim_start().starts_with("//"));
    let names = lines.flat_map(|line| line.split("crate::").skip(1));
    let name =
        |rest: &str| rest.split(|c: char| !c.is_alphanumeric() && c != '_').next().map(Into::into);
    names.filter_map(name).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(imports: &[(&str, &[&str])]) -> Imports {
        let set = |names: &[&str]| names.iter().map(ToString::to_string).collect();
        imports.iter().map(|(name, of)| ((*name).to_owned(), set(of))).collect()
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
    fn comments_and_tests_import_nothing() {
        let text = "use crate::raft::{Group};\n// crate::page\n#[cfg(test)]\nmod tests {\nuse crate::sim;\n}";
        assert_eq!(imported(text), ["raft".to_owned()].into());
    }
}
