//! Checks that a command can write its output files, and that none of them overwrites an input.

use std::path::{self, Path};

use same_file::is_same_file;

/// Checks the files that a command is about to write, each with the flag that names it.
///
/// # Errors
/// If one is an input under any name, is another output, or lies in no folder.
pub(crate) fn check_outputs(
    inputs: &[&Path],
    outputs: &[(&str, Option<&Path>)],
) -> Result<(), String> {
    let outputs: Vec<(&str, &Path)> =
        outputs.iter().filter_map(|(flag, path)| Some((*flag, (*path)?))).collect();
    for (at, (flag, path)) in outputs.iter().enumerate() {
        let name = path.display();
        if let Some(input) = inputs.iter().find(|input| is_same(input, path)) {
            let input = input.display();
            return Err(format!(
                "{flag} {name} would overwrite the input {input}: choose another name"
            ));
        }
        if let Some((other, _)) = outputs[..at].iter().find(|(_, other)| is_same(other, path)) {
            return Err(format!("{other} and {flag} would both write {name}: choose two names"));
        }
        if path.is_dir() {
            return Err(format!("{flag} {name} is a folder: name a file"));
        }
        if !folder_of(path).is_some_and(|folder| folder.is_dir()) {
            return Err(format!("cannot write {name}: its folder does not exist"));
        }
    }
    Ok(())
}

fn folder_of(path: &Path) -> Option<path::PathBuf> {
    Some(path::absolute(path).ok()?.parent()?.to_owned())
}

/// Whether two paths name the same file, even through links or if it does not exist yet. Devices and pipes are skipped:
/// they lose no data, and opening one can block.
fn is_same(one: &Path, other: &Path) -> bool {
    if one.exists() || other.exists() {
        return one.is_file() && other.is_file() && is_same_file(one, other).unwrap_or(false);
    }
    let folders = folder_of(one).zip(folder_of(other));
    one.file_name() == other.file_name()
        && folders.is_some_and(|(one, other)| is_same_file(one, other).unwrap_or(false))
}
