//! The interface between Rust and JavaScript. Both sides pass plain data, and its types are also generated
//! for TypeScript.

use serde::Serialize;
use serde::de::DeserializeOwned;
use shardscope_engine::calls::CallError;
use wasm_bindgen::prelude::*;

/// Declares the methods of [`Engine`](crate::Engine) that JavaScript calls.
///
/// It takes the calls of `shardscope_engine::declare_calls`. If one fails, JavaScript gets an `Error` whose message is
/// a sentence for the user.
///
/// Arguments and answers are plain data: numbers, strings, objects and arrays. With the feature `types`, `declaration`
/// writes the class in TypeScript, from the same signatures.
macro_rules! methods {
    (
        with_run { $($with_run:tt)* }
        without_run { $($(#[doc = $doc:literal])+ fn $name:ident($($argument:ident: $type:ty),*) -> $answer:ty $body:block)* }
    ) => {
        methods! {
            $($with_run)*
            $($(#[doc = $doc])+ fn $name(&mut self $(, $argument: $type)*) -> $answer $body)*
        }
    };
    ($(
        $(#[doc = $doc:literal])+
        fn $name:ident(&mut $self:ident $(, $argument:ident: $type:ty)*) -> $answer:ty $body:block
    )*) => {
        #[allow(non_snake_case)]
        #[wasm_bindgen]
        impl Engine {
            $(
                $(#[doc = $doc])+
                pub fn $name(&mut $self $(, $argument: JsValue)*) -> Result<JsValue, JsError> {
                    $(let $argument: $type = $crate::interface::read(&$argument)?;)*
                    $crate::interface::answer(|| {
                        let answer: $answer = $body;
                        Ok(answer)
                    })
                }
            )*
        }

        #[cfg(feature = "types")]
        impl Engine {
            /// The class in TypeScript. `visitor` is shown every type that its methods use.
            pub fn declaration(
                config: &ts_rs::Config,
                visitor: &mut impl ts_rs::TypeVisitor,
            ) -> String {
                let mut text = String::from("declare class Engine {\n  constructor();\n");
                $(
                    text += &format!("  /** {} */\n", [$($doc.trim()),+].join(" "));
                    let arguments: &[String] = &[
                        $(format!(
                            "{}: {}",
                            stringify!($argument),
                            $crate::interface::name::<$type>(config, visitor),
                        )),*
                    ];
                    text += &format!(
                        "  {}({}): {};\n",
                        stringify!($name),
                        arguments.join(", "),
                        $crate::interface::name::<$answer>(config, visitor),
                    );
                )*
                text + "}"
            }
        }
    };
}

pub(crate) use methods;

/// The name of a type in TypeScript.
#[cfg(feature = "types")]
pub(crate) fn name<T: ts_rs::TS + 'static>(
    config: &ts_rs::Config,
    visitor: &mut impl ts_rs::TypeVisitor,
) -> String {
    T::visit_generics(visitor);
    visitor.visit::<T>();
    T::name(config)
}

/// Reads an argument. It goes through JSON, because a second deserializer for each type would make the module larger.
pub(crate) fn read<T: DeserializeOwned>(value: &JsValue) -> Result<T, JsError> {
    // `as_string` mends unpaired surrogates, which serde_json refuses. `undefined` has no JSON.
    let text = match value.as_string() {
        Some(text) => Some(serde_json::Value::String(text).to_string()),
        None => js_sys::JSON::stringify(value).ok().and_then(|text| text.as_string()),
    };
    serde_json::from_str(text.as_deref().unwrap_or("null")).map_err(|e| invalid(&e))
}

fn invalid(error: &serde_json::Error) -> JsError {
    JsError::new(&format!("invalid argument: {error}"))
}

/// Makes a call, and converts its result for JavaScript.
pub(crate) fn answer<T: Serialize>(
    call: impl FnOnce() -> Result<T, CallError>,
) -> Result<JsValue, JsError> {
    let value = call().map_err(|error| JsError::new(&error.to_string()))?;
    // Numbers, not BigInts: all of them are far below 2^53.
    let plain = serde_wasm_bindgen::Serializer::new()
        .serialize_missing_as_null(true)
        .serialize_maps_as_objects(true);
    value.serialize(&plain).map_err(JsError::from)
}
