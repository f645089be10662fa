//! A type with cached methods in its own module and in another.

use hydracache::cached_impl;

use super::query;

const SCHEMA: &str = "create table kilns (id integer primary key, heat integer)";

struct Kiln;

#[cached_impl]
impl Kiln {
    #[cached(tags = ["heat_of:{id}"])]
    fn heat(id: i64) -> i64 {
        query("select heat from kilns where id = $1", id)
    }
}

mod reads {
    use hydracache::cached_impl;

    #[allow(clippy::wildcard_imports, reason = "a glob lets the name mean a type of either module")]
    use super::*;

    #[cached_impl]
    impl Kiln {
        #[cached(tags = ["hotter_than:{heat}"])]
        pub(super) fn count(heat: i64) -> i64 {
            query("select count(*) from kilns where heat > $1", heat)
        }
    }
}

fn put_out() {
    query::<()>("update kilns set heat = 0", 0);
}
