//! The version and name of this build, for recordings and the page.

/// The version of OpenRaft that this build runs.
pub const OPENRAFT_VERSION: &str = "0.10.2";
/// The version of this build.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");
/// The first digits of a digest of this build's source code; see `build.rs`.
pub const SOURCE_DIGEST: &str = env!("SHARDSCOPE_SOURCE");

/// The name of this build. It contains a digest of the source code.
pub(crate) fn this_build() -> String {
    format!("shardscope {VERSION} ({SOURCE_DIGEST}), openraft {OPENRAFT_VERSION}")
}
