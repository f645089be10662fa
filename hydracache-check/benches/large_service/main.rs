//! Measures the check on generated services with 50,000 and 500,000 lines.
//!
//! Users run it in a debug build, so measure that: `cargo test -p hydracache-check --bench large_service`.
//! Arguments after `--` choose other numbers of lines, and a name such as `Diesel` only that style.
//!
//! The writes grow with the size, but only `many_reads` has more than two cached reads. In `equal_names`,
//! each module repeats the same traits and types. Much of the time goes to `syn`, which a debug build does
//! not optimise.

mod many_reads;
mod reads;

use std::error::Error;
use std::fmt::Write;
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

struct Style {
    name: &'static str,
    root: &'static str,
    /// Each copy of the module gets its own `NUMBER`.
    module: &'static str,
    /// The file with the cached functions.
    reads: &'static str,
}

const STYLES: [Style; 5] = [
    Style { name: "sqlx", root: "", module: include_str!("sqlx.txt"), reads: "reads.rs" },
    Style { name: "Diesel", root: DIESEL_ROOT, module: include_str!("diesel.txt"), reads: "reads.rs" },
    Style { name: "SeaORM", root: SEA_ORM_ROOT, module: include_str!("sea_orm.txt"), reads: "reads.rs" },
    Style { name: "equal_names", root: "", module: include_str!("equal_names.txt"), reads: "reads.rs" },
    Style { name: "many_reads", root: "", module: include_str!("equal_names.txt"), reads: "many_reads.rs" },
];

const DIESEL_ROOT: &str = "diesel::table! { accounts { id -> BigInt, total -> BigInt } }";
const SEA_ORM_ROOT: &str = r#"pub mod account {
    #[derive(DeriveEntityModel)]
    #[sea_orm(table_name = "accounts")]
    pub struct Model { #[sea_orm(primary_key)] pub id: i64, pub total: i64 }
}"#;

fn main() -> Result<(), Box<dyn Error>> {
    let mut sizes: Vec<usize> = std::env::args().filter_map(|argument| argument.parse().ok()).collect();
    if sizes.is_empty() {
        sizes = vec![50_000, 500_000];
    }
    let mut styles: Vec<_> =
        STYLES.iter().filter(|style| std::env::args().any(|argument| argument == style.name)).collect();
    if styles.is_empty() {
        styles.extend(&STYLES);
    }
    for Style { name, root, module, reads } in styles {
        for lines in &sizes {
            let service = tempfile::tempdir()?;
            generate(service.path(), root, module, lines.div_ceil(module.lines().count()))?;
            println!("{name}, {lines} lines: {}", measure(service.path(), reads)?);
        }
    }
    Ok(())
}

fn generate(directory: &Path, root: &str, module: &str, copies: usize) -> Result<(), Box<dyn Error>> {
    let mut root = root.to_owned();
    let mut schema = "create table accounts (id integer primary key, total integer not null);\n".to_owned();
    for number in (0..copies).map(|number| number.to_string()) {
        writeln!(root, "pub mod orders_{number};")?;
        schema.push_str(&include_str!("schema.txt").replace("NUMBER", &number));
        fs::write(directory.join(format!("orders_{number}.rs")), module.replace("NUMBER", &number))?;
    }
    fs::write(directory.join("lib.rs"), root)?;
    fs::write(directory.join("schema.sql"), schema)?;
    Ok(())
}

fn measure(service: &Path, reads: &str) -> Result<String, String> {
    let check =
        hydracache_check::queries().directory(service).directory(format!("benches/large_service/{reads}"));
    let start = Instant::now();
    let cpu_before = cpu_time();
    let summary = check.report()?;
    let elapsed = start.elapsed();
    Ok(match cpu_time().zip(cpu_before) {
        Some((after, before)) => {
            format!("{:.2?} of CPU time, {elapsed:.2?} elapsed\n  {summary}", after.saturating_sub(before))
        }
        None => format!("{elapsed:.2?} elapsed\n  {summary}"),
    })
}

/// The user and system time of this process, on Linux. A busy machine changes it less than the elapsed time.
fn cpu_time() -> Option<Duration> {
    let status = fs::read_to_string("/proc/self/stat").ok()?;
    let fields = status.rsplit_once(')')?.1.split_whitespace().skip(11).take(2);
    let ticks = fields.map(|field| field.parse::<u64>().ok()).sum::<Option<u64>>()?;
    Some(Duration::from_millis(ticks * 10))
}
