//! The page on the fix mode. `src` has the page's program after each step.

use std::path::Path;
use std::time::SystemTime;
use std::{env, fs, panic};

use super::blocks;

const PAGE: &str = include_str!("../../../../docs/guide/fix_mode.md");
const SCHEMA: &str = include_str!("migrations/1_posts.sql");
const MARKED: &str = include_str!("src/marked.rs");
const FIXED: &str = include_str!("src/fixed.rs");

/// Set in a child process: the column that its check allows, or nothing.
const ALLOWED: &str = "HYDRACACHE_GUIDE_ALLOWED_COLUMN";

#[expect(dead_code, reason = "the check needs only the attributes of most functions")]
mod marked {
    include!("src/marked.rs");

    #[hydracache::test(audit(max_age = "0s", grace = "0s"))]
    #[should_panic(expected = r#"value.title: cached "Hello", source "Welcome""#)]
    async fn the_audit_fails_a_read_without_tags() {
        let db = SqlitePool::connect("sqlite::memory:").await.unwrap();
        sqlx::raw_sql(super::SCHEMA).execute(&db).await.unwrap();
        let id = add_post(&db, 7, "Hello").await.unwrap();
        post(&db, id).await.unwrap();
        rename_post(&db, id, "Welcome").await.unwrap();
        post(&db, id).await.unwrap();
    }
}

mod fixed {
    include!("src/fixed.rs");
    include!("src/audit.rs");

    #[hydracache::test(audit = false)]
    async fn only_the_counter_lags() -> sqlx::Result<()> {
        let db = SqlitePool::connect("sqlite::memory:").await?;
        sqlx::raw_sql(super::SCHEMA).execute(&db).await?;
        let id = add_post(&db, 7, "Hello").await?;
        add_post(&db, 8, "Other").await?;
        let read_topics = async || Ok::<_, sqlx::Error>((posts_of(&db, 7).await?, posts_of(&db, 8).await?));

        read_topics().await?;
        rename_post(&db, id, "Welcome").await?;
        read_topics().await?;
        count_view(&db, id).await?;
        assert_eq!(read_topics().await?.0, [Post { id, title: "Welcome".to_owned(), views: 0 }]);
        assert_eq!(posts_of::stats().loads, 3, "a rename reloads only the list with its post");
        Ok(())
    }

    #[tokio::test]
    async fn a_read_under_a_lock_sees_another_process_only_without_the_cache() -> sqlx::Result<()> {
        /// Two processes take turns, as under a lock. Each adds a post if the topic has none.
        async fn posts_added(
            read: impl AsyncFn(&SqlitePool, i64) -> sqlx::Result<Vec<Post>>,
        ) -> sqlx::Result<usize> {
            let db = SqlitePool::connect("sqlite::memory:").await?;
            sqlx::raw_sql(super::SCHEMA).execute(&db).await?;
            let processes = [Runtime::isolated(), Runtime::isolated()];
            for process in &processes {
                process.scope(posts_of(&db, 7)).await?;
            }
            for process in &processes {
                if process.scope(read(&db, 7)).await?.is_empty() {
                    process.scope(add_post(&db, 7, "First")).await?;
                }
            }
            Ok(posts_of::uncached(&db, 7).await?.len())
        }

        assert_eq!(posts_added(async |db, topic| posts_of(db, topic).await).await?, 2);
        assert_eq!(posts_added(async |db, topic| posts_of::uncached(db, topic).await).await?, 1);
        Ok(())
    }
}

#[test]
fn the_blocks_of_the_page_make_up_the_programs() {
    let [program, check, audit] = blocks(PAGE, "rust,ignore").try_into().unwrap();
    assert_eq!([program, audit], [MARKED, include_str!("src/audit.rs")]);
    assert!(check.contains("hydracache_check::queries().run();"));
    assert_eq!(blocks(PAGE, "sql"), [SCHEMA]);

    let [written] = blocks(PAGE, "diff").try_into().unwrap();
    assert_eq!(patched(MARKED, written), FIXED);
}

#[test]
fn the_fix_mode_answers_as_the_page_shows() {
    if let Ok(column) = env::var(ALLOWED) {
        return check_in_child(&column);
    }
    let (changed, report) = fix("marked", MARKED, "");
    assert_eq!(changed, FIXED);
    assert!(report.contains("review the diff, and run the test again"), "{report}");
    assert!(report.contains(blocks(PAGE, "text")[0]), "{report}");

    let (unchanged, report) = fix("fixed", FIXED, "");
    assert_eq!(unchanged, FIXED);
    assert!(report.starts_with(blocks(PAGE, "text")[0]), "{report}");

    assert_eq!(fix("fixed", FIXED, "posts.views"), (FIXED.to_owned(), String::new()));
}

/// Runs the fix mode on a copy of a linked program. Returns the new program, and the report of a failure.
fn fix(step: &str, program: &str, allowed: &str) -> (String, String) {
    let package = tempfile::tempdir().unwrap();
    let folder = package.path().join(folder());
    let name = format!("src/{step}.rs");
    for (path, text) in [(folder.join(&name), program), (folder.join("migrations/1_posts.sql"), SCHEMA)] {
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, text).unwrap();
        // The fix mode refuses a file that is newer than the test.
        fs::File::options().write(true).open(path).unwrap().set_modified(SystemTime::UNIX_EPOCH).unwrap();
    }
    let mut child = test_tools::child::this_program();
    child.args(["--exact", "guide::fix_mode::the_fix_mode_answers_as_the_page_shows"]).current_dir(&package);
    child.env(ALLOWED, allowed).env("HYDRACACHE_CHECK", "fix").env("CARGO_MANIFEST_DIR", package.path());
    let output = child.output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let report = fs::read_to_string(package.path().join("report")).unwrap();
    (fs::read_to_string(folder.join(&name)).unwrap(), report.replace(&name, "src/main.rs"))
}

fn check_in_child(allowed: &str) {
    let mut check = hydracache_check::queries().directory(folder());
    if !allowed.is_empty() {
        check = check.allow_column(allowed, "may lag");
    }
    let report = match panic::catch_unwind(|| check.run()) {
        Ok(()) => String::new(),
        Err(report) => *report.downcast().unwrap(),
    };
    fs::write("report", report).unwrap();
}

/// The check finds a linked attribute by the path that the compiler has seen, so a copy keeps that path.
fn folder() -> &'static Path {
    Path::new(file!()).parent().unwrap()
}

/// Applies a diff whose hunks are separated by empty lines.
fn patched(program: &str, diff: &str) -> String {
    let mut program = program.to_owned();
    for hunk in diff.split("\n\n") {
        let without = |sign| {
            let lines = hunk.lines().filter(|line| !line.starts_with(sign));
            lines.map(|line| &line[1..]).collect::<Vec<_>>().join("\n")
        };
        let (old, new) = (without('+'), without('-'));
        assert_eq!(program.matches(&old).count(), 1, "{hunk}");
        program = program.replace(&old, &new);
    }
    program
}
