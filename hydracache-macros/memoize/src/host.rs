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
        } else if !program.starts_with("clippy") && command.any(|flag| is_coverage(&flag.to_string_lossy())) {
            Self::Coverage
        } else {
            Self::Compiler
        }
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
}
