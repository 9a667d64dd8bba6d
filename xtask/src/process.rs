//! Runs other programs. They get no standard input, so that none waits for an answer.

use std::ffi::OsString;
use std::io::{BufRead, BufReader};
use std::path::PathBuf;
use std::process::{ExitCode, ExitStatus, exit};

use anyhow::{Context, Result, bail};
use duct::Expression;
use shardscope_io::OUTPUT_CLOSED;
use which::WhichConfig;
use which::sys::{RealSys, Sys};

/// Runs a command and shows its output. A failed command is an error.
pub fn run(command: &Expression, name: &str) -> Result<()> {
    let output =
        command.stdin_null().unchecked().run().with_context(|| format!("cannot start {name}"))?;
    check(output.status, name)
}

/// Fails if a program has failed. If it ended because nobody reads its output, which is also that of this process, this
/// process ends, too.
fn check(status: ExitStatus, name: &str) -> Result<()> {
    match status.code() {
        Some(0) => Ok(()),
        Some(OUTPUT_CLOSED) => exit(OUTPUT_CLOSED),
        _ => bail!("{name} failed ({status}); what it printed is above"),
    }
}

/// Runs a command, shows its output, and returns its exit code.
pub fn exit_code(command: &Expression, name: &str) -> Result<ExitCode> {
    let output =
        command.stdin_null().unchecked().run().with_context(|| format!("cannot start {name}"))?;
    let code = output.status.code().and_then(|code| u8::try_from(code).ok());
    Ok(code.map_or(ExitCode::FAILURE, ExitCode::from))
}

/// Runs a command and shows its output only if it fails.
pub fn run_quietly(command: &Expression, name: &str) -> Result<()> {
    let output = command
        .stdin_null()
        .stderr_to_stdout()
        .stdout_capture()
        .unchecked()
        .run()
        .with_context(|| format!("cannot start {name}"))?;
    if !output.status.success() {
        print!("{}", String::from_utf8_lossy(&output.stdout));
    }
    check(output.status, name)
}

/// Returns the trimmed standard output of a command; `None` if it fails or does not exist.
pub fn read(command: &Expression) -> Option<String> {
    let text = command.stdin_null().stderr_null().read().ok()?;
    Some(text.trim().to_owned())
}

/// Runs a command, shows its output, and calls `each_line` for each line. Returns whether the command succeeded.
pub fn run_and_watch(
    command: &Expression,
    name: &str,
    mut each_line: impl FnMut(&str),
) -> Result<bool> {
    let handle = command
        .stdin_null()
        .stderr_to_stdout()
        .unchecked()
        .reader()
        .with_context(|| format!("cannot start {name}"))?;
    let mut output = BufReader::new(&handle);
    let mut line = Vec::new();
    while output.read_until(b'\n', &mut line)? > 0 {
        let text = String::from_utf8_lossy(&line);
        print!("{text}");
        each_line(&text);
        line.clear();
    }
    match handle.try_wait()? {
        Some(output) => Ok(output.status.success()),
        None => bail!("{name} closed its output and did not exit"),
    }
}

/// The program's path, if it is on `PATH`. On Windows, its file has an extension of `PATHEXT`, such as `npm.cmd`.
pub fn on_path(program: &str) -> Option<PathBuf> {
    find(RealSys, program)
}

fn find(system: impl Sys, program: &str) -> Option<PathBuf> {
    WhichConfig::new_with_sys(system).binary_name(program.into()).first_result().ok()
}

/// `PATH` with `folders` in front.
pub fn path_with(folders: &[PathBuf]) -> Result<OsString> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::join_paths(folders.iter().cloned().chain(std::env::split_paths(&path)))
        .context("PATH contains an invalid folder name")
}

#[cfg(test)]
mod tests {
    use std::ffi::{OsStr, OsString};
    use std::io::{self, ErrorKind};
    use std::path::{Path, PathBuf};

    use duct::cmd;
    use which::sys::{Sys, SysMetadata, SysReadDirEntry};

    use super::{find, read, run_and_watch};

    /// A Windows with these files in the only folder on `PATH`.
    struct Windows(&'static [&'static str]);

    struct AnyFile;

    impl SysMetadata for AnyFile {
        fn is_symlink(&self) -> bool {
            false
        }

        fn is_file(&self) -> bool {
            true
        }
    }

    impl SysReadDirEntry for AnyFile {
        fn file_name(&self) -> OsString {
            unreachable!("no folder is read")
        }

        fn path(&self) -> PathBuf {
            unreachable!("no folder is read")
        }
    }

    impl Sys for Windows {
        type ReadDirEntry = AnyFile;
        type Metadata = AnyFile;

        fn is_windows(&self) -> bool {
            true
        }

        fn current_dir(&self) -> io::Result<PathBuf> {
            Ok("work".into())
        }

        fn home_dir(&self) -> Option<PathBuf> {
            None
        }

        fn env_split_paths(&self, paths: &OsStr) -> Vec<PathBuf> {
            vec![paths.into()]
        }

        fn env_path(&self) -> Option<OsString> {
            Some("/tools".into())
        }

        fn env_path_ext(&self) -> Option<OsString> {
            Some(".com;.exe;.bat;.cmd".into())
        }

        fn metadata(&self, path: &Path) -> io::Result<AnyFile> {
            let name = path.strip_prefix("/tools").ok().and_then(Path::to_str);
            let exists = name.is_some_and(|name| self.0.contains(&name));
            exists.then_some(AnyFile).ok_or_else(|| ErrorKind::NotFound.into())
        }

        fn symlink_metadata(&self, path: &Path) -> io::Result<AnyFile> {
            self.metadata(path)
        }

        fn read_dir(&self, _: &Path) -> io::Result<Box<dyn Iterator<Item = io::Result<AnyFile>>>> {
            Err(ErrorKind::NotFound.into())
        }

        fn is_valid_executable(&self, _: &Path) -> io::Result<bool> {
            // Windows cannot start a file without an extension, such as npm's script for other systems.
            Ok(false)
        }
    }

    #[test]
    fn programs_are_found_on_windows_by_their_names_without_extension() {
        let files = &["cargo-nextest.exe", "npm", "npm.cmd"];
        let find = |program| find(Windows(files), program);
        assert_eq!(find("cargo-nextest"), Some("/tools/cargo-nextest.exe".into()));
        assert_eq!(find("npm"), Some("/tools/npm.cmd".into()));
        assert_eq!(find("apt-get"), None);
    }

    #[test]
    #[cfg_attr(windows, ignore = "it needs `sh`")]
    fn run_and_watch_reports_every_line_of_both_outputs_and_the_outcome() {
        let mut lines = Vec::new();
        let command = cmd!("sh", "-c", "echo one; echo two >&2; printf three; exit 3");
        let success = run_and_watch(&command, "sh", |line| lines.push(line.trim().to_owned()));
        assert!(!success.expect("sh starts"));
        assert_eq!(lines, ["one", "two", "three"]);
    }

    #[test]
    #[cfg_attr(windows, ignore = "it needs `sh`")]
    fn read_returns_none_if_the_program_fails_or_is_missing() {
        assert_eq!(read(&cmd!("sh", "-c", "echo text")).as_deref(), Some("text"));
        assert_eq!(read(&cmd!("sh", "-c", "echo text; exit 1")), None);
        assert_eq!(read(&cmd!("no-such-program-at-all")), None);
    }
}
