//! The secret that the processes of a cluster share. It is the key of their connections (`wire/cipher.rs`).

use std::fmt;
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

use etcetera::{BaseStrategy, choose_base_strategy};
use sha2::{Digest, Sha256};
use shardscope_io::read_at_most;
use tempfile::NamedTempFile;
use thiserror::Error;

use crate::durable::sync_name;
use crate::private;

/// Minimum length of a secret: shorter ones can be guessed.
const BYTES_MIN: usize = 16;
/// Maximum size of its file.
const BYTES_MAX: u64 = 1 << 20;

/// Why a secret cannot be used.
#[derive(Debug, Error)]
pub enum SecretError {
    /// The file cannot be read.
    #[error("cannot read the secret in {0}: {1}")]
    File(PathBuf, io::Error),
    /// The file cannot be created.
    #[error("cannot keep a secret in {0}: {1}. Name another file with --secret")]
    Create(PathBuf, io::Error),
    /// The user has no configuration folder.
    #[error("this account has no home folder for the secret: name a file with --secret")]
    NoHome,
    /// The secret is too short.
    #[error(
        "the secret in {0} has fewer than {BYTES_MIN} characters: create one with `openssl rand -hex 32`"
    )]
    Short(PathBuf),
}

/// A secret and the file that it was read from.
#[derive(Clone)]
pub struct Secret {
    file: PathBuf,
    key: [u8; 32],
}

impl Secret {
    /// Reads a secret from a file, without leading and trailing whitespace. From then on, only the file's owner and group
    /// can use it.
    ///
    /// # Errors
    /// If the file cannot be read or is larger than 1 MiB, or if the secret is too short.
    pub fn read(file: &Path) -> Result<Self, SecretError> {
        let bytes =
            read_at_most(file, BYTES_MAX).map_err(|e| SecretError::File(file.to_owned(), e))?;
        let text = bytes.trim_ascii();
        if text.len() < BYTES_MIN {
            return Err(SecretError::Short(file.to_owned()));
        }
        private::hide_from_strangers(file);
        Ok(Self { file: file.to_owned(), key: Sha256::digest(text).into() })
    }

    /// The default secret, which is in the user's configuration folder.
    ///
    /// # Errors
    /// If there is no such folder. See also [`in_folder`](Self::in_folder).
    pub fn of_user() -> Result<Self, SecretError> {
        let folders = choose_base_strategy().map_err(|_| SecretError::NoHome)?;
        Self::in_folder(&folders.config_dir().join("shardscope"))
    }

    /// Reads the file `secret` in `folder`, which becomes private. A missing file gets a random secret.
    ///
    /// # Errors
    /// If the file cannot be created or read.
    pub fn in_folder(folder: &Path) -> Result<Self, SecretError> {
        let file = folder.join("secret");
        let created = private::create_folder(folder)
            .and_then(|()| if file.try_exists()? { Ok(()) } else { create(folder, &file) });
        created.map_err(|error| SecretError::Create(file.clone(), error))?;
        Self::read(&file)
    }

    /// The file of the secret.
    #[must_use]
    pub fn file(&self) -> &Path {
        &self.file
    }

    pub(crate) fn key(&self) -> &[u8; 32] {
        &self.key
    }
}

/// Several processes may start at once. Only the first one's file gets the name, and it is complete by then.
fn create(folder: &Path, file: &Path) -> io::Result<()> {
    let mut random = [0; 32];
    getrandom::fill(&mut random).map_err(io::Error::other)?;
    let mut new = NamedTempFile::with_prefix_in("unfinished-", folder)?;
    writeln!(new, "{}", random.map(|byte| format!("{byte:02x}")).concat())?;
    new.as_file().sync_all()?;
    match new.persist_noclobber(file) {
        Err(failed) if failed.error.kind() != ErrorKind::AlreadyExists => Err(failed.error),
        _ => sync_name(file),
    }
}

/// Shows the file and not the secret, because this may end up in a log.
impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Secret({:?})", self.file)
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    fn read(text: &str) -> Result<Secret, SecretError> {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let file = folder.path().join("secret");
        std::fs::write(&file, text).expect("a writable folder");
        Secret::read(&file)
    }

    pub(crate) fn secret() -> Secret {
        read("0123456789abcdef").expect("it is long enough")
    }

    #[test]
    fn a_secret_must_be_long_and_may_end_with_a_line_break() {
        assert!(matches!(read("too short"), Err(SecretError::Short(_))));
        assert_eq!(read("0123456789abcdef\r\n").expect("it is long enough").key, secret().key);
    }

    #[test]
    fn processes_that_start_at_once_get_the_same_new_secret() {
        let home = tempfile::tempdir().expect("a temporary folder");
        let key_in = |name| Secret::in_folder(&home.path().join(name)).expect("it is writable").key;
        let keys = std::thread::scope(|scope| {
            [(); 8].map(|()| scope.spawn(|| key_in("one"))).map(|it| it.join().expect("no panic"))
        });
        assert_eq!(keys, [key_in("one"); 8]);
        assert_ne!(key_in("other"), keys[0]);
    }
}
