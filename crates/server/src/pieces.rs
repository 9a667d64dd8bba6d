//! Encodes and decodes a value in postcard's format piece by piece, so that an encoded snapshot of up to 64 MiB is
//! never in memory all at once.

use std::mem::replace;

use bytes::{Buf, Bytes};
use postcard::{Deserializer, Error, Result, de_flavors, ser_flavors};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Encodes `value`. Passes each piece of `length` bytes to `take`, and returns the rest, which is shorter.
///
/// # Errors
/// If `take` returns false, or the value cannot be encoded.
pub(crate) fn encode<T: Serialize + ?Sized>(
    value: &T,
    length: usize,
    take: impl FnMut(Vec<u8>) -> bool,
) -> Result<Vec<u8>> {
    postcard::serialize_with_flavor(value, Pieces { piece: Vec::new(), length, take })
}

struct Pieces<F> {
    piece: Vec<u8>,
    length: usize,
    take: F,
}

impl<F: FnMut(Vec<u8>) -> bool> Pieces<F> {
    fn take_full_piece(&mut self) -> Result<()> {
        if self.piece.len() < self.length {
            return Ok(());
        }
        let full = replace(&mut self.piece, Vec::with_capacity(self.length));
        if (self.take)(full) { Ok(()) } else { Err(Error::SerializeBufferFull) }
    }
}

impl<F: FnMut(Vec<u8>) -> bool> ser_flavors::Flavor for Pieces<F> {
    type Output = Vec<u8>;

    fn try_push(&mut self, byte: u8) -> Result<()> {
        self.piece.push(byte);
        self.take_full_piece()
    }

    fn try_extend(&mut self, mut bytes: &[u8]) -> Result<()> {
        while !bytes.is_empty() {
            let (now, later) = bytes.split_at(bytes.len().min(self.length - self.piece.len()));
            self.piece.extend_from_slice(now);
            self.take_full_piece()?;
            bytes = later;
        }
        Ok(())
    }

    fn finalize(self) -> Result<Vec<u8>> {
        Ok(self.piece)
    }
}

/// Decodes a value from its pieces, and also returns the number of bytes after it.
///
/// # Errors
/// If the bytes are not a valid `T`.
pub(crate) fn decode<T: DeserializeOwned>(
    pieces: impl Iterator<Item = Bytes>,
) -> Result<(T, usize)> {
    let source = Source { pieces, piece: Bytes::new(), text: Vec::new() };
    let mut decoder = Deserializer::from_flavor(source);
    let value = T::deserialize(&mut decoder)?;
    let Source { pieces, piece, .. } = decoder.finalize()?;
    Ok((value, piece.len() + pieces.map(|piece| piece.len()).sum::<usize>()))
}

struct Source<I> {
    pieces: I,
    /// The rest of the current piece.
    piece: Bytes,
    /// The last text or byte string, which can be in several pieces.
    text: Vec<u8>,
}

impl<I: Iterator<Item = Bytes>> Source<I> {
    /// Ensures that the current piece has at least one byte.
    fn fill(&mut self) -> Result<()> {
        while self.piece.is_empty() {
            self.piece = self.pieces.next().ok_or(Error::DeserializeUnexpectedEnd)?;
        }
        Ok(())
    }
}

impl<'de, I: Iterator<Item = Bytes> + 'de> de_flavors::Flavor<'de> for Source<I> {
    type Remainder = Self;
    type Source = I;

    fn pop(&mut self) -> Result<u8> {
        self.fill()?;
        Ok(self.piece.get_u8())
    }

    /// For values that borrow from their bytes. Decoded values are owned.
    fn try_take_n(&mut self, _: usize) -> Result<&'de [u8]> {
        Err(Error::WontImplement)
    }

    fn try_take_n_temp<'a>(&'a mut self, length: usize) -> Result<&'a [u8]>
    where
        'de: 'a,
    {
        self.text.clear();
        while self.text.len() < length {
            self.fill()?;
            let now = self.piece.len().min(length - self.text.len());
            self.text.extend_from_slice(&self.piece.split_to(now));
        }
        Ok(&self.text)
    }

    fn finalize(self) -> Result<Self> {
        Ok(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    type Value = (Vec<(u64, String)>, Option<Bytes>, f64);

    fn value() -> Value {
        let pairs = (0..50).map(|n| (u64::MAX >> n, "long text ".repeat(n)));
        (pairs.collect(), Some(vec![7; 300].into()), 0.5)
    }

    /// For any piece length, the pieces add up to postcard's encoding and decode to the same value.
    #[test]
    fn pieces_of_any_length_make_the_value() {
        let whole = postcard::to_stdvec(&value()).expect("it can be encoded");
        for length in [1, 2, 7, 100, whole.len(), whole.len() + 1] {
            let mut pieces = Vec::new();
            let mut take = |piece: Vec<u8>| {
                assert_eq!(piece.len(), length);
                pieces.push(Bytes::from(piece));
                true
            };
            let rest = encode(&value(), length, &mut take).expect("all is taken");
            assert!(rest.len() < length);
            pieces.push(rest.into());
            assert_eq!(pieces.concat(), whole);
            let decoded = decode::<Value>(pieces.clone().into_iter());
            assert_eq!(decoded, Ok((value(), 0)));
            pieces.extend([Bytes::from_static(b"12"), Bytes::from_static(b"3")]);
            assert_eq!(decode::<Value>(pieces.into_iter()), Ok((value(), 3)));
        }
    }

    #[test]
    fn an_incomplete_value_is_an_error() {
        let whole = Bytes::from(postcard::to_stdvec(&value()).expect("it can be encoded"));
        for end in 0..whole.len() {
            let pieces = [whole.slice(..end / 2), whole.slice(end / 2..end)];
            assert!(decode::<Value>(pieces.into_iter()).is_err(), "the first {end} bytes");
        }
    }

    #[test]
    fn encoding_ends_when_nobody_takes_the_pieces() {
        let mut count = 0;
        let take = |_| {
            count += 1;
            count < 3
        };
        assert!(encode(&value(), 10, take).is_err());
        assert_eq!(count, 3);
    }
}
