//! The oldest browsers in which the page works. A test checks that the README and the page name the same ones.

/// Each browser with its oldest version.
pub const OLDEST: [(&str, &str); 3] = [("Chrome", "123"), ("Firefox", "125"), ("Safari", "17.5")];

/// The option with which esbuild writes scripts and styles for these browsers.
#[must_use]
pub fn esbuild_target() -> String {
    let targets = OLDEST.map(|(name, version)| name.to_lowercase() + version);
    format!("--target={}", targets.join(","))
}
