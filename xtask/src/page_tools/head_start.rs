//! Changes the published `index.html` so that a slow link shows the cluster soon: it waits for one style sheet, and gets an early request for
//! the module, and the first view of the default run.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use duct::cmd;
use shardscope_single_file::style_sheets;
use xtask::project::{ENGINE, Project};

use crate::single_file::{bundled, hash};

const STYLE: &str = "style.css";
/// The sheets with the attribute `data-later`. They belong to `details.js`, which switches them on.
pub(crate) const LATER_STYLE: &str = "details.css";

/// Changes the page in `folder`, whose module must not change afterwards.
pub(crate) fn add(project: &Project, folder: &Path) -> Result<()> {
    let index = folder.join("index.html");
    let page = with_joined_styles(folder, &fs::read_to_string(&index)?)?;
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

fn with_joined_styles(folder: &Path, page: &str) -> Result<String> {
    let links = page.lines().filter_map(|line| Some((line, style_sheets(line).next()?)));
    let (later, first): (Vec<_>, Vec<_>) = links.partition(|it| it.0.contains("data-later"));
    let mut page = page.to_owned();
    for (file, more, links) in [(STYLE, "", first), (LATER_STYLE, " media=\"not all\"", later)] {
        let all = links.iter().map(|it| fs::read_to_string(folder.join(it.1)));
        fs::write(folder.join(file), all.collect::<Result<String, _>>()?)?;
        let mut joined = Some(format!("  <link rel=\"stylesheet\" href=\"{file}\"{more}>\n"));
        for (line, _) in links {
            page = page.replace(&format!("{line}\n"), &joined.take().unwrap_or_default());
        }
    }
    fs::remove_dir_all(folder.join("style"))?;
    Ok(page)
}
