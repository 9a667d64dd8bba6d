//! Native tests.
#![cfg(not(target_arch = "wasm32"))]
// The test runner captures what the standard macros print.
#![allow(clippy::print_stdout)]

#[path = "../shared/four_phases.rs"]
mod reference;

#[path = "../shared/conformance.rs"]
mod conformance;

mod bounds;
mod branches;
mod by_hand;
mod capacity;
mod causes;
mod checkers;
mod choices;
mod claims;
mod classroom;
mod clients;
mod command_results;
mod commands;
mod conclusions;
mod determinism;
mod event_causes;
mod example_script;
mod excerpts;
mod exercises;
mod exports;
mod faults;
mod four_phases;
mod futures;
mod gallery;
mod given;
mod golden;
mod gray_failures;
mod homework;
mod hot_shards;
mod layout_exercises;
mod leaks;
mod lease_reads;
mod lesson_files;
mod lessons;
mod maps;
mod merges;
mod narrator;
mod outages;
mod outcomes;
mod paper_model;
mod phases;
mod reader;
mod reports;
mod run;
mod salvage;
mod sample;
mod saved_sessions;
mod scenarios;
mod scene;
mod script_files;
mod script_reference;
mod sharing;
mod single_client;
mod sleep;
mod split_cost;
mod split_pause;
mod story;
mod truth;
mod undo;
mod use_cases;
mod user_reports;
mod world;
