//! Reads text files in the encodings that editors and shells use.

use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::Path;

/// The longest recording, in UTF-16.
const TEXT_BYTES_MAX: u64 = 32 << 20;

/// Reads a file of at most `limit` bytes. It may be a device or a pipe that never ends.
///
/// # Errors
/// If the file cannot be read, or is longer.
pub fn read_at_most(path: &Path, limit: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?.take(limit + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > limit {
        let reason = format!("it has more than {limit} bytes, which is the limit");
        return Err(io::Error::new(ErrorKind::FileTooLarge, reason));
    }
    Ok(bytes)
}

/// Reads a text file in UTF-8, or in UTF-16 with a byte-order mark, as Notepad and PowerShell save it.
///
/// # Errors
/// If the file cannot be read, is larger than 32 MiB, or has another encoding.
pub fn read_text(path: &Path) -> io::Result<String> {
    decode(&read_at_most(path, TEXT_BYTES_MAX)?)
        .map_err(|reason| io::Error::new(ErrorKind::InvalidData, reason))
}

fn decode(bytes: &[u8]) -> Result<String, String> {
    let text = match bytes {
        [0xff, 0xfe, text @ ..] => decode_utf16(text, u16::from_le_bytes)?,
        [0xfe, 0xff, text @ ..] => decode_utf16(text, u16::from_be_bytes)?,
        [0xef, 0xbb, 0xbf, text @ ..] | text => decode_utf8(text)?,
    };
    if text.contains('\0') {
        return Err("it is not a text file in UTF-8: save it as UTF-8".into());
    }
    Ok(text)
}

fn decode_utf8(bytes: &[u8]) -> Result<String, String> {
    let text = str::from_utf8(bytes).map_err(|error| {
        let line = 1 + bytes[..error.valid_up_to()].iter().filter(|byte| **byte == b'\n').count();
        format!("line {line} has a character that is not in UTF-8: save the file as UTF-8")
    })?;
    Ok(text.to_owned())
}

fn decode_utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, String> {
    // A program that appends to the file may write an 8-bit line ending, which would leave a single byte over.
    let bytes = bytes.strip_suffix(b"\r\n").unwrap_or(bytes);
    let units = bytes.as_chunks().0.iter().map(|pair| unit(*pair));
    let text: Result<String, _> = char::decode_utf16(units).collect();
    text.map_err(|_| "it is damaged: its UTF-16 text has an invalid character".into())
}

#[cfg(test)]
mod tests {
    use super::decode;

    #[test]
    fn text_is_read_as_notepad_and_powershell_save_it() {
        let text = "phase 1\r\n# Größe 𝄞\r\n";
        let utf16 = |mark: &[u8], bytes: fn(u16) -> [u8; 2]| {
            [mark, &text.encode_utf16().flat_map(bytes).collect::<Vec<u8>>()].concat()
        };
        let little_endian = utf16(&[0xff, 0xfe], u16::to_le_bytes);
        let appended = |end: &[u8]| [&little_endian, end].concat();
        for bytes in [
            text.as_bytes().to_vec(),
            [b"\xef\xbb\xbf", text.as_bytes()].concat(),
            appended(b""),
            appended(b"\n"),
            appended(b"\r\n"),
            utf16(&[0xfe, 0xff], u16::to_be_bytes),
        ] {
            assert_eq!(decode(&bytes).as_deref(), Ok(text), "{bytes:?}");
        }
        assert_eq!(decode(b""), Ok(String::new()));
    }

    #[test]
    fn another_encoding_is_refused_with_its_line() {
        let error = decode(b"phase 1\n# Gr\xf6\xdfe\n").expect_err("Windows-1252");
        assert!(error.starts_with("line 2 has a character that is not in UTF-8"), "{error}");
        let error = decode(b"p\0h\0a\0s\0e\0").expect_err("UTF-16 without a byte-order mark");
        assert!(error.contains("save it as UTF-8"), "{error}");
    }
}
