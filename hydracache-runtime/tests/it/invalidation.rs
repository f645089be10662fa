//! Invalidation of several entries: tags, namespaces and flush.

use futures_util::future::join;
use hydracache_runtime::{Eviction, MAX_TAGS, Tag, TagSet, codegen};
use tokio::sync::oneshot;

use crate::support::{cache, plain, tagged};

over_all_stores! {
    invalidating_a_tag_affects_exactly_the_entries_with_the_tag,
    each_tag_of_an_entry_invalidates_it,
    invalidating_an_unused_tag_has_no_effect,
    a_tag_does_not_match_longer_tags,
    an_entity_tag_is_the_tag_of_the_template,
    invalidating_a_namespace_affects_only_its_typed_cache,
    a_flush_invalidates_everything,
    a_load_is_not_stored_if_its_key_was_invalidated_in_the_meantime,
    many_invalidations_of_unused_tags_keep_cached_entries,
}

async fn invalidating_a_tag_affects_exactly_the_entries_with_the_tag(eviction: Eviction) {
    let cache = cache(eviction);
    for n in 0..200_u32 {
        let tag = if n % 2 == 0 { "even" } else { "odd" };
        cache.put(format!("k:{n}"), n, tagged(tag).tag("number")).await.unwrap();
    }
    cache.invalidate_tag("even").await.unwrap();
    for n in 0..200_u32 {
        let expected = (n % 2 == 1).then_some(n);
        assert_eq!(cache.get::<u32>(format!("k:{n}")).await.unwrap(), expected);
    }
    cache.invalidate_tag("number").await.unwrap();
    for n in 0..200_u32 {
        assert!(!cache.contains_key(format!("k:{n}")).await);
    }
}

async fn each_tag_of_an_entry_invalidates_it(eviction: Eviction) {
    let cache = cache(eviction);
    let tags: Vec<String> = (0..MAX_TAGS).map(|n| format!("tag:{n}")).collect();
    for tag in &tags {
        cache.put("k", 1_u8, plain().tags(&tags)).await.unwrap();
        assert!(cache.contains_key("k").await);
        cache.invalidate_tag(tag).await.unwrap();
        assert!(!cache.contains_key("k").await, "`{tag}` did not invalidate the entry");
    }
    for (key, tag) in [("a", "one"), ("b", "two"), ("c", "three")] {
        cache.put(key, 1_u8, tagged(tag)).await.unwrap();
    }
    cache.invalidate_tags(["one", "two"]).await.unwrap();
    assert!(!cache.contains_key("a").await && !cache.contains_key("b").await);
    assert!(cache.contains_key("c").await);
}

async fn invalidating_an_unused_tag_has_no_effect(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("k", 1_u8, tagged("t")).await.unwrap();
    cache.put("bare", 2_u8, plain()).await.unwrap();
    cache.invalidate_tag("absent").await.unwrap();
    cache.invalidate_tag("k").await.unwrap();
    cache.invalidate_tags::<[&str; 0]>([]).await.unwrap();
    assert_eq!(cache.get::<u8>("k").await.unwrap(), Some(1));
    assert_eq!(cache.get::<u8>("bare").await.unwrap(), Some(2));
}

async fn a_tag_does_not_match_longer_tags(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("one", 1_u8, tagged("user:1")).await.unwrap();
    cache.put("ten", 10_u8, tagged("user:10")).await.unwrap();
    cache.invalidate_tag("user:1").await.unwrap();
    assert_eq!(cache.get::<u8>("one").await.unwrap(), None);
    assert_eq!(cache.get::<u8>("ten").await.unwrap(), Some(10));
}

/// The template is `tags = ["user:{name}"]`.
async fn an_entity_tag_is_the_tag_of_the_template(eviction: Eviction) {
    let cache = cache(eviction);
    for name in ["ada", "ada:admin", "100%", "%3A", "", "a:b:c"] {
        let template = codegen::tag(|text| {
            text.push_raw("user:");
            text.push_segment(name);
        });
        let tag = Tag::entity("user", name);
        assert_eq!(tag, template);
        let invalidations: [&dyn Fn(); 4] = [
            &|| cache.invalidate_tag(&tag).fire(),
            &|| cache.invalidate_tag(tag.clone()).fire(),
            &|| cache.invalidate_tags([&tag]).fire(),
            &|| cache.typed::<u32>("v").invalidate_tags(vec![tag.clone()]).fire(),
        ];
        for invalidate in invalidations {
            cache.put("k", 1_u32, plain().tag(template.clone())).await.unwrap();
            invalidate();
            assert!(!cache.contains_key("k").await, "`{name}`");
        }
        for options in [
            plain().tag(&tag),
            plain().tags([tag.clone()]),
            plain().tag_set(TagSet::new().tag(&tag)),
            plain().tag_set(TagSet::new().entity("user", name)),
        ] {
            cache.put("k", 1_u32, options).await.unwrap();
            cache.invalidate_tag(&template).await.unwrap();
            assert!(!cache.contains_key("k").await, "`{name}`");
        }
    }
}

async fn invalidating_a_namespace_affects_only_its_typed_cache(eviction: Eviction) {
    let cache = cache(eviction);
    let (users, posts) = (cache.typed::<u8>("users"), cache.typed::<u8>("posts"));
    users.put("k", 1, plain()).await.unwrap();
    posts.put("k", 2, plain()).await.unwrap();
    cache.put("users", 3_u8, tagged("users")).await.unwrap();
    cache.invalidate_namespace("users").await.unwrap();
    assert_eq!(users.get("k").await.unwrap(), None);
    assert_eq!(posts.get("k").await.unwrap(), Some(2));
    assert_eq!(
        cache.get::<u8>("users").await.unwrap(),
        Some(3),
        "a key or tag with the same text is unaffected"
    );
}

async fn a_flush_invalidates_everything(eviction: Eviction) {
    let cache = cache(eviction);
    let view = cache.typed::<u8>("view");
    cache.put("raw", 1_u8, plain()).await.unwrap();
    cache.put("tagged", 2_u8, tagged("t")).await.unwrap();
    view.put("k", 3, plain()).await.unwrap();
    cache.flush().await.unwrap();
    assert!(!cache.contains_key("raw").await);
    assert!(!cache.contains_key("tagged").await);
    assert!(!view.contains_key("k").await);
    view.put("k", 4, plain()).await.unwrap();
    assert_eq!(view.get("k").await.unwrap(), Some(4));
}

async fn a_load_is_not_stored_if_its_key_was_invalidated_in_the_meantime(eviction: Eviction) {
    for way in ["tag", "key", "expire", "flush"] {
        let cache = cache(eviction);
        let (sender, receiver) = oneshot::channel();
        let load = cache.get_or_load("k", tagged("t"), || async move {
            receiver.await.map(|()| "read before".to_owned())
        });
        let write = async {
            match way {
                "tag" => cache.invalidate_tag("t").await.unwrap(),
                "key" => drop(cache.remove("k").await.unwrap()),
                "expire" => drop(cache.expire_key("k").await.unwrap()),
                _ => cache.flush().await.unwrap(),
            }
            sender.send(()).unwrap();
        };
        let (loaded, ()) = join(load, write).await;
        assert_eq!(
            loaded.unwrap(),
            "read before",
            "the caller started before the invalidation and may get the old value"
        );
        assert_eq!(cache.get::<String>("k").await.unwrap(), None, "after `{way}`");
        assert_eq!(cache.stats().stale_discards, 1, "after `{way}`");
    }
}

/// The memory of invalidated tags is bounded. Forgetting one must not affect entries with other tags.
async fn many_invalidations_of_unused_tags_keep_cached_entries(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("k", 1_u8, tagged("t")).await.unwrap();
    for n in 0..20_000 {
        cache.invalidate_tag(format!("absent:{n}")).await.unwrap();
    }
    assert_eq!(cache.get::<u8>("k").await.unwrap(), Some(1));
    cache.put("l", 2_u8, tagged("absent:7")).await.unwrap();
    assert_eq!(cache.get::<u8>("l").await.unwrap(), Some(2), "the put is later than all invalidations");
    cache.invalidate_tag("t").await.unwrap();
    assert_eq!(cache.get::<u8>("k").await.unwrap(), None);
}
