//! Parses keys, values, shards and nodes.

use shardscope_core::id::{NodeId, ShardId};

/// Parses a key or a value. `u64::MAX` is excluded, because no range of keys can contain it.
pub(super) fn integer(text: &str) -> Result<u64, String> {
    let number = text.parse().ok().filter(|number| *number < u64::MAX);
    number.ok_or_else(|| format!("keys and values are integers from 0 to {}", u64::MAX - 1))
}

/// Parses `b` or `shard_b`. After `shard_z` comes `shard_27`.
pub(super) fn shard(text: &str) -> Result<ShardId, String> {
    let name = text.strip_prefix("shard_").unwrap_or(text);
    let id = match name.as_bytes() {
        [letter @ b'a'..=b'z'] => u64::from(letter - b'a') + 1,
        _ => {
            name.parse().map_err(|_| "expected the name of a shard, such as shard_a".to_owned())?
        }
    };
    Ok(ShardId(id))
}

/// Parses `3` or `n3`.
pub(super) fn node_number(text: &str) -> Result<u16, String> {
    let number = text.strip_prefix('n').unwrap_or(text).parse().ok().filter(|number| *number > 0);
    number.ok_or_else(|| "expected a node, such as 3 or n3".into())
}

pub(super) fn node(text: &str) -> Result<NodeId, String> {
    node_number(text).map(NodeId)
}
