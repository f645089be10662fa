//! `cargo xtask check-platforms`: runs `tests/platforms` under emulators and `tests/browser` in
//! Chromium, and compiles the crates for platforms that have no emulator here.
//!
//! The compiler comes from conda-forge with the source of `std`. So each target can be built, also where
//! `rustup` cannot add it.

mod browser;

use std::path::PathBuf;
use std::process::Command;
use std::time::Instant;

use anyhow::{Context as _, ensure};

use crate::servers::conda::{self, RUST};
use crate::servers::{self, Kind};
use crate::workspace;

const WINE: &[&Kind] = &[
    &Kind::tool("Wine", "wine", "wine", || servers::has_program("wine")),
    &Kind::tool("MinGW", "gcc-mingw-w64-x86-64-win32", MINGW, || servers::has_program(MINGW)),
];

const QEMU: &[&Kind] = &[
    &Kind::tool("QEMU", "qemu-user", "qemu-aarch64", || servers::has_program("qemu-aarch64")),
    &Kind::tool("GCC for ARM", "gcc-aarch64-linux-gnu", ARM_GCC, || servers::has_program(ARM_GCC)),
    &Kind::tool("libc for ARM", "libc6-dev-arm64-cross", "of its development files", || {
        std::path::Path::new("/usr/aarch64-linux-gnu/lib/libc.so").exists()
    }),
];

const MINGW: &str = "x86_64-w64-mingw32-gcc";
const ARM_GCC: &str = "aarch64-linux-gnu-gcc";

/// The default processor of QEMU authenticates pointers, which is slow to emulate.
const ARM_EMULATOR: &str = "qemu-aarch64 -cpu cortex-a72 -L /usr/aarch64-linux-gnu";

type Check = fn() -> anyhow::Result<()>;

const PLATFORMS: [(&str, Check); 6] = [
    ("windows", test_on_windows),
    ("arm", test_on_arm),
    ("macos", || compile_all("aarch64-apple-darwin")),
    ("musl32", || compile_all("armv7-unknown-linux-musleabihf")),
    ("wasi", compile_for_wasi),
    ("browser", browser::test),
];

/// The names of the platforms.
pub(crate) fn names() -> [&'static str; 6] {
    PLATFORMS.map(|(name, _)| name)
}

/// Checks the named platforms, or all. A failure does not stop the others.
pub(crate) fn check(only: &[String]) -> anyhow::Result<()> {
    let mut failed = Vec::new();
    for (name, check) in PLATFORMS {
        if !only.is_empty() && !only.iter().any(|wanted| wanted == name) {
            continue;
        }
        let started = Instant::now();
        match check() {
            Ok(()) => println!("check-platforms: {name} passed after {} s", started.elapsed().as_secs()),
            Err(error) => failed.push(format!("{name}: {error:#}")),
        }
    }
    ensure!(failed.is_empty(), "{}", failed.join("\n"));
    Ok(())
}

fn test_on_windows() -> anyhow::Result<()> {
    servers::install(WINE)?;
    let libraries = folder()?.join("libraries");
    std::fs::create_dir_all(&libraries)?;
    let mut random = Command::new(MINGW);
    random.args(["-shared", "-o"]).arg(libraries.join("bcryptprimitives.dll"));
    workspace::output(random.arg(workspace::root().join("tests/platforms/wine_random.c")))?;

    let mut tests = tests("x86_64-pc-windows-gnu", MINGW, "wine")?;
    tests.env("WINEPREFIX", folder()?.join("wine")).env("WINEPATH", libraries).env("WINEDEBUG", "-all");
    workspace::run(tests)
}

fn test_on_arm() -> anyhow::Result<()> {
    servers::install(QEMU)?;
    let mut tests = tests("aarch64-unknown-linux-gnu", ARM_GCC, ARM_EMULATOR)?;
    tests.env("HYDRACACHE_TEST_EMULATOR", ARM_EMULATOR);
    workspace::run(tests)
}

fn tests(target: &str, linker: &str, runner: &str) -> anyhow::Result<Command> {
    let mut command = cargo("test", target)?;
    command.args(["--package", "hydracache-platforms"]);
    command.arg(format!("--config=target.{target}.linker='{linker}'"));
    command.arg(format!("--config=target.{target}.runner='{runner}'"));
    Ok(command)
}

/// The cache with the disk tier and the live page, and the cluster with its network and Redis.
fn compile_all(target: &str) -> anyhow::Result<()> {
    let mut command = cargo("check", target)?;
    command.args(["--package", &facade(), "--package", "hydracache-cluster", "--features"]);
    command.arg(
        "hydracache/actuator,hydracache/disk,hydracache/eviction,hydracache/toml,\
         hydracache-cluster/http,hydracache-cluster/redb,hydracache-cluster/redis",
    );
    // Replaces the build script of zstd, which would need the C headers of the platform. Nothing is linked.
    command.arg(format!("--config=target.{target}.zstd.rustc-link-lib=['zstd']"));
    workspace::run(command)
}

fn compile_for_wasi() -> anyhow::Result<()> {
    let with = |features: &str| -> anyhow::Result<Command> {
        let mut command = cargo("check", "wasm32-wasip1")?;
        command.args(["--package", &facade(), "--features", features]);
        Ok(command)
    };
    workspace::run(with("toml")?)?;
    workspace::run(with("audit,eviction,toml")?)?;
    let error =
        workspace::output(&mut with("toml,disk")?).err().context("`disk` compiles for WASI")?.to_string();
    let first = error.lines().find(|line| line.starts_with("error")).unwrap_or_default();
    ensure!(first.contains("the feature `disk`"), "the first error for `disk` does not name it:\n{error}");
    Ok(())
}

fn facade() -> String {
    format!("hydracache@{}", env!("CARGO_PKG_VERSION"))
}

/// A command of the toolchain from conda-forge, which also builds `std`.
fn cargo(verb: &str, target: &str) -> anyhow::Result<Command> {
    RUST.install()?;
    let panic = if target.starts_with("wasm") { "panic_abort" } else { "panic_unwind" };
    let mut command = cargo_of(&RUST, &[verb, "--locked", "--target", target])?;
    command.arg(format!("-Zbuild-std=std,{panic}")).env("RUSTC_BOOTSTRAP", "1").env("CARGO_INCREMENTAL", "0");
    Ok(command)
}

fn cargo_of(toolchain: &conda::Package, arguments: &[&str]) -> anyhow::Result<Command> {
    toolchain.rust_tool("cargo", arguments, &folder()?)
}

fn folder() -> anyhow::Result<PathBuf> {
    Ok(workspace::target()?.join("platforms"))
}
