//! Makes a link that opens a recording on the page, as its *Share* button does.

use std::io::Write;

use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use flate2::Compression;
use flate2::write::DeflateEncoder;
use shardscope_sim::Recording;
use shardscope_sim::replay_study::LOCAL_PAGE;

/// Returns a link that opens the end of the run.
#[must_use]
pub fn link(recording: &Recording) -> String {
    let mut packed = DeflateEncoder::new(Vec::new(), Compression::best());
    let packed = packed.write_all(recording.to_text().as_bytes()).and_then(|()| packed.finish());
    let packed = packed.expect("writing to memory never fails");
    format!("{LOCAL_PAGE}#{}", BASE64_URL_SAFE_NO_PAD.encode(packed))
}
