//! Finds the links of submissions in what a teacher receives: texts, web pages, mails and archives.
//!
//! `shardscope mark` uses this crate directly. The page loads it as a module of its own, when it first needs it.

#![forbid(unsafe_code)]

mod container;
mod links;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
#[cfg(target_arch = "wasm32")]
use wasm_bindgen::prelude::wasm_bindgen;

/// The largest file that is searched. A platform's archive also has whatever else the students have handed in.
pub const FILE_MAX: u64 = 512 << 20;

/// A submission, or a file that should have had one.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(target_arch = "wasm32", wasm_bindgen(getter_with_clone))]
pub struct Found {
    /// Its file, and its line if that file has several.
    pub source: String,
    /// What follows `#hand-in=` in its link: deflated JSON, in Base64. It inflates to at most 2 MB.
    pub packed: String,
    /// Why there is no such link; otherwise empty.
    pub problem: String,
}

impl Found {
    /// A file that cannot be searched.
    #[must_use]
    pub fn broken(source: &str, problem: &str) -> Self {
        Self { source: source.into(), packed: String::new(), problem: problem.into() }
    }

    /// Inflates its link.
    ///
    /// # Errors
    /// Its [problem](Self::problem).
    pub fn json(&self) -> Result<String, String> {
        if !self.problem.is_empty() {
            return Err(self.problem.clone());
        }
        let json = links::inflate(&URL_SAFE_NO_PAD.decode(&self.packed).unwrap_or_default())?.0;
        Ok(String::from_utf8_lossy(&json).into_owned())
    }
}

/// Every submission in a file, in their order. A file without any gives one entry, which says why.
#[must_use]
#[cfg_attr(target_arch = "wasm32", wasm_bindgen)]
pub fn find(name: &str, bytes: &[u8]) -> Vec<Found> {
    let mut all = Vec::new();
    container::visit(name, bytes, &mut |source, texts| match texts {
        Ok(texts) => all.extend(links::find(source, texts)),
        Err(problem) => all.push(Found::broken(source, problem)),
    });
    all
}

#[cfg(test)]
mod tests;
