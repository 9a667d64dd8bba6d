//! The secret that the processes of a cluster share, and the handshake with which both ends of a connection prove that
//! they know it.
//!
//! Each side sends a random challenge, and answers with a keyed hash (HMAC-SHA-256) of both challenges. The secret
//! itself is never sent, and a recorded proof is useless on another connection. The handshake only authenticates: later
//! frames are neither encrypted nor protected against tampering.

use std::fmt;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use hmac::{Hmac, Mac};
use sha2::Sha256;
use shardscope_io::read_at_most;
use thiserror::Error;

/// Minimum length of a secret: shorter ones can be guessed.
const BYTES_MIN: usize = 16;
/// Maximum size of its file.
const BYTES_MAX: u64 = 1 << 20;

/// Random bytes that each side chooses for each connection.
pub(crate) type Challenge = [u8; 32];

/// The role of a process in a handshake. It is part of the proof, so one side cannot send back the proof of the other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Side {
    /// The process that connects.
    Initiator = 1,
    /// The process that accepts the connection.
    Responder = 2,
}

/// Why a secret cannot be used.
#[derive(Debug, Error)]
pub enum SecretError {
    /// The file cannot be read.
    #[error("cannot read the secret in {0}: {1}")]
    File(PathBuf, std::io::Error),
    /// The secret is too short.
    #[error(
        "the secret in {0} has fewer than {BYTES_MIN} characters: create one with `openssl rand -hex 32`"
    )]
    Short(PathBuf),
}

/// A secret and the file that it was read from. The default is an empty secret, which protects nothing.
#[derive(Clone, Default)]
pub struct Secret(Option<Rc<(PathBuf, Vec<u8>)>>);

impl Secret {
    /// Reads a secret from a file, without leading and trailing whitespace.
    ///
    /// # Errors
    /// If the file cannot be read or is larger than 1 MiB, or if the secret is too short.
    pub fn read(file: &Path) -> Result<Self, SecretError> {
        let bytes =
            read_at_most(file, BYTES_MAX).map_err(|e| SecretError::File(file.to_owned(), e))?;
        let bytes = bytes.trim_ascii().to_vec();
        if bytes.len() < BYTES_MIN {
            return Err(SecretError::Short(file.to_owned()));
        }
        Ok(Self(Some(Rc::new((file.to_owned(), bytes)))))
    }

    /// The file of the secret; `None` without a secret.
    #[must_use]
    pub fn file(&self) -> Option<&Path> {
        self.0.as_deref().map(|(file, _)| &**file)
    }

    /// The proof of `side`, which sent the challenge `own` and received `others`.
    pub(crate) fn proof(&self, side: Side, own: &Challenge, others: &Challenge) -> [u8; 32] {
        self.hash(side, own, others).finalize().into_bytes().into()
    }

    /// Whether `proof` is the proof of `side`. Takes constant time, so that a proof cannot be guessed byte by byte.
    pub(crate) fn is_proof(
        &self,
        proof: &[u8; 32],
        side: Side,
        own: &Challenge,
        others: &Challenge,
    ) -> bool {
        self.hash(side, own, others).verify_slice(proof).is_ok()
    }

    fn hash(&self, side: Side, own: &Challenge, others: &Challenge) -> Hmac<Sha256> {
        let key = self.0.as_deref().map_or(&[][..], |(_, bytes)| bytes);
        let hash = Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes keys of any length");
        hash.chain_update([side as u8]).chain_update(own).chain_update(others)
    }
}

impl Side {
    /// The opposite role.
    pub(crate) fn other(self) -> Self {
        match self {
            Self::Initiator => Self::Responder,
            Self::Responder => Self::Initiator,
        }
    }
}

/// Shows the file and not the secret, because this may end up in a log.
impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Secret({:?})", self.file())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn secret(text: &str) -> Result<Secret, SecretError> {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let file = folder.path().join("secret");
        std::fs::write(&file, text).expect("a writable folder");
        Secret::read(&file)
    }

    #[test]
    fn a_proof_holds_for_one_secret_one_side_and_one_connection() {
        let known = secret("0123456789abcdef\n").expect("it is long enough");
        let same = secret("0123456789abcdef").expect("it is long enough");
        let (own, others) = ([1; 32], [2; 32]);
        let proof = known.proof(Side::Initiator, &own, &others);
        assert!(same.is_proof(&proof, Side::Initiator, &own, &others));
        assert!(!same.is_proof(&proof, Side::Responder, &own, &others), "sent back");
        assert!(!same.is_proof(&proof, Side::Initiator, &own, &[3; 32]), "replayed");
        assert!(!Secret::default().is_proof(&proof, Side::Initiator, &own, &others));
    }

    #[test]
    fn a_short_secret_is_rejected() {
        assert!(matches!(secret("too short"), Err(SecretError::Short(_))));
    }
}
