//! Changes the published `index.html` so that a slow link shows the cluster soon: it gets one style sheet, an early request for
//! the module, and the first view of the default run.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use duct::cmd;
use shardscope_single_file::style_sheets;
use xtask::project::{ENGINE, Project};

use crate::single_file::{bundled, hash};

const STYLE: &str = "style.css";

/// Changes the page in `folder`, whose module must not change afterwards.
pub(crate) fn add(project: &Project, folder: &Path) -> Result<()> {
    let index = folder.join("index.html");
    let page = with_one_style_sheet(folder, &fs::read_to_string(&index)?)?;
    let sources = project.root.join("xtask/src/page_tools");
    let early = fs::read_to_string(sources.join("early.js"))?;
    let early = bundled(project, "early.js", Some(&early), "--format=iife")?;
    let view = cmd!("node", sources.join("first-view.mjs"), folder).read();
    let view = view.context("the engine gives no first view")?.replace('<', "\\u003c");
    let bytes = fs::metadata(folder.join(ENGINE))?.len();
    let edits = [
        ("script-src 'self'", format!("script-src 'self' '{}'", hash(&early))),
        ("</head>", format!("  <script>{early}</script>\n</head>")),
        ("<body ", format!("<body data-module-bytes=\"{bytes}\" ")),
        (
            "</body>",
            format!("<script type=\"application/json\" id=\"first-view\">{view}</script>\n</body>"),
        ),
    ];
    let page = edits.into_iter().try_fold(page, |page, (old, new)| {
        ensure!(page.contains(old), "index.html has no {old}");
        Ok(page.replacen(old, &new, 1))
    })?;
    Ok(fs::write(index, page)?)
}

fn with_one_style_sheet(folder: &Path, page: &str) -> Result<String> {
    let names: Vec<_> = style_sheets(page).collect();
    let all = names.iter().map(|name| fs::read_to_string(folder.join(name)));
    fs::write(folder.join(STYLE), all.collect::<Result<String, _>>()?)?;
    fs::remove_dir_all(folder.join("style"))?;
    let (first, others) = names.split_first().context("index.html has no style sheet")?;
    let lines = page.lines().filter(|line| !others.iter().any(|name| line.contains(name)));
    Ok(lines.map(|line| line.replace(first, STYLE) + "\n").collect())
}
