//! Finds the scripts that define the schema, and applies them in the order of their versions.

use std::collections::HashSet;

use syn::visit::{self, Visit};

use super::Schema;
use crate::source::{
    Function, FunctionKind, Layout, Source, Unreadable, line_of, read_text, strings_in, text_of_literal,
};

/// The comments that begin the down part of a script, without their spaces and most signs: those of dbmate,
/// sql-migrate, goose, tern, MyBatis and Play.
const DOWN_MARKERS: [&str; 5] = ["migratedown", "goosedown", "createabovedropbelow", "@undo", "!downs"];
const UP_MARKERS: [&str; 3] = ["migrateup", "gooseup", "!ups"];

/// The names of files and directories that undo a migration.
const DOWN_NAMES: [&str; 4] = ["down", "undo", "revert", "rollback"];

/// An SQL file, or a string in the Rust code.
pub(super) struct Script<'a> {
    pub(super) file: &'a str,
    pub(super) line: usize,
    pub(super) text: String,
    /// A string that is not understood may be a message or a fragment.
    pub(super) is_string: bool,
}

impl Schema {
    pub(crate) fn read(layout: &Layout, source: &Source) -> Self {
        let mut schema = Self { manifests: layout.manifests.clone(), ..Self::default() };
        let mut scripts = Vec::new();
        let paths = layout.sql_files.iter().map(|file| &*file.shown).collect();
        for file in layout.sql_files.iter().filter(|file| !is_down(&file.shown, &paths)) {
            match read_text(&file.path).map(|text| up_part(&text)) {
                Ok(text) => scripts.push(Script { file: &file.shown, line: 1, text, is_string: false }),
                Err(error) => schema.unreadable.push(Unreadable::file(file, &error)),
            }
        }
        for function in source.functions.iter().filter(|function| !is_down_item(function)) {
            let mut strings = Strings(Vec::new());
            strings.visit_block(&function.body);
            let file = &source.files[function.file].shown;
            for (line, text) in strings.0 {
                scripts.push(Script { file, line, text, is_string: true });
            }
        }
        scripts.sort_by_cached_key(|script| {
            (script.file.split('/').map(version).collect::<Vec<_>>(), script.line)
        });
        let mut highest_rank = 0;
        for script in &scripts {
            let rank = rank(script.file);
            schema.only_adds = rank < highest_rank;
            schema.apply_script(script);
            if schema.knows_cascades {
                highest_rank = highest_rank.max(rank);
            }
        }
        schema.only_adds = false;
        schema
    }
}

/// How many signs of a migration a path has. A dump or a seed has fewer, and may be older than the migrations
/// that sort before it.
fn rank(path: &str) -> u8 {
    let has_version = path.rsplit('/').take(2).any(|name| version(name).0.is_some());
    u8::from(has_version) + u8::from(path.to_lowercase().contains("migrat"))
}

fn is_down(path: &str, paths: &HashSet<&str>) -> bool {
    let (directory, name) = path.split_at(path.rfind('/').map_or(0, |slash| slash + 1));
    let labels = [directory.rsplit('/').nth(1), name.rsplit('.').nth(1)];
    let is_labelled = labels.iter().flatten().any(|label| DOWN_NAMES.contains(&&*label.to_lowercase()));
    // Without its counterpart, `5_scale_down.sql` is a migration. So is `U2__a.sql`, which only Flyway
    // undoes.
    let counterpart = match name.strip_suffix("down.sql") {
        Some(start) => Some(format!("{directory}{start}up.sql")),
        None => name.strip_prefix('U').map(|rest| format!("{directory}V{rest}")),
    };
    is_labelled || counterpart.is_some_and(|up| paths.contains(&*up))
}

fn is_down_item(function: &Function) -> bool {
    let is_constant = function.kind == FunctionKind::Constant;
    function.name == "down" || (is_constant && matches!(&*function.name, "DOWN" | "DOWN_SQL" | "SQL_DOWN"))
}

/// The script with empty lines in place of its down part, so that the others keep their numbers.
fn up_part(script: &str) -> String {
    let mut up = String::new();
    let mut is_down = false;
    // `-- Down` could be any comment, so it counts only after `-- Up`.
    let mut has_plain_up = false;
    for line in script.lines() {
        if line.trim_start().starts_with("--") || line.starts_with("# ---") {
            match &*marker(line) {
                "up" | "upmigration" => has_plain_up = true,
                "down" | "downmigration" if has_plain_up => is_down = true,
                marker if DOWN_MARKERS.contains(&marker) => is_down = true,
                marker if UP_MARKERS.contains(&marker) => is_down = false,
                _ => {}
            }
        }
        up.push_str(if is_down { "" } else { line });
        up.push('\n');
    }
    up
}

/// The letters of a comment. dbmate and sql-migrate allow an option after the marker.
fn marker(comment: &str) -> String {
    let letters =
        comment.to_lowercase().replace(|sign: char| !sign.is_alphabetic() && !"@!".contains(sign), "");
    let option = letters.find("notransaction").or_else(|| letters.find("transaction"));
    letters[..option.unwrap_or(letters.len())].to_owned()
}

/// Sorts `2_a` before `10_b`. refinery writes `V2__a` or `U2__a`, and Diesel `2024-01-31-120000_a`.
fn version(name: &str) -> (Option<u128>, &str) {
    let digits = name.trim_start_matches(['V', 'U', 'v']).chars().filter(|character| *character != '-');
    // Diesel may add a counter after the 14 digits of its time.
    (digits.take_while(char::is_ascii_digit).take(14).collect::<String>().parse().ok(), name)
}

/// Collects the strings that may define a part of the schema, with their lines.
struct Strings(Vec<(usize, String)>);

impl Visit<'_> for Strings {
    fn visit_lit_str(&mut self, literal: &syn::LitStr) {
        let text = text_of_literal(literal);
        let lower = text.to_ascii_lowercase();
        if lower.contains("create ") || lower.contains("alter ") || lower.contains("drop ") {
            self.0.push((line_of(literal.span()), text));
        }
    }

    /// `rusqlite_migration` has `M::up("..").down("..")`.
    fn visit_expr_method_call(&mut self, call: &syn::ExprMethodCall) {
        if call.method == "down" {
            self.visit_expr(&call.receiver);
        } else {
            visit::visit_expr_method_call(self, call);
        }
    }

    fn visit_macro(&mut self, call: &syn::Macro) {
        for literal in strings_in(call.tokens.clone()) {
            self.visit_lit_str(&literal);
        }
    }
}
