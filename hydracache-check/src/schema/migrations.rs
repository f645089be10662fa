//! Finds the scripts that define the schema, and applies them in the order of their versions.

use syn::visit::Visit;

use super::Schema;
use crate::source::{Layout, Source, Unreadable, line_of, read_text, strings_in};
use crate::tokens;

/// The comments that begin the down part of a script, for dbmate, goose and sql-migrate.
const DOWN_MARKERS: [&str; 3] = ["-- migrate:down", "-- +goose down", "-- +migrate down"];

/// An SQL file, or a string in the Rust code.
struct Script<'a> {
    file: &'a str,
    line: usize,
    text: String,
    /// A string that is not understood may be a message or a fragment.
    is_string: bool,
}

impl Schema {
    pub(crate) fn read(layout: &Layout, source: &Source) -> Self {
        let mut schema = Self::default();
        let mut scripts = Vec::new();
        for file in layout.sql_files.iter().filter(|file| !is_down(&file.shown)) {
            match read_text(&file.path) {
                Ok(text) => {
                    scripts.push(Script {
                        file: &file.shown,
                        line: 1,
                        text: up_part(text),
                        is_string: false,
                    });
                }
                Err(error) => schema.unreadable.push(Unreadable::file(file, &error)),
            }
        }
        for function in source.functions.iter().filter(|function| function.name != "down") {
            Strings { file: &source.files[function.file].shown, scripts: &mut scripts }
                .visit_block(&function.body);
        }
        scripts.sort_by_cached_key(|script| {
            (script.file.split('/').map(version).collect::<Vec<_>>(), script.line)
        });
        for script in &scripts {
            schema.apply_script(script);
        }
        schema
    }

    fn apply_script(&mut self, script: &Script) {
        for statement in tokens::statements(&script.text) {
            let text = &script.text[statement.range.clone()];
            if statement.is_balanced() && self.apply(&statement.words(), text).is_some() {
                continue;
            }
            let place = Unreadable {
                file: script.file.to_owned(),
                line: script.line + script.text[..statement.range.start].matches('\n').count(),
                what: "this statement does not parse".to_owned(),
            };
            let text = text.to_lowercase();
            if text.contains("references") && (!script.is_string || text.contains("table")) {
                self.unreadable.push(place);
            } else if !script.is_string {
                self.not_understood.push(place);
            }
        }
    }
}

fn is_down(path: &str) -> bool {
    let path = path.to_lowercase();
    path.rsplit(['/', '.']).nth(1) == Some("down")
}

fn up_part(mut script: String) -> String {
    let lower = script.to_ascii_lowercase();
    if let Some(down) = DOWN_MARKERS.iter().find_map(|marker| lower.find(marker)) {
        script.truncate(down);
    }
    script
}

/// Sorts `2_a` before `10_b`. refinery writes `V2__a` or `U2__a`, and Diesel `2024-01-31-120000_a`.
fn version(name: &str) -> (Option<u128>, &str) {
    let digits = name.trim_start_matches(['V', 'U', 'v']).chars().filter(|character| *character != '-');
    // Diesel may add a counter after the 14 digits of its time.
    (digits.take_while(char::is_ascii_digit).take(14).collect::<String>().parse().ok(), name)
}

/// Collects the strings that may define a part of the schema.
struct Strings<'a, 'b> {
    file: &'a str,
    scripts: &'b mut Vec<Script<'a>>,
}

impl Visit<'_> for Strings<'_, '_> {
    fn visit_lit_str(&mut self, literal: &syn::LitStr) {
        let text = literal.value();
        let lower = text.to_ascii_lowercase();
        if lower.contains("create ") || lower.contains("alter ") || lower.contains("drop ") {
            self.scripts.push(Script {
                file: self.file,
                line: line_of(literal.span()),
                text,
                is_string: true,
            });
        }
    }

    fn visit_macro(&mut self, call: &syn::Macro) {
        for literal in strings_in(call.tokens.clone()) {
            self.visit_lit_str(&literal);
        }
    }
}
