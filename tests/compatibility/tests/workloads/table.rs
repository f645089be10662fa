//! The recorded figures, and the rules for new ones.

use std::fs;

use crate::meter::{Figure, PROBLEMS, WRONG_ANSWERS};

const FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/workloads/figures.md");

const HEAD: &str = "| workload | figure | today | what it pays for |\n|---|---|--:|---|\n";

/// By how much a figure may exceed the recorded one.
const TOLERANCE_PERCENT: u64 = 10;

/// Recording a higher figure writes this in place of a missing reason. The test fails until it is replaced.
const NO_REASON: &str = "needs a reason";

struct Row {
    workload: String,
    figure: String,
    recorded: u64,
    reason: String,
}

impl Row {
    fn parse(line: &str) -> Self {
        let cells: Vec<_> = line.split_terminator('|').skip(1).map(str::trim).collect();
        let [workload, figure, number, reason] = cells[..] else { panic!("not four cells: {line}") };
        Self {
            workload: workload.to_owned(),
            figure: figure.to_owned(),
            recorded: number.parse().unwrap(),
            reason: reason.to_owned(),
        }
    }

    fn line(&self) -> String {
        format!("| {} | {} | {} | {} |\n", self.workload, self.figure, self.recorded, self.reason)
    }
}

pub(crate) struct Table {
    introduction: String,
    rows: Vec<Row>,
}

impl Table {
    pub(crate) fn read() -> Self {
        Self::parse(&fs::read_to_string(FILE).unwrap())
    }

    fn parse(text: &str) -> Self {
        let (introduction, table) = text.split_at(text.find("| workload |").unwrap());
        Self { introduction: introduction.to_owned(), rows: table.lines().skip(2).map(Row::parse).collect() }
    }

    fn row(&self, workload: &str, figure: &str) -> Option<&Row> {
        self.rows.iter().find(|row| row.workload == workload && row.figure == figure)
    }

    pub(crate) fn print(&self, workload: &str, figures: &[Figure]) {
        for (figure, measured) in figures {
            match self.row(workload, figure) {
                Some(row) => println!("  {figure:<32}{measured:>7}   (recorded: {})", row.recorded),
                None => println!("  {figure:<32}{measured:>7}"),
            }
        }
    }

    pub(crate) fn faults(&self, workload: &str, figures: &[Figure]) -> Vec<String> {
        let fault = |&(figure, measured): &Figure| {
            Some(format!("{workload}: `{figure}` {}", self.fault(workload, figure, measured)?))
        };
        figures.iter().filter_map(fault).collect()
    }

    fn fault(&self, workload: &str, figure: &str, measured: u64) -> Option<String> {
        if measured > 0 && [WRONG_ANSWERS, PROBLEMS].contains(&figure) {
            return Some(format!("is {measured}, and must be 0"));
        }
        let Some(row) = self.row(workload, figure) else { return Some("is not recorded".to_owned()) };
        if measured * 100 > row.recorded * (100 + TOLERANCE_PERCENT) {
            return Some(format!("has risen from {} to {measured}", row.recorded));
        }
        row.reason.starts_with(NO_REASON).then(|| row.reason.clone())
    }

    pub(crate) fn record(&mut self, workload: &str, figures: &[Figure]) {
        let updated = |&(figure, measured): &Figure| {
            let reason = match self.row(workload, figure) {
                Some(old) if measured > old.recorded && old.reason.is_empty() => {
                    format!("{NO_REASON}: it was {}", old.recorded)
                }
                Some(old) => old.reason.clone(),
                None => String::new(),
            };
            Row { workload: workload.to_owned(), figure: figure.to_owned(), recorded: measured, reason }
        };
        let rows: Vec<_> = figures.iter().map(updated).collect();
        self.rows.retain(|row| row.workload != workload);
        self.rows.extend(rows);
    }

    /// Writes the rows of these workloads, in their order.
    pub(crate) fn write(&self, workloads: &[&str]) {
        let rows =
            workloads.iter().flat_map(|name| self.rows.iter().filter(move |row| row.workload == *name));
        let lines: String = rows.map(Row::line).collect();
        fs::write(FILE, format!("{}{HEAD}{lines}", self.introduction)).unwrap();
    }
}

#[test]
fn a_figure_fails_if_it_rises_or_is_missing_or_lacks_a_reason() {
    let mut table = Table::parse(&format!("{HEAD}| a | loads | 100 | |\n| a | age | 2 | a limit |"));
    assert!(table.faults("a", &[("loads", 110), ("age", 2)]).is_empty());
    assert_eq!(table.faults("a", &[("loads", 111)]), ["a: `loads` has risen from 100 to 111"]);
    assert_eq!(table.faults("b", &[("loads", 0)]), ["b: `loads` is not recorded"]);
    let higher = [("loads", 111), ("age", 3)];
    table.record("a", &higher);
    assert_eq!(table.faults("a", &higher), ["a: `loads` needs a reason: it was 100"]);
    table.record("a", &[(PROBLEMS, 1)]);
    assert_eq!(table.faults("a", &[(PROBLEMS, 1)]), ["a: `problems` is 1, and must be 0"]);
}
