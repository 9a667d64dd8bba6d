//! Keeps other accounts of the machine out of a cluster's files. On Windows, files keep the access rights of their folder.

use std::fs;
use std::io;
use std::path::Path;

/// Makes every file and folder that this process creates private.
pub(crate) fn restrict_new_files() {
    #[cfg(unix)]
    rustix::process::umask(rustix::fs::Mode::RWXG | rustix::fs::Mode::RWXO);
}

/// Creates a folder if it is missing, and makes our files in it private. The folder itself becomes private too, unless it
/// has other content: it could be `/tmp`.
pub(crate) fn create_folder(folder: &Path) -> io::Result<()> {
    fs::create_dir_all(folder)?;
    let entries = folder.read_dir()?.collect::<Result<Vec<_>, _>>()?;
    let (ours, others): (Vec<_>, Vec<_>) =
        entries.iter().partition(|entry| is_ours(&entry.file_name().to_string_lossy()));
    ours.iter().for_each(|entry| restrict(&entry.path(), 0o077));
    if others.is_empty() {
        restrict(&folder.join("."), 0o077);
    }
    Ok(())
}

/// Leaves a file to its owner and its group. An operator may have chosen that group to share it.
pub(crate) fn hide_from_strangers(file: &Path) {
    if file.is_file() {
        restrict(file, 0o007);
    }
}

fn is_ours(name: &str) -> bool {
    let process = name.strip_suffix(".log").unwrap_or(name);
    let is_node = process.strip_prefix('n').is_some_and(|number| number.parse::<u16>().is_ok());
    let is_data =
        name.strip_prefix("shardscope.").is_some_and(|it| it == "redb" || it == "journal");
    is_node
        || is_data
        || process == "placement"
        || name == "secret"
        || name.starts_with("shard_") && name.contains(".flight")
}

/// Fails silently, because only the owner may change a mode, and some file systems have none.
fn restrict(path: &Path, removed: u32) {
    #[cfg(unix)]
    if let Ok(metadata) = path.symlink_metadata()
        && !metadata.is_symlink()
    {
        use std::os::unix::fs::PermissionsExt;
        let mode = metadata.permissions().mode() & !removed;
        drop(fs::set_permissions(path, fs::Permissions::from_mode(mode)));
    }
    #[cfg(not(unix))]
    let _ = (path, removed);
}
