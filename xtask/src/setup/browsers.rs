//! Finds Chrome and Firefox and the drivers that let a program control them. Installs those that are missing.

use std::env;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};

use crate::setup::system::System;
use crate::setup::{apt, cargo_tools};
use xtask::process;
use xtask::project::Project;

/// A browser and its driver.
pub(crate) struct Browser {
    /// The browser's program.
    pub(crate) browser: PathBuf,
    /// The driver's program.
    pub(crate) driver: PathBuf,
}

/// A program, where to look for it, and how to install it.
struct Program<'a> {
    /// Its name in messages.
    name: &'a str,
    /// An environment variable with its path. If it is set, no other place is searched.
    variable: &'a str,
    /// Its names on `PATH`.
    names: &'a [&'a str],
    /// Its usual paths outside of `PATH`.
    paths: &'a [&'a str],
    /// Debian's package. Other systems have none that fits, or give it another name.
    package: &'a str,
    /// How to install it on a system without that package.
    advice: fn(System) -> &'static str,
}

const CHROME: Program<'_> = Program {
    name: "Chrome",
    variable: "SHARDSCOPE_CHROMIUM",
    names: &["chromium", "chromium-browser", "google-chrome-stable", "google-chrome", "chrome"],
    paths: &[
        "/Applications/Google Chrome.app/Contents/MacOS/Google Chrome",
        "C:\\Program Files\\Google\\Chrome\\Application\\chrome.exe",
    ],
    package: "chromium",
    advice: |system| match system {
        System::MacOs => "run `brew install --cask google-chrome`",
        System::Ubuntu => {
            "install Chrome from https://www.google.com/chrome, because Ubuntu's Chromium is a snap, whose sandbox \
             hinders tests"
        }
        System::Windows => "install Chrome from https://www.google.com/chrome",
        System::Debian | System::OtherLinux => "install Chromium with your package manager",
    },
};
const HEADLESS_SHELL: Program<'_> = Program {
    name: "Chromium's headless shell",
    names: &["chromium-headless-shell", "chrome-headless-shell"],
    paths: &[],
    package: "chromium-headless-shell",
    ..CHROME
};
const CHROMEDRIVER: Program<'_> = Program {
    name: "chromedriver",
    variable: "CHROMEDRIVER",
    names: &["chromedriver"],
    paths: &["/usr/lib/chromium/chromedriver", "/usr/lib/chromium-browser/chromedriver"],
    package: "chromium-driver",
    // Homebrew disabled its cask, and Ubuntu's package is a snap.
    advice: |_| {
        "run `npx @puppeteer/browsers install chromedriver@stable`, and set CHROMEDRIVER to the path that it prints. If \
         your Chrome is older, write its version instead of `stable`"
    },
};
const FIREFOX: Program<'_> = Program {
    name: "Firefox",
    variable: "SHARDSCOPE_FIREFOX",
    names: &["firefox", "firefox-esr"],
    paths: &[
        "/Applications/Firefox.app/Contents/MacOS/firefox",
        "C:\\Program Files\\Mozilla Firefox\\firefox.exe",
    ],
    package: "firefox-esr",
    advice: |system| match system {
        System::MacOs => "run `brew install --cask firefox`",
        System::Ubuntu => {
            "install Mozilla's package (https://support.mozilla.org/kb/install-firefox-linux), because Ubuntu's is a \
             snap, whose sandbox hinders geckodriver"
        }
        System::Windows => "install Firefox from https://www.firefox.com",
        System::Debian | System::OtherLinux => "install Firefox with your package manager",
    },
};

/// Chrome or Chromium without its driver, which Playwright does not need.
pub(crate) fn chromium(project: &Project) -> Result<PathBuf> {
    CHROME.find_or_install(project)
}

/// Chromium's headless shell, which has no windows and runs the page's tests in three quarters of the time. Where it is
/// missing and cannot be installed, or where the user names a browser, this is [`chromium`].
pub(crate) fn fastest_chromium(project: &Project) -> Result<PathBuf> {
    if env::var_os(CHROME.variable).is_some() {
        return chromium(project);
    }
    HEADLESS_SHELL.find_or_install(project).or_else(|_| chromium(project))
}

/// Chrome or Chromium, with chromedriver.
pub(crate) fn chrome(project: &Project) -> Result<Browser> {
    let browser = chromium(project)?;
    Ok(Browser { browser, driver: CHROMEDRIVER.find_or_install(project)? })
}

/// Firefox, with geckodriver.
pub(crate) fn firefox(project: &Project) -> Result<Browser> {
    let browser = FIREFOX.find_or_install(project)?;
    let driver = match env::var_os("GECKODRIVER") {
        Some(path) => PathBuf::from(path),
        None => cargo_tools::geckodriver(project)?,
    };
    Ok(Browser { browser, driver })
}

impl Program<'_> {
    fn find_or_install(&self, project: &Project) -> Result<PathBuf> {
        let Self { name, variable, package, .. } = self;
        if let Some(path) = env::var_os(variable) {
            let path = PathBuf::from(path);
            if !path.is_file() {
                bail!(
                    "{variable}={} is not a file: correct the path, or unset the variable",
                    path.display()
                );
            }
            return Ok(path);
        }
        let system = System::current();
        let packages: &[&str] = if system == System::Debian { &[package] } else { &[] };
        let advice = (self.advice)(system);
        apt::ensure(project, name, packages, advice, || self.find().is_some())?;
        self.find().with_context(|| format!("{name} is not on PATH: set {variable} to its path"))
    }

    fn find(&self) -> Option<PathBuf> {
        let on_path = self.names.iter().find_map(|name| process::on_path(name));
        let elsewhere = || self.paths.iter().map(Path::new).find(|path| path.is_file());
        on_path.or_else(|| elsewhere().map(Path::to_owned))
    }
}

#[cfg(test)]
mod tests {
    use super::{CHROME, CHROMEDRIVER, FIREFOX};
    use crate::setup::system::System;

    #[test]
    fn each_system_gets_advice_that_works_there() {
        let advice = |system| [CHROME, FIREFOX].map(|program| (program.advice)(system));
        let [chrome, firefox] = advice(System::MacOs);
        assert_eq!(chrome, "run `brew install --cask google-chrome`");
        assert_eq!(firefox, "run `brew install --cask firefox`");
        let [chrome, firefox] = advice(System::Ubuntu);
        assert!(chrome.starts_with("install Chrome from https://www.google.com/chrome"));
        assert!(firefox.starts_with("install Mozilla's package"));
        for system in [System::Ubuntu, System::OtherLinux, System::Windows, System::MacOs] {
            let driver = (CHROMEDRIVER.advice)(system);
            assert!(driver.contains("npx @puppeteer/browsers install chromedriver@stable"));
            let all = [driver].into_iter().chain(advice(system));
            assert!(all.into_iter().all(|advice| !advice.contains("apt-get")), "{system:?}");
        }
    }
}
