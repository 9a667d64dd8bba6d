//! The title and the captions that a script gives its run.

use crate::cluster::TimedCommand;
use crate::command::Command;
use crate::view::{CaptionView, PhaseView, ScenarioView, set_title};
use shardscope_runtime::order::Order;

/// Maximum number of captions in a view. Older ones are left out.
const CAPTIONS_MAX: usize = 100;

/// Adds the title and the captions of the commands so far, and orders all captions by time.
pub fn add_own_captions(
    phase: &mut PhaseView,
    scenario: &mut Option<ScenarioView>,
    captions: &mut Vec<CaptionView>,
    commands: &[TimedCommand],
) {
    let title = commands.iter().enumerate().rev().find_map(|(at, timed)| match &timed.command {
        Command::Title { text } => Some((at, text)),
        _ => None,
    });
    let first = title.map_or(0, |(at, _)| at);
    if let Some((_, title)) = title {
        set_title(title, phase, scenario, captions);
    }
    let view = |(at, timed): (usize, &TimedCommand)| match &timed.command {
        Command::Say { text } => Some(CaptionView {
            id: format!("own-{at}"),
            phase: 0,
            text: text.clone(),
            details: String::new(),
            call: String::new(),
            tikv: String::new(),
            shown_ns: Some(timed.time_ns),
            statement: None,
        }),
        _ => None,
    };
    let own = commands.iter().enumerate().skip(first).rev().filter_map(view).take(CAPTIONS_MAX);
    let mut own: Vec<CaptionView> = own.collect();
    own.reverse();
    captions.append(&mut own);
    captions.order_by_key(|caption| caption.shown_ns);
}
