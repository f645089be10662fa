//! Entry options and sets of tags.

use hydracache_runtime::{CacheOptions, Eviction, Tag, TagSet};

use crate::support::{cache, plain};

over_all_stores! {
    soak:
    each_tag_invalidates_the_entry,
    duplicate_tags_count_once,
}

fn names(options: &CacheOptions) -> Vec<&str> {
    options.tag_names().collect()
}

#[test]
fn tags_are_added_to_existing_tags() {
    let set = TagSet::new().tag("s").entity("user", 42).tenant("a:b");
    let options = plain().tag("a").tags(["b", "c"]).tag_set(set).tag(Tag::entity("post", 7)).tags(["d"]);
    assert_eq!(names(&options), ["a", "b", "c", "s", "user:42", "tenant:a%3Ab", "post:7", "d"]);
    assert_eq!(names(&plain()), [""; 0]);
}

#[test]
fn all_string_types_can_be_tags() {
    let owned = "owned".to_owned();
    let options = plain().tag("str").tag(&owned).tag(owned.clone()).tag(std::borrow::Cow::from("cow"));
    assert_eq!(names(&options), ["str", "owned", "owned", "cow"]);
    assert_eq!(Tag::entity("a:b", 1).as_str(), "a%3Ab:1", "the entity name is escaped too");
}

#[test]
fn a_tag_set_can_be_reused() {
    let set = TagSet::new().tag("a").tag("b");
    assert_eq!(set.clone().into_iter().collect::<Vec<_>>(), [Tag::from("a"), Tag::from("b")]);
    assert_eq!(names(&plain().tag_set(set.clone())), names(&plain().tag_set(set)));
}

async fn each_tag_invalidates_the_entry(eviction: Eviction) {
    let cache = cache(eviction);
    for tag in ["a", "b", "c", "s", "user:42"] {
        let set = TagSet::new().tag("s").entity("user", 42);
        cache.put("k", 1_u8, plain().tag("a").tags(["b", "c"]).tag_set(set)).await.unwrap();
        assert!(cache.contains_key("k").await);
        cache.invalidate_tag(tag).await.unwrap();
        assert!(!cache.contains_key("k").await, "`{tag}` was ignored");
    }
}

async fn duplicate_tags_count_once(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("k", 1_u8, plain().tag("a").tag("a")).await.unwrap();
    assert_eq!(cache.diagnostics().await.tags, 1);
    cache.invalidate_tag("a").await.unwrap();
    assert!(!cache.contains_key("k").await);
}
