// Needs this in Cargo.toml, with a clone of ShardScope beside your project:
// [dev-dependencies]
// shardscope-sim = { path = "../shardscope/sim" }
use shardscope_sim::{Recording, Run};

/// ```text
/// next_phase
/// at 1.5 s next_phase
/// at 1.7 s crash n1
/// ```
#[test]
fn the_run_of_seed_7() {
    let recording = r#"{"build":"shardscope","options":{"seed":7,"nodes":5,"voters":3,"clients":6,"first_key":1,"last_key":200,"initial_shards":1,"link_latency_ns":[1500000,3500000],"link_jitter_ns":400000,"link_ns_per_byte":80,"flush_latency_ns":200000,"heartbeat_ms":200,"election_timeout_ms":[600,1200],"snapshot_every":64,"log_kept":16,"node_capacity":150,"think_ns":2000000,"write_percent":60,"delete_percent":0,"update_percent":0,"scan_percent":0,"scan_keys":20,"read_policy":"read_index","read_from":"leader","far_latency_ns":0,"auto_split":"off","balance":false,"replace_after_ms":30000,"clock_offset_ns":2000000,"wake_order":"fifo"},"commands":[{"fired":0,"time_ns":0,"command":{"type":"next_phase"}},{"fired":2929,"time_ns":1500000000,"command":{"type":"next_phase"}},{"fired":3402,"time_ns":1700000000,"command":{"type":"crash","node":1}}],"checkpoints":[{"fired":512,"time_ns":223855836,"digest":"a35083a9aa8c907f"},{"fired":1024,"time_ns":502451032,"digest":"dcd962c1069ac725"},{"fired":1536,"time_ns":770725940,"digest":"29b8d275f63166a5"},{"fired":2048,"time_ns":1015341761,"digest":"4a62ee12fb7fb36e"},{"fired":2560,"time_ns":1304672052,"digest":"bb02ec4a66269001"},{"fired":3072,"time_ns":1526806825,"digest":"012ffd5458a04d89"}],"end":{"fired":3537,"time_ns":2500000000,"digest":"e24bb621e2290f61"}}"#;
    let recording = Recording::from_text(recording).expect("the recording is intact");
    let run = Run::replay(&recording).expect("no command is refused");
    let violations = run.simulation().violations();
    assert!(violations.is_empty(), "{violations:#?}");
    let outage = std::time::Duration::from_nanos(run.simulation().outcome().outage_ns);
    assert!(outage.as_millis() <= 2000, "a shard was unavailable for {outage:?}");
    assert_eq!(run.simulation().outcome().not_done, 0, "operations failed");
    let operations = run.simulation().operations(u64::MAX).operations;
    let operation = operations.iter().find(|o| (o.client, o.serial) == (1, 38));
    let status = operation.map(|operation| operation.fate);
    assert_eq!(status, Some(shardscope_sim::view::OperationStatus::Done), "{operation:#?}");
    assert_eq!(run.simulation().digest().to_string(), "e24bb621e2290f61", "another build?");
}
