//! Notices when a format changes without a new number.
//!
//! Postcard stores neither names nor types, so a process would misread what another version has sent or stored. Beside
//! this file is a list of samples for the current frames, and one for each format of data so far. A list has every variant
//! of everything that is sent or stored. Older data must stay readable, so its samples never change.
//! In the samples, each voter has a node, because OpenRaft rejects other memberships.

mod samples;

use std::fmt::Debug;
use std::path::{Path, PathBuf};
use std::{env, fs};

use redb::{Database, TableDefinition};
use serde::Serialize;
use serde::de::DeserializeOwned;
use shardscope_core::disk::Disk;
use shardscope_core::placement::PlacementDisk;
use shardscope_core::raft::types::NodeDisk;
use shardscope_core::runtime::Owner;
use shardscope_core::traffic::Endpoint;
use tokio::task::LocalSet;

use crate::frame::{Frame, VERSION};
use crate::host::Host;
use crate::store::{FORMAT, Store, Stored};
use samples::samples;

/// A sample in a list: what it is, its variants, and its bytes as hexadecimal digits.
struct Line {
    what: String,
    bytes: Vec<u8>,
}

impl Line {
    fn new(what: &str, variants: &str, bytes: &[u8]) -> Self {
        Self { what: format!("{what}: {variants}"), bytes: bytes.to_vec() }
    }

    fn print(&self) -> String {
        let digits: String = self.bytes.iter().map(|byte| format!("{byte:02x}")).collect();
        format!("{} = {digits}", self.what)
    }

    fn parse(line: &str) -> Self {
        let (what, digits) = line.split_once(" = ").expect("a line has a name and bytes");
        let byte = |at| u8::from_str_radix(&digits[at..at + 2], 16).expect("two digits");
        Self { what: what.to_owned(), bytes: (0..digits.len()).step_by(2).map(byte).collect() }
    }
}

fn file(format: &str, number: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("src/formats/{format}-{number}.txt"))
}

fn read(format: &str, number: &str) -> Vec<Line> {
    let text = fs::read_to_string(file(format, number)).expect("the file exists");
    text.lines().map(Line::parse).collect()
}

/// Compares samples of the current format with those in its list. Writes a new list only for a new number.
fn compare(format: &str, number: &str, constant: &str, samples: &[Line]) {
    let file = file(format, number);
    let found: Vec<String> = samples.iter().map(Line::print).collect();
    let Ok(text) = fs::read_to_string(&file) else {
        let is_wanted = env::var_os("UPDATE_GOLDEN").is_some();
        assert!(is_wanted, "format {number} is new: run this test once with UPDATE_GOLDEN=1");
        return fs::write(&file, found.join("\n") + "\n").expect("the folder is writable");
    };
    let known: Vec<&str> = text.lines().collect();
    let line = |at: usize| (known.get(at).copied(), found.get(at).map(String::as_str));
    let changed = (0..known.len().max(found.len())).map(line).find(|(known, found)| known != found);
    if let Some((known, found)) = changed {
        panic!(
            "The {format} format has changed, but its number is still {number}, so processes would misread each other's \
             bytes. Raise {constant}, note it in docs/upgrades.md or CHANGELOG.md, and run this test \
             once with UPDATE_GOLDEN=1. (If you have only renamed a variant, rename it in the samples too.)\n\
             format {number}: {known:?}\n\
             now:      {found:?}"
        );
    }
}

/// Samples of the keys and values of a disk's rows.
fn rows_of<K, V>(owner: &str, _: Option<&Disk<K, V>>) -> Vec<Line>
where
    K: Serialize + DeserializeOwned,
    V: Serialize + DeserializeOwned,
{
    let keys = samples::<K>().into_iter().map(|(variants, key)| {
        let bytes = memcomparable::to_vec(&key).expect("keys consist of integers and variants");
        Line::new(&format!("{owner} key"), &variants, &bytes)
    });
    let rows = samples::<V>().into_iter().map(|(variants, row)| {
        let bytes = postcard::to_stdvec(&row).expect("a row can be encoded");
        Line::new(&format!("{owner} row"), &variants, &bytes)
    });
    keys.chain(rows).collect()
}

#[test]
fn frames_change_only_with_a_new_number() {
    let frames = samples::<Frame>().into_iter().map(|(variants, frame)| {
        let bytes = frame.to_bytes().expect("it is short");
        assert_eq!(
            Frame::from_bytes(&bytes).expect("it is valid").to_bytes().expect("it is short"),
            bytes
        );
        Line::new("frame", &variants, &bytes)
    });
    let frames: Vec<Line> = frames.collect();
    compare("wire", &VERSION.to_string(), "`VERSION` in crates/server/src/frame/mod.rs", &frames);
}

#[test]
fn rows_change_only_with_a_new_number() {
    let mut rows = rows_of("node", None::<&NodeDisk>);
    rows.extend(rows_of("placement", None::<&PlacementDisk>));
    compare("data", FORMAT, "`FORMAT` in crates/server/src/store.rs", &rows);
}

/// The numbers of all formats of data so far.
fn data_formats() -> Vec<String> {
    let newest: u32 = FORMAT.parse().expect("a format is a number");
    (1..=newest).map(|number| number.to_string()).collect()
}

/// Writes a file as format `number` has it, with the sample rows of `owner`. Returns the number of rows.
fn write_file(folder: &Path, number: &str, owner: &str, process: &str) -> usize {
    let samples = read("data", number);
    let of = |kind: &str| {
        let prefix = format!("{owner} {kind}: ");
        samples
            .iter()
            .filter(move |line| line.what.starts_with(&prefix))
            .map(|line| &line.bytes[..])
    };
    let database =
        Database::create(folder.join("shardscope.redb")).expect("the folder is writable");
    let transaction = database.begin_write().expect("the file is writable");
    let mut about =
        transaction.open_table(TableDefinition::<&str, &str>::new("about")).expect("it is new");
    about.insert("owner", process).expect("the file is writable");
    about.insert("format", number).expect("the file is writable");
    drop(about);
    let mut numbers =
        transaction.open_table(TableDefinition::<&str, u64>::new("numbers")).expect("it is new");
    numbers.insert("sessions", 5).expect("the file is writable");
    drop(numbers);
    let has_checksums = number.parse().is_ok_and(|number: u32| number >= 6);
    let table = if has_checksums { "checked rows" } else { "rows" };
    let mut rows =
        transaction.open_table(TableDefinition::<&[u8], &[u8]>::new(table)).expect("it is new");
    if has_checksums {
        transaction
            .open_table(TableDefinition::<(&[u8], u32), &[u8]>::new("checked pieces"))
            .expect("it is new");
    }
    let mut count = 0;
    for (key, row) in of("key").zip(of("row").cycle()) {
        let [of_row, of_key] =
            [row, key].map(|bytes| xxhash_rust::xxh3::xxh3_64(bytes).to_le_bytes());
        let sealed = [row, &of_row[..4], &of_key[..4]].concat();
        rows.insert(key, if has_checksums { &sealed } else { row }).expect("the file is writable");
        count += 1;
    }
    drop(rows);
    transaction.commit().expect("the file is writable");
    count
}

/// Opens the file in `folder`, first without changing it. Returns its number of rows, and its next session number.
fn open_file<K, V>(folder: &Path, process: &str, _: Option<&Disk<K, V>>) -> (usize, u64)
where
    K: Stored + Ord + Copy,
    V: Stored,
{
    let runtime = tokio::runtime::Builder::new_current_thread().build().expect("a tokio runtime");
    runtime.block_on(LocalSet::new().run_until(async {
        let host = Host::new(Endpoint::Placement).expect("random numbers");
        let bytes = || fs::read(folder.join("shardscope.redb")).expect("the file exists");
        let before = bytes();
        let (store, owner) = Store::open_unchanged(folder).expect("the format is known");
        let disk = store.open_disk::<K, V>(host.handle.clone(), Owner::WORLD);
        let unchanged_rows = disk.expect("all rows are readable").0.row_counts().0;
        drop(store);
        assert!(owner.to_string() == process && bytes() == before);

        let store = Store::open(folder, process).expect("the format is known");
        let disk = store.open_disk::<K, V>(host.handle.clone(), Owner::WORLD);
        let (disk, _) = disk.expect("all rows are readable");
        assert_eq!(disk.row_counts().0, unchanged_rows);
        (
            disk.row_counts().0,
            store.reserve("sessions", 1).await.expect("the file is writable").start,
        )
    }))
}

/// Given a file of a node and one of placement in each format so far: this version opens both.
#[test]
fn files_of_all_formats_can_be_opened() {
    for number in &data_formats() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let rows = write_file(folder.path(), number, "node", "n1");
        assert_eq!(open_file(folder.path(), "n1", None::<&NodeDisk>), (rows, 5), "format {number}");
        let folder = tempfile::tempdir().expect("a temporary folder");
        let rows = write_file(folder.path(), number, "placement", "placement");
        let opened = open_file(folder.path(), "placement", None::<&PlacementDisk>);
        assert_eq!(opened, (rows, 5), "format {number}");
    }
}

/// Decodes the rows of `owner` in format `number`, and encodes them again.
fn decode<K, V: Serialize + DeserializeOwned + Debug>(
    number: &str,
    owner: &str,
    _: Option<&Disk<K, V>>,
) {
    let prefix = format!("{owner} row: ");
    for line in read("data", number).iter().filter(|line| line.what.starts_with(&prefix)) {
        let row: V = postcard::from_bytes(&line.bytes)
            .unwrap_or_else(|error| panic!("{}: {error}", line.what));
        assert_eq!(
            postcard::to_stdvec(&row).as_deref(),
            Ok(&line.bytes[..]),
            "{}: {row:?}",
            line.what
        );
    }
}

/// Older formats differ in the range of client ids, and in where the file stores large rows. Their rows are still
/// valid.
#[test]
fn rows_of_all_formats_can_be_read() {
    for number in &data_formats() {
        decode(number, "node", None::<&NodeDisk>);
        decode(number, "placement", None::<&PlacementDisk>);
    }
}

/// The table in the documentation names the current numbers.
#[test]
fn the_documentation_names_the_formats() {
    let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/upgrades.md");
    let docs = fs::read_to_string(docs).expect("the file exists");
    for (file, number) in [
        ("crates/server/src/store.rs", FORMAT),
        ("crates/server/src/backup/file.rs", &crate::backup::file::FORMAT.to_string()),
    ] {
        let row = format!("(`{file}`) | {number} |");
        assert!(
            docs.contains(&row),
            "the table \"Formats\" in docs/upgrades.md must contain: {row}"
        );
    }
}
