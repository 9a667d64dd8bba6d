//! The one table from which every seed draws its modes.

use std::time::Duration;

use super::plan::RunPlan;
use super::rng::SwarmRng;
use super::settings::{RunMode, RunSettings};

/// A special condition of a run.
pub(super) struct Mode {
    pub(super) name: &'static str,
    /// Its probability, unless a rival is drawn first or is requested.
    percent: u64,
    /// The modes whose load or faults it would replace. All others combine with it.
    rivals: &'static [&'static str],
    is_requested: fn(RunMode) -> bool,
    pub(super) apply: fn(&mut RunPlan, &mut SwarmRng),
}

/// The modes, in the order in which they change a plan.
#[rustfmt::skip]
pub(super) const MODES: [Mode; 13] = [
    Mode { name: "lease reads", percent:  5, rivals: &["sick", "rest", "overload"],  is_requested: |it| it.lease_reads, apply: RunPlan::read_on_leases },
    Mode { name: "sleep",       percent: 25, rivals: &["overload"],                  is_requested: |it| it.sleep,       apply: RunPlan::let_shards_sleep },
    Mode { name: "sick",        percent: 18, rivals: &["rest", "races", "overload"], is_requested: |it| it.sick,        apply: RunPlan::use_sick_machines },
    Mode { name: "rest",        percent: 18, rivals: &["races", "overload"],         is_requested: |it| it.rest,        apply: RunPlan::come_to_rest },
    Mode { name: "races",       percent: 25, rivals: &[],                            is_requested: |it| it.races,       apply: |plan, _| plan.races = true },
    Mode { name: "overload",    percent: 15, rivals: &[],                            is_requested: |_| false,           apply: RunPlan::overload },
    Mode { name: "merges",      percent: 33, rivals: &["lease reads"],               is_requested: |it| it.merges,      apply: RunPlan::merge_shards },
    Mode { name: "wrong disks", percent: 25, rivals: &[],                            is_requested: |it| it.wrong_disks, apply: RunPlan::use_wrong_disks },
    Mode { name: "drains",      percent: 20, rivals: &[],                            is_requested: |it| it.drains,      apply: RunPlan::drain_nodes },
    Mode { name: "sites",       percent: 25, rivals: &["lease reads", "rest"],       is_requested: |it| it.sites,       apply: RunPlan::use_sites },
    Mode { name: "timestamps",  percent:  8, rivals: &["overload"],                  is_requested: |_| false,           apply: RunPlan::use_increasing_keys },
    Mode { name: "two splits",  percent:  8, rivals: &["sick", "rest"],              is_requested: |_| false,           apply: |plan, _| (plan.splits_twice, plan.phases) = (true, false) },
    Mode { name: "idle disk",   percent:  6, rivals: &["sick", "rest"],              is_requested: |_| false,           apply: |plan, _| (plan.holds_idle_disks, plan.phases) = (true, false) },
];

/// These modes last for most of a minute, so runs that are to be shorter than the default do not draw them.
const LONG_MODES: [&str; 2] = ["sick", "rest"];
const DEFAULT_LENGTH: Duration = Duration::from_secs(20);

/// The modes of a run, in the order of the table.
pub(super) fn draw(
    seed: u64,
    settings: &RunSettings,
) -> impl Iterator<Item = &'static Mode> + use<> {
    let mut rng = SwarmRng::new(!seed);
    let mut chosen: Vec<_> =
        MODES.iter().filter(|mode| (mode.is_requested)(settings.mode)).collect();
    for mode in MODES.iter().filter(|_| !settings.all_faults) {
        let is_rival =
            |other: &&Mode| other.rivals.contains(&mode.name) || mode.rivals.contains(&other.name);
        let is_too_long = settings.length < DEFAULT_LENGTH && LONG_MODES.contains(&mode.name);
        if rng.chance(mode.percent, 100) && !is_too_long && !chosen.iter().any(is_rival) {
            chosen.push(mode);
        }
    }
    MODES.iter().filter(move |mode| chosen.iter().any(|it| it.name == mode.name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_two_hundred_seeds_draw_every_mode_and_valid_options() {
        let settings = RunSettings::of(DEFAULT_LENGTH);
        for seeds in [1, 777, 20_001, 1_618_033_900].map(|first| first..first + 200) {
            let drawn: Vec<_> = seeds.clone().flat_map(|seed| draw(seed, &settings)).collect();
            for Mode { name, .. } in &MODES {
                assert!(
                    drawn.iter().filter(|it| it.name == *name).count() >= 3,
                    "{name}, {seeds:?}"
                );
            }
            for seed in seeds {
                let options = RunPlan::of(seed, DEFAULT_LENGTH, None).options;
                options.validate().unwrap_or_else(|error| panic!("seed {seed}: {error}"));
            }
        }
    }
}
