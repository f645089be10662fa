//! The database in the options of a pool.
//!
//! Generated code cannot name the options of a driver, because it does not know the features of sqlx. And
//! `to_url_lossy` drops settings, and panics for the directory of a socket. So this reads their `Debug`.

use std::any::Any;
use std::cell::RefCell;
use std::fmt::Debug;
use std::sync::{Arc, Weak};

use foldhash::HashMap;

use super::Database;

/// The fields that choose the rows, as for a `DbCache`. Any of the `options` of PostgreSQL may:
/// `search_path`, `role`, or one that a policy reads. The last three are those of the URL in an `AnyPool`.
const ADDRESS: [&str; 11] = [
    "host", "hostaddr", "port", "socket", "username", "database", "options", "filename", "scheme", "path",
    "query",
];

/// What `Pool::connect_options` returns.
pub trait PoolOptions {
    /// The database, if it can be told.
    fn database(self) -> Option<Database>;
}

/// The database of a pool with these options.
#[inline]
pub fn database_in(options: impl PoolOptions) -> Option<Database> {
    options.database()
}

impl<O: Debug + Any> PoolOptions for Arc<O> {
    #[inline]
    fn database(self) -> Option<Database> {
        let remembered = KNOWN.try_with(|known| known.borrow().get(&place_of(&self)).map(|(it, _)| *it));
        remembered.ok().flatten().or_else(|| Some(remember(Arc::<O>::downgrade(&self), &self)))
    }
}

/// A pool of sqlx 0.6 lends its options, so nothing could tell when their place is reused.
impl<O> PoolOptions for &O {
    fn database(self) -> Option<Database> {
        None
    }
}

/// The fallback for an even older pool, which lacks this method.
pub trait OldPool {
    /// No options.
    fn connect_options(&self) -> &() {
        &()
    }
}

impl<P> OldPool for P {}

/// The databases by the place of their options. The weak reference keeps that place from being reused.
type Known = HashMap<usize, (Database, Weak<dyn Any>)>;

thread_local! {
    /// Each hit asks, and reading the options takes microseconds.
    static KNOWN: RefCell<Known> = RefCell::default();
}

#[inline]
fn place_of<O>(options: &Arc<O>) -> usize {
    Arc::as_ptr(options).addr()
}

#[cold]
fn remember(options: Weak<dyn Any>, shown: &dyn Debug) -> Database {
    let place = options.as_ptr().addr();
    let address = address_in(&format!("{shown:?}")).unwrap_or_else(|| {
        // The place is the address of this pool, so no later pool may get it.
        std::mem::forget(Weak::clone(&options));
        place.to_string()
    });
    let database = Database::at(&address);
    // A thread that is ending reads the options again each time.
    let _ = KNOWN.try_with(|known| {
        let mut known = known.borrow_mut();
        if known.len() == known.capacity() {
            known.retain(|_, (_, options)| options.strong_count() > 0);
        }
        known.insert(place, (database, options));
    });
    database
}

/// The address with the user, and without the password. `None` if no other pool is known to reach the same
/// database: it is in the memory of SQLite, or its driver is unknown.
fn address_in(shown: &str) -> Option<String> {
    let mut fields = fields_of(shown);
    if let Some((_, url)) = fields.iter().find(|(name, _)| *name == "database_url") {
        fields = fields_of(url);
    }
    let value_of = |wanted| fields.iter().find(|(name, _)| *name == wanted).map(|(_, value)| *value);
    let is_private = value_of("filename").or(value_of("path")).is_some_and(|file| file.contains(":memory:"))
        || value_of("filename") == Some("\"\"")
        || (value_of("in_memory"), value_of("shared_cache")) == (Some("true"), Some("false"));
    let is_known = ["database", "filename", "path"].into_iter().any(|name| value_of(name).is_some());
    if is_private || !is_known {
        return None;
    }
    let mut parts = Vec::new();
    for (name, value) in fields.into_iter().filter(|(name, _)| ADDRESS.contains(name)) {
        if name == "query" {
            parts.extend(value.split(['"', '&']).filter(|pair| !pair.starts_with("password=")));
        } else {
            parts.push(value);
        }
    }
    Some(parts.join(" "))
}

/// The names and values in the `Debug` of a struct, without those of the structs inside it.
fn fields_of(shown: &str) -> Vec<(&str, &str)> {
    let mut fields = Vec::new();
    let mut depth = 0;
    let mut start = 0;
    let mut is_in_text = false;
    let mut bytes = shown.bytes().enumerate();
    while let Some((at, byte)) = bytes.next() {
        match byte {
            b'"' => is_in_text = !is_in_text,
            b'\\' => _ = bytes.next(),
            _ if is_in_text => {}
            b'{' if depth == 0 => {
                depth = 1;
                start = at + 1;
            }
            b',' | b'}' if depth == 1 => {
                fields.extend(shown[start..at].trim().split_once(": "));
                start = at + 1;
            }
            b'{' | b'(' | b'[' => depth += 1,
            b'}' | b')' | b']' => depth -= 1,
            _ => {}
        }
    }
    fields
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_has_no_password() {
        let of_driver = r#"Options { host: "h", password: Some("a\", port: 1 }"), ssl: Ssl { port: 2 }, database: None }"#;
        assert_eq!(address_in(of_driver).unwrap(), r#""h" None"#);
        let of_any = r#"Any { database_url: Url { password: Some("a"), path: "/shop", query: Some("password=a&user=b") } }"#;
        assert_eq!(address_in(of_any).unwrap(), r#""/shop" Some( user=b )"#);
    }

    #[test]
    fn a_database_that_only_its_pool_may_reach_has_no_address() {
        for shown in [
            r#"Sqlite { filename: ":memory:", in_memory: false, shared_cache: false }"#,
            r#"Sqlite { filename: "", in_memory: false, shared_cache: false }"#,
            r#"Sqlite { filename: "shop", in_memory: true, shared_cache: false }"#,
            r#"Any { database_url: Url { scheme: "sqlite", path: ":memory:" } }"#,
            r#"Other { host: "h", schema: "shop" }"#,
            "",
        ] {
            assert_eq!(address_in(shown), None, "{shown}");
        }
    }

    #[test]
    fn a_thread_forgets_the_options_of_dropped_pools() {
        for _ in 0..1_000 {
            database_in(Arc::new(()));
        }
        assert!(KNOWN.with_borrow(HashMap::len) < 10);
    }
}
