use openraft_recorder::Recording;
use shardscope_core::event::Origin;
use shardscope_core::guard::GuardMessage;
use shardscope_core::key::KeyRange;
use shardscope_core::network::{Dispatcher, Network, Wire};
use shardscope_core::node::NodeOptions;
use shardscope_core::probe::Probe;
use shardscope_core::raft::bootstrap;
use shardscope_core::raft::config::raft_config;
use shardscope_core::raft::types::NodeDisk;
use shardscope_core::runtime::{Owner, Runtime, WakeOrder};
use shardscope_core::timeouts::Timeouts;
use shardscope_core::trace::Trace;
use shardscope_incident::Analysis;

use super::*;

struct DirectWire(Runtime, Rc<Dispatcher<Message>>);

impl Wire<Message> for DirectWire {
    fn carry(&self, envelope: Envelope<Message>) {
        let dispatcher = Rc::clone(&self.1);
        self.0.spawn(Owner::WORLD, async move {
            if let Ok(recipient) = dispatcher.recipient(&envelope) {
                recipient.deliver(envelope);
            }
        });
    }
}

#[test]
fn a_shard_whose_voter_rejects_its_data_has_an_outage_and_was_not_merged() {
    let (id, shard, raft) = (NodeId(1), ShardId(1), RaftOptions::default());
    let (runtime, dispatcher) = (Runtime::new(1, WakeOrder::Fifo), Rc::new(Dispatcher::default()));
    let network =
        Network::new(Rc::new(DirectWire(runtime.clone(), Rc::clone(&dispatcher))), dispatcher);
    let options = NodeOptions {
        raft: raft_config(&raft).expect("the defaults are valid"),
        capacity: 0,
        timeouts: Timeouts::of(Duration::ZERO, Duration::ZERO),
        sleep_after: None,
    };
    let (disk, shards) =
        (NodeDisk::immediate(), bootstrap::first_shards(1, 1, KeyRange::inclusive(1, 200)));
    disk.format(bootstrap::first_rows(id, shards.iter(), false));
    let observers = (Trace::default(), Probe::default());
    let node = Node::new(id, runtime.clone(), network.clone(), disk, observers, options);
    let clock = || 1_800_000_000_000_000_000 + Runtime::current().now().as_nanos();
    let file = runtime.enter(Owner::WORLD, || {
        node.start(Origin::Bootstrap, |_| true);
        Recorder::in_memory(&vec![0; FILE_SIZE], id.0, clock).expect("the file is new")
    });
    let recorder = NodeRecorder::new(id, Path::new(""));
    recorder.shards.borrow_mut().insert(shard, ShardRecorder::new(file.clone()));
    let run_for = |ticks: u32| {
        for _ in 0..ticks {
            let end = runtime.now() + TICK;
            while runtime.fire_next(end).is_some() {}
            runtime.enter(Owner::WORLD, || recorder.tick(&node, &raft));
        }
    };
    run_for(50);

    let verdict = Message::Guard(GuardMessage::LostEntries(shards[0].members[0].replica));
    let verdict = Envelope::new(Endpoint::Node(NodeId(2)), Endpoint::Node(id), None, verdict);
    runtime.enter(Owner::WORLD, || network.send(verdict));
    run_for(30);

    let recording = Recording::from_bytes(&file.to_bytes()).expect("it is a recording");
    runtime.shutdown();
    network.shutdown();
    let text = Analysis::new(vec![recording]).expect("there are records").to_text();
    assert!(text.contains("No write completed for the last") && !text.contains("merged"), "{text}");
    assert!(
        text.contains("Likely cause: n1 failed (its folder is an old copy: n2 has seen"),
        "{text}"
    );
}
