//! Reads a text file that a person has saved.

use std::path::Path;

use shardscope_io::read_at_most;

/// Reads a file in UTF-8, or in the encoding that its byte order mark names.
pub(crate) fn read_text(path: &Path) -> Result<String, String> {
    /// The longest recording, in UTF-16.
    const BYTES_MAX: u64 = 32 << 20;
    let bytes = read_at_most(path, BYTES_MAX).map_err(|e| e.to_string())?;
    match encoding_rs::UTF_8.decode(&bytes) {
        (text, _, false) if !text.contains('\0') => Ok(text.into_owned()),
        (_, encoding, _) => Err(format!("it is not text in {}: save it as UTF-8", encoding.name())),
    }
}
