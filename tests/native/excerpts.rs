//! Extracts from the sources of `core` the code that the page shows beside each caption of the four phases and the
//! merge, and that of each lesson's rule. Planted bugs are left out.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use crate::run::gallery;
use serde_json::json;
use shardscope_sim::{
    Options, Plant, Scenario, Script, SeekTarget, Session, Simulation, StopConditions,
};

use crate::golden::compare_with_golden;

/// An excerpt has about ten to fifteen lines.
const LINES: std::ops::RangeInclusive<usize> = 8..=16;

/// A caption, its file in `core/src`, its function, and the pieces to show. Each piece is identified by some text from
/// its first and last lines.
type Excerpt = (&'static str, &'static str, &'static str, &'static [(&'static str, &'static str)]);

#[rustfmt::skip]
const EXCERPTS: &[Excerpt] = &[
    ("start", "raft/handle.rs", "start_with", &[("async fn start_with", ".map_err(")]),
    ("leader", "replica/mod.rs", "campaign", &[("/// Campaigns now", END)]),
    ("commit", "raft/handle.rs", "propose", &[("/// Proposes an entry", END)]),
    ("hot", "node/operation_queue.rs", "serve_queue", &[("async fn serve_queue", END)]),
    ("propose-split", "replica/orders.rs", "Replica::split", &[("/// Proposes a split", "check_working_quorum"), ("raft.propose(", "raft.propose(")]),
    ("apply-split", "raft/state_machine.rs", "apply_split", &[("fn apply_split", "fn apply_split"), ("state.split(", "state.split("), ("};", "};"), ("batch.put(", "batch.put("), ("let created", "let created"), ("put_first_rows", "self.0.disk.write_and_flush(batch")]),
    ("split", "raft/state.rs", "ShardState::split", &[("pub fn split(", "pub fn split("), ("let moved", "data: Arc::new(moved)")]),
    ("child-leads", "node/split.rs", "start_child", &[("/// Starts the new shard's", "let campaigns"), ("let start = ", "let replica = ")]),
    ("write-passes", "replica/split.rs", "behind_split", &[("/// The write to propose", END)]),
    ("refusal", "node/serve.rs", "Node::find", &[("/// The replica of `shard`, if it holds", END)]),
    ("stale-route", "client/attempt.rs", "handle_reply", &[("fn handle_reply", "fn handle_reply"), ("Reply::EpochNotMatch", "router.repair("), ("if !repairs.is_empty() {", "record_failure"), ("}", "}")]),
    ("two-shards", "placement/driver.rs", "Driver::split", &[("async fn split(", ") -> ReconcileResult"), ("// The new shard begins", "let order =")]),
    ("room", "placement/plan.rs", "add", &[("/// Adds a missing replica", "\n}\n")]),
    ("snapshot", "raft/state_machine.rs", "install_snapshot", &[("async fn install_snapshot", "batch.put("), ("let durable", "durable.await")]),
    ("add-learner", "raft/handle.rs", "add_learner", &[("/// Adds a learner", END)]),
    ("caught-up", "placement/plan.rs", "has_caught_up", &[("/// Whether a replica is close", "\n}\n")]),
    ("promote", "raft/handle.rs", "promote", &[("/// Makes learners voters", END)]),
    ("joint", "raft/handle.rs", "change", &[("async fn change(", "self.check_epoch"), ("// Voters always", END)]),
    ("leave-joint", "raft/handle.rs", "change", &[("async fn change(", "self.check_epoch"), ("// Voters always", END)]),
    ("transfer", "replica/orders.rs", "execute_as_leader", &[("async fn execute_as_leader", "async fn execute_as_leader"), ("PlacementOrder::Transfer { to } =>", "self.start_transfer("), ("}", "}")]),
    ("remove", "raft/handle.rs", "remove", &[("pub async fn remove", ") -> Result"), ("let change = if", END)]),
    ("destroy", "node/catalog.rs", "destroy", &[("pub(super) fn destroy(", "fn destroy("), ("if needs_tombstone {", "batch.delete_range(replica"), ("rows::put_tombstone", END)]),
    ("won-back", "client/attempt.rs", "choose_target", &[("/// Chooses the shard and node", "} else {"), ("let (node, forward)", END)]),
    ("merge-start", "placement/merge.rs", "spawn_merge", &[("/// Starts or resumes a merge", END)]),
    ("merge-propose", "replica/merge.rs", "propose_merge_step", &[("/// Proposes a step", "        }"), ("raft.propose(", "raft.propose(")]),
    ("merge-freeze", "raft/state_machine/merge.rs", "apply_freeze", &[("/// Freezes the right shard", END)]),
    ("merge-confirm", "placement/merge.rs", "attempt_merge", &[("/// Freezes the right shard", "wait_until_ready"), ("intent.attempt = ", END)]),
    ("merge-decide", "raft/state_machine/merge.rs", "can_apply", &[("/// Whether the step would", END)]),
    ("merge-absorb", "raft/state_machine/merge.rs", "apply_absorb", &[("/// Absorbs this node's", "disk.write_and_flush(")]),
];

/// The code of each rule by its planted bug or its option, and some text from the first and the last line that its switch takes out.
#[rustfmt::skip]
const RULES: &[(Excerpt, (&str, &str))] = &[
    (("write-answered-before-commit", "replica/serve.rs", "Replica::write", &[("/// Proposes a write", "/// Proposes"), ("async fn write", "let raft"), ("match raft.propose(", "            }")]), ("match raft.propose(", "Ok((term")),
    (("acknowledged-before-flush", "raft/log_store.rs", "LogStore::append", &[("async fn append", END)]), ("io_completed", "io_completed")),
    (("retry-applied-again", "raft/state.rs", "ShardState::write", &[("/// Applies a client's write", "pub fn write"), ("let session =", "        }\n"), ("self.remember(", END)]), ("let done", "    }")),
    (("election_timeout_ms", "raft/config.rs", "raft_config", &[("pub fn raft_config", "election_timeout_max,"), ("enable_pre_vote", "};")]), ("        election_timeout_min,", "        election_timeout_max,")),
    (("vote-goes-back", "raft/log_store.rs", "LogStore::read_vote", &[("async fn read_vote", END), ("async fn save_vote", END)]), ("let vote", "});")),
    (("pre_vote", "raft/config.rs", "raft_config", &[("pub fn raft_config", "heartbeat_interval"), ("enable_pre_vote", "};")]), ("enable_pre_vote", "enable_pre_vote")),
    (("read-without-read-index", "raft/handle.rs", "read_barrier", &[("/// Waits until a read of this", "self.linearizer("), ("match C::timeout", END)]), ("self.linearizer(", "await_ready")),
    (("vote-ignores-log", "raft/handle.rs", "answer", &[("/// Answers a request of another", "match rpc"), ("Rpc::Vote(r)", "            }")]), ("let r =", "let r =")),
    (("old-entry-counted", "replica/serve.rs", "Replica::write", &[("/// Proposes a write", "/// Proposes"), ("async fn write", "let answered"), ("if let Some(answer)", "        }"), ("match raft.propose(", "            }")]), ("match raft.propose(", "Ok((term")),
    (("joint-configuration-skipped", "raft/handle.rs", "change", &[("async fn change(", "self.check_epoch"), ("// Voters always", END)]), ("joint_with", "joint_with")),
    (("epoch-checked-only-for-writes", "node/serve.rs", "Node::read", &[("async fn read(", "read_barrier"), ("let now =", "let now ="), ("let reply =", END)]), ("self.find(", "self.find(")),
    (("no-epoch-check-at-apply", "raft/state.rs", "ShardState::write", &[("/// Applies a client's write", "        }\n"), ("if answer ==", "}")]), ("let fits", "    }")),
    (("child-not-in-parents-batch", "raft/state_machine.rs", "apply_split", &[("fn apply_split", "fn apply_split"), ("let mut batch", "batch.put("), ("let created", "let created"), ("put_first_rows", "write_and_flush(batch")]), ("batch.put(", "batch.put(")),
];

/// The numbers of the lines from each that contains `first` to the next that contains `last`.
fn lines_between(code: &str, (first, last): (&str, &str)) -> Vec<usize> {
    let mut is_open = false;
    let lines = code.lines().enumerate().filter(|(_, line)| {
        let is_inside = is_open || line.contains(first);
        is_open = is_inside && !line.contains(last);
        is_inside
    });
    let lines: Vec<usize> = lines.map(|(number, _)| number).collect();
    assert!(!lines.is_empty() && !is_open, "{first:?} to {last:?} in:\n{code}");
    lines
}

/// The last line of a method.
const END: &str = "\n    }\n";

/// The lines of a source file without its planted bugs, each between line breaks.
fn lines_without_plants(source: &str) -> Vec<String> {
    let (mut lines, mut open) = (Vec::new(), 0);
    for line in source.lines() {
        if open > 0 || line.contains("plant!(") {
            open = open + line.matches('(').count() - line.matches(')').count();
        } else {
            lines.push(format!("\n{line}\n"));
        }
    }
    lines
}

fn cut(&(id, file, function, pieces): &Excerpt) -> String {
    let path = format!("{}/../core/src/{file}", env!("CARGO_MANIFEST_DIR"));
    let lines = lines_without_plants(&std::fs::read_to_string(path).expect(file));
    let find = |from: usize, text: &str| {
        let found = lines[from..].iter().position(|line| line.contains(text));
        from + found.unwrap_or_else(|| panic!("{id}: {file} has no {text:?} after line {from}"))
    };
    let indent = |line: &str| line.len() - line.trim_start().len();
    let (mut shown, mut next): (Vec<String>, usize) = (Vec::new(), 0);
    let line = |at: usize| lines[at].trim_matches('\n');
    let gap = |at: usize| format!("{}// …", " ".repeat(indent(line(at))));
    for (first, last) in pieces {
        let from = find(next, first);
        let to = find(from, last);
        shown.extend((next > 0 && from > next).then(|| gap(from)));
        shown.extend((from..=to).map(|at| line(at).to_owned()));
        next = to + 1;
    }
    let margin =
        shown.iter().filter(|line| !line.is_empty()).map(|line| indent(line)).min().unwrap_or(0);
    shown.extend((indent(line(next - 1)) > margin).then(|| gap(next - 1)));
    let code: Vec<&str> = shown.iter().map(|line| line.get(margin..).unwrap_or("")).collect();
    assert!(LINES.contains(&code.len()), "{id} has {} lines:\n{}", code.len(), code.join("\n"));
    let code = code.join("\n");
    assert!(
        code.contains(&format!("fn {}", function.rsplit("::").next().unwrap_or(function)))
            && !code.contains("plant"),
        "{id}:\n{code}"
    );
    code
}

/// The topic and the OpenRaft call of each step of a scenario, or else of the four phases.
fn steps(scenario: Option<&Scenario>) -> Vec<(&'static str, String)> {
    let options = scenario.map_or_else(Options::default, |it| it.options(7));
    let mut session = Session::new(&options).expect("valid");
    if scenario.is_none() {
        session.run_script(Script::parse("phase 4").expect("valid")).expect("there is room");
    }
    let stops = StopConditions { at_findings: true, ..StopConditions::default() };
    session.advance(SeekTarget::Time(30_000_000_000), stops, || true).expect("accepted");
    Simulation::commentary(&session)
        .steps
        .into_iter()
        .map(|it| (it.topic, it.caption.call))
        .collect()
}

#[test]
fn the_code_that_the_page_shows_is_up_to_date() {
    let told = [None, Scenario::named("merge")].into_iter().flat_map(|it| steps(it.as_ref()));
    let topics: BTreeSet<_> = told.map(|step| step.0).filter(|topic| *topic != "ending").collect();
    assert_eq!(
        topics,
        EXCERPTS.iter().map(|excerpt| excerpt.0).collect(),
        "each step has its code"
    );
    let mut text = String::from(
        "// The code behind each caption of the four phases and the merge, and behind each rule. Cut from the sources by tests/native/excerpts.rs; do not edit.\n\
         // To update it: cargo xtask renew\n\n\
         /** @type {Record<string, import('../types.d.ts').Excerpt>} */\nexport const EXCERPTS = {\n",
    );
    let has_code = |plant: &Plant| RULES.iter().any(|it| it.0.0 == plant.name());
    assert!(Plant::OF_LESSONS.iter().all(has_code), "each rule has its code");
    let rules = RULES.iter().map(|(excerpt, rule)| (excerpt, Some(*rule)));
    for (excerpt @ (id, file, name, _), rule) in EXCERPTS.iter().map(|it| (it, None)).chain(rules) {
        let code = cut(excerpt);
        let mut excerpt = json!({ "file": format!("core/src/{file}"), "name": name, "code": code });
        if let Some(rule) = rule {
            excerpt["ruleLines"] = lines_between(&code, rule).into();
        }
        writeln!(text, "  '{id}': {excerpt},").expect("text");
    }
    compare_with_golden("../../www/view/excerpts.js", &(text + "};\n"));
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn captions_name_only_calls_that_core_makes() {
    let source = include_str!("../../core/src/raft/handle.rs");
    let mut checked = 0;
    for (topic, call) in gallery().map(Some).chain([None]).flat_map(|it| steps(it.as_ref())) {
        let Some((_, call)) = call.split_once("raft.") else { continue };
        let (method, _) = call.split_once('(').expect("it is a call");
        assert!(source.contains(&format!("self.raft.{method}(")), "{topic}: {method}");
        checked += 1;
    }
    assert!(checked > 0);
}
