//! Describes the machine that runs the benchmarks.

use std::env::consts::{ARCH, OS};
use std::{fs, thread};

/// For example, `2 cores of AMD EPYC 7B13, 24 GiB of memory, linux on x86_64`. Only Linux names its processor and memory.
pub(super) fn describe() -> String {
    let read = |path| fs::read_to_string(path).unwrap_or_default();
    let cores = thread::available_parallelism().map_or(1, usize::from);
    format!("{}, {OS} on {ARCH}", hardware(cores, &read("/proc/cpuinfo"), &read("/proc/meminfo")))
}

fn hardware(cores: usize, cpuinfo: &str, meminfo: &str) -> String {
    let processor = field(cpuinfo, "model name").map(|name| format!(" of {name}"));
    let kib = field(meminfo, "MemTotal").and_then(|text| text.strip_suffix(" kB")?.parse().ok());
    let memory = kib.map(|kib: u64| format!(", {} GiB of memory", kib.div_ceil(1 << 20)));
    format!("{cores} cores{}{}", processor.unwrap_or_default(), memory.unwrap_or_default())
}

/// The value in the first line `name: value`.
fn field<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    let mut fields = text.lines().filter_map(|line| line.split_once(':'));
    fields.find(|(key, _)| key.trim() == name).map(|(_, value)| value.trim())
}

#[cfg(test)]
mod tests {
    use super::hardware;

    #[test]
    fn the_description_has_what_the_system_tells() {
        let (cpuinfo, meminfo) = ("model\t: 1\nmodel name\t: Chip 9\n", "MemTotal:  8100000 kB\n");
        assert_eq!(hardware(4, cpuinfo, meminfo), "4 cores of Chip 9, 8 GiB of memory");
        assert_eq!(hardware(4, "", ""), "4 cores");
    }
}
