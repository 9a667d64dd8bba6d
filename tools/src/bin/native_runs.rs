//! `native-runs COUNT` prints swarm runs and replays as JSON. `tests/page/digests.spec.js` repeats them in browsers, so
//! both sides come from the same sources and no file has to be renewed.

#![forbid(unsafe_code)]

fn main() {
    let count = std::env::args().nth(1).and_then(|count| count.parse().ok());
    let runs = shardscope_tools::native_runs::to_json(count.expect("the number of swarm runs"));
    shardscope_io::println!("{runs}");
}
