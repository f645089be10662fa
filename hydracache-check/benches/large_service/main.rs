//! Measures the check on generated services with 50,000 and 500,000 lines.
//!
//! Users run it in a debug build, so measure that: `cargo test -p hydracache-check --bench large_service`.
//! Arguments after `--` choose other numbers of lines.

mod reads;

use std::error::Error;
use std::fmt::Write;
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

/// The name, the crate root and one module of a service in each style. Each copy of the module gets its own
/// `NUMBER`.
const STYLES: &[(&str, &str, &str)] = &[
    ("sqlx", "", include_str!("sqlx.txt")),
    ("Diesel", DIESEL_ROOT, include_str!("diesel.txt")),
    ("SeaORM", SEA_ORM_ROOT, include_str!("sea_orm.txt")),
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
    for (style, root, module) in STYLES {
        for lines in &sizes {
            let service = tempfile::tempdir()?;
            generate(service.path(), root, module, lines.div_ceil(module.lines().count()))?;
            println!("{style}, {lines} lines: {}", measure(service.path())?);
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

fn measure(service: &Path) -> Result<String, String> {
    let check = hydracache_check::queries().directory(service).directory("benches/large_service/reads.rs");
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
