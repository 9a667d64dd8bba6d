//! Shifts every random stream, as a change in behaviour would. This finds the tests that pass only with one seed.

use std::env;
use std::sync::LazyLock;

use super::Rng;

const VARIABLE: &str = "SHARDSCOPE_EXTRA_DRAWS";

static COUNT: LazyLock<u16> = LazyLock::new(|| {
    let Ok(text) = env::var(VARIABLE) else { return 0 };
    text.parse().unwrap_or_else(|_| panic!("{VARIABLE} must be from 0 to 65535, not {text:?}"))
});

/// Discards as many numbers from the start of a stream as the environment variable says.
pub(super) fn discard(mut stream: Rng) -> Rng {
    for _ in 0..*COUNT {
        stream.next_u64();
    }
    stream
}
