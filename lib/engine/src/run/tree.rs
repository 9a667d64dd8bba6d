//! The branches of a run: the commands of each, and the keyframes from which they can be reached.
//!
//! The tree outlives a seek: the owner of the keyframes carries it over as text. It must not know
//! how a keyframe is stored.

use serde::{Deserialize, Serialize};

use super::{Run, StartedScript};
use crate::cluster::{Checkpoint, DURATION_MAX_NS, Recording, SimulatedCluster, TimedCommand};
use crate::difference::comparable;
use crate::error::CommandError;
use crate::moment::{Moment, RunOutcome, SeekTarget};
use crate::view::{
    AvailabilityChange, EventView, Interruption, MarkedEvent, Milestone, OutcomeView,
};

/// Maximum number of branches of a run, to keep their list readable.
pub const BRANCHES_MAX: usize = 64;
/// Maximum number of events that a branch keeps for its timeline while another branch is current.
const MARKS_MAX: usize = 300;
/// Most seeks go back less than this, and should be instant. If memory is short, keyframes this recent are kept
/// `RECENT_DENSITY` times closer together. A longer period would take most of the memory from the rest of an hour.
const RECENT_NS: u64 = 12_000_000_000;
const RECENT_DENSITY: u64 = 40;

/// A command of a branch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RecordedCommand {
    /// The command and when it was given.
    pub timed: TimedCommand,
    /// Whether a script gave it. The script gives it again when the branch is repeated.
    pub by_script: bool,
    /// Whether it belongs to the same click as the command before it. Undo takes them back together.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_joined: bool,
}

impl RecordedCommand {
    /// A command that was not given by a script.
    #[must_use]
    pub fn manual(timed: TimedCommand) -> Self {
        Self { timed, by_script: false, is_joined: false }
    }
}

/// A branch of a run: one sequence of commands, and its results.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Branch {
    /// Its id, which is never reused.
    pub id: u32,
    /// The branch that it forked from; `None` for the first one.
    pub parent: Option<u32>,
    /// Where it forked.
    pub from: Moment,
    /// Its display name.
    pub name: String,
    /// The latest moment that the run reached on it.
    pub head: Moment,
    /// Its outcome so far.
    pub outcome: RunOutcome,
    /// Its outcome, with the impact on clients.
    #[serde(default)]
    pub result: OutcomeView,
    /// All commands since the start of the run.
    pub given: Vec<RecordedCommand>,
    /// All scripts since the start of the run.
    pub scripts: Vec<StartedScript>,
    /// Digests at moments of the branch.
    pub checkpoints: Vec<Checkpoint>,
    /// The digest at its head.
    pub end: Checkpoint,
    /// The latest major events, for the timeline.
    pub marks: Vec<EventView>,
    /// The changes in the availability of keys.
    pub changes: Vec<AvailabilityChange>,
}

/// A copy of the engine's memory at a moment. The copy itself is stored elsewhere.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Keyframe {
    id: u32,
    branch: u32,
    at: Moment,
}

/// The branches and keyframes of a run. One branch is current.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BranchTree {
    branches: Vec<Branch>,
    current: u32,
    keyframes: Vec<Keyframe>,
    /// The next id of a branch or a keyframe.
    #[serde(rename = "next")]
    next_id: u32,
    /// The interruptions of each branch, as of the last time that the run left its head.
    #[serde(default)]
    interruptions: Vec<(u32, Vec<Interruption>)>,
    /// The milestones among the marks of all branches, each with its branch and the number of its event.
    #[serde(default)]
    milestones: Vec<(u32, u64, Milestone)>,
    /// Likewise, the texts that marks have in a comparison, where these differ from their own.
    #[serde(default)]
    compared_texts: Vec<(u32, u64, String)>,
}

impl BranchTree {
    /// The tree of a run at its start. `name` is the name of its first branch.
    #[must_use]
    pub fn new(run: &Run<impl SimulatedCluster>, name: &str) -> Self {
        let root = Branch {
            id: 0,
            parent: None,
            from: Moment::default(),
            name: name.into(),
            head: run.simulation().log().moment(),
            outcome: RunOutcome::default(),
            result: OutcomeView::default(),
            given: Vec::new(),
            scripts: Vec::new(),
            checkpoints: Vec::new(),
            end: Checkpoint::default(),
            marks: Vec::new(),
            changes: Vec::new(),
        };
        Self {
            branches: vec![root],
            current: 0,
            keyframes: Vec::new(),
            next_id: 1,
            interruptions: Vec::new(),
            milestones: Vec::new(),
            compared_texts: Vec::new(),
        }
    }

    /// The tree of a recording that is replayed. The head of its branch is the recording's end.
    #[must_use]
    pub(crate) fn from_recording<C: SimulatedCluster>(
        run: &Run<C>,
        name: &str,
        recording: &Recording<C::Options>,
    ) -> Self {
        let mut tree = Self::new(run, name);
        let root = tree.current_mut();
        root.given = recording.commands.iter().cloned().map(RecordedCommand::manual).collect();
        (root.checkpoints, root.end) = (recording.checkpoints.clone(), recording.end);
        let (end, commands) = (recording.end, recording.commands.len());
        let Moment { steps, event, .. } = root.head;
        root.head = Moment { fired: end.fired, time_ns: end.time_ns, commands, steps, event };
        tree
    }

    /// Gives the branch of a recording its scripts. `by_script` has the indices of the commands that they gave.
    pub(crate) fn set_scripts(&mut self, scripts: Vec<StartedScript>, by_script: &[usize]) {
        let branch = self.current_mut();
        branch.scripts = scripts;
        for index in by_script {
            if let Some(given) = branch.given.get_mut(*index) {
                given.by_script = true;
            }
        }
    }

    /// Marks a command of the current branch as a part of the click before it. Does nothing if there is no such command.
    pub(crate) fn join(&mut self, index: usize) {
        if let Some(given) = self.current_mut().given.get_mut(index) {
            given.is_joined = true;
        }
    }

    /// Checks a tree that was read from a link or a file.
    pub(crate) fn check(&self) -> Result<(), &'static str> {
        let is_sound = |branch: &Branch| {
            branch.id < self.next_id && branch.parent.is_none_or(|parent| parent < branch.id)
        };
        if self.branch(self.current).is_none()
            || !self.branches.iter().all(is_sound)
            || !self.keyframes.is_empty()
        {
            return Err("its branches do not form a tree");
        }
        let mut steps =
            self.branches.iter().flat_map(|it| &it.scripts).flat_map(|it| &it.script.steps);
        match steps.any(|step| step.after_ns.max(step.at_ns.unwrap_or(0)) > DURATION_MAX_NS) {
            true => Err("one of its scripts waits for too long"),
            false => Ok(()),
        }
    }

    /// All branches, oldest first.
    #[must_use]
    pub fn branches(&self) -> &[Branch] {
        &self.branches
    }

    /// The branch that the run is on.
    #[must_use]
    pub fn current(&self) -> &Branch {
        self.branch(self.current).expect("the current branch is never removed")
    }

    /// The id of the branch that the run is on.
    pub(crate) fn current_id(&self) -> u32 {
        self.current
    }

    /// The same branches without keyframes.
    pub(crate) fn without_keyframes(&self) -> Self {
        Self { keyframes: Vec::new(), ..self.clone() }
    }

    /// The branch with this id.
    #[must_use]
    pub fn branch(&self, id: u32) -> Option<&Branch> {
        self.branches.iter().find(|branch| branch.id == id)
    }

    /// The interruptions of a branch, as [`record_timeline`](Self::record_timeline) saved them.
    pub(crate) fn interruptions(&self, branch: u32) -> Option<&[Interruption]> {
        self.interruptions.iter().find(|(id, _)| *id == branch).map(|(_, all)| &all[..])
    }

    fn current_mut(&mut self) -> &mut Branch {
        let current = self.current;
        let found = self.branches.iter_mut().find(|branch| branch.id == current);
        found.expect("the current branch is never removed")
    }

    /// Whether the run is before the head of the current branch.
    #[must_use]
    pub(crate) fn is_before_head(&self, run: &Run<impl SimulatedCluster>) -> bool {
        run.simulation().log().moment().position() < self.current().head.position()
    }

    /// Adds the run's new commands and scripts to the current branch and moves its head. Does nothing while the run is
    /// before the head.
    pub(crate) fn record_progress(&mut self, run: &Run<impl SimulatedCluster>) {
        let now = run.simulation().log().moment();
        let current = self.current_mut();
        if now.position() < current.head.position() {
            return;
        }
        current.given.extend(run.commands_since(current.given.len()));
        for (known, own) in current.scripts.iter_mut().zip(run.scripts()) {
            known.refused_at = known.refused_at.or(own.refused_at);
        }
        // After a seek to the head, a script that was started there has yet to start again, so keep it.
        let known = current.scripts.len();
        current.scripts.extend(run.scripts().iter().skip(known).cloned());
        current.head = now;
    }

    /// Records progress and saves the current branch's timeline, before the run leaves the branch.
    pub(crate) fn record_timeline(&mut self, run: &Run<impl SimulatedCluster>) {
        self.record_progress(run);
        if self.is_before_head(run) {
            return;
        }
        let simulation = run.simulation();
        let mut marks = simulation.log().marked_events_since(0);
        marks.drain(..marks.len().saturating_sub(MARKS_MAX));
        let (outcome, changes) =
            (simulation.outcome(), simulation.history().availability.changes_since(0));
        let Recording { checkpoints, end, .. } = simulation.recording();
        let is_other = |id| id != self.current && self.branches.iter().any(|other| other.id == id);
        self.interruptions.retain(|(id, _)| is_other(*id));
        self.milestones.retain(|(id, ..)| is_other(*id));
        self.compared_texts.retain(|(id, ..)| is_other(*id));
        for event in simulation.log().major_events_since(0).iter().rev().take(MARKS_MAX) {
            let text = comparable(event).text;
            if text != event.kind.to_string() {
                self.compared_texts.push((self.current, event.seq, text));
            }
        }
        let milestone =
            |mark: &MarkedEvent| Some((self.current, mark.event.seq, mark.milestone.clone()?));
        self.milestones.extend(marks.iter().filter_map(milestone));
        let marks = marks.into_iter().map(|mark| mark.event).collect();
        // Only the times are stored as text.
        let times = |one| Interruption { explanation: None, is_abandoned: false, ..one };
        let interruptions = simulation.interruptions().into_iter().map(times).collect();
        self.interruptions.push((self.current, interruptions));
        let current = self.current_mut();
        (current.marks, current.changes, current.outcome) = (marks, changes, outcome);
        current.result = simulation.outcome_view();
        (current.checkpoints, current.end) = (checkpoints, end);
    }

    /// The marks of the current branch, as they were last recorded.
    pub(crate) fn marked_events(&self) -> Vec<MarkedEvent> {
        let marked = |event: &EventView| {
            let found = self.milestones.iter().find(|it| (it.0, it.1) == (self.current, event.seq));
            MarkedEvent { event: event.clone(), milestone: found.map(|it| it.2.clone()) }
        };
        self.current().marks.iter().map(marked).collect()
    }

    /// The marks of a branch as a comparison shows them.
    pub(crate) fn compared_events(&self, branch: &Branch) -> Vec<EventView> {
        let compared = |event: &EventView| {
            let found =
                self.compared_texts.iter().find(|it| (it.0, it.1) == (branch.id, event.seq));
            EventView { text: found.map_or(&event.text, |it| &it.2).clone(), ..event.clone() }
        };
        branch.marks.iter().map(compared).collect()
    }

    /// Forks a branch at the run's moment and makes it the current one.
    ///
    /// # Errors
    /// [`CommandError::TooManyBranches`].
    pub(crate) fn fork(&mut self, run: &Run<impl SimulatedCluster>) -> Result<(), CommandError> {
        if self.branches.len() >= BRANCHES_MAX {
            return Err(CommandError::TooManyBranches(BRANCHES_MAX));
        }
        let from = run.simulation().log().moment();
        let id = self.next_id;
        self.next_id += 1;
        let mut given = run.commands_since(0);
        for (own, shared) in given.iter_mut().zip(&self.current().given) {
            own.is_joined = shared.is_joined;
        }
        let branch = Branch {
            id,
            parent: Some(self.branch_at(&from)),
            from,
            name: String::new(),
            head: from,
            outcome: RunOutcome::default(),
            result: OutcomeView::default(),
            given,
            scripts: run.scripts().to_vec(),
            checkpoints: Vec::new(),
            end: Checkpoint::default(),
            marks: Vec::new(),
            changes: Vec::new(),
        };
        self.branches.push(branch);
        self.current = id;
        Ok(())
    }

    /// The branch that a moment of the current branch belongs to. If the moment lies before the
    /// fork, that is an ancestor.
    fn branch_at(&self, at: &Moment) -> u32 {
        let mut branch = self.current();
        while let Some(parent) = branch.parent.and_then(|id| self.branch(id)) {
            if at.position() >= branch.from.position() {
                break;
            }
            branch = parent;
        }
        branch.id
    }

    /// Undoes [`fork`](Self::fork) after its first command was refused. `branch` becomes the
    /// current one.
    pub(crate) fn undo_fork(&mut self, branch: u32) {
        let removed = std::mem::replace(&mut self.current, branch);
        self.branches.retain(|b| b.id != removed);
        // The id can be reused, because it was never exposed.
        self.next_id = removed;
    }

    /// Renames a branch; `None` means the current one.
    pub fn rename(&mut self, id: Option<u32>, name: &str) {
        let id = id.unwrap_or(self.current);
        if let Some(branch) = self.branches.iter_mut().find(|branch| branch.id == id) {
            branch.name = name.chars().take(80).collect();
        }
    }

    /// Removes a branch.
    ///
    /// # Errors
    /// Says why the branch is still needed.
    pub fn remove(&mut self, id: u32) -> Result<(), String> {
        if id == self.current {
            return Err("the run is on this branch: switch to another branch first".into());
        }
        if self.branches.iter().any(|branch| branch.parent == Some(id)) {
            return Err("other branches fork from this one: delete them first".into());
        }
        self.branches.retain(|branch| branch.id != id);
        Ok(())
    }

    /// Registers a keyframe of the run's moment and returns its id.
    pub fn add_keyframe(&mut self, run: &Run<impl SimulatedCluster>) -> u32 {
        let id = self.next_id;
        self.next_id += 1;
        let at = run.simulation().log().moment();
        // The first keyframe is the start of all branches, whichever is current when a saved session opens.
        let branch = if self.keyframes.is_empty() { 0 } else { self.branch_at(&at) };
        self.keyframes.push(Keyframe { id, branch, at });
        id
    }

    /// Finds the last keyframe before a target on a branch, and makes that branch the current one.
    /// Returns the keyframe's id and moment; `None` if the branch does not exist.
    pub(crate) fn switch_to_keyframe(
        &mut self,
        branch: u32,
        target: &SeekTarget,
    ) -> Option<(u32, Moment)> {
        let found = self.last_keyframe_before(branch, target)?;
        self.current = branch;
        Some(found)
    }

    /// Makes a branch the current one. Returns false if it does not exist.
    pub(crate) fn switch(&mut self, branch: u32) -> bool {
        let exists = self.branch(branch).is_some();
        self.current = if exists { branch } else { self.current };
        exists
    }

    fn last_keyframe_before(&self, branch: u32, target: &SeekTarget) -> Option<(u32, Moment)> {
        let mut branch = self.branch(branch)?;
        let mut until = Moment { fired: u64::MAX, ..Moment::default() };
        loop {
            let leads_to_target = |k: &&Keyframe| {
                k.branch == branch.id
                    && k.at.position() <= until.position()
                    && target.is_ahead_of(&k.at)
            };
            let last =
                self.keyframes.iter().filter(leads_to_target).max_by_key(|k| k.at.position());
            if let Some(last) = last {
                return Some((last.id, last.at));
            }
            until = branch.from;
            branch = self.branch(branch.parent?)?;
        }
    }

    /// Evicts the keyframe whose loss slows seeks down the least, and returns its id. Recent keyframes stay close
    /// together, and older ones evenly spaced. The first keyframe is never evicted.
    pub fn evict_keyframe(&mut self) -> Option<u32> {
        let now_ns = self.keyframes.iter().map(|k| k.at.time_ns).max()?;
        let is_orphan = |k: &Keyframe| self.branch(k.branch).is_none();
        let orphan = self.keyframes.iter().position(is_orphan);
        let cost = |at: usize| {
            let k = &self.keyframes[at];
            let siblings = self.keyframes.iter().filter(|other| other.branch == k.branch);
            let (mut before, mut after) = (0, now_ns);
            for other in siblings.filter(|other| other.id != k.id) {
                let time_ns = other.at.time_ns;
                if other.at.position() <= k.at.position() {
                    before = before.max(time_ns);
                } else {
                    after = after.min(time_ns);
                }
            }
            // The gap that its removal leaves.
            let gap = after.saturating_sub(before);
            if now_ns - k.at.time_ns < RECENT_NS { gap * RECENT_DENSITY } else { gap }
        };
        let evicted = orphan.or_else(|| (1..self.keyframes.len()).min_by_key(|at| cost(*at)))?;
        Some(self.keyframes.remove(evicted).id)
    }

    /// The tree as text, for a seek.
    #[must_use]
    pub fn to_text(&self) -> String {
        serde_json::to_string(self).expect("plain data without maps always has a JSON form")
    }

    /// Reads the text of [`to_text`](Self::to_text).
    ///
    /// # Errors
    /// Says where the text is damaged.
    pub fn from_text(text: &str) -> Result<Self, String> {
        serde_json::from_str(text).map_err(|e| e.to_string())
    }
}
