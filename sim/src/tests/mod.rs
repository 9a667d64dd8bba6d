//! Tests of the engine with the sharded cluster.

mod command_reference;
mod explanations;
mod message_history;
mod own_captions;
mod replays;
mod scripts;
