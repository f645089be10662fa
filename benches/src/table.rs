//! Formats the results of a row as Markdown.

use std::fmt::{self, Display, Formatter};

use crate::number::short;
use crate::rounds::Figures;

/// The results of one row: its figures, and the conditions that it has failed.
#[derive(Debug, Default)]
pub(crate) struct Section {
    title: String,
    blocks: Vec<Block>,
    failures: Vec<String>,
}

#[derive(Debug)]
enum Block {
    Note(String),
    Table(Table),
}

#[derive(Debug)]
struct Table {
    header: Vec<String>,
    lines: Vec<Vec<String>>,
}

impl Section {
    pub(crate) fn new(title: impl Into<String>) -> Self {
        Self { title: title.into(), ..Self::default() }
    }

    /// Adds a paragraph.
    pub(crate) fn note(&mut self, text: impl Into<String>) {
        self.blocks.push(Block::Note(text.into()));
    }

    /// Starts a table of figures. The first column contains text.
    pub(crate) fn table(&mut self, header: &[&str]) {
        let header = header.iter().map(|&cell| cell.to_owned()).collect();
        self.blocks.push(Block::Table(Table { header, lines: Vec::new() }));
    }

    /// Adds a line to the table that was started last.
    pub(crate) fn line(&mut self, cells: Vec<String>) {
        let Some(Block::Table(table)) = self.blocks.last_mut() else {
            panic!("`table` must be called before `line`")
        };
        table.lines.push(cells);
    }

    /// Adds a table of times, each with its ratio to a reference.
    pub(crate) fn times(&mut self, figures: &[Figures], reference: &Figures) {
        let versus = format!("× {}", reference.name);
        self.table(&["", "nanoseconds", &versus]);
        for one in figures {
            let ratio = short(one.ratio(reference));
            self.line(vec![one.name.to_owned(), short(one.median()), ratio]);
        }
    }

    /// Adds a condition without which the program fails. It must not depend on the speed of the machine.
    pub(crate) fn require(&mut self, condition: impl Display, measured: impl Display, holds: bool) {
        if !holds {
            self.failures.push(format!("required: {condition}; measured: {measured}"));
        }
    }

    /// An error that lists the conditions that do not hold.
    pub(crate) fn check(&self) -> Result<(), String> {
        if self.failures.is_empty() { Ok(()) } else { Err(self.failures.join("\n")) }
    }
}

impl Display for Section {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        writeln!(f, "### {}\n", self.title)?;
        for block in &self.blocks {
            match block {
                Block::Note(text) => writeln!(f, "{text}")?,
                Block::Table(table) => write_table(f, &table.header, &table.lines)?,
            }
            writeln!(f)?;
        }
        Ok(())
    }
}

fn write_table(f: &mut Formatter<'_>, header: &[String], lines: &[Vec<String>]) -> fmt::Result {
    writeln!(f, "| {} |", header.join(" | "))?;
    // The first column is left-aligned.
    let rule = |at: usize| if at > 0 { "---:" } else { "---" };
    writeln!(f, "|{}|", (0..header.len()).map(rule).collect::<Vec<_>>().join("|"))?;
    lines.iter().try_for_each(|line| writeln!(f, "| {} |", line.join(" | ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_condition_that_does_not_hold_is_an_error() {
        let mut section = Section::new("Some row");
        section.require("one load", 1, true);
        assert_eq!(section.check(), Ok(()));
        section.require("no allocation", 2, false);
        assert_eq!(section.check().unwrap_err(), "required: no allocation; measured: 2");
    }

    #[test]
    fn a_section_is_written_as_markdown() {
        let mut section = Section::new("Some row");
        section.note("A note.");
        let reference = Figures { name: "base", samples: vec![10.0, 10.0, 10.0] };
        let own = Figures { name: "own", samples: vec![20.0, 30.0, 25.0] };
        section.times(&[reference.clone(), own], &reference);
        let expected = "\
### Some row

A note.

|  | nanoseconds | × base |
|---|---:|---:|
| base | 10.0 | 1.00 |
| own | 25.0 | 2.50 |

";
        assert_eq!(section.to_string(), expected);
    }
}
