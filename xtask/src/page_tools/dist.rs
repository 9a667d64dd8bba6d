//! Writes the page as a folder for any static host, and checks its size.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use duct::cmd;
use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::Value;

use xtask::files::{copy_file, files_below};
use xtask::project::{ENGINE, Project, SUBMISSIONS};
use xtask::{browsers, process, step};

use crate::{head_start, single_file, versions};
use shardscope_single_file::SCRIPT;

/// Largest size of the wasm module, gzipped. These budgets are there to catch a careless dependency.
const WASM_BYTES_MAX: usize = 1_600_000;

/// Largest size of all other files that the page loads when it opens, each minified and gzipped. A slow link loads
/// this much within a second.
const OPENING_BYTES_MAX: usize = 130_000;

/// Largest size of these files together with the scripts that the page loads later, on demand.
const PAGE_BYTES_MAX: usize = 240_000;

// The entry scripts of the page and of its worker, relative to the page's folder. They import all other modules.
//
// The development server serves the modules one by one. The published page has bundles. Otherwise a browser would load
// thirty modules, several of them only after others. A bundle is also a fifth smaller.
const MAIN: &str = "main.js";
const WORKER: &str = "engine/worker.js";

/// The name of the page as a single file.
const SINGLE: &str = "shardscope.html";

/// The wasm features that the module uses. wasm-opt must allow exactly these.
const WASM_FEATURES: [&str; 8] = [
    "--enable-bulk-memory",
    "--enable-bulk-memory-opt",
    "--enable-multivalue",
    "--enable-mutable-globals",
    "--enable-nontrapping-float-to-int",
    "--enable-reference-types",
    "--enable-sign-ext",
    "--enable-simd",
];

/// The passes of wasm-opt. Inlining would make the instances of a generic function less alike, and the download larger.
/// The second round saves about 3 kB.
const WASM_PASSES: [&str; 6] = [
    "-O2",
    "-O2",
    "--shrink-level=1",
    "--one-caller-inline-max-function-size=0",
    "--always-inline-max-function-size=1",
    "--reorder-functions-by-name",
];

/// Gzipped sizes, in bytes.
#[derive(Debug, Default, PartialEq)]
struct Sizes {
    wasm: usize,
    /// What the page loads when it opens.
    opening: usize,
    /// What it loads later.
    later: usize,
}

/// Writes the folder `out`, prints the sizes, and fails if they are over budget.
pub(crate) fn write(project: &Project, out: &Path) -> Result<()> {
    let partial = out.with_extension("partial");
    let scripts = write_page(project, &partial)?;
    let sizes = Sizes::of(&partial, &scripts.later)?;
    step::step("versions", || versions::add(project, &partial, out))?;
    step::replace_folder(&partial, out)?;
    println!("{}", sizes.table());
    let single = out.join(SINGLE);
    step::step("single file", || single_file::write(project, &out.join(ENGINE), &single))?;
    println!("The page is in {}; serve it from any static host.", out.display());
    println!("{} is the same page in one file: open it from disk.", single.display());
    // Check the size last, so that the files can be examined even if they are too large.
    sizes.check()
}

/// Writes the files of the page to the folder `out`, each as small as possible.
pub(crate) fn write_page(project: &Project, out: &Path) -> Result<Scripts> {
    let scripts = write_files(project, out)?;
    let wasm = out.join(ENGINE);
    let command =
        cmd!(project.npm_program("wasm-opt"), &wasm, "-o", &wasm).before_spawn(|process| {
            process.args(WASM_FEATURES).args(WASM_PASSES);
            Ok(())
        });
    step::step("wasm-opt", || process::run(&command, "wasm-opt"))?;
    step::step("first view", || head_start::add(project, out))?;
    Ok(scripts)
}

/// Writes the files of the page to the folder `out`: scripts and styles as they are published, and the engine as it was built.
pub(crate) fn write_bundled(project: &Project, out: &Path) -> Result<()> {
    write_files(project, out)?;
    step::step("first view", || head_start::add(project, out))
}

fn write_files(project: &Project, out: &Path) -> Result<Scripts> {
    step::step("copy", || {
        step::remove_folder(out)?;
        copy_page(&project.www(), out)
    })?;
    let scripts = step::step("bundle", || bundle(project, out))?;
    step::step("minify", || minify(project, out))?;
    Ok(scripts)
}

/// Bundles and minifies each entry with its imports. What `main.js` imports on demand is in separate files. The bindings of
/// the wasm module stay a separate module, because the page imports them at run time.
fn bundle(project: &Project, folder: &Path) -> Result<Scripts> {
    let www = project.www();
    let fixed = ["--bundle", "--format=esm"];
    // The worker shares no file with the page: it would have to wait for one more request.
    esbuild(project, &fixed, &www, folder, &[www.join(WORKER)])?;
    let metafile = folder.join("metafile.json");
    let mut report = String::from("--metafile=");
    report.push_str(metafile.to_str().context("the folder's name is not valid text")?);
    let split = ["--splitting", "--chunk-names=[name]-[hash]", &report];
    esbuild(project, &[&fixed[..], &split].concat(), &www, folder, &[www.join(MAIN)])?;
    let scripts = Scripts::read(&fs::read_to_string(&metafile)?)?;
    fs::remove_file(&metafile)?;
    let index = folder.join("index.html");
    fs::write(&index, scripts.preload(&fs::read_to_string(&index)?)?)?;
    Ok(scripts)
}

/// The scripts that esbuild made of `main.js`, except itself, by their names.
#[derive(Debug, PartialEq)]
pub(crate) struct Scripts {
    /// `main.js` imports them statically: it cannot run without them.
    first: BTreeSet<String>,
    /// It imports them on demand.
    later: BTreeSet<String>,
}

impl Scripts {
    /// Reads the metafile of esbuild.
    fn read(metafile: &str) -> Result<Self> {
        let name = |path: &str| path.rsplit('/').next().unwrap_or_default().to_owned();
        let metafile: Value = serde_json::from_str(metafile)?;
        let outputs = metafile["outputs"].as_object().context("the metafile has no outputs")?;
        let mut imports = BTreeMap::new();
        for (path, output) in outputs {
            let all = output["imports"].as_array().context("an output has no imports")?;
            let is_static = |import: &&Value| import["kind"] == "import-statement";
            let paths = all.iter().filter(is_static).filter_map(|import| import["path"].as_str());
            imports.insert(name(path), paths.map(name).collect::<Vec<_>>());
        }
        let mut first = BTreeSet::new();
        let mut waiting = vec![MAIN.to_owned()];
        while let Some(script) = waiting.pop() {
            if first.insert(script.clone()) {
                let imports = imports.get(&script);
                waiting.extend(imports.with_context(|| format!("{script} was not made"))?.clone());
            }
        }
        let later = imports.into_keys().filter(|script| !first.contains(script)).collect();
        first.remove(MAIN);
        Ok(Self { first, later })
    }

    /// Adds to `index.html` that the browser loads all first scripts at the same time. Otherwise it would find the
    /// others only in `main.js`. That is the largest, so it must not wait for a free connection.
    fn preload(&self, page: &str) -> Result<String> {
        let (before, after) = page.split_once(SCRIPT).context("index.html has no main.js")?;
        let link = |script| format!("<link rel=\"modulepreload\" href=\"{script}\">\n  ");
        let links: String = self.first.iter().map(link).collect();
        Ok([before, SCRIPT, "\n  ", links.trim_end(), after].concat())
    }
}

/// Minifies the copied styles and bindings in place.
fn minify(project: &Project, folder: &Path) -> Result<()> {
    let mut files = files_below(folder)?;
    let bindings = folder.join("pkg");
    files.retain(|file| match file.extension().and_then(|end| end.to_str()) {
        Some("js") => file.starts_with(&bindings),
        extension => extension == Some("css"),
    });
    esbuild(project, &["--allow-overwrite"], folder, folder, &files)
}

/// Minifies `files` with esbuild, and writes them to the same places below `to` as they have below `from`.
fn esbuild(
    project: &Project,
    options: &[&str],
    from: &Path,
    to: &Path,
    files: &[PathBuf],
) -> Result<()> {
    let folder = |option: &str, folder: &Path| {
        let mut argument = std::ffi::OsString::from(option);
        argument.push(folder);
        argument
    };
    let target = browsers::esbuild_target();
    let fixed = ["--minify", "--log-level=warning", &target];
    let fixed = fixed.iter().chain(options).map(Into::into);
    let arguments = fixed.chain([folder("--outbase=", from), folder("--outdir=", to)]);
    let arguments = arguments.chain(files.iter().map(|file| file.clone().into_os_string()));
    process::run(&cmd(project.npm_program("esbuild"), arguments), "esbuild")
}

/// Copies the files that need no build step: neither scripts, which are bundled, nor types, nor hidden files.
fn copy_page(from: &Path, to: &Path) -> Result<()> {
    for file in files_below(from)? {
        let path = file.strip_prefix(from)?;
        if !is_copied(path) {
            continue;
        }
        copy_file(&file, &to.join(path))?;
    }
    Ok(())
}

fn is_copied(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let hidden = path.iter().any(|part| part.to_string_lossy().starts_with('.'));
    let is_bundled = name.ends_with(".js") && !path.starts_with("pkg");
    !(hidden
        || is_bundled
        || !is_served(path)
        || path.ends_with("pkg.partial")
        // Only a page that is connected to real processes loads these.
        || path.starts_with("clients"))
}

/// Whether browsers ask for the file: neither types, nor hidden files, nor notes about the build, nor the crate in `www`.
pub(crate) fn is_served(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let ends = [".d.ts", ".stamp", ".rs", ".toml"];
    !(name.starts_with('.') || ends.iter().any(|end| name.ends_with(end)))
}

impl Sizes {
    /// The sizes of the files in `folder`. The scripts `later` are not loaded when the page opens.
    fn of(folder: &Path, later: &BTreeSet<String>) -> Result<Self> {
        let mut sizes = Self::default();
        for file in files_below(folder)? {
            let bytes = gzipped(&fs::read(&file)?)?.len();
            let is_later = later.iter().any(|script| file == folder.join(script));
            match file.extension().and_then(|end| end.to_str()) {
                // The page loads only the lesson that it shows.
                Some("md") => {}
                // Only marking needs these.
                _ if file.parent() == folder.join(SUBMISSIONS).parent() => {}
                Some("wasm") => sizes.wasm += bytes,
                _ if is_later || file.ends_with(head_start::LATER_STYLE) => sizes.later += bytes,
                _ => sizes.opening += bytes,
            }
        }
        Ok(sizes)
    }

    /// Each size with its name and its budget.
    fn budgets(&self) -> [(&'static str, usize, usize); 3] {
        [
            ("the wasm module", self.wasm, WASM_BYTES_MAX),
            ("the page as it opens", self.opening, OPENING_BYTES_MAX),
            ("the page with all parts", self.opening + self.later, PAGE_BYTES_MAX),
        ]
    }

    fn table(&self) -> String {
        let rows = self.budgets().map(|(name, bytes, budget)| {
            let (bytes, budget) = (kilobytes(bytes), kilobytes(budget));
            format!("{name:<24} {bytes:>8} KB gzipped of {budget:>6} KB")
        });
        rows.join("\n")
    }

    fn check(&self) -> Result<()> {
        for (name, bytes, budget) in self.budgets() {
            if bytes > budget {
                let over = kilobytes(bytes - budget);
                bail!("{name} is {over} KB over its budget");
            }
        }
        Ok(())
    }
}

fn kilobytes(bytes: usize) -> String {
    format!("{}.{}", bytes / 1000, bytes % 1000 / 100)
}

pub(crate) fn gzipped(bytes: &[u8]) -> Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(bytes)?;
    Ok(encoder.finish()?)
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use super::{
        ENGINE, MAIN, OPENING_BYTES_MAX, PAGE_BYTES_MAX, Scripts, Sizes, WASM_BYTES_MAX, WORKER,
        copy_page, files_below, is_copied,
    };

    #[test]
    fn fails_from_one_byte_over_a_budget() {
        let later = PAGE_BYTES_MAX - OPENING_BYTES_MAX;
        let full = || Sizes { wasm: WASM_BYTES_MAX, opening: OPENING_BYTES_MAX, later };
        full().check().expect("within budget");
        for (over, named) in [
            (Sizes { wasm: WASM_BYTES_MAX + 1, ..full() }, "wasm module"),
            (Sizes { opening: OPENING_BYTES_MAX + 1, later: 0, ..full() }, "as it opens"),
            (Sizes { later: later + 1, ..full() }, "all parts"),
        ] {
            let error = over.check().expect_err("over budget").to_string();
            assert!(error.contains(named), "{error}");
        }
    }

    /// Given a page that imports a shared script, and another one on demand, then only the shared one counts for the
    /// opening, and the page preloads it.
    #[test]
    fn scripts_that_are_imported_on_demand_do_not_belong_to_the_opening() {
        let metafile = r#"{ "outputs": {
            "out/main.js": { "imports": [
                { "path": "out/chunk-A.js", "kind": "import-statement" },
                { "path": "out/details-B.js", "kind": "dynamic-import" }
            ] },
            "out/chunk-A.js": { "imports": [] },
            "out/details-B.js": { "imports": [
                { "path": "out/chunk-A.js", "kind": "import-statement" },
                { "path": "out/chunk-C.js", "kind": "import-statement" }
            ] },
            "out/chunk-C.js": { "imports": [] }
        } }"#;
        let scripts = Scripts::read(metafile).expect("a metafile");
        assert!(scripts.first.iter().eq(["chunk-A.js"]), "{scripts:?}");
        assert!(scripts.later.iter().eq(["chunk-C.js", "details-B.js"]), "{scripts:?}");
        let page = "<script type=\"module\" src=\"main.js\"></script>";
        let page = scripts.preload(page).expect("the page has its script");
        assert!(page.starts_with("<script type"), "{page}");
        assert!(page.ends_with("<link rel=\"modulepreload\" href=\"chunk-A.js\">"), "{page}");
    }

    #[test]
    fn copies_the_page_without_types_and_measures_it() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let (www, out) = (folder.path().join("www"), folder.path().join("out"));
        fs::create_dir_all(www.join("pkg")).expect("a folder");
        for name in ["index.html", "pkg/shardscope_web.d.ts", "pkg/made-from.stamp", ENGINE] {
            fs::write(www.join(name), "x".repeat(100_000)).expect("a file");
        }
        copy_page(&www, &out).expect("the copy");
        assert!(out.join(ENGINE).is_file() && out.join("index.html").is_file());
        assert!(!out.join("pkg/shardscope_web.d.ts").exists());
        let sizes = Sizes::of(&out, &["index.html".to_owned()].into()).expect("the sizes");
        assert_eq!((sizes.wasm, sizes.opening), (sizes.later, 0));
        assert!((50..1000).contains(&sizes.later), "{sizes:?}");
    }

    /// Given the page's sources, then each script that a tag or a worker loads is an entry. No other script is
    /// published.
    #[test]
    fn every_script_that_is_loaded_by_its_address_is_an_entry() {
        let www = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../www"));
        let mut named = Vec::new();
        for file in files_below(www).expect("the page is here") {
            let starts: &[&str] = match file.extension().and_then(|end| end.to_str()) {
                Some("html") => &["<script type=\"module\" src=\""],
                Some("js") if !file.starts_with(www.join("pkg")) => {
                    &["url: new URL('", "new SharedWorker(new URL('", ".register(new URL('"]
                }
                _ => continue,
            };
            let text = fs::read_to_string(&file).expect("it is text");
            for start in starts {
                let names =
                    text.split(start).skip(1).filter_map(|rest| rest.split(['"', '\'']).next());
                named.extend(names.map(str::to_owned));
            }
        }
        named.sort();
        named.dedup();
        let mut entries = [MAIN, WORKER];
        entries.sort_unstable();
        assert_eq!(named, entries);
    }

    #[test]
    fn bundled_scripts_hidden_files_and_types_are_not_copied() {
        assert!(is_copied(Path::new("view/scene.css")));
        assert!(is_copied(Path::new("pkg/shardscope_web.js")));
        assert!(!is_copied(Path::new("view/scene.js")));
        assert!(!is_copied(Path::new(".git/config")));
        assert!(!is_copied(Path::new("pkg/shardscope_web_bg.wasm.d.ts")));
    }
}
