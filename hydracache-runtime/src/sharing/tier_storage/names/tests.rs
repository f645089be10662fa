use super::*;

#[test]
fn caches_and_kinds_do_not_share_names() {
    let (one, other) = (Names::new("a"), Names::new("a:t"));
    assert_ne!(one.tag("t:x"), other.tag("x"));
    assert_ne!(one.tag("x"), one.key("x"));
    assert_eq!(other.tag_of(&other.tag("user:1")), Some("user:1"));
    assert_eq!(one.tag_of(&other.tag("user:1")), None);
    assert!(NearCopies::is_tag(&other.tag("x")) && !NearCopies::is_tag(&other.key("t:x")));
}

#[test]
fn an_entry_depends_on_every_marker_that_an_invalidation_of_it_changes() {
    let names = Names::new("cache");
    let markers = names.of_entry("users.get@3:user:42", ["users", "team:7"].into_iter());
    for what in [
        CacheInvalidation::Key("users.get@3:user:42".into()),
        // Another version of the function.
        CacheInvalidation::Key("users.get@4:user:42".into()),
        CacheInvalidation::Expire("users.get@3:user:42".into()),
        CacheInvalidation::Tag("users".into()),
        CacheInvalidation::Tag("%start:team:".into()),
        CacheInvalidation::Tag("%start:te".into()),
        CacheInvalidation::Namespace("users.get@3".into()),
        CacheInvalidation::Prefix("users.get@3:user".into()),
        CacheInvalidation::Flush,
    ] {
        let changed = names.of_invalidation(&what);
        assert!(changed.iter().any(|marker| markers.contains(marker)), "{what:?} changes {changed:?}");
    }
    let other = names.of_invalidation(&CacheInvalidation::Key("users.get@3:user:43".into()));
    assert!(!markers.contains(&other[0]));
}

#[test]
fn an_invalidation_of_a_tag_changes_its_epoch_first() {
    let names = Names::new("cache");
    let changed = names.of_invalidation(&CacheInvalidation::Tag("users".into()));
    assert_eq!(changed, [names.epochs()[Names::epoch_of("users")].clone(), names.tag("users")]);
}

#[test]
fn a_writer_without_the_type_of_a_row_changes_the_marker_of_any_row() {
    let names = Names::new("cache");
    for (tag, entity) in [("user:7", "user"), ("user%3A7", "user"), ("shop%3Aorder:7:8", "shop:order")] {
        let any_row = entities::Entity::new(entity).any_row;
        let changed = names.of_invalidation(&CacheInvalidation::Tag(tag.into()));
        assert!(changed.starts_with(&names.epoch_and_tag(any_row.as_str())), "{changed:?}");
    }
}

#[test]
fn a_changed_marker_invalidates_what_changed_it() {
    let names = Names::new("cache");
    for what in [
        CacheInvalidation::Key("user:42".into()),
        CacheInvalidation::Tag("users".into()),
        CacheInvalidation::Tag("%start:team:".into()),
        CacheInvalidation::Prefix("user".into()),
        CacheInvalidation::Flush,
    ] {
        let markers = names.of_invalidation(&what);
        let again: Vec<_> = markers.iter().flat_map(|marker| names.invalidations_of(marker)).collect();
        assert_eq!(again, [what]);
    }
    assert_eq!(names.invalidations_of("other:t:users"), []);
}

/// A process of 0.2.0 must compute the same load lock.
#[test]
fn a_lock_has_a_start_only_after_its_invalidation() {
    let names = Names::new("cache");
    let of_entry = names.of_entry("key", ["desk:1"].into_iter());
    assert_eq!(
        of_entry,
        ["a", "n:key", "k:key", "t:desk:1", "t:%start:desk:"].map(|name| format!("cache:{name}"))
    );
    let mut read = [(); 5].map(|()| Some(Marker::created()));
    assert_eq!(names.in_claim(&of_entry, &read), [&read[..4], &[None]].concat());
    read[4] = Some(Marker::changed());
    assert_eq!(names.in_claim(&of_entry, &read), read);
}
