//! An ordered map whose copies share their memory.
//!
//! A snapshot is a copy of a shard's state. Copying a map of a million keys takes so long that heartbeats would be
//! late. This map keeps its pairs in chunks: a copy shares them all, and a write copies one. Each chunk knows the
//! digest of its pairs, so a split does not have to read them all.

use std::fmt;
use std::hash::Hash;
use std::marker::PhantomData;
use std::ops::Range;
use std::sync::Arc;

use derive_where::derive_where;
use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde::ser::{Serialize, SerializeMap, Serializer};

use crate::trace::digest_of;

/// Maximum number of pairs in a chunk. A chunk of a shard's data has 12 KB.
const CHUNK_PAIRS_MAX: usize = 512;

/// An ordered map.
#[derive(Clone)]
#[derive_where(Default)]
pub struct ChunkedMap<K, V> {
    /// In order. No chunk is empty.
    chunks: Vec<Arc<Chunk<K, V>>>,
    len: usize,
    digest: u64,
}

#[derive(Clone)]
struct Chunk<K, V> {
    pairs: Vec<(K, V)>,
    /// The sum of the digests of all pairs.
    digest: u64,
}

impl<K: Copy + Hash, V: Copy + Hash> Chunk<K, V> {
    fn new(pairs: Vec<(K, V)>) -> Self {
        let digest = pairs.iter().fold(0, |sum: u64, pair| sum.wrapping_add(digest_of(pair)));
        Self { pairs, digest }
    }

    /// Removes the pairs from position `at` on, and returns them.
    fn split_off(&mut self, at: usize) -> Self {
        let right = Self::new(self.pairs.split_off(at));
        self.digest = self.digest.wrapping_sub(right.digest);
        right
    }
}

impl<K: Ord + Copy + Hash, V: Copy + Hash> ChunkedMap<K, V> {
    /// The number of pairs.
    #[must_use]
    pub fn len(&self) -> usize {
        self.len
    }

    /// Whether it has no pairs.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// The sum of the digests of all pairs.
    #[must_use]
    pub fn digest(&self) -> u64 {
        self.digest
    }

    /// The value of `key`.
    #[must_use]
    pub fn get(&self, key: &K) -> Option<&V> {
        let pairs = &self.chunks.get(self.chunk_of(key))?.pairs;
        let at = pairs.binary_search_by_key(key, |(key, _)| *key).ok()?;
        Some(&pairs[at].1)
    }

    /// Sets the value of `key`, and returns the old one.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        // Maps are mostly filled in order.
        if self.last().is_none_or(|(last, _)| last < key) {
            if self.chunks.last().is_none_or(|chunk| chunk.pairs.len() == CHUNK_PAIRS_MAX) {
                self.chunks.push(Arc::new(Chunk::new(Vec::new())));
            }
            let place = self.chunks.len() - 1;
            return self.insert_at(place, self.chunks[place].pairs.len(), (key, value));
        }
        let place = self.chunk_of(&key);
        let pairs = &self.chunks[place].pairs;
        let at = match pairs.binary_search_by_key(&key, |(key, _)| *key) {
            Ok(at) => {
                let old = pairs[at];
                let chunk = Arc::make_mut(&mut self.chunks[place]);
                chunk.pairs[at].1 = value;
                let change = digest_of(&(key, value)).wrapping_sub(digest_of(&old));
                chunk.digest = chunk.digest.wrapping_add(change);
                self.digest = self.digest.wrapping_add(change);
                return Some(old.1);
            }
            Err(at) => at,
        };
        if pairs.len() < CHUNK_PAIRS_MAX {
            return self.insert_at(place, at, (key, value));
        }
        let split = CHUNK_PAIRS_MAX / 2;
        let right = Arc::make_mut(&mut self.chunks[place]).split_off(split);
        self.chunks.insert(place + 1, Arc::new(right));
        if at <= split {
            self.insert_at(place, at, (key, value))
        } else {
            self.insert_at(place + 1, at - split, (key, value))
        }
    }

    /// Inserts a new key. Always returns `None`, since the key had no value.
    fn insert_at(&mut self, place: usize, at: usize, pair: (K, V)) -> Option<V> {
        let chunk = Arc::make_mut(&mut self.chunks[place]);
        if chunk.pairs.len() == chunk.pairs.capacity() {
            // Left to itself, the vector would double its capacity, even beyond the maximum.
            let more = chunk.pairs.len().clamp(4, CHUNK_PAIRS_MAX / 8);
            chunk.pairs.reserve_exact(more.min(CHUNK_PAIRS_MAX - chunk.pairs.len()));
        }
        chunk.pairs.insert(at, pair);
        let digest = digest_of(&pair);
        chunk.digest = chunk.digest.wrapping_add(digest);
        self.digest = self.digest.wrapping_add(digest);
        self.len += 1;
        None
    }

    /// Removes `key`, and returns its value.
    pub fn remove(&mut self, key: &K) -> Option<V> {
        let place = self.chunk_of(key);
        let chunk = self.chunks.get_mut(place)?;
        let at = chunk.pairs.binary_search_by_key(key, |(key, _)| *key).ok()?;
        let chunk = Arc::make_mut(chunk);
        let old = chunk.pairs.remove(at);
        let digest = digest_of(&old);
        chunk.digest = chunk.digest.wrapping_sub(digest);
        self.digest = self.digest.wrapping_sub(digest);
        if chunk.pairs.is_empty() {
            self.chunks.remove(place);
        }
        self.len -= 1;
        Some(old.1)
    }

    /// Removes the first pair, and returns it.
    pub(crate) fn pop_first(&mut self) -> Option<(K, V)> {
        let first = self.first()?;
        self.remove(&first.0);
        Some(first)
    }

    /// The first pair.
    #[must_use]
    pub fn first(&self) -> Option<(K, V)> {
        self.chunks.first()?.pairs.first().copied()
    }

    /// The last pair.
    #[must_use]
    pub fn last(&self) -> Option<(K, V)> {
        self.chunks.last()?.pairs.last().copied()
    }

    /// The first key of the upper half.
    pub(crate) fn middle(&self) -> Option<K> {
        self.iter().nth(self.len / 2).map(|(key, _)| key)
    }

    /// All pairs, in order.
    pub fn iter(&self) -> impl Iterator<Item = (K, V)> {
        self.chunks.iter().flat_map(|chunk| chunk.pairs.iter().copied())
    }

    /// The pairs whose keys are in `range`, in order.
    pub fn range(&self, range: Range<K>) -> impl Iterator<Item = (K, V)> {
        let chunks = self.chunks[self.chunk_of(&range.start).min(self.chunks.len())..].iter();
        let pairs = chunks.flat_map(|chunk| chunk.pairs.iter().copied());
        pairs
            .skip_while(move |(key, _)| *key < range.start)
            .take_while(move |(key, _)| *key < range.end)
    }

    /// Removes the pairs from `key` on, and returns them.
    pub fn split_off(&mut self, key: &K) -> Self {
        let place = self.chunk_of(key);
        let Some(chunk) = self.chunks.get_mut(place) else { return Self::default() };
        let at = chunk.pairs.partition_point(|(other, _)| other < key);
        let half = Arc::make_mut(chunk).split_off(at);
        let rest = self.chunks.split_off(place + 1);
        if at == 0 {
            self.chunks.pop();
        }
        let half = Some(half).filter(|half| !half.pairs.is_empty()).map(Arc::new);
        let chunks: Vec<_> = half.into_iter().chain(rest).collect();
        let len = chunks.iter().map(|chunk| chunk.pairs.len()).sum();
        let digest = chunks.iter().fold(0, |sum: u64, chunk| sum.wrapping_add(chunk.digest));
        self.len -= len;
        self.digest = self.digest.wrapping_sub(digest);
        Self { chunks, len, digest }
    }

    /// Adds the pairs of `right`, whose keys must all be greater. Both maps share the chunks.
    pub(crate) fn append(&mut self, right: &Self) {
        self.chunks.extend(right.chunks.iter().cloned());
        self.len += right.len;
        self.digest = self.digest.wrapping_add(right.digest);
    }

    /// The index of the chunk that would hold `key`: the last one that does not begin after it.
    fn chunk_of(&self, key: &K) -> usize {
        self.chunks.partition_point(|chunk| chunk.pairs[0].0 <= *key).saturating_sub(1)
    }
}

impl<K: Ord + Copy + Hash, V: Copy + Hash> Extend<(K, V)> for ChunkedMap<K, V> {
    fn extend<T: IntoIterator<Item = (K, V)>>(&mut self, pairs: T) {
        pairs.into_iter().for_each(|(key, value)| _ = self.insert(key, value));
    }
}

/// Maps with the same pairs are equal, however these are divided into chunks.
impl<K: Ord + Copy + Hash, V: Copy + Hash + PartialEq> PartialEq for ChunkedMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.len == other.len && self.iter().eq(other.iter())
    }
}

impl<K: Ord + Copy + Hash, V: Copy + Hash + Eq> Eq for ChunkedMap<K, V> {}

impl<K: Ord + Copy + Hash + fmt::Debug, V: Copy + Hash + fmt::Debug> fmt::Debug
    for ChunkedMap<K, V>
{
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

impl<K: Ord + Copy + Hash + Serialize, V: Copy + Hash + Serialize> Serialize for ChunkedMap<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(Some(self.len))?;
        for (key, value) in self.iter() {
            map.serialize_entry(&key, &value)?;
        }
        map.end()
    }
}

impl<'de, K, V> Deserialize<'de> for ChunkedMap<K, V>
where
    K: Ord + Copy + Hash + Deserialize<'de>,
    V: Copy + Hash + Deserialize<'de>,
{
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(MapVisitor(PhantomData))
    }
}

struct MapVisitor<K, V>(PhantomData<(K, V)>);

impl<'de, K, V> Visitor<'de> for MapVisitor<K, V>
where
    K: Ord + Copy + Hash + Deserialize<'de>,
    V: Copy + Hash + Deserialize<'de>,
{
    type Value = ChunkedMap<K, V>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a map")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut pairs: A) -> Result<Self::Value, A::Error> {
        let mut map = ChunkedMap::default();
        while let Some((key, value)) = pairs.next_entry()? {
            map.insert(key, value);
        }
        Ok(map)
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::collections::BTreeMap;
    use std::hash::Hasher;

    use super::*;

    /// Given random changes: the map always has the same pairs as a `BTreeMap`, and knows their digest.
    #[test]
    fn it_behaves_like_a_tree() {
        let (mut map, mut tree) = (ChunkedMap::default(), BTreeMap::new());
        let mut drawn = 1_u64;
        for step in 0..60_000_u64 {
            drawn = drawn.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            // Grows in the first half, and shrinks in the second.
            let key = (drawn >> 33) % 5_000;
            if (drawn >> 20) % 4 < step / 20_000 {
                assert_eq!(map.remove(&key), tree.remove(&key));
            } else {
                assert_eq!(map.insert(key, step), tree.insert(key, step));
            }
            assert_eq!(map.get(&key), tree.get(&key));
            if step % 5_000 == 0 {
                let end = key + 700;
                assert!(map.range(key..end).eq(tree.range(key..end).map(|(k, v)| (*k, *v))));
                assert_eq!(
                    (map.first(), map.last()),
                    (
                        tree.first_key_value().map(|(k, v)| (*k, *v)),
                        tree.last_key_value().map(|(k, v)| (*k, *v)),
                    )
                );
                let (right, right_of_tree) = (map.split_off(&key), tree.split_off(&key));
                assert!(right.iter().eq(right_of_tree.iter().map(|(k, v)| (*k, *v))));
                map.extend(right.iter());
                tree.extend(right_of_tree);
            }
            assert_eq!(map.len(), tree.len());
            if step % 1_000 == 0 {
                let summed = |sum: u64, pair| sum.wrapping_add(digest_of(&pair));
                assert_eq!(map.digest(), map.iter().fold(0, summed));
            }
        }
        assert!(map.iter().eq(tree.into_iter()));
    }

    /// Given a large map and a copy: a write copies one chunk, and the copy keeps its value.
    #[test]
    fn a_write_after_a_copy_copies_one_chunk() {
        let mut map = ChunkedMap::default();
        map.extend((0..100_000).map(|key| (key, key)));
        let snapshot = map.clone();
        map.insert(50_000, 7);
        let pairs = map.chunks.iter().zip(&snapshot.chunks);
        let copied = pairs.filter(|(now, then)| !Arc::ptr_eq(now, then)).count();
        assert_eq!((copied, snapshot.get(&50_000)), (1, Some(&50_000)));
        assert_eq!(snapshot.chunks.len(), 100_000_usize.div_ceil(CHUNK_PAIRS_MAX));
    }
    thread_local! {
        static HASHED: Cell<usize> = const { Cell::new(0) };
    }

    /// A key that counts how often it is hashed.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
    struct Counted(u64);

    impl Hash for Counted {
        fn hash<H: Hasher>(&self, state: &mut H) {
            HASHED.set(HASHED.get() + 1);
            self.0.hash(state);
        }
    }

    /// Given a large map: a split reads one chunk, and each half knows its digest.
    #[test]
    fn a_split_reads_one_chunk() {
        let mut map = ChunkedMap::default();
        map.extend((0..100_000).map(|key| (Counted(key), key)));
        let before = (map.digest(), HASHED.get());
        let right = map.split_off(&Counted(40_000));
        assert!(HASHED.get() - before.1 <= CHUNK_PAIRS_MAX);
        assert_eq!((map.len(), right.len()), (40_000, 60_000));
        assert_eq!(map.digest().wrapping_add(right.digest()), before.0);
        let summed = |sum: u64, pair| sum.wrapping_add(digest_of(&pair));
        assert_eq!(right.digest(), right.iter().fold(0, summed));
    }
}
