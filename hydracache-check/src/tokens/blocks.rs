//! Follows the blocks in the body of a trigger or routine, whose semicolons do not end the statement.

use super::position_of_kind;

/// MySQL's compound statements, which end with `END` and their own name.
const COMPOUNDS: [&str; 4] = ["if", "loop", "while", "repeat"];

#[derive(Clone, Copy, PartialEq)]
enum Block {
    Begin,
    Case,
    /// Counts only outside the other blocks. Inside them, `if (` may be a function.
    Compound,
    /// A parenthesis in a rule, which may list several statements.
    Parenthesis,
}

#[derive(Default)]
pub(super) struct Blocks(Vec<Block>);

impl Blocks {
    pub(super) fn is_open(&self) -> bool {
        !self.0.is_empty()
    }

    /// Takes the next word of a statement, with the words before it and the text after it.
    pub(super) fn follow(&mut self, before: &[String], word: &str, rest: &str) {
        if before.first().is_none_or(|first| first != "create") {
            return;
        }
        let Some(kind) =
            position_of_kind(before, &["table", "trigger", "procedure", "function", "event", "rule"])
        else {
            return;
        };
        let previous = &*before[before.len() - 1];
        match (&*before[kind], word) {
            ("rule", "(") => self.0.push(Block::Parenthesis),
            ("rule", ")") => drop(self.0.pop()),
            ("table" | "rule", _) => {}
            _ if matches!(previous, "." | "@") => {}
            (_, "end") if self.is_closed_by_end(previous, rest) => drop(self.0.pop()),
            // `begin` and `end` are also names of columns.
            (_, "begin") if !matches!(previous, "(" | "," | "set") => self.0.push(Block::Begin),
            (_, "case") if previous != "end" => self.0.push(Block::Case),
            _ if COMPOUNDS.contains(&word) && self.may_begin_compound(before) => self.0.push(Block::Compound),
            _ => {}
        }
    }

    fn is_closed_by_end(&self, previous: &str, rest: &str) -> bool {
        let next = rest.trim_start().split(|letter: char| !letter.is_alphabetic()).next().unwrap_or_default();
        let ends_compound = COMPOUNDS.iter().any(|compound| next.eq_ignore_ascii_case(compound));
        match self.0.last() {
            Some(Block::Compound) => ends_compound,
            Some(Block::Case) => !ends_compound,
            _ => !ends_compound && matches!(previous, ";" | "begin" | "atomic"),
        }
    }

    fn may_begin_compound(&self, before: &[String]) -> bool {
        let begins_statement = match before {
            [.., order, _] if order == "follows" || order == "precedes" => true,
            [.., last] => matches!(&**last, "row" | ";" | ":" | "then" | "else" | "do" | "loop" | "repeat"),
            [] => false,
        };
        begins_statement && self.0.iter().all(|block| *block == Block::Compound)
    }
}
