//! The advice for the rows of one parent names a tag, and says which writes invalidate it.

use hydracache::HydraCacheEntity;

use super::*;

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "album", id = u64)]
#[allow(dead_code, reason = "the advice needs only its name")]
struct Album;

/// Its derive has the tag of the parent's row, which the advice must not take.
#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "photo", collection = "photos", tags = ["album:{album_id}"])]
struct Photo {
    #[hydracache(id)]
    id: u64,
    album_id: u64,
}

fn photos(parent: u64) -> Vec<Photo> {
    vec![Photo { id: parent, album_id: parent }]
}

#[invalidates(tags = ["photo:{id}", "photos_of:{parent}"])]
fn upload(id: u64, parent: u64) {}

/// The advice while each round reads 20 keys, and inserts a row for one of them.
async fn while_uploading(read: fn(u64)) -> Cures {
    advice(local(), async |round, _| {
        (0..20).for_each(read);
        upload(1_000 + round, round % 20);
    })
    .await
}

async fn cure(read: fn(u64)) -> String {
    while_uploading(read).await.remove("invalidated_often").unwrap()
}

#[tokio::test]
async fn a_list_gets_a_tag_of_its_own_and_not_that_of_the_parents_row() {
    #[cached(tags = ["photos"])]
    fn open(album_id: u64) -> Vec<Photo> {
        photos(album_id)
    }
    #[cached(only = ["photos", "photos_of:{album_id}"])]
    fn narrowed(album_id: u64) -> Vec<Photo> {
        photos(album_id)
    }

    let before = while_uploading(|id| _ = open(id)).await;
    let after = while_uploading(|id| _ = narrowed(id)).await;
    assert_cured(
        "invalidated_often",
        r#"replace `photos` with `only = ["photos", "photos_of:{album_id}"]`"#,
        [&before, &after],
    );
    let cure = &before["invalidated_often"];
    for part in [
        "If `album_id` chooses the rows",
        "old and new tag",
        "`only` promises",
        "dry run",
        "rows.md#narrow-a-list",
    ] {
        assert!(cure.contains(part), "`{part}` is missing in: {cure}");
    }
    assert!(!cure.contains("`album:"), "{cure}");
}

#[tokio::test]
async fn the_parent_need_not_be_another_entity() {
    #[cached]
    fn of_owner(owner_id: u64) -> Vec<Photo> {
        photos(owner_id)
    }
    #[cached]
    fn crops(photo_id: u64) -> Vec<Photo> {
        photos(photo_id)
    }
    #[cached(key = "children:{tenant_id}:{parent_id}:{after_id}", skip(request_id), tags = ["photo:*"])]
    fn children(tenant_id: u64, parent_id: u64, after_id: u64, request_id: u64) -> Vec<Photo> {
        photos(parent_id + request_id)
    }

    for (cure, advised) in [
        (cure(|id| _ = of_owner(id)).await, r#"write `only = ["photos", "photos_of:{owner_id}"]`"#),
        (cure(|id| _ = crops(id)).await, r#""photos_of:{photo_id}"]`"#),
        (
            cure(|id| _ = children(1, id, 0, 0)).await,
            r#"`photo:*` with `only = ["photos", "photos_of:{parent_id}"]`"#,
        ),
    ] {
        assert!(cure.contains(advised), "{cure}");
    }
}

#[tokio::test]
async fn a_tag_that_an_insert_invalidates_moves_into_only() {
    #[cached(tags = ["photos", "photos_of:{folder}", "settings"])]
    fn tagged(folder: u64) -> Vec<Photo> {
        photos(folder)
    }
    #[cached(only = ["photos", "photos_of:{folder}"], tags = ["settings"])]
    fn promised(folder: u64) -> Vec<Photo> {
        photos(folder)
    }

    let before = while_uploading(|id| _ = tagged(id)).await;
    let after = while_uploading(|id| _ = promised(id)).await;
    let advised =
        r#"replace `photos` and `photos_of:{folder}` with `only = ["photos", "photos_of:{folder}"]`"#;
    assert_cured("invalidated_often", advised, [&before, &after]);
}

#[tokio::test]
async fn a_cursor_and_a_unique_column_are_no_parents() {
    #[cached(key = "newer:{since_id}:{last_seen_id}")]
    fn newer(since_id: u64, last_seen_id: u64) -> Vec<Photo> {
        photos(since_id)
    }
    #[cached(tags = ["photos"])]
    fn imported(external_id: u64) -> Option<Photo> {
        None
    }

    for cure in [cure(|id| _ = newer(id, id)).await, cure(|id| _ = imported(id)).await] {
        assert!(!cure.contains("photos_of"), "{cure}");
    }
}

#[tokio::test]
async fn a_value_without_the_tags_of_its_rows_needs_the_tag_from_each_write() {
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "sketch", collection = "sketches", id = u64)]
    struct Sketch;

    #[cached(tags = ["photo:*"])]
    fn count(album_id: u64) -> u64 {
        album_id
    }
    #[cached(only = ["photos", "photos_of:{album_id}"])]
    fn narrowed_count(album_id: u64) -> u64 {
        album_id
    }
    #[cached]
    fn sketches(owner_id: u64) -> Vec<Sketch> {
        vec![Sketch]
    }
    #[invalidates(tags = ["sketch:{id}"])]
    fn draw(id: u64) {}

    let before = while_uploading(|id| _ = count(id)).await;
    let after = while_uploading(|id| _ = narrowed_count(id)).await;
    assert_cured(
        "invalidated_often",
        r#"replace `photo:*` with `only = ["photos", "photos_of:{album_id}"]`"#,
        [&before, &after],
    );
    let without_ids = advice(local(), async |round, _| {
        (0..20).for_each(|id| _ = sketches(id));
        draw(round);
    })
    .await;
    for cure in [&before["invalidated_often"], &without_ids["invalidated_often"]] {
        assert!(cure.contains("old and new tag") && !cure.contains("An insert"), "{cure}");
    }
}

#[invalidates(tags = ["photos"])]
fn hide_all() {}

#[tokio::test]
async fn advice_to_narrow_is_short_and_removes_no_tag_from_a_write() {
    #[cached(tags = ["photo:*"])]
    fn total(album_id: u64) -> u64 {
        album_id
    }
    #[cached]
    fn listed(album_id: u64) -> Vec<Photo> {
        photos(album_id)
    }

    let reads: [fn(u64); 2] = [|id| _ = total(id), |id| _ = listed(id)];
    for read in reads {
        let of_many_rows = advice(local(), async |_, _| {
            (0..20).for_each(read);
            hide_all();
        })
        .await;
        let of_many_rows = &of_many_rows["invalidated_often"];
        for cure in [&cure(read).await, of_many_rows] {
            assert!(!cure.contains("but not") && cure.contains("Remove no tag from a write"), "{cure}");
            assert!(cure.contains("dry run") && cure.ends_with("rows.md#narrow-a-list`"), "{cure}");
            assert!(cure.split(' ').count() <= 60, "{cure}");
        }
        assert!(!of_many_rows.contains("`only = ["), "the write would still invalidate it: {of_many_rows}");
    }
}

#[tokio::test]
async fn single_rows_are_traced_to_the_write_of_their_collection() {
    #[cached(tags = ["photo:{id}"])]
    fn photo(id: u64) -> Photo {
        Photo { id, album_id: 1 }
    }

    let cures = advice(local(), async |round, _| (photo(round % 2), hide_all())).await;
    assert!(cures["invalidated_often"].contains("every value that contains a `photo`"), "{cures:?}");
}

#[test]
fn the_manual_has_the_recipe_that_the_advice_links_to() {
    assert!(include_str!("../../../../../docs/reference/rows.md").contains("# Narrow a list"));
}
