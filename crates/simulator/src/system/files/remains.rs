//! What a crash leaves in the folders of a node.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::PathBuf;

use super::contents::Contents;
use super::directories::{Target, current_tree};
use super::flushed::Flushed;
use super::hints::Damage;
use super::identity::list;

/// Everything in some folders, each folder before its contents.
pub(super) struct Remains(Vec<(PathBuf, Item)>);

enum Item {
    Folder,
    File(Contents),
    Link(PathBuf),
}

impl Remains {
    /// With `flushed`, the crash is a power loss, and `damaged` gets each path that loses something.
    pub(super) fn read(
        folders: &[PathBuf],
        mut flushed: Option<&mut Flushed>,
        mut damaged: impl FnMut(&PathBuf, Damage),
    ) -> Self {
        let current = current_tree(folders);
        let mut files = BTreeMap::new();
        for (path, target) in &current {
            let Target::File(id) = target else { continue };
            // It has another name too.
            if files.contains_key(id) {
                continue;
            }
            let Ok(now) = Contents::read(path) else { continue };
            let Some(flushed) = &mut flushed else {
                files.insert(*id, now);
                continue;
            };
            let left = flushed.after_power_loss(*id, &now);
            if !left.equals(&now) {
                damaged(
                    path,
                    if flushed.tears_writes() { Damage::Torn } else { Damage::Discarded },
                );
            }
            files.insert(*id, left);
        }
        let directories = flushed.and_then(|flushed| match flushed.keeps_names() {
            true => None,
            false => flushed.directories.as_ref(),
        });
        let item = |target: &Target| match target {
            Target::Directory(_) => Some(Item::Folder),
            Target::Link(target) => Some(Item::Link(target.clone())),
            Target::File(id) => {
                files.get(id).or_else(|| directories?.copy_of(*id)).cloned().map(Item::File)
            }
        };
        let mut tree = directories.map_or_else(|| current.clone(), |all| all.tree(folders));
        // A large file that a direct system call has deleted cannot come back.
        for (path, _) in tree.clone().iter().filter(|(_, target)| item(target).is_none()) {
            match current.get(path) {
                Some(now) => tree.insert(path.clone(), now.clone()),
                None => tree.remove(path),
            };
        }
        let paths = tree.keys().chain(current.keys());
        paths
            .filter(|path| tree.get(*path) != current.get(*path))
            .for_each(|path| damaged(path, Damage::NameUndone));
        Self(tree.into_iter().filter_map(|(path, target)| Some((path, item(&target)?))).collect())
    }

    /// Replaces everything in these folders. All files are new ones, so old handles and locks do not apply to them.
    pub(super) fn write(self, folders: &[PathBuf]) -> io::Result<()> {
        for (path, kind) in list(folders).iter().rev() {
            if kind.is_dir() { fs::remove_dir(path)? } else { fs::remove_file(path)? }
        }
        // A destructor may have deleted a whole folder.
        folders.iter().try_for_each(fs::create_dir_all)?;
        self.0.into_iter().try_for_each(|(path, item)| match item {
            Item::Folder => fs::create_dir(path),
            Item::File(contents) => contents.write(&path),
            #[cfg(unix)]
            Item::Link(target) => std::os::unix::fs::symlink(target, path),
            #[cfg(not(unix))]
            Item::Link(_) => Ok(()),
        })
    }
}
