//! The names of earlier versions. They keep existing code working.
//!
//! Two methods take types of the crates above this one. These crates implement the traits here.
#![allow(missing_docs, reason = "the notes name the documented items")]

use crate::id::ReplicaAddress;
use crate::key::KeyRange;
use crate::network::Payload;
use crate::status::ReplicaStatus;
use crate::wire::SimulatedWire;

impl KeyRange {
    #[deprecated(note = "renamed to `intersection`")]
    #[must_use]
    pub fn both(&self, other: &Self) -> Option<Self> {
        self.intersection(other)
    }

    #[deprecated(note = "renamed to `difference`")]
    pub fn without(&self, other: &Self) -> impl Iterator<Item = Self> + use<> {
        self.difference(other)
    }
}

pub trait CarriesOut<P> {
    type Error;

    fn carry_out(&self, wire: &SimulatedWire<P>, nodes: u16) -> Option<Result<(), Self::Error>>;
}

impl<P: Payload> SimulatedWire<P> {
    #[deprecated(note = "moved to `shardscope_engine::link_commands::carry_out`")]
    pub fn carry_out<C: CarriesOut<P>>(
        &self,
        nodes: u16,
        command: &C,
    ) -> Option<Result<(), C::Error>> {
        command.carry_out(self, nodes)
    }
}

pub trait StoresReplicas {
    fn stored_status(&self, address: ReplicaAddress) -> ReplicaStatus;
}

impl ReplicaStatus {
    #[deprecated(note = "moved to `shardscope_core::replica::stored_status`")]
    pub fn from_disk(address: ReplicaAddress, disk: &impl StoresReplicas) -> Self {
        disk.stored_status(address)
    }
}
