//! Parses the command line.

use std::ffi::OsString;

use lexopt::{Arg, Parser, ValueExt as _};

use crate::rounds::Effort;
use crate::rows::instructions::CHILD;
use crate::rows::shapes::limits;
use crate::rows::writes::WRITER;
use crate::rows::{ROWS, Row, blocking, replicas};

/// Internal option: measure one row and print only its section.
pub(crate) const SECTION: &str = "section";

/// What the program does.
pub(crate) enum Command {
    Help,
    /// Draw the chart again.
    Chart,
    /// Compare the instructions of calls with their limits.
    Limits,
    /// Run one of those calls, as a child process under valgrind.
    CountedShape(String),
    /// Take one sample of the row `blocking` or `context`, as a child process.
    BlockingSample {
        case: String,
        library: String,
    },
    /// Measure rows, each in a child process.
    Table {
        rows: Vec<Row>,
        effort: Effort,
        write: bool,
    },
    /// Measure one row, as a child process.
    Section {
        row: Row,
        effort: Effort,
    },
    /// Run one of the processes of the row `writes`.
    Writer(String),
    /// Run one of the processes of the row `replicas`.
    Replica(String),
    /// Run one contestant, as a child process under valgrind.
    Counted {
        contestant: String,
        operations: u64,
    },
}

/// The text of `--help`.
pub(crate) fn help() -> String {
    let rows: Vec<_> = ROWS.iter().map(|row| format!("  {:14}{}", row.name, row.about)).collect();
    format!(
        "Compares HydraCache with other caches and prints the results as Markdown.\n\n\
         --only <row>  measure only this row; can be repeated\n\
         --quick       fewer rounds, fewer entries, one trace: rough figures in about a minute\n\
         --write       wait for an idle machine, update results.md and the README, and draw the chart\n\
         --limits      only count instructions with valgrind, and fail above their limits\n\
         --chart       only draw benches/calls.svg again, from benches/results.md\n\nRows:\n{}\n",
        rows.join("\n")
    )
}

/// Parses the arguments without the program name.
pub(crate) fn parse(arguments: impl IntoIterator<Item = OsString>) -> Result<Command, lexopt::Error> {
    let mut parser = Parser::from_args(arguments);
    let (mut only, mut effort, mut write, mut section) = (Vec::new(), Effort::FULL, false, false);
    while let Some(argument) = parser.next()? {
        match argument {
            Arg::Long("only") => only.push(parser.value()?.string()?),
            Arg::Long("quick") => effort = Effort::QUICK,
            Arg::Long("write") => write = true,
            Arg::Long("chart") => return Ok(Command::Chart),
            Arg::Long("limits") => return Ok(Command::Limits),
            Arg::Long(limits::CHILD) => return Ok(Command::CountedShape(parser.value()?.string()?)),
            Arg::Long(blocking::CHILD) => {
                let case = parser.value()?.string()?;
                return Ok(Command::BlockingSample { case, library: parser.value()?.string()? });
            }
            Arg::Long(replicas::CHILD) => return Ok(Command::Replica(parser.value()?.string()?)),
            Arg::Long(child) if child == SECTION => section = true,
            Arg::Long("help") | Arg::Short('h') => return Ok(Command::Help),
            Arg::Long(child) if child == CHILD => {
                let contestant = parser.value()?.string()?;
                return Ok(Command::Counted { contestant, operations: parser.value()?.parse()? });
            }
            Arg::Long(child) if child == WRITER => return Ok(Command::Writer(parser.value()?.string()?)),
            other => return Err(other.unexpected()),
        }
    }
    if let Some(unknown) = only.iter().find(|&name| ROWS.iter().all(|row| row.name != name)) {
        let known: Vec<_> = ROWS.iter().map(|row| row.name).collect();
        return Err(format!("there is no row `{unknown}`; the rows are: {}", known.join(", ")).into());
    }
    let wanted = |row: &Row| only.is_empty() || only.iter().any(|name| name == row.name);
    let mut rows: Vec<Row> = ROWS.into_iter().filter(wanted).collect();
    if !section {
        return Ok(Command::Table { rows, effort, write });
    }
    match (rows.pop(), rows.is_empty()) {
        (Some(row), true) => Ok(Command::Section { row, effort }),
        _ => Err(format!("`--{SECTION}` needs one row").into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(arguments: &[&str]) -> Result<Command, String> {
        parse(arguments.iter().map(OsString::from)).map_err(|error| error.to_string())
    }

    #[test]
    fn only_selects_rows_and_the_default_is_all() {
        let Ok(Command::Table { rows, effort, write }) = parsed(&["--only", "miss", "--quick", "--only=hit"])
        else {
            panic!("a table is expected")
        };
        let names: Vec<_> = rows.iter().map(|row| row.name).collect();
        assert_eq!((names, effort.quick, write), (vec!["hit", "miss"], true, false));
        std::assert_matches!(parsed(&["--write"]), Ok(Command::Table { rows, write: true, .. }) if rows.len() == ROWS.len());
    }

    #[test]
    fn invalid_arguments_are_rejected() {
        assert!(parsed(&["--only", "hits"]).err().unwrap().contains("there is no row `hits`"));
        assert!(parsed(&["--fast"]).is_err() && parsed(&["--section"]).is_err());
    }

    #[test]
    fn arguments_of_child_processes_are_parsed() {
        let section = parsed(&["--section", "--only", "tags", "--quick"]);
        std::assert_matches!(section, Ok(Command::Section { row, effort }) if row.name == "tags" && effort.quick);
        let child = parsed(&["--count-instructions", "some `one`", "70"]);
        std::assert_matches!(child, Ok(Command::Counted { contestant, operations: 70 }) if contestant == "some `one`");
        std::assert_matches!(parsed(&["--chart"]), Ok(Command::Chart));
        assert!(matches!(parsed(&["--help"]), Ok(Command::Help)) && help().contains("hit-ratio"));
    }
}
