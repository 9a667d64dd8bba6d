//! Creates sample values of any type that serde can deserialize, with each variant of each enum in it.
//!
//! A value is deserialized from nothing: [`Sampler`] answers each request for a number, a text or a variant. So no
//! variant and no field has to be listed anywhere.

use std::collections::BTreeMap;

use serde::de::value::Error;
use serde::de::{
    DeserializeOwned, DeserializeSeed, Deserializer, EnumAccess, Error as _, IntoDeserializer,
    MapAccess, SeqAccess, VariantAccess, Visitor,
};

/// Creates values until each variant has occurred in each place. Returns them with the names of their variants.
pub(super) fn samples<T: DeserializeOwned>() -> Vec<(String, T)> {
    let (mut coverage, mut samples) = (Coverage::default(), Vec::new());
    loop {
        let mut sampler = Sampler::new(&mut coverage);
        let value = T::deserialize(&mut sampler).unwrap_or_else(|error| {
            panic!("no sample can be created after {:?}: {error}", sampler.variants)
        });
        if !sampler.is_new && !samples.is_empty() {
            return samples;
        }
        samples.push((sampler.variants.join(" "), value));
    }
}

/// For each place of an enum, which variants have occurred there. A place begins with the path of variants to it.
#[derive(Default)]
struct Coverage(BTreeMap<String, Vec<bool>>);

impl Coverage {
    /// Chooses the first variant that has not occurred at `place`, or that contains another such place. Also returns
    /// whether it occurs there for the first time.
    fn choose(&mut self, place: &str, variants: &[&str]) -> (usize, bool) {
        let covered = self.0.get(place).cloned();
        let mut covered = covered.unwrap_or_else(|| vec![false; variants.len()]);
        let is_open = |at: &usize| !covered[*at] || self.is_open_below(&path(place, variants[*at]));
        let chosen = (0..variants.len()).find(is_open).unwrap_or(0);
        let is_new = !std::mem::replace(&mut covered[chosen], true);
        self.0.insert(place.to_owned(), covered);
        (chosen, is_new)
    }

    fn is_open_below(&self, path: &str) -> bool {
        let below =
            self.0.range(path.to_owned()..).take_while(|(place, _)| place.starts_with(path));
        below.flat_map(|(_, covered)| covered).any(|covered| !covered)
    }
}

fn path(place: &str, variant: &str) -> String {
    format!("{place}::{variant}/")
}

/// A source of one sample.
struct Sampler<'c> {
    coverage: &'c mut Coverage,
    /// The variants that contain the present place.
    path: String,
    /// The names of all variants in the sample, in order.
    variants: Vec<&'static str>,
    /// Whether one of them has not occurred in its place before.
    is_new: bool,
    /// How many numbers the sample contains.
    numbers: u8,
    /// Whether the next number equals the one after it.
    repeats: bool,
}

impl<'c> Sampler<'c> {
    fn new(coverage: &'c mut Coverage) -> Self {
        Self {
            coverage,
            path: String::new(),
            variants: Vec::new(),
            is_new: false,
            numbers: 0,
            repeats: false,
        }
    }

    /// Returns different numbers within most samples, so that swapping two fields changes the sample.
    fn next_number(&mut self) -> u8 {
        self.numbers = (self.numbers + 1) % 100;
        (self.numbers + u8::from(std::mem::take(&mut self.repeats))) % 100
    }
}

/// The number is large enough for its encoding to reveal the type.
macro_rules! numbers {
    ($($deserialize:ident $visit:ident $type:ty;)*) => {$(
        fn $deserialize<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            visitor.$visit(<$type>::MAX / 2 - <$type>::from(self.next_number()))
        }
    )*};
}

impl<'de> Deserializer<'de> for &mut Sampler<'_> {
    type Error = Error;

    numbers! {
        deserialize_u8 visit_u8 u8;
        deserialize_u16 visit_u16 u16;
        deserialize_u32 visit_u32 u32;
        deserialize_u64 visit_u64 u64;
    }

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
        Err(Error::custom("postcard cannot decode this type either"))
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_bool(true)
    }

    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_str("text")
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_str("text")
    }

    fn deserialize_byte_buf<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_byte_buf(b"bytes".to_vec())
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_some(self)
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_unit()
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_seq(Elements { sampler: self, left: 1 })
    }

    fn deserialize_tuple<V: Visitor<'de>>(
        self,
        left: usize,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_seq(Elements { sampler: self, left })
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_map(Elements { sampler: self, left: 1 })
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        // Numbers follow the names: if two fields change places in the encoding, so do their numbers.
        let mut fields = fields.to_vec();
        fields.sort_unstable();
        // A membership is valid only if its voter is among its nodes.
        self.repeats = fields == ["configs", "nodes"];
        visitor.visit_map(Fields { sampler: self, fields: fields.into_iter() })
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let place = format!("{}{name}", self.path);
        let (chosen, is_new) = self.coverage.choose(&place, variants);
        let variant = variants[chosen];
        self.variants.push(variant);
        self.is_new |= is_new;
        let outer = std::mem::replace(&mut self.path, path(&place, variant));
        let value = visitor.visit_enum(Variant { sampler: &mut *self, variant });
        self.path = outer;
        value
    }

    serde::forward_to_deserialize_any! {
        i8 i16 i32 i64 i128 u128 f32 f64 char bytes unit_struct tuple_struct identifier ignored_any
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

struct Elements<'s, 'c> {
    sampler: &'s mut Sampler<'c>,
    left: usize,
}

impl<'de> SeqAccess<'de> for Elements<'_, '_> {
    type Error = Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, Error> {
        let Some(left) = self.left.checked_sub(1) else { return Ok(None) };
        self.left = left;
        seed.deserialize(&mut *self.sampler).map(Some)
    }
}

impl<'de> MapAccess<'de> for Elements<'_, '_> {
    type Error = Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, Error> {
        self.next_element_seed(seed)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, Error> {
        seed.deserialize(&mut *self.sampler)
    }
}

struct Fields<'s, 'c> {
    sampler: &'s mut Sampler<'c>,
    fields: std::vec::IntoIter<&'static str>,
}

impl<'de> MapAccess<'de> for Fields<'_, '_> {
    type Error = Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, Error> {
        self.fields.next().map(|name| seed.deserialize(name.into_deserializer())).transpose()
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, Error> {
        seed.deserialize(&mut *self.sampler)
    }
}

struct Variant<'s, 'c> {
    sampler: &'s mut Sampler<'c>,
    variant: &'static str,
}

impl<'de, 's, 'c> EnumAccess<'de> for Variant<'s, 'c> {
    type Error = Error;
    type Variant = &'s mut Sampler<'c>;

    fn variant_seed<S: DeserializeSeed<'de>>(
        self,
        seed: S,
    ) -> Result<(S::Value, Self::Variant), Error> {
        Ok((seed.deserialize(self.variant.into_deserializer())?, self.sampler))
    }
}

impl<'de> VariantAccess<'de> for &mut Sampler<'_> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        Ok(())
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, Error> {
        seed.deserialize(self)
    }

    fn tuple_variant<V: Visitor<'de>>(self, len: usize, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_tuple(len, visitor)
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.deserialize_struct("", fields, visitor)
    }
}
