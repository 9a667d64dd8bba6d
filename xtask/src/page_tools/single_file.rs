//! Writes the page as one HTML file that opens from disk. It contains all scripts and styles, the worker and the engine.
//!
//! Its content policy allows only these.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use duct::cmd;
use sha2::{Digest, Sha256};
use shardscope_single_file::{SingleFile, pack, style_sheets};
use xtask::browsers;
use xtask::files::files_below;
use xtask::project::{COURSE, Project, SUBMISSIONS};

/// The worker of a single file. It contains the bindings, because it cannot import anything.
const WORKER: &str = "import * as bindings from './pkg/shardscope_web.js';
globalThis.shardscopeBindings = bindings;
import './engine/worker.js';
";

/// Writes the page with the engine `wasm` as the single file `out`.
pub(crate) fn write(project: &Project, wasm: &Path, out: &Path) -> Result<()> {
    let www = project.www();
    let read = |name: &str| {
        fs::read_to_string(www.join(name)).with_context(|| format!("cannot read {name}"))
    };
    let index = read("index.html")?;
    let imports: String =
        style_sheets(&index).map(|name| format!("@import \"./{name}\";\n")).collect();
    let script = bundled(project, "main.js", None, "--format=esm")?;
    let worker = format!("globalThis.shardscopeCourse = {};\n{WORKER}", course(project)?);
    let worker = bundled(project, "worker", Some(&worker), "--format=iife")?;
    let style = bundled(project, "style", Some(&imports), "--loader=css")?;
    let engine = fs::read(wasm).with_context(|| format!("cannot read {}", wasm.display()))?;
    let finder = bundled(project, &format!("{SUBMISSIONS}.js"), None, "--format=esm")?;
    let finder_module = fs::read(www.join(format!("{SUBMISSIONS}_bg.wasm")))?;
    let file = SingleFile {
        attribute: None,
        title: None,
        policy: &policy(&script, &style),
        icon: &read("favicon.svg")?,
        style: &style,
        scripts: &format!("<script type=\"module\">{script}</script>"),
        data: &format!(
            "<script type=\"text/plain\" id=\"embedded-worker\">{worker}</script>\n\
             <script type=\"text/plain\" id=\"embedded-engine\">{}</script>\n\
             <script type=\"text/plain\" id=\"embedded-finder\">{finder}</script>\n\
             <script type=\"text/plain\" id=\"embedded-finder-module\">{}</script>",
            pack(&engine),
            pack(&finder_module)
        ),
    };
    fs::write(out, file.write(&index)?).with_context(|| format!("cannot write {}", out.display()))
}

/// The text of each lesson by its path, as JSON.
fn course(project: &Project) -> Result<String> {
    let (folder, mut texts) = (project.root.join(COURSE), BTreeMap::new());
    for file in files_below(&folder)? {
        let path = file.strip_prefix(&folder)?.to_string_lossy().replace('\\', "/");
        texts.insert(path, fs::read_to_string(&file)?);
    }
    Ok(serde_json::to_string(&texts)?)
}

/// A content policy that allows only this script and this style, by their hashes.
fn policy(script: &str, style: &str) -> String {
    format!(
        "default-src 'none'; script-src '{}' 'wasm-unsafe-eval' blob:; style-src '{}'; \
         img-src data:; worker-src blob:; frame-src 'self'; base-uri 'none'; form-action 'none'",
        hash(script),
        hash(style)
    )
}

pub(crate) fn hash(text: &str) -> String {
    format!("sha256-{}", BASE64_STANDARD.encode(Sha256::digest(text)))
}

/// Bundles and minifies a source of the page with esbuild, or `text` as if it were in the page's folder.
pub(crate) fn bundled(
    project: &Project,
    name: &str,
    text: Option<&str>,
    form: &str,
) -> Result<String> {
    let esbuild = project.npm_program("esbuild");
    // The worker passes the engine to the bindings, so the address where they would look for it is not used.
    let base = "--define:import.meta.url=\"about:blank\"";
    let target = browsers::esbuild_target();
    let fixed = ["--bundle", "--minify", "--log-level=error", &target, base, form];
    let command = match text {
        None => cmd(esbuild, [&[name], &fixed[..]].concat()),
        Some(text) => cmd(esbuild, fixed).stdin_bytes(text),
    };
    let bundle = command.dir(project.www()).read();
    let bundle = bundle.with_context(|| format!("esbuild cannot bundle {name}"))?;
    // HTML would end the block at `</script`. In a script, this can only be part of a string.
    Ok(bundle.replace("</script", "<\\/script"))
}

#[cfg(test)]
mod tests {
    /// The hashes are those of "abc" and of the empty text, from the standard of SHA-256.
    #[test]
    fn the_policy_names_script_and_style_by_their_hashes() {
        let policy = super::policy("abc", "");
        for part in [
            "script-src 'sha256-ungWv48Bz+pBQUDeXa4iI7ADYaOWF3qctBD/YfIAFa0='",
            "style-src 'sha256-47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=';",
        ] {
            assert!(policy.contains(part), "{policy}");
        }
    }
}
