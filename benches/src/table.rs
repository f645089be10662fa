//! Formats the results of a row as Markdown: tables of figures, then the aims.

use std::fmt::{self, Display, Formatter};

use crate::number::short;
use crate::rounds::Figures;

/// Header of the first column in the table of aims.
const AIM: &str = "aim";

/// The results of one row: figures and aims.
#[derive(Debug, Default)]
pub(crate) struct Section {
    title: String,
    blocks: Vec<Block>,
    verdicts: Vec<Verdict>,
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

/// An aim and its result.
#[derive(Debug)]
struct Verdict {
    aim: String,
    measured: String,
    outcome: String,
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

    /// Adds an aim with an upper limit.
    pub(crate) fn at_most(&mut self, aim: impl Into<String>, limit: f64, measured: f64, unit: &str) {
        let off = (measured / limit - 1.0) * 100.0;
        let outcome = if measured <= limit {
            format!("met, {} % below", short(-off))
        } else {
            format!("**missed**, {} % above", short(off))
        };
        self.add_verdict(aim, format!("{}, at most {}", with(measured, unit), with(limit, unit)), outcome);
    }

    /// Adds an aim with a lower limit.
    pub(crate) fn at_least(&mut self, aim: impl Into<String>, limit: f64, measured: f64, unit: &str) {
        let off = (measured / limit - 1.0) * 100.0;
        let outcome = if measured >= limit {
            format!("met, {} % above", short(off))
        } else {
            format!("**missed**, {} % below", short(-off))
        };
        self.add_verdict(aim, format!("{}, at least {}", with(measured, unit), with(limit, unit)), outcome);
    }

    /// Adds an aim without a limit.
    pub(crate) fn holds(&mut self, aim: impl Into<String>, measured: impl Into<String>, met: bool) {
        self.add_verdict(aim, measured.into(), if met { "met" } else { "**missed**" }.to_owned());
    }

    fn add_verdict(&mut self, aim: impl Into<String>, measured: String, outcome: String) {
        self.verdicts.push(Verdict { aim: aim.into(), measured, outcome });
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
        if self.verdicts.is_empty() {
            return Ok(());
        }
        let header = [AIM, "measured", "outcome"].map(str::to_owned);
        let lines: Vec<_> = self
            .verdicts
            .iter()
            .map(|verdict| vec![verdict.aim.clone(), verdict.measured.clone(), verdict.outcome.clone()])
            .collect();
        write_table(f, &header, &lines)?;
        writeln!(f)
    }
}

fn with(number: f64, unit: &str) -> String {
    format!("{} {unit}", short(number)).trim_end().to_owned()
}

fn write_table(f: &mut Formatter<'_>, header: &[String], lines: &[Vec<String>]) -> fmt::Result {
    writeln!(f, "| {} |", header.join(" | "))?;
    // The first column is left-aligned, and so is the whole table of aims.
    let rule = |at: usize| if at > 0 && header[0] != AIM { "---:" } else { "---" };
    writeln!(f, "|{}|", (0..header.len()).map(rule).collect::<Vec<_>>().join("|"))?;
    lines.iter().try_for_each(|line| writeln!(f, "| {} |", line.join(" | ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_section_is_written_as_markdown() {
        let mut section = Section::new("Some row");
        section.note("A note.");
        let reference = Figures { name: "base", samples: vec![10.0, 10.0, 10.0] };
        let own = Figures { name: "own", samples: vec![20.0, 30.0, 25.0] };
        section.times(&[reference.clone(), own.clone()], &reference);
        section.at_most("twice the base", 2.0, own.ratio(&reference), "×");
        section.at_least("as fast as the base", 1.0, 1.5, "");
        section.holds("it works", "it did not", false);
        let expected = "\
### Some row

A note.

|  | nanoseconds | × base |
|---|---:|---:|
| base | 10.0 | 1.00 |
| own | 25.0 | 2.50 |

| aim | measured | outcome |
|---|---|---|
| twice the base | 2.50 ×, at most 2.00 × | **missed**, 25.0 % above |
| as fast as the base | 1.50, at least 1.00 | met, 50.0 % above |
| it works | it did not | **missed** |

";
        assert_eq!(section.to_string(), expected);
    }
}
