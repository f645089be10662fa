//! The recorded figures, and the rules for new ones.

use std::collections::HashMap;
use std::fs;

use crate::meter::{Figure, PROBLEMS, WRONG_ANSWERS};

const FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/workloads/figures.md");

pub(crate) const TODAY: &str = "today";

/// By how much a figure may exceed the recorded one.
const TOLERANCE_PERCENT: u64 = 10;

#[derive(Clone, Default)]
struct Row {
    workload: String,
    figure: String,
    by_column: HashMap<String, u64>,
    reason: String,
}

impl Row {
    fn parse(cells: &[String], columns: &[String]) -> Self {
        let [workload, figure, numbers @ .., reason] = cells else { panic!("too few cells: {cells:?}") };
        let filled = columns.iter().zip(numbers).filter(|(_, number)| !number.is_empty());
        let by_column = filled.map(|(column, number)| (column.clone(), number.parse().unwrap())).collect();
        Self { workload: workload.clone(), figure: figure.clone(), by_column, reason: reason.clone() }
    }

    fn line(&self, columns: &[String]) -> String {
        let cell = |column| self.by_column.get(column).map(u64::to_string).unwrap_or_default();
        let numbers = columns.iter().map(cell).collect::<Vec<_>>().join(" | ");
        format!("| {} | {} | {numbers} | {} |\n", self.workload, self.figure, self.reason)
    }

    fn fault(&self, measured: u64) -> Option<String> {
        if measured > 0 && [WRONG_ANSWERS, PROBLEMS].contains(&&*self.figure) {
            return Some(format!("is {measured}, and must be 0"));
        }
        let Some(&recorded) = self.by_column.get(TODAY) else { return Some("is not recorded".to_owned()) };
        if measured * 100 > recorded * (100 + TOLERANCE_PERCENT) {
            return Some(format!("has risen from {recorded} to {measured}"));
        }
        let best = *self.by_column.values().min()?;
        (recorded > best && self.reason.is_empty())
            .then(|| format!("needs a reason: it is recorded as {recorded}, and a release had {best}"))
    }
}

pub(crate) struct Table {
    introduction: String,
    /// The releases, and then today.
    columns: Vec<String>,
    rows: Vec<Row>,
}

impl Table {
    pub(crate) fn read() -> Self {
        Self::parse(&fs::read_to_string(FILE).unwrap())
    }

    fn parse(text: &str) -> Self {
        let (introduction, table) = text.split_at(text.find("| workload |").unwrap());
        let cells =
            |line: &str| line.split_terminator('|').skip(1).map(|cell| cell.trim().to_owned()).collect();
        let lines: Vec<Vec<String>> = table.lines().map(cells).collect();
        let columns = lines[0][2..lines[0].len() - 1].to_vec();
        let rows = lines[2..].iter().map(|cells| Row::parse(cells, &columns)).collect();
        Self { introduction: introduction.to_owned(), columns, rows }
    }

    /// An empty row if the table lacks it.
    fn row(&self, workload: &str, figure: &str) -> Row {
        let found = self.rows.iter().find(|row| row.workload == workload && row.figure == figure).cloned();
        found.unwrap_or_else(|| Row { workload: workload.into(), figure: figure.into(), ..Row::default() })
    }

    pub(crate) fn print(&self, workload: &str, figures: &[Figure]) {
        for (figure, measured) in figures {
            let row = self.row(workload, figure);
            let cell = |column| Some(format!("{column} {}", row.by_column.get(column)?));
            let recorded: Vec<_> = self.columns.iter().filter_map(cell).collect();
            println!("  {figure:<32}{measured:>7}   ({})", recorded.join(", "));
        }
    }

    pub(crate) fn faults(&self, workload: &str, figures: &[Figure]) -> Vec<String> {
        let fault = |&(figure, measured): &Figure| {
            Some(format!("{workload}: `{figure}` {}", self.row(workload, figure).fault(measured)?))
        };
        figures.iter().filter_map(fault).collect()
    }

    pub(crate) fn record(&mut self, workload: &str, figures: &[Figure], column: &str) {
        if !self.columns.iter().any(|known| known == column) {
            self.columns.insert(self.columns.len() - 1, column.to_owned());
        }
        let updated = |&(figure, measured): &Figure| {
            let mut row = self.row(workload, figure);
            row.by_column.insert(column.to_owned(), measured);
            row
        };
        let rows: Vec<_> = figures.iter().map(updated).collect();
        self.rows.retain(|row| row.workload != workload);
        self.rows.extend(rows);
    }

    /// Writes the rows of these workloads, in their order.
    pub(crate) fn write(&self, workloads: &[&str]) {
        let (columns, alignment) = (self.columns.join(" | "), "--:|".repeat(self.columns.len()));
        let head =
            format!("| workload | figure | {columns} | why today's is higher |\n|---|---|{alignment}---|\n");
        let rows =
            workloads.iter().flat_map(|name| self.rows.iter().filter(move |row| row.workload == *name));
        let lines: String = rows.map(|row| row.line(&self.columns)).collect();
        fs::write(FILE, format!("{}{head}{lines}", self.introduction)).unwrap();
    }
}

#[test]
fn a_figure_fails_if_it_rises_or_is_missing_or_lacks_a_reason() {
    let text = "| workload | figure | old | today | why |\n|-|\n| a | loads | 100 | 100 | |\n| a | age | 1 | 2 | a limit |";
    let mut table = Table::parse(text);
    assert!(table.faults("a", &[("loads", 110), ("age", 2)]).is_empty());
    assert_eq!(table.faults("a", &[("loads", 111)]), ["a: `loads` has risen from 100 to 111"]);
    assert_eq!(table.faults("b", &[("loads", 0)]), ["b: `loads` is not recorded"]);
    table.record("a", &[("loads", 111)], TODAY);
    assert!(table.faults("a", &[("loads", 111)])[0].contains("needs a reason"));
    table.record("a", &[(PROBLEMS, 1)], TODAY);
    assert_eq!(table.faults("a", &[(PROBLEMS, 1)]), ["a: `problems` is 1, and must be 0"]);
}
