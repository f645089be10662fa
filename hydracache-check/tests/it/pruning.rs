//! The tags follow the source: `fix` adds the computed ones, and `prune` also removes the others.

use crate::editing::Checkout;
use crate::project::assert_contains;

const LETTERS: &str = include_str!("programs/letters.rs");

/// `in_tray` loses its query of the letters, so nothing needs `letters.tray`.
const WITHOUT_LIST: (&str, &str) = ("select subject from letters where tray = ?", "select 1 from trays");
const TRAYS: (&str, &str) = ("0.sql", "create table trays (id integer primary key)");

fn edited(edits: &[(&str, &str)]) -> String {
    edits.iter().fold(LETTERS.to_owned(), |text, (old, new)| {
        assert_contains(&text, old);
        text.replace(old, new)
    })
}

fn copy(edits: &[(&str, &str)], others: &[(&str, &str)]) -> Checkout {
    Checkout::of("letters", &edited(edits), others)
}

fn attributes(copy: &Checkout) -> Vec<String> {
    copy.linked_text()
        .lines()
        .filter(|line| line.starts_with("#[") && line.ends_with(']'))
        .map(str::to_owned)
        .collect()
}

#[test]
fn the_computed_tags_need_no_change() {
    let copy = copy(&[], &[]);
    let report = copy.prune().unwrap();
    let summary = report.split("\n\n").next();
    assert_eq!(summary, Some("compared the tables of 2 reads and 3 writes; the audit compares ids"));
    assert_eq!(copy.linked_text(), LETTERS);
}

#[test]
fn a_surplus_tag_is_listed_and_only_prune_removes_it() {
    let copy = copy(&[WITHOUT_LIST], &[TRAYS]);
    let listed = "prune cargo test` removes: burn (`letters.tray`), in_tray (`letters.tray`), retitle (`letters.tray`)";
    assert_contains(&copy.check().unwrap(), listed);
    assert_contains(&copy.fix().unwrap(), listed);
    assert_eq!(copy.linked_text(), edited(&[WITHOUT_LIST]));

    let report = copy.prune().unwrap_err();
    assert_contains(&report, "\n  removed `letters.tray` from `retitle`\n");
    assert_contains(&report, "another program may rely on a removed tag");
    let pruned = [
        WITHOUT_LIST,
        (r#"#[cached(tags = ["letters.tray"])]"#, "#[cached]"),
        (r#""letters.id:{id}", "letters.tray""#, r#""letters.id:{id}""#),
        (r#""letters.id:{id}", "post_office", "letters.tray""#, r#""post_office", "letters.id:{id}""#),
    ];
    assert_eq!(copy.linked_text(), edited(&pruned));
}

#[test]
fn fix_adds_a_finer_tag_beside_a_coarse_one_and_prune_replaces_it() {
    let with_tray =
        [("where id = ?\").bind(id).bind(tray)", "where id = ? and tray = ?\").bind(id).bind(tray)")];
    let fixed = copy(&with_tray, &[]);
    fixed.fix().unwrap_err();
    assert_eq!(attributes(&fixed)[1], r#"#[cached(tags = ["letters.tray", "letters.tray:{tray}"])]"#);
    assert_eq!(
        attributes(&fixed)[2],
        r#"#[invalidates(tags = ["letters.id:{id}", "letters.tray", "letters.tray:{tray}"])]"#
    );

    let pruned = copy(&with_tray, &[]);
    pruned.prune().unwrap_err();
    assert_eq!(attributes(&pruned)[1], r#"#[cached(tags = ["letters.tray:{tray}"])]"#);
    assert_eq!(
        attributes(&pruned)[2],
        r#"#[invalidates(tags = ["letters.id:{id}", "letters.tray:{tray}"])]"#
    );
}

#[test]
fn a_file_keeps_its_line_ends_when_it_shrinks() {
    let from_windows = |text: String| format!("\u{feff}{}", text.replace('\n', "\r\n"));
    let others = [("exception.txt", "column letters.opened")];
    let copy = Checkout::of("letters", &from_windows(edited(&[])), &others);
    copy.prune().unwrap_err();
    let counter = "#[invalidates(tags = [\"letters.id:{id}\"])]\nfn open";
    assert_eq!(copy.linked_text(), from_windows(edited(&[(counter, "fn open")])));
}

#[test]
fn prune_keeps_what_something_unseen_may_need() {
    let comment = (r#""letters.tray"])]"#, r#""letters.tray" /* for the export */])]"#);
    let no_query = ("query(\"select 1 from trays\")", "outside()");
    let after_list = (r#""letters.tray"])]"#, r#""letters.tray"]) /* for the export */]"#);
    let cases: [(&[_], _); 11] = [
        (&[comment], ("", "")),
        (&[after_list], ("", "")),
        (&[], ("exception.txt", "write an_old_name")),
        (&[no_query], ("", "")),
        (&[], ("exception.txt", "read in_tray")),
        (&[], ("exception.txt", "table letters")),
        (&[], ("exception.txt", "write retitle")),
        (&[], ("exception.txt", "pair retitle letter")),
        (&[], ("app/lib.rs", r#"fn on_notice() { cache.invalidate_tag("letters.tray"); }"#)),
        (&[], ("app/lib.rs", r#"fn on_notice() { cache.invalidate_tag(format!("{table}.tray")); }"#)),
        (&[], ("app/lib.rs", r#"#[cfg(test)] #[cached(tags = ["letters.tray"])] fn other() {}"#)),
    ];
    for (edits, other) in cases {
        let others = if other.0.is_empty() { vec![TRAYS] } else { vec![TRAYS, other] };
        let copy = copy(&[&[WITHOUT_LIST], edits].concat(), &others);
        let _ = copy.prune();
        assert_contains(&attributes(&copy)[1], "letters.tray");
        assert_contains(&attributes(&copy)[2], "letters.tray");
    }
}

#[test]
fn prune_keeps_both_sides_of_a_tag_for_what_is_not_followed() {
    let schema = "create table trays (id integer primary key);
        create function size(of int) returns int language sql as $$ select count(*) from letters where tray = of $$;
        create view sizes as select size(id) from trays";
    let others = r#"struct Old; struct New;
        impl Old { fn count(&self) { query("select 1 from letters"); } } impl New { fn count(&self) {} }
        table! { trays { id -> BigInt } }"#;
    for read in [
        r#"query("select size(id) from trays")"#,
        r#"query("select * from sizes")"#,
        r#"query(format!("select 1 from trays {joins}"))"#,
        r#"trays::table.select(size(trays::id)).load(db); query("")"#,
        r#"stores.map(|store| store.count()); query("select 1 from trays")"#,
    ] {
        let text = edited(&[(&format!("query({:?})", WITHOUT_LIST.0), read)]) + others;
        let copy = Checkout::of("letters", &text, &[("0.sql", schema)]);
        let (Ok(report) | Err(report)) = copy.prune();
        assert!(!report.contains("removed"), "{read}\n{report}");
    }
}

#[test]
fn prune_follows_a_builder_whose_pieces_are_all_known() {
    let builder = r#"let mut select = QueryBuilder::new("select 1 from trays"); select.push(" where true");
        for word in words { select.push(" and id like ").push_bind(format!("%{word}%")); }
        select.push(" order by id").build_query_scalar()"#
        .replace('\n', "");
    let copy = copy(&[(&format!("query({:?})", WITHOUT_LIST.0), &builder)], &[TRAYS]);
    assert_contains(&copy.prune().unwrap_err(), "removed `letters.tray` from `retitle`");
}

#[test]
fn an_exception_that_makes_a_tag_surplus_is_needed() {
    let summary = copy(&[], &[("exception.txt", "column letters.opened")]).check().unwrap();
    assert_contains(&summary, "surplus tags (a comment inside an attribute protects it)");
    assert!(!summary.contains("not needed"), "{summary}");
}

#[test]
fn prune_keeps_a_tag_beside_an_invalidation_that_is_not_proved() {
    for by_hand in ["letter::invalidate(tray);", "if tray > 0 { letter::invalidate(id); }", "cache.flush();"]
    {
        let beside = format!(".bind(tray).execute(); {by_hand}");
        let copy = copy(&[(".bind(tray).execute();", &beside)], &[]);
        let before = copy.linked_text();
        copy.prune().unwrap();
        assert_eq!(copy.linked_text(), before);
    }
}

#[test]
fn prune_keeps_an_attribute_before_a_call_that_may_commit() {
    let write = r#"query("delete from letters where id = ?").bind(id).bind(tray).execute();"#;
    let helpers = format!(
        r#"fn delete(id: i64, tray: i64) {{ {write} }} fn finish(unit: Unit) {{}}
        fn log(unit: Unit) {{ query("delete from trays").execute(); }}"#
    );
    for (last, is_kept) in [
        ("finish(unit);", true),
        ("log(unit);", true),
        ("unit.end().await;", true),
        (
            "query(\"update letters set subject = 'a' where id = ?\").bind(tray).execute(); finish(unit);",
            true,
        ),
        ("", false),
    ] {
        let text = edited(&[(write, &format!("delete(id, tray); {last}"))]) + &helpers;
        let copy = Checkout::of("letters", &text, &[TRAYS]);
        copy.prune().unwrap_err();
        assert_eq!(attributes(&copy)[4].contains("letters.id:{id}"), is_kept, "{last}");
    }
}

#[test]
fn a_tag_with_a_former_name_fails_no_right_program() {
    let schema = ("const SCHEMA: &str =", "#[cfg(test)] const SCHEMA: &str =");
    let table = "create table letters (id integer, number integer primary key, tray integer, subject text, opened integer)";
    for change in ["drop column id", "rename column id to sender"] {
        let migration = format!("{table}; alter table letters {change}");
        copy(&[schema, ("where id", "where number")], &[("1.sql", &migration)]).check().unwrap();
    }
}

#[test]
fn a_tag_is_by_hand_if_its_column_came_after_its_table_was_renamed() {
    let edits = [
        ("const SCHEMA: &str =", "#[cfg(test)] const SCHEMA: &str ="),
        (" from letters", " from mails"),
        ("update letters", "update mails"),
    ];
    let migration = "create table letters (id integer primary key, subject text, opened integer);
        alter table letters rename to mails; alter table mails add tray integer";
    let copy = copy(&edits, &[("1.sql", migration)]);
    copy.prune().unwrap_err();
    assert_eq!(attributes(&copy)[1], r#"#[cached(tags = ["letters.tray"])]"#);
}

#[test]
fn an_old_name_counts_as_the_new_one() {
    let renames = [
        (
            "alter table letters rename to mails",
            [(" from letters", " from mails"), ("update letters", "update mails")],
        ),
        (
            "alter table letters rename column id to number",
            [("where id", "where number"), ("letters (id", "letters (id")],
        ),
    ];
    let schema = ("const SCHEMA: &str =", "#[cfg(test)] const SCHEMA: &str =");
    let table = "create table letters (id integer primary key, tray integer, subject text, opened integer);";
    for ((migration, edits), new) in renames.into_iter().zip(["mails.id:{id}", "letters.number:{id}"]) {
        let edits = [&edits[..], &[schema]].concat();
        let migration = format!("{table} {migration}");
        let renamed = copy(&edits, &[("1.sql", &migration)]);
        assert_contains(&renamed.check().unwrap(), "retitle (`letters.id:{id}`");
        renamed.fix().unwrap_err();
        assert_eq!(
            attributes(&renamed)[0],
            format!(r#"#[cached(ttl = "5m", tags = ["letters.id:{{id}}", "{new}"])]"#)
        );

        let with_wrong_id = copy(
            &[&edits[..], &[(".bind(id).bind(tray)", ".bind(tray)")]].concat(),
            &[("1.sql", &migration)],
        );
        assert_contains(&with_wrong_id.check().unwrap_err(), "does not invalidate `letter`");
    }
}

#[test]
fn a_variant_for_another_cfg_is_checked_from_its_source() {
    let variant = |tags: &str| {
        format!(
            r#"{LETTERS}#[cfg(feature = "other")]
            #[invalidates(tags = [{tags}])]
            fn retitle(id: i64, tray: i64) {{ query("delete from letters where id = ?").bind(id).execute(db); }}"#
        )
    };
    let complete = variant(r#""letters.id:{id}", "letters.tray""#);
    assert!(!Checkout::of("letters", &complete, &[]).check().unwrap().contains("trusted"));
    let copy = Checkout::of("letters", &variant(r#""letters.id:{id}""#), &[]);
    assert_contains(&copy.check().unwrap_err(), "does not invalidate `in_tray`");
    copy.fix().unwrap_err();
    assert_eq!(copy.linked_text(), complete);

    let other_read = r#"#[cfg(feature = "other")] #[cached(tags = ["trays"])] fn in_tray(tray: i64) {}"#;
    let other_tags = variant(r#""letters.id:{id}", "trays""#) + other_read;
    assert_contains(&Checkout::of("letters", &other_tags, &[]).check().unwrap(), "retitle (another `cfg`)");
    let same_tags = variant(r#""letters.id:{id}""#) + &other_read.replace("trays", "letters.tray");
    assert_contains(&Checkout::of("letters", &same_tags, &[]).check().unwrap_err(), "invalidate `in_tray`");
}

#[test]
fn an_answer_holds_for_a_new_read_but_not_for_a_new_statement() {
    let new_read = copy(
        &[("select subject from letters where tray", "select opened, subject from letters where tray")],
        &[],
    );
    new_read.prune().unwrap_err();
    assert_eq!(attributes(&new_read)[3], r#"#[invalidates(tags = ["letters.id:{id}", "letters.tray"])]"#);

    let later =
        ".bind(id).execute();\n keep(async { query(\"update letters set tray = 1\").execute(db) });\n}";
    let with_task = copy(&[(".bind(id).execute();\n}\n\n", &format!("{later}\n"))], &[]);
    let before = with_task.linked_text();
    assert_contains(&with_task.fix().unwrap_err(), "that may not end with `open`");
    assert_eq!(with_task.linked_text(), before);
}

#[test]
fn a_write_that_has_moved_into_a_task_fails() {
    let write = r#"query("delete from letters where id = ?").bind(id).bind(tray).execute();"#;
    let group = ("fn burn(id: i64, tray: i64)", "fn burn(id: i64, tray: i64, tasks: &mut JoinSet<()>)");
    let spawned = format!("tasks.spawn(async move {{ {write} }});");
    assert_contains(&copy(&[group, (write, &spawned)], &[]).check().unwrap_err(), "the write runs in a task");

    let joined = format!("{spawned} tasks.join_next().await;");
    copy(&[group, (write, &joined)], &[]).check().unwrap();

    let through_channel = format!("tasks.spawn(async move {{ {write} done.send(()) }}); finished.await;");
    copy(&[group, (write, &through_channel)], &[]).check().unwrap();

    let handle = (group.0, "fn burn(id: i64, tray: i64, tasks: &Handle)");
    assert_contains(
        &copy(&[handle, (write, &spawned)], &[]).check().unwrap_err(),
        "the write runs in a task",
    );
    for wait in ["finished(receiver).await;", "tokio::join!(first, second);"] {
        for spawner in [handle, group] {
            copy(&[spawner, (write, &format!("{spawned} {wait}"))], &[]).check().unwrap();
        }
    }
    let logged = format!("{spawned} log(id).await;");
    assert_contains(&copy(&[group, (write, &logged)], &[]).check().unwrap_err(), "the write runs in a task");
}

#[test]
fn an_attribute_that_has_lost_its_write_covers_only_its_own_id() {
    let lost =
        (r#"query("update letters set opened = opened + 1 where id = ?").bind(id).execute();"#, "log(id);");
    let check = |passed: &str| {
        let merge = format!(
            r#"fn merge(copy: i64, original: i64) {{
                query("update letters set opened = 0 where id = ?").bind(copy).execute(); open({passed});
            }}"#
        );
        Checkout::of("letters", &format!("{}{merge}", edited(&[lost])), &[]).check()
    };
    assert_contains(
        &check("original").unwrap(),
        "may be stale: letter (after merge; the fix mode covers it)",
    );
    assert!(!check("copy").unwrap().contains("may be stale"));
    check("original); announce(copy); } fn announce(id: i64) { open(id").unwrap();
}
