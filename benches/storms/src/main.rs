//! 200 callers ask for one key while its source is slow, hangs or fails. The time is simulated.
//!
//! - `cell`: the kinds of weather, the crowds, and the forms of a function. Start reading here.
//! - `source`, `forms`, `simulation`: what happens in one cell.
//! - `rules`: what must hold in each cell. Its tests run all of them.
//! - `table`: the rows that the results show.
//!
//! Without arguments the program prints that table, and `--write` puts it into `benches/results.md`. Other
//! arguments print the cells whose names contain all of them, such as `Hangs Owned warm`.

mod cell;
mod forms;
mod rules;
mod simulation;
mod source;
mod table;

use crate::cell::{Cell, Weather};
use crate::simulation::simulate;

fn main() -> anyhow::Result<()> {
    let words: Vec<_> = std::env::args().skip(1).collect();
    if words.is_empty() {
        println!("{}", table::markdown());
        Ok(())
    } else if words == ["--write"] {
        table::write()
    } else {
        print_cells(&words)
    }
}

fn print_cells(words: &[String]) -> anyhow::Result<()> {
    let mut cells: Vec<_> = Weather::ALL.into_iter().flat_map(Cell::all_in).collect();
    let example = cells[0];
    cells.retain(|cell| words.iter().all(|word| cell.to_string().contains(word)));
    anyhow::ensure!(!cells.is_empty(), "no cell has all of {words:?} in its name; one is called `{example}`");
    for cell in cells {
        let ours = simulate(cell);
        let moka = simulate(cell.with_moka());
        println!("{cell}: {ours} | moka: {moka} | {}", rules::broken(cell, &ours, &moka).join(", "));
    }
    Ok(())
}
