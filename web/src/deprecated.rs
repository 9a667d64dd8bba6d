//! Deprecated names, kept so that existing code still compiles.
#![allow(missing_docs, reason = "the notes name the documented items")]

use shardscope_engine::calls::prelude::*;
use shardscope_sim::{Recording, ReplayPlan, Script, Session};
use wasm_bindgen::prelude::*;

use crate::engine::Engine;

// Only Rust can call these, so they add nothing to the size of the module.
impl Engine {
    #[deprecated(note = "replaced by `openRecording`")]
    pub fn open(&mut self, recording: &str) -> Result<(), JsError> {
        self.replace(Session::open(&Recording::from_text(recording)?)?);
        Ok(())
    }
    #[deprecated(note = "replaced by `restart`")]
    pub fn afresh(&mut self, script: Option<String>) -> Result<(), JsError> {
        let mut session = self.session().restarted()?;
        if let Some(script) = script {
            session.run_script(Script::parse(&script)?)?;
        }
        self.replace(session);
        Ok(())
    }
    #[deprecated(note = "replaced by `runScript`")]
    pub fn follow(&mut self, script: &str) -> Result<(), JsError> {
        Ok(self.session_mut().run_script(Script::parse(script)?)?)
    }
    #[deprecated(note = "replaced by `hasPhases`")]
    pub fn has_phases(&self) -> bool {
        let options = self.simulation().options();
        options.scenario_name().is_empty() && options.supports_phases()
    }
    #[deprecated(note = "replaced by `branchWithoutRest`")]
    pub fn leave_out(&mut self) -> Result<(), JsError> {
        self.branchWithoutRest().map(drop)
    }
    #[deprecated(note = "replaced by `addKeyframe`")]
    pub fn add_keyframe(&mut self) -> u32 {
        self.session_mut().add_keyframe()
    }
    #[deprecated(note = "replaced by `evictKeyframe`")]
    pub fn thin(&mut self) -> Option<u32> {
        self.session_mut().tree_mut().evict_keyframe()
    }
    #[deprecated(note = "replaced by `renameBranch`")]
    pub fn rename(&mut self, branch: u32, name: &str) {
        self.session_mut().tree_mut().rename(Some(branch), name);
    }
    #[deprecated(note = "replaced by `removeBranch`")]
    pub fn remove(&mut self, branch: u32) -> Result<(), JsError> {
        self.removeBranch(branch.into()).map(drop)
    }
    #[deprecated(note = "replaced by `view`")]
    pub fn digest(&self) -> String {
        self.simulation().digest().to_string()
    }
    #[deprecated(note = "replaced by `rustTest`")]
    pub fn test(&self) -> String {
        self.session().recording().to_rust_test()
    }
    #[deprecated(note = "replaced by `replayPlan`")]
    pub fn tale(&self) -> String {
        ReplayPlan::from_run(self.simulation()).to_text()
    }
    #[deprecated(note = "replaced by `changePlan`")]
    pub fn but(plan: &str, change: &str) -> Result<String, JsError> {
        Ok(ReplayPlan::from_text(plan)?.with_change(change)?.to_text())
    }
    #[deprecated(note = "replaced by `summaryWithSeed`")]
    pub fn summary_with(plan: &str, seed: &str) -> Result<String, JsError> {
        let seed = read_seed(seed).map_err(|error| JsError::new(&error.to_string()))?;
        Ok(ReplayPlan::from_text(plan)?.summary(seed)?.to_text())
    }
    #[deprecated(note = "replaced by `startReplay`")]
    pub fn tell_again(&mut self, plan: &str, seed: &str) -> Result<(), JsError> {
        self.startReplay(plan.into(), seed.into()).map(drop)
    }
    #[deprecated(note = "replaced by `continueWithSeed`")]
    pub fn try_luck(&mut self, plan: &str, salt: u32) -> Result<(), JsError> {
        self.continueWithSeed(plan.into(), salt.into()).map(drop)
    }
}
