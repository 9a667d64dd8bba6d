//! Reads JSON into our types, with little code for each type.
//!
//! `serde_json::from_str` generates a parser for each struct, and a second one that reads it from an array. Together they
//! make the page's module 3 % larger. This parses the text once, into a tree, and reads structs only from objects.

use serde::de::value::{BorrowedStrDeserializer, MapAccessDeserializer};
use serde::de::{
    DeserializeOwned, DeserializeSeed, Error as _, Expected, MapAccess, SeqAccess, Unexpected,
    Visitor,
};
use serde::{Deserializer, forward_to_deserialize_any};
use serde_json::{Error, Map, Value, map};

pub(crate) fn from_str<T: DeserializeOwned>(text: &str) -> Result<T, Error> {
    from_value(&serde_json::from_str(text)?)
}

pub(crate) fn from_value<T: DeserializeOwned>(value: &Value) -> Result<T, Error> {
    T::deserialize(Tree(value))
}

struct Tree<'a>(&'a Value);

impl Tree<'_> {
    #[inline(never)]
    fn is_not(&self, expected: &dyn Expected) -> Error {
        let found = match self.0 {
            Value::Null => Unexpected::Unit,
            Value::Bool(value) => Unexpected::Bool(*value),
            Value::Number(number) => match (number.as_u64(), number.as_i64()) {
                (Some(number), _) => Unexpected::Unsigned(number),
                (_, Some(number)) => Unexpected::Signed(number),
                _ => Unexpected::Float(number.as_f64().unwrap_or_default()),
            },
            Value::String(text) => Unexpected::Str(text),
            Value::Array(_) => Unexpected::Seq,
            Value::Object(_) => Unexpected::Map,
        };
        Error::invalid_type(found, expected)
    }
}

/// Methods that take a single kind of value, so that only one method of their visitor is compiled.
macro_rules! read_only {
    ($pattern:pat => $visit:ident($value:expr): $($method:ident($($other:ty),*))*) => {$(
        fn $method<V: Visitor<'de>>(self, $(_: $other,)* visitor: V) -> Result<V::Value, Error> {
            match self.0 {
                $pattern => visitor.$visit($value),
                _ => Err(self.is_not(&visitor)),
            }
        }
    )*};
}

impl<'de> Deserializer<'de> for Tree<'de> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.0 {
            Value::Null => visitor.visit_unit(),
            Value::Bool(value) => visitor.visit_bool(*value),
            Value::Number(number) => number.deserialize_any(visitor),
            Value::String(text) => visitor.visit_borrowed_str(text),
            Value::Array(_) => self.deserialize_seq(visitor),
            Value::Object(_) => self.deserialize_map(visitor),
        }
    }

    read_only!(Value::Bool(value) => visit_bool(*value): deserialize_bool());
    read_only!(Value::String(text) => visit_borrowed_str(text): deserialize_str() deserialize_string());
    read_only!(Value::Object(map) => visit_map(Entries::of(map)):
        deserialize_map() deserialize_struct(&'static str, &'static [&'static str]));

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let Value::Array(list) = self.0 else { return Err(self.is_not(&visitor)) };
        let mut items = Items(list.iter());
        let value = visitor.visit_seq(&mut items)?;
        match items.0.next() {
            None => Ok(value),
            Some(_) => Err(Error::invalid_length(list.len(), &"fewer elements")),
        }
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_seq(visitor)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.0.is_null() { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        match self.0 {
            Value::String(name) => visitor.visit_enum(BorrowedStrDeserializer::new(name)),
            Value::Object(map) if map.len() == 1 => {
                visitor.visit_enum(MapAccessDeserializer::new(Entries::of(map)))
            }
            _ => Err(self.is_not(&visitor)),
        }
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_unit()
    }

    forward_to_deserialize_any! {
        i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char bytes byte_buf unit unit_struct tuple_struct identifier
    }
}

struct Items<'a>(std::slice::Iter<'a, Value>);

impl<'de> SeqAccess<'de> for Items<'de> {
    type Error = Error;

    fn next_element_seed<T: DeserializeSeed<'de>>(
        &mut self,
        seed: T,
    ) -> Result<Option<T::Value>, Error> {
        self.0.next().map(|item| seed.deserialize(Tree(item))).transpose()
    }
}

struct Entries<'a> {
    rest: map::Iter<'a>,
    /// The value of the last key.
    value: &'a Value,
}

impl<'a> Entries<'a> {
    #[inline(never)]
    fn of(map: &'a Map<String, Value>) -> Self {
        Self { rest: map.iter(), value: &Value::Null }
    }

    #[inline(never)]
    fn next_name(&mut self) -> Option<&'a str> {
        let (name, value) = self.rest.next()?;
        self.value = value;
        Some(name)
    }
}

impl<'de> MapAccess<'de> for Entries<'de> {
    type Error = Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, Error> {
        let name = self.next_name().map(BorrowedStrDeserializer::new);
        name.map(|name| seed.deserialize(name)).transpose()
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, Error> {
        seed.deserialize(Tree(self.value))
    }
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;

    #[derive(Debug, PartialEq, Deserialize)]
    enum Choice {
        Plain,
        One(i8),
        Two(u8, bool),
        Named { id: Id },
    }

    #[derive(Debug, PartialEq, Deserialize)]
    struct Id(u64);

    #[derive(Debug, Default, PartialEq, Deserialize)]
    #[serde(default)]
    struct Sample {
        name: Option<String>,
        pair: (u8, u8),
        choices: Vec<Choice>,
    }

    #[test]
    fn it_accepts_and_refuses_what_serde_json_does() {
        for (text, is_valid) in [
            (r#"{"name": "a", "pair": [1, 2], "unknown": [{}]}"#, true),
            (r#"{"name": null, "choices": ["Plain", {"One": -1}, {"Two": [1, true]}]}"#, true),
            (r#"{"choices": [{"Named": {"id": 18446744073709551615}}]}"#, true),
            (r#"{"choices": [{"Named": {}}]}"#, false),
            (r#"{"choices": [{"One": 1, "Plain": null}]}"#, false),
            (r#"{"choices": ["One"]}"#, false),
            (r#"{"pair": [1, 2, 3]}"#, false),
            (r#"{"pair": [1, 256]}"#, false),
            (r#"{"pair": [1, 2.5]}"#, false),
            (r#"{"name": 1}"#, false),
            (r#"{"name": "#, false),
        ] {
            let own = super::from_str::<Sample>(text).ok();
            assert_eq!(own.is_some(), is_valid, "{text}");
            assert_eq!(own, serde_json::from_str(text).ok(), "{text}");
        }
    }
}
