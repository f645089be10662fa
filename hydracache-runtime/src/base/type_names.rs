//! Reads the results of `type_name` without relying on modules. Programs move their types, and so does `std`.

/// `Vec<User>` for `alloc::vec::Vec<app::User>`. `separator` is `::`, or its escaped form.
pub(crate) fn without_modules(name: &str, separator: &str) -> String {
    // Each part but the last ends with a module and the separator, as in `Vec<app::`. Both are cut off.
    let parts = name.split_inclusive(separator);
    parts
        .map(|part| part.strip_suffix(separator).map_or(part, |path| path.trim_end_matches(is_of_word)))
        .collect()
}

/// Whether values of the type with this name can contain a struct of the program. `Arc<Vec<f32>>` cannot.
pub(crate) fn may_contain_structs(type_name: &str) -> bool {
    let is_standard = |path: &str| ["core::", "alloc::", "std::"].iter().any(|name| path.starts_with(name));
    let mut words = type_name.split(['<', '>', '(', ')', '[', ']', ',', ';', ' ', '&']);
    words.any(|word| word == "dyn" || (word.contains("::") && !is_standard(word)))
}

/// For a generic type of the standard library: its bare name, and the text after its `<`.
pub(crate) fn generic_of_std(name: &str) -> Option<(&str, &str)> {
    if !is_of_std(name) {
        return None;
    }
    let (path, arguments) = name.split_once('<')?;
    Some((path.rsplit(':').next()?, arguments))
}

/// The types in a list of arguments or fields, without lifetimes. `list` begins after the opening bracket.
/// The length of an array counts as an argument.
pub(crate) fn arguments(list: &str) -> impl Iterator<Item = &str> {
    let mut depth = 0_usize;
    let mut previous = ' ';
    let is_separator = move |next: char| {
        let is_after_dash = std::mem::replace(&mut previous, next) == '-';
        match next {
            '<' | '(' | '[' => depth += 1,
            // The arrow of a function is no bracket.
            '>' if is_after_dash => {}
            '>' | ')' | ']' | ',' | ';' if depth == 0 => return true,
            '>' | ')' | ']' => depth -= 1,
            _ => {}
        }
        false
    };
    list.split(is_separator).map(str::trim).filter(|name| !name.is_empty() && !name.starts_with('\''))
}

/// Whether the type is made only of primitives and types of the standard library.
pub(crate) fn is_only_of_std(name: &str) -> bool {
    paths_outside_std(name).next().is_none()
}

/// The paths in the name of a type, without primitives and types of the standard library.
pub(crate) fn paths_outside_std(name: &str) -> impl Iterator<Item = &str> {
    // A type that is declared in an async function has `{{closure}}` in its path.
    let paths = name.split(|c| !is_of_word(c) && !matches!(c, ':' | '{' | '}'));
    // Only a primitive has no module.
    paths.filter(|path| path.contains(':') && !is_of_std(path))
}

/// The path of a type without its arguments.
pub(crate) fn path_of(name: &str) -> &str {
    name.split(['<', '>']).next().unwrap_or_default()
}

fn is_of_std(path: &str) -> bool {
    ["core::", "alloc::", "std::"].iter().any(|library| path.starts_with(library))
}

/// Whether the character can be part of an identifier.
fn is_of_word(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_' || !c.is_ascii()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn modules_do_not_count() {
        for name in ["alloc::sync::Arc<(a::B, [u8; 2])>", "alloc::rcs::arc::Arc<(a::é::B, [u8; 2])>"] {
            assert_eq!(without_modules(name, "::"), "Arc<(B, [u8; 2])>");
            assert_eq!((generic_of_std(name).unwrap().0, is_only_of_std(name)), ("Arc", false));
        }
        assert_eq!((generic_of_std("app::Arc<u8>"), is_only_of_std("alloc::vec::Vec<u8>")), (None, true));
    }
}
