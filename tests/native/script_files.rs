//! Scripts with options.

use std::time::Duration;

use shardscope_sim::{
    Budget, NodeId, Options, ReadFrom, ReadPolicy, Scenario, ScriptFile, Simulation,
};

use crate::run::try_run;

fn options(text: &str) -> Result<Options, String> {
    let file = ScriptFile::parse(text).map_err(|error| error.to_string())?;
    file.options_from(&Options::default()).map_err(|error| error.to_string())
}

#[test]
fn options_are_read_as_people_write_them() {
    let expected = Options {
        clients: 2,
        read_policy: ReadPolicy::Lease,
        read_from: ReadFrom::Follower,
        election_timeout_ms: (500, 2_400),
        link_latency_ns: (1_000_000, 3_000_000),
        far_nodes: vec![NodeId(4)],
        balance: true,
        ..Options::default()
    };
    for text in [
        "option clients = 2\noption read_policy = lease\noption read_from = follower\n\
         option election_timeout_ms = 500, 2400\noption link_latency_ns = 1 ms, 3 ms\n\
         option far_nodes = n4\noption balance = on\ncrash n1",
        "# comment\r\n- Option Clients: 2 # two\r\noption read-policy lease\noption read_from=\"follower\"\n\
         option election_timeout_ms = [500, 2400]\noption link_latency_ns = 1 to 3 ms\n\
         options far_nodes = [4]\ncrash n1\noption balance = true",
    ] {
        assert_eq!(options(text).as_ref(), Ok(&expected), "{text}");
    }
    let text = ScriptFile::complete("crash n1", &expected).expect("the script is valid");
    assert_eq!(options(&text), Ok(expected), "{text}");
    assert!(text.starts_with("option clients = 2\n") && text.ends_with("\ncrash n1"), "{text}");
    assert!(text.contains("option link_latency_ns = 1 ms, 3 ms\n"), "{text}");
}

#[test]
fn a_wrong_option_is_refused_with_its_line_and_a_suggestion() {
    let cases = [
        (
            "heal\noption client = 3",
            "line 2: there is no option \"client\": did you mean \"clients\"?",
        ),
        ("option colour = 3", "line 1: there is no option \"colour\"; the options are seed, nodes"),
        ("option", "line 1: the option is missing, for example: option clients = 1"),
        ("option clients", "line 1: clients has no value; write, for example: option clients = 6"),
        (
            "option clients = many",
            "line 1: clients cannot be \"many\"; write, for example: option clients = 6",
        ),
        ("option clients = 5 ms", "line 1: clients cannot be \"5 ms\""),
        (
            "option read_policy = fast",
            "line 1: read_policy cannot be \"fast\": write \"read_index\" or \"lease\"",
        ),
        (
            "option far_nodes = all",
            "line 1: far_nodes cannot be \"all\"; write, for example: option far_nodes = n4",
        ),
        (
            "option client_keys = 0",
            "line 1: client_keys cannot be \"0\"; write, for example: option client_keys = [[1, 100], [101, 200]]",
        ),
        (
            "option auto_merge = 2",
            "line 1: auto_merge cannot be \"2\"; write, for example: option auto_merge = on",
        ),
        ("heal\n\noption clients = 9000", "line 3: clients must be at most 8192"),
        ("option clients = 1\noption nodes = 12", "line 2: nodes must be 1 to 9, not 12"),
        ("option clients = 1\noption clients = 2", "line 2: line 1 sets clients already"),
        ("option scenario = stale-route", "line 1: a script is a scenario of its own"),
        (
            "option nodes = 3\ncrash n4",
            "line 2: there is no n4: this cluster has the nodes n1 to n3",
        ),
        ("option nodes = 3\ncraash n1\noption x = 3", "line 2: there is no command \"craash\""),
    ];
    for (text, expected) in cases {
        let error = options(text).expect_err(text);
        assert!(error.starts_with(expected), "{text}: {error}");
    }
}

/// Given a run that violates a property only with its options, then its script does so in any run, under any
/// seed.
#[test]
fn a_shared_script_has_the_same_violation() {
    let scenario = Scenario::named("stale-lease-read");
    let scenario = scenario.expect("one scenario violates a property");
    for seed in [7, 8, 9] {
        let own = Options { scenario: String::new(), ..scenario.options(seed) };
        let shared = ScriptFile::complete(scenario.script(), &own).expect("the script is valid");
        let [first, second] = [(scenario.script(), &own), (&*shared, &Options::default())]
            .map(|(text, base)| try_run(base, text).expect(text));
        assert_eq!(first.digest(), second.digest(), "{shared}");
        assert_ne!(second.violations(), [], "{shared}");
        let recorded = ScriptFile::format_recording(&first.recording());
        let again =
            try_run(&Options::default(), &(recorded + "wait 4 s")).expect("it was recorded");
        assert_eq!(again.violations().first().map(|found| found.id), scenario.finds());
    }
}

#[test]
fn a_run_with_other_options_is_named() {
    let file = ScriptFile::parse("heal\noption read_policy = lease\noption far_nodes = n4");
    let file = file.expect("it is valid");
    let error = file.check_run(&Options::default()).expect_err("it has other options");
    assert_eq!(
        error.to_string(),
        "line 2: the script needs read_policy = lease, and this run has read_index: run the script from the \
         start"
    );
    let same = file.options_from(&Options::default()).expect("it is valid");
    assert_eq!(file.check_run(&same), Ok(()));
    let old = ScriptFile::parse("heal").expect("it is valid");
    assert_eq!(old.check_run(&same), Ok(()));
    let mut run = Simulation::new(&same).expect("valid");
    run.advance(Duration::from_millis(1), Budget::UNBOUNDED);
    let text = ScriptFile::format_recording(&run.recording());
    assert_eq!(text, "option read_policy = lease\noption far_nodes = n4\n");
}

#[test]
fn a_typo_gets_the_nearest_word() {
    for (line, meant) in [
        ("carsh n1", "crash"),
        ("crsh n1", "crash"),
        ("crassh n1", "crash"),
        ("carhs n1", "crash"),
        ("raed 1", "read"),
        ("wirte 1 2", "write"),
        ("hael", "heal"),
        ("spilt shard_a 101", "split"),
        ("mvoe shard_a n1 n2", "move"),
        ("pahse 1", "phase"),
        ("rstrat n1", "restart"),
        ("isloat n1", "isolate"),
        ("seperete groups=n1", "separate"),
        ("transfer_laeder shard_a n2", "transfer_leader"),
        ("tranfser shard_a n2", "transfer"),
        ("kil n1", "kill"),
        ("wiat 1 s", "wait"),
        ("aftre 1 s crash n1", "after"),
        ("wehn split_applied heal", "when"),
        ("optoin clients = 2", "option"),
    ] {
        let error = ScriptFile::parse(line).expect_err(line).to_string();
        assert!(error.ends_with(&format!("did you mean \"{meant}\"?")), "{line}: {error}");
    }
    for line in ["explode n1", "foo", "after 1 s at 2 s heal", "wait 1 s when split_applied"] {
        let error = ScriptFile::parse(line).expect_err(line).to_string();
        assert!(!error.contains("did you mean"), "{line}: {error}");
    }
}
