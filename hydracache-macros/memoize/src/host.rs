//! Which program runs the macro. That may change spans and braces, but never a key or an answer.
//!
//! rust-analyzer and coverage need generated code to have other spans than errors and lints do. Neither has a
//! supported way to tell a macro: `cfg(rust_analyzer)` is not set in dependencies, and coverage sets no
//! `cfg`. So this module looks at the command line. A wrong guess costs only the help of that tool.

use std::ffi::OsString;
use std::path::Path;
use std::sync::LazyLock;

use proc_macro2::TokenStream;
use quote::{quote, quote_spanned};
use syn::Block;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Host {
    Compiler,
    /// The compiler with `-Cinstrument-coverage`.
    Coverage,
    /// rust-analyzer, which never runs the generated code.
    Editor,
}

impl Host {
    pub(crate) fn current() -> Self {
        static CURRENT: LazyLock<Host> = LazyLock::new(|| Host::of(std::env::args_os()));
        #[cfg(test)]
        if let Some(host) = tests::PRETENDED.get() {
            return host;
        }
        *CURRENT
    }

    fn of(mut command: impl Iterator<Item = OsString>) -> Self {
        let path = command.next().unwrap_or_default();
        let program = Path::new(&path).file_name().unwrap_or_default().to_string_lossy();
        if program.starts_with("rust-analyzer") {
            Self::Editor
        } else if !program.starts_with("clippy")
            && command.any(|argument| asks_for_coverage(&argument.to_string_lossy()))
        {
            Self::Coverage
        } else {
            Self::Compiler
        }
    }
}

/// The argument `@path` stands for the lines of that file. Cargo uses one if a command line is too long.
fn asks_for_coverage(argument: &str) -> bool {
    match argument.strip_prefix('@') {
        Some(path) => std::fs::read_to_string(path).is_ok_and(|flags| flags.lines().any(is_coverage)),
        None => is_coverage(argument),
    }
}

fn is_coverage(flag: &str) -> bool {
    let option = flag.trim_start_matches("-C").trim_start_matches("--codegen=");
    matches!(option.strip_prefix("instrument-coverage"), Some("" | "=y" | "=yes" | "=on" | "=true" | "=all"))
}

/// Puts a generated `block` into the braces that the user has `written`, without which coverage ignores it.
/// Other builds do without them, because lints would report the function twice.
pub(crate) fn covered(block: TokenStream, written: &Block) -> TokenStream {
    if Host::current() != Host::Coverage {
        return block;
    }
    // The inner braces decide when temporaries end. The label lets a digest ignore the outer ones.
    let labelled = quote!('__covered: #block);
    quote_spanned!(written.brace_token.span.join()=> { #labelled })
}

#[cfg(test)]
pub(crate) mod tests {
    use std::cell::Cell;

    use super::Host;

    thread_local!(pub(super) static PRETENDED: Cell<Option<Host>> = const { Cell::new(None) });

    /// Expands a macro as if `host` ran it.
    pub(crate) fn under<T>(host: Host, expand: impl FnOnce() -> T) -> T {
        PRETENDED.set(Some(host));
        let expanded = expand();
        PRETENDED.set(None);
        expanded
    }

    #[test]
    fn the_command_line_shows_the_host() {
        for (command, host) in [
            ("/rust/libexec/rust-analyzer-proc-macro-srv", Host::Editor),
            ("rust-analyzer.exe proc-macro", Host::Editor),
            ("rustc -Cinstrument-coverage lib.rs", Host::Coverage),
            ("/clippy/rustc -C instrument-coverage=yes lib.rs", Host::Coverage),
            ("rustc --codegen=instrument-coverage lib.rs", Host::Coverage),
            ("rustc -Cinstrument-coverage=off lib.rs", Host::Compiler),
            ("/rust-analyzer/rustc instrument-coverage/lib.rs", Host::Compiler),
            ("/bin/clippy-driver rustc -Cinstrument-coverage", Host::Compiler),
            ("", Host::Compiler),
        ] {
            assert_eq!(Host::of(command.split_whitespace().map(Into::into)), host, "{command}");
        }
    }

    #[test]
    fn the_flags_in_an_argfile_count_too() {
        let file = std::env::temp_dir().join(format!("hydracache argfile {}", std::process::id()));
        let host_of =
            |program: &str| Host::of([program.into(), format!("@{}", file.display()).into()].into_iter());
        for (program, flags, host) in [
            ("rustc", "lib.rs\n-Cinstrument-coverage\n", Host::Coverage),
            ("rustc", "-C\r\ninstrument-coverage=yes\r\nlib.rs", Host::Coverage),
            ("rustc", "-Cinstrument-coverage=off\nlib.rs\n", Host::Compiler),
            ("rustc", "my instrument-coverage\n", Host::Compiler),
            ("clippy-driver", "-Cinstrument-coverage\n", Host::Compiler),
        ] {
            std::fs::write(&file, flags).unwrap();
            assert_eq!(host_of(program), host, "{program} with {flags:?}");
        }
        std::fs::remove_file(&file).unwrap();
        assert_eq!(host_of("rustc"), Host::Compiler, "the file is missing");
    }
}
