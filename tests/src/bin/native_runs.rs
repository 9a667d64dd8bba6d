//! `native-runs COUNT` prints swarm runs and replays as JSON. `tests/page/digests.spec.js` repeats them in browsers, so
//! both sides come from the same sources and no file has to be renewed.

#[cfg(not(target_arch = "wasm32"))]
fn main() {
    let count = std::env::args().nth(1).and_then(|count| count.parse().ok());
    let runs = shardscope_tests::native_runs::to_json(count.expect("the number of swarm runs"));
    shardscope_io::println!("{runs}");
}

/// The tests of this package are also built for browsers, where this program does nothing.
#[cfg(target_arch = "wasm32")]
fn main() {}
