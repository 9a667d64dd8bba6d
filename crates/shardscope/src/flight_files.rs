//! Finds the recordings that the arguments of `shardscope incident` name, and reads those of one group.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{ErrorKind, Read as _};
use std::path::{Path, PathBuf};

use openraft_recorder::Recording;
use shardscope_incident::group_of;

/// How deep folders are searched. Each node often has one of its own.
const DEPTH_MAX: usize = 3;

/// Returns the files among the arguments, and the recordings in the folders among them.
pub(crate) fn find(arguments: &[PathBuf]) -> Result<Vec<PathBuf>, String> {
    let mut all = Vec::new();
    for path in arguments {
        let before = all.len();
        if path.is_dir() {
            search(path, DEPTH_MAX, &mut all)?;
        } else {
            all.push(path.clone());
        }
        if all.len() == before {
            return Err(format!("the folder {} has no recordings", path.display()));
        }
    }
    Ok(all)
}

fn search(folder: &Path, depth: usize, all: &mut Vec<PathBuf>) -> Result<(), String> {
    let paths: std::io::Result<BTreeSet<PathBuf>> =
        std::fs::read_dir(folder).and_then(|all| all.map(|entry| Ok(entry?.path())).collect());
    for path in paths.map_err(|error| format!("{}: {error}", folder.display()))? {
        // Archives from macOS have a hidden metadata file beside each real one.
        if path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b".")) {
            continue;
        }
        if path.is_dir() && depth > 1 {
            search(&path, depth - 1, all)?;
        } else if path.is_file() && is_recording(&path) {
            all.push(path);
        }
    }
    Ok(())
}

/// A `.flight` file counts even if it is damaged, so that the damage is reported.
fn is_recording(path: &Path) -> bool {
    let mut start = [0; 7];
    path.extension().is_some_and(|extension| extension == "flight")
        || File::open(path).and_then(|mut file| file.read_exact(&mut start)).is_ok()
            && start == *b"RAFTREC"
}

/// Reads a file. Warns and returns `None` if it is a recording that cannot be decoded: a node with a full disk leaves an
/// empty file, and the other files still explain the outage.
fn read(path: &Path) -> Result<Option<Recording>, String> {
    match Recording::read(path) {
        Ok(recording) => Ok(Some(recording)),
        Err(error) if error.kind() == ErrorKind::InvalidData && is_recording(path) => {
            eprintln!("warning: skipped {}: {error}", path.display());
            Ok(None)
        }
        Err(error) => Err(format!("{}: {error}", path.display())),
    }
}

/// Reads the recordings of the group `wanted`. A recording that names no group is chosen by its file name.
pub(crate) fn read_group(
    paths: &[PathBuf],
    wanted: Option<&str>,
) -> Result<Vec<Recording>, String> {
    let (mut chosen, mut groups): (Vec<(&Path, Recording)>, _) = (Vec::new(), BTreeSet::new());
    for path in paths {
        let Some(recording) = read(path)? else { continue };
        let group = group_of(&recording);
        groups.extend(group.map(|name| name.escape_debug().to_string()));
        let is_it = |wanted: &str| {
            group.map_or(path.file_stem() == Some(wanted.as_ref()), |name| name == wanted)
        };
        if wanted.map_or(groups.len() < 2, is_it) {
            chosen.push((path, recording));
        }
    }
    let names = groups.iter().map(String::as_str).collect::<Vec<_>>().join(", ");
    match wanted {
        None if groups.len() > 1 => {
            return Err(format!(
                "the recordings are of several groups ({names}): choose one with --group"
            ));
        }
        Some(wanted) if chosen.is_empty() => {
            let known = if names.is_empty() {
                "none names its group".into()
            } else {
                format!("their groups are {names}")
            };
            return Err(format!("no recording is of the group {wanted}: {known}"));
        }
        _ => {}
    }
    for (at, (path, recording)) in chosen.iter().enumerate() {
        let node = recording.names.first();
        if let Some(((other, _), node)) =
            chosen[..at].iter().find(|other| other.1.names.first() == node).zip(node)
        {
            let (other, path, node) = (other.display(), path.display(), node.escape_debug());
            return Err(format!(
                "{other} and {path} are both of node {node}: name one file for each node of one group"
            ));
        }
    }
    Ok(chosen.into_iter().map(|(_, recording)| recording).collect())
}
