//! Prints `www/engine/view.d.ts`: the TypeScript types of everything that the page and the engine exchange.
//!
//! `cargo xtask renew` writes the file, and `cargo xtask test --ci` compares it.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io::{self, Write as _};

use shardscope_web::Engine;
use ts_rs::{Config, TS, TypeVisitor};

/// The declaration of every type that was visited, and of every type that one refers to.
struct Declarations {
    config: Config,
    types: BTreeMap<String, String>,
}

impl TypeVisitor for Declarations {
    fn visit<T: TS + 'static + ?Sized>(&mut self) {
        // TypeScript's own types need no declaration.
        if T::output_path().is_none() {
            return;
        }
        let name = T::ident(&self.config);
        if !self.types.contains_key(&name) {
            self.types.insert(name, T::decl(&self.config));
            T::visit_dependencies(self);
        }
    }
}

fn main() -> io::Result<()> {
    // Large integers are passed as text. The others are far below 2^53, so a JavaScript number is exact.
    let config = || Config::new().with_large_int("number");
    let mut declarations = Declarations { config: config(), types: BTreeMap::new() };
    let engine = Engine::declaration(&config(), &mut declarations);
    // The constants among the commands are no variants, and have no fields.
    let commands = declarations.types.get_mut("Command").expect("the engine takes commands");
    for name in shardscope_sim::Command::NAMES {
        let tag = format!("\"type\": \"{name}\"");
        if !commands.contains(&tag) {
            commands.insert_str(commands.len() - 1, &format!(" | {{ {tag} }}"));
        }
    }
    let mut text = String::from(
        "// What passes between the page and the engine. Generated from the Rust types by web/examples/types.rs; do not edit.\n\
         // To update it: cargo xtask renew\n",
    );
    writeln!(text, "\nexport {engine}").expect("text");
    for declaration in declarations.types.into_values() {
        // Put the documentation on the line before its item.
        let declaration = declaration.replace("/**\n * ", "  /** ").replace("\n */\n", " */\n  ");
        writeln!(text, "\nexport {}", declaration.replace(" \n", "\n")).expect("text");
    }
    io::stdout().write_all(text.as_bytes())
}
