//! What a user of `#[memoize]` can rely on. Each test has its own functions, because tests share tables.

mod arguments;
mod audit;
mod capacity;
mod comparison;
mod conditions;
mod context;
mod environment;
mod forms;
mod methods;
mod properties;
mod recursion;
mod reentry;
mod registry;
mod warnings;

use std::panic::{UnwindSafe, catch_unwind};

use hydracache_memoize::__memoize::{Site, sites};

fn site(name: &str) -> &'static Site {
    let found = sites().find(|site| site.name() == name);
    found.unwrap_or_else(|| panic!("no `{name}` among {:?}", sites().collect::<Vec<_>>()))
}

fn panic_message<R>(call: impl FnOnce() -> R + UnwindSafe) -> String {
    let payload = catch_unwind(call).err().expect("the call should panic");
    *payload.downcast().expect("the message is formatted")
}
