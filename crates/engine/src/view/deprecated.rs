//! Deprecated names of the view's types. They are defined here because their path is `view::`.
#![allow(missing_docs, reason = "the notes name the documented types")]

#[doc(hidden)]
#[deprecated(note = "renamed to `SleepingRangeView`")]
pub type SleepersView = super::SleepingRangeView;
#[doc(hidden)]
#[deprecated(note = "renamed to `ExplanationView`")]
pub type WhyView = super::ExplanationView;
#[doc(hidden)]
#[deprecated(note = "renamed to `OperationStatus`")]
pub type Fate = super::OperationStatus;
#[doc(hidden)]
#[deprecated(note = "renamed to `MessageHistoryView`")]
pub type CrossingsView = super::MessageHistoryView;
#[doc(hidden)]
#[deprecated(note = "renamed to `SentMessageView`")]
pub type CrossingView = super::SentMessageView;
