//! A session as text: what the page keeps across a reload, and hands out as a link or a file.
//!
//! The text is the [`Recording`] of the current branch with one more field, `session`. Every reader of recordings
//! therefore accepts this text. A plain recording opens as a session whose commands were all given by hand.

use serde::{Deserialize, Serialize};

use super::Session;
use crate::cluster::{Recording, RunOptions, SimulatedCluster, damage, read_json};
use crate::error::Error;
use crate::moment::Moment;
use crate::run::{Branch, BranchTree, Run, StartedScript};

/// Where a reader is in a run. Links and files store it, so a new field needs a default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
pub struct Bookmark {
    /// The moment on screen.
    pub at: Moment,
    /// What the reader has chosen there.
    pub reader: ReaderState,
}

/// What the page shows of a moment, besides the run itself.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase", default)]
pub struct ReaderState {
    /// The name of what is selected, such as `node:2`.
    pub selection: Option<String>,
    /// The id of the headline, if that is not the newest sentence.
    pub sentence: Option<String>,
    /// A digit for each question of a lesson so far: the number of the reader's answer, or 0 if it was skipped.
    pub answers: Option<String>,
    /// Earlier links and files have only the index of the answer to their run's question.
    pub guess: Option<u64>,
    /// The current section of a lesson if it has no stop, or the section at which the reader has left the lesson.
    pub section: Option<u64>,
    /// The key at which the reader has left the handle of the cut.
    pub cut_key: Option<u64>,
    /// Since when the cluster has only been serving while the page waits for a click.
    pub waiting_since_ns: Option<u64>,
    /// When the page's own first script ends. Playback does not stop there.
    pub opening_end_ns: Option<u64>,
    /// Earlier links and files could lie in a copy of their run, which began at this moment.
    #[serde(skip_serializing)]
    #[cfg_attr(feature = "types", ts(skip))]
    tested_at: Option<Moment>,
    #[serde(skip_serializing)]
    #[cfg_attr(feature = "types", ts(skip))]
    is_in_test: bool,
}

impl Bookmark {
    fn in_own_run(self) -> Self {
        let at = self.reader.tested_at.filter(|_| self.reader.is_in_test);
        Self { at: at.unwrap_or(self.at), ..self }
    }
}

/// What a session has besides the recording of its current branch.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct SessionField {
    scripts: Vec<StartedScript>,
    /// The indices of the commands that these scripts gave.
    by_script: Vec<usize>,
    /// The indices of the commands that belong to the same click as the one before them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    joined: Vec<usize>,
    /// All branches. A shared run leaves them out, because they hold the attempts that its author has abandoned.
    #[serde(skip_serializing_if = "Option::is_none")]
    branches: Option<BranchTree>,
    #[serde(skip_serializing_if = "Option::is_none")]
    bookmark: Option<Bookmark>,
}

impl SessionField {
    fn read(text: &str) -> Result<Option<Self>, Error> {
        #[derive(Deserialize)]
        struct Text {
            session: Option<SessionField>,
        }
        let Text { session } = read_json(text).map_err(|error| damage(&error))?;
        Ok(session)
    }

    fn write(&self, recording: &Recording<impl RunOptions>) -> String {
        let field = serde_json::to_string(self).expect("plain data without maps has a JSON form");
        let mut text = recording.to_text();
        text.pop();
        format!("{text},\"session\":{field}}}")
    }
}

/// The first format of the page's session storage, which had no recording.
#[derive(Deserialize)]
struct StoredTree<O> {
    options: O,
    tree: BranchTree,
    at: Moment,
}

impl<C: SimulatedCluster> Session<C> {
    /// The run with all its branches and scripts as text.
    #[must_use]
    pub fn to_text(&mut self) -> String {
        self.tree.record_timeline(&self.run);
        let Branch { given, scripts, .. } = self.tree.current();
        let field = SessionField {
            scripts: scripts.clone(),
            by_script: (0..given.len()).filter(|at| given[*at].by_script).collect(),
            joined: (0..given.len()).filter(|at| given[*at].is_joined).collect(),
            branches: Some(self.tree.without_keyframes()),
            bookmark: None,
        };
        field.write(&self.recording())
    }

    /// Turns the text of [`to_text`](Self::to_text) into that of a link or a file: its current branch, and a bookmark.
    ///
    /// # Errors
    /// See [`from_text`](Self::from_text).
    pub fn shared_text(saved: &str, bookmark: Bookmark) -> Result<String, Error> {
        let recording = Recording::<C::Options>::from_text(saved)?;
        let field =
            SessionField::read(saved)?.ok_or(Error::Recording("it has no session".into()))?;
        Ok(SessionField { branches: None, bookmark: Some(bookmark), ..field }.write(&recording))
    }

    /// Reads a saved session, a shared one, or a plain recording. Returns the session at its start, and its bookmark.
    ///
    /// # Errors
    /// [`Error::Recording`], [`Error::Version`] and [`Error::Options`] say what is wrong with the text.
    pub fn from_text(text: &str) -> Result<(Self, Option<Bookmark>), Error> {
        let (mut session, bookmark) = match Recording::from_text(text) {
            Ok(recording) => {
                let mut session = Self::open(&recording)?;
                let Some(field) = SessionField::read(text)? else { return Ok((session, None)) };
                // If somebody has edited the commands, they count, as they do in `shardscope run`.
                let is_unedited = |tree: &BranchTree| {
                    let given = tree.current().given.iter().map(|given| &given.timed);
                    given.eq(&recording.commands)
                };
                let mut by_script =
                    field.by_script.iter().filter_map(|at| recording.commands.get(*at));
                let scripts_fit = by_script.all(|timed| {
                    field.scripts.iter().any(|started| started.script.can_give(&timed.command))
                });
                match field.branches.filter(|tree| tree.check().is_err() || is_unedited(tree)) {
                    Some(tree) => session.tree = tree,
                    None if scripts_fit => {
                        session.tree.set_scripts(field.scripts, &field.by_script);
                        for index in field.joined {
                            session.tree.join(index);
                        }
                    }
                    None => {}
                }
                (session, field.bookmark.map(Bookmark::in_own_run))
            }
            Err(error) => {
                let StoredTree { options, tree, at } = read_json(text).map_err(|_| error)?;
                let session = Self { run: Run::without_script(&options)?, tree };
                (session, Some(Bookmark { at, ..Bookmark::default() }))
            }
        };
        session.tree.check().map_err(|reason| Error::Recording(reason.into()))?;
        session.run.schedule_branch(session.tree.current());
        Ok((session, bookmark))
    }
}
