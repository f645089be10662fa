//! `cargo xtask`: the test command of the workspace, its checks, and other tasks for developers.

fn main() -> std::process::ExitCode {
    xtask_lib::main(xtask_lib::run)
}
