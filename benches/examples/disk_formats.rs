//! Compares two formats for the disk tier with eight processes: a file for each value, and one database of
//! redb.
//!
//! `cargo run --release -p hydracache-benches --example disk_formats`
//!
//! A miss claims its key and then stores 1 KiB, under a lock that all processes share. redb gets the easier
//! job: one commit for the whole miss.

use std::error::Error;
use std::fs::{self, File};
use std::hint::black_box;
use std::path::Path;
use std::process::Command;
use std::time::Instant;

use redb::{ConcurrencyMode, Database, ReadableDatabase as _, ReadableTable as _, TableDefinition};

type Outcome = Result<(), Box<dyn Error>>;

const PROCESSES: u32 = 8;
const KEYS: u32 = 1_000;
const VALUE: [u8; 1024] = [7; 1024];
const TABLE: TableDefinition<&str, &[u8]> = TableDefinition::new("values");

fn main() -> Outcome {
    if let [format, step, folder, process] = &std::env::args().skip(1).collect::<Vec<_>>()[..] {
        let keys = (0..KEYS).map(|key| format!("{process}-{key}"));
        let run = if format == "files" { with_files } else { with_redb };
        return run(Path::new(folder), step == "miss", keys.collect());
    }
    for format in ["files", "redb"] {
        let folder = tempfile::tempdir()?;
        drop(database(folder.path())?);
        for step in ["miss", "hit"] {
            let (began, mut children) = (Instant::now(), Vec::new());
            for process in 0..PROCESSES {
                let mut command = Command::new(std::env::current_exe()?);
                children
                    .push(command.args([format, step]).arg(folder.path()).arg(process.to_string()).spawn()?);
            }
            for mut child in children {
                child.wait()?.success().then_some(()).ok_or("a process has failed")?;
            }
            println!("{format}, a {step}: {:.1?}", began.elapsed() / (PROCESSES * KEYS));
        }
    }
    Ok(())
}

fn with_files(folder: &Path, misses: bool, keys: Vec<String>) -> Outcome {
    let lock = File::create(folder.join("lock"))?;
    for key in keys {
        if misses {
            for content in [&VALUE[..25], &VALUE] {
                lock.lock()?;
                let mut file =
                    File::options().write(true).create(true).truncate(false).open(folder.join(&key))?;
                std::io::Write::write_all(&mut file, content)?;
                lock.unlock()?;
            }
        } else {
            black_box(fs::read(folder.join(key))?);
        }
    }
    Ok(())
}

fn database(folder: &Path) -> Result<Database, redb::DatabaseError> {
    Database::builder().set_concurrency_mode(ConcurrencyMode::MultiWriter).create(folder.join("redb"))
}

fn with_redb(folder: &Path, misses: bool, keys: Vec<String>) -> Outcome {
    let database = database(folder)?;
    for key in keys {
        if misses {
            let transaction = database.begin_write()?;
            transaction.open_table(TABLE)?.insert(&*key, &VALUE[..])?;
            transaction.commit()?;
        } else {
            black_box(
                database.begin_read()?.open_table(TABLE)?.get(&*key)?.ok_or("missing")?.value().to_vec(),
            );
        }
    }
    Ok(())
}
