//! Options and types that arrive as fragments of `macro_rules!`.
use hydracache::prelude::*;

macro_rules! repository {
    ($module:ident, $tag:literal, $key:expr, $ttl:literal, $tags:expr, $option:meta, $name:ty, $sum:expr) => {
        mod $module {
            use super::*;

            #[cached(key = $key, tags = [$tag, concat!(stringify!($module), "-", "{id}")], ttl = $ttl, $option)]
            pub fn get(id: u32) -> u32 {
                id
            }

            #[cached(tags = $tags, when = $sum * 2 == 4)]
            pub async fn named(id: u32, name: $name) -> usize {
                assert_eq!($sum * 2, 4);
                name.len() + 2 - $sum
            }

            #[invalidates(tags = [$tag])]
            pub fn save(id: u32) {}
        }
    };
}

repository!(users, "user:{id}", "id:{id}", "5m", ["user:{id}"], name = "users", &str, 1 + 1);

#[hydracache::test]
async fn runs() {
    assert_eq!((users::get::key(1).as_str(), users::get::SITE.ttl()), ("users@0:id:1", Some("5m")));
    assert_eq!((users::get(1), users::get(2), users::named(1, "a").await), (1, 2, 1));
    assert_eq!(users::named::peek(1, "a"), Some(1));
    users::save(1);
    assert_eq!((users::get::peek(1), users::named::peek(1, "a"), users::get::peek(2)), (None, None, Some(2)));
    Runtime::current().default_cache().invalidate_tag("users-2").fire();
    assert_eq!(users::get::peek(2), None);
}

#[test]
fn the_prelude_leaves_this_attribute_alone() {}
