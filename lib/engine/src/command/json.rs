//! The JSON form of a command, such as `{ "type": "crash", "node": 1 }`, in recordings, scripts and
//! on the page.
//!
//! Serde's derived code for internally tagged enums would be a third of the page's module, as it is
//! generated for every format and every command. This code first reads any format into a JSON
//! object, and then takes its fields by the table of commands.

use serde::de::{self, DeserializeOwned, Error as _};
use serde::ser::{Error as _, SerializeMap};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Error, Map, Value, from_value};

use super::Command;

/// The field with the command's name.
const TAG: &str = "type";

/// The fields of a command that have not been read yet.
pub(super) struct Fields(Map<String, Value>);

impl Fields {
    /// Takes a required field. An `Option` may be missing.
    pub(super) fn take<T: DeserializeOwned>(&mut self, name: &'static str) -> Result<T, Error> {
        match self.0.remove(name) {
            Some(value) => parse(name, value),
            None => from_value(Value::Null).map_err(|_| Error::missing_field(name)),
        }
    }

    /// Takes an optional field.
    pub(super) fn or_default<T: DeserializeOwned + Default>(
        &mut self,
        name: &'static str,
    ) -> Result<T, Error> {
        self.0.remove(name).map_or_else(|| Ok(T::default()), |value| parse(name, value))
    }

    /// Takes all remaining fields as one value.
    pub(super) fn rest<T: DeserializeOwned>(&mut self) -> Result<T, Error> {
        from_value(Value::Object(std::mem::take(&mut self.0)))
    }
}

fn parse<T: DeserializeOwned>(name: &str, value: Value) -> Result<T, Error> {
    from_value(value).map_err(|error| de::Error::custom(format_args!("{name}: {error}")))
}

impl<'de> Deserialize<'de> for Command {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let mut fields = Fields(Map::deserialize(from)?);
        let Some(Value::String(name)) = fields.0.remove(TAG) else {
            return Err(D::Error::missing_field(TAG));
        };
        let command = Self::read(&name, &mut fields).map_err(D::Error::custom)?;
        match fields.0.keys().next() {
            Some(field) => Err(D::Error::custom(format_args!("{name}: unknown field `{field}`"))),
            None => Ok(command),
        }
    }
}

impl Serialize for Command {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        // Serde's externally tagged form: `{ "Crash": { "node": 1 } }`.
        let form = Self::serialize(self, serde_json::value::Serializer);
        let form = form.map_err(S::Error::custom)?;
        let fields = form.as_object().and_then(|form| form.values().next()?.as_object());
        let mut map = to.serialize_map(Some(1 + fields.map_or(0, Map::len)))?;
        map.serialize_entry(TAG, self.name())?;
        for (name, value) in fields.into_iter().flatten() {
            map.serialize_entry(name, value)?;
        }
        map.end()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::{NodeId, ShardId};
    use crate::key::Key;
    use crate::traffic::Traffic;

    #[test]
    fn a_command_is_a_flat_object_and_reads_back() {
        let voters = vec![NodeId(4), NodeId(5)];
        let cases = [
            (Command::Heal, r#"{"type":"heal"}"#),
            (Command::HoldTimers, r#"{"type":"hold_timers"}"#),
            (Command::Crash { node: NodeId(1) }, r#"{"type":"crash","node":1}"#),
            (
                Command::Move { shard: ShardId(2), voters, learners: Vec::new() },
                r#"{"type":"move","learners":[],"shard":2,"voters":[4,5]}"#,
            ),
            (
                Command::Cut(Traffic::between(NodeId(1), NodeId(2)).of_shard(ShardId(3))),
                r#"{"type":"cut","from":1,"kind":null,"shard":3,"to":2}"#,
            ),
            (
                Command::CompareAndSet { key: Key(1), expected: None, value: 2 },
                r#"{"type":"compare_and_set","expected":null,"key":1,"value":2}"#,
            ),
        ];
        for (command, text) in cases {
            assert_eq!(serde_json::to_string(&command).expect("plain data"), text);
            assert_eq!(
                serde_json::from_str::<Command>(text).expect("it was just written"),
                command
            );
        }
    }

    #[test]
    fn optional_fields_have_defaults() {
        let cases = [
            (
                r#"{"type":"separate","groups":[[1],[2,3]]}"#,
                Command::Separate {
                    groups: vec![vec![NodeId(1)], vec![NodeId(2), NodeId(3)]],
                    one_way: false,
                },
            ),
            (
                r#"{"type":"cut","from":1,"to":2}"#,
                Command::Cut(Traffic::between(NodeId(1), NodeId(2))),
            ),
            (
                r#"{"type":"compare_and_set","key":1,"value":2}"#,
                Command::CompareAndSet { key: Key(1), expected: None, value: 2 },
            ),
        ];
        for (text, command) in cases {
            assert_eq!(serde_json::from_str::<Command>(text).expect(text), command);
        }
    }

    #[test]
    fn an_error_names_the_command_and_the_field() {
        let cases = [
            (r#"{"node":1}"#, "missing field `type`"),
            (r#"{"type":"crush"}"#, "unknown variant `crush`, expected one of `crash`"),
            (r#"{"type":"crash"}"#, "missing field `node`"),
            (r#"{"type":"crash","node":"one"}"#, "node: invalid type: string \"one\""),
            (r#"{"type":"crash","node":1,"harder":true}"#, "unknown field `harder`"),
            (r#"{"type":"cut","from":1,"to":2,"shart":3}"#, "unknown field `shart`"),
            (r#"{"type":"heal","node":1}"#, "heal: unknown field `node`"),
            (r#"{"type":"crash","node":-1}"#, "node: invalid value: integer `-1`"),
            (r#"[1]"#, "invalid type: sequence"),
        ];
        for (text, expected) in cases {
            let error = serde_json::from_str::<Command>(text).expect_err(text).to_string();
            assert!(error.contains(expected), "{text}: {error}");
        }
    }
}
