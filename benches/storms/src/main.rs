//! Callers meet a source that is slow, hangs or fails. The time is simulated.
//!
//! There are four tables. The tests of each hold its rules for its cells.
//!
//! - `one_key`: 200 callers ask for one key, beside moka. Start reading here.
//! - `recovery`: bad weather ends, and patient callers mix with hasty ones.
//! - `many_keys`: thousands of keys share a connection pool, beside moka and no cache.
//! - `writes`: writes disturb the reads of a warm cache, beside moka and no cache.
//!
//! The first three share the `source`, the `forms` of a function, and the `callers`. `results` has the rows
//! that `benches/results.md` shows.
//!
//! Without arguments the program prints those rows, and `--write` puts them into that page. Other arguments
//! print the cells whose names contain all of them, such as `Hangs Adopted warm`, `recovery Probed` or
//! `many Guide`.

mod callers;
mod forms;
mod many_keys;
mod one_key;
mod recovery;
mod results;
mod source;
mod verdict;
mod writes;

use lexopt::Arg::{Long, Value};
use lexopt::ValueExt as _;

fn main() -> anyhow::Result<()> {
    let mut writes_page = false;
    let mut words = Vec::new();
    let mut arguments = lexopt::Parser::from_env();
    while let Some(argument) = arguments.next()? {
        match argument {
            Long("write") => writes_page = true,
            Value(word) => words.push(word.string()?),
            _ => return Err(argument.unexpected().into()),
        }
    }
    if writes_page {
        anyhow::ensure!(words.is_empty(), "`--write` writes all rows, so it takes no other argument");
        results::write()
    } else if words.is_empty() {
        println!("{}", results::tables().join("\n\n"));
        Ok(())
    } else {
        print_cells(&words)
    }
}

fn print_cells(words: &[String]) -> anyhow::Result<()> {
    let is_wanted = |name: &str| words.iter().all(|word| name.contains(word));
    let mut verdicts = one_key::judge(|cell| is_wanted(&cell.to_string()));
    verdicts.extend(recovery::judge(|cell| is_wanted(&cell.to_string())));
    verdicts.extend(many_keys::judge(|cell| is_wanted(&cell.to_string())));
    verdicts.extend(writes::judge(|cell| is_wanted(&cell.to_string())));
    anyhow::ensure!(!verdicts.is_empty(), "no cell has all of {words:?} in its name; try `Hangs Adopted`");
    for verdict in verdicts {
        println!("{verdict}");
    }
    Ok(())
}
