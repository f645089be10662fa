//! Code that runs apart from its function: in a spawned task, or in a worker's loop.

use crate::editing::Checkout;
use crate::placement::places;
use crate::project::{assert_cases, assert_contains, failures, pairs, program, stale_in_club};

#[test]
fn an_attribute_does_not_cover_a_spawned_write() {
    let report = failures(program("worker").allow_read("on_plain_thread", "another test's"));
    assert_contains(&report, "`cancel_later` deletes from `jobs`, but does not invalidate `state`");
    assert_contains(&report, r#"["job:{<the row's id>}"])]` to a new function that `cancel_later` calls"#);
}

#[test]
fn a_read_does_not_follow_a_call_on_a_plain_thread() {
    assert_eq!(
        pairs(program("worker").allow_write("cancel_later", "another test's")),
        "finish>on_plain_thread"
    );
}

#[test]
fn only_its_own_invalidations_cover_a_task() {
    let cases = [
        ("fn f() { tokio::spawn(async { WRITE; }); }", "f>page"),
        ("fn f() { let _ = hydracache::spawn(async { WRITE; }); forget(); }", "f>page"),
        ("fn f() -> JoinHandle<()> { thread::spawn(|| WRITE) }", "f>page"),
        ("fn write() { WRITE; } fn f() { tokio::spawn(write()); }", "write>page"),
        ("fn f() { loop { sleep(); WRITE?; } }", "f>page"),
        ("fn f() { while let Some(job) = jobs.recv().await { WRITE; } }", "f>page"),
        ("fn f() { loop { timer.tick().await; WRITE; } }", "f>page"),
        ("fn f() { loop { timer.tick().await; for _ in 0..3 { if WRITE.is_ok() { break; } } } }", "f>page"),
        (
            "fn f() { loop { timer.tick().await; if let Err(error) = WRITE { return Err(error); } } }",
            "f>page",
        ),
        ("fn f() { loop { timer.tick().await; 'retry: for _ in 0..3 { WRITE; break 'retry; } } }", "f>page"),
        ("fn f() { while let Ok(job) = jobs.recv() { job.map(|own| { return own; }); WRITE; } }", "f>page"),
        ("fn f() { tokio::spawn(async { WRITE; forget(); }); }", ""),
        (r#"fn f() { loop { WRITE; cache.invalidate_tag("badges_of:1"); } }"#, ""),
    ];
    assert_cases(&cases, below_a_covered_caller);
}

#[test]
fn code_that_ends_before_its_function_is_covered_by_the_caller() {
    let cases = [
        "fn f() { tokio::spawn(async { WRITE; }).await; }",
        "fn f() { let task = tokio::spawn(async { WRITE; }); task.await; }",
        "fn f() { WRITE;\n tokio::spawn(mail()); }",
        "fn f() { loop { if WRITE.is_ok() { return; } sleep(); } }",
        "fn f() { loop { timer.tick().await; if WRITE.is_ok() { return; } } }",
        "fn f() { 'all: loop { timer.tick().await; for _ in 0..3 { if WRITE.is_ok() { break 'all; } } } }",
        "fn f() { loop { timer.tick().await; for _ in 0..3 { if WRITE.is_ok() { return Ok(()); } } } }",
        "fn f() { while attempts < 3 { timer.tick().await; attempts += WRITE; } }",
        "fn f() { while let Some(ready) = signals.recv().await { if WRITE.is_ok() { break; } } }",
        "fn f() { while let Some(row) = rows.next() { WRITE; } }",
        "fn f() { let tx = db.begin(); while let Ok(row) = rows.recv() { WRITE; } tx.commit(); }",
        "fn spawn(unit: Unit) {} fn f() { spawn(WRITE); }",
    ];
    assert_cases(&cases.map(|code| (code, "")), below_a_covered_caller);
}

#[test]
fn a_worker_with_a_shutdown_branch_is_listed_and_the_fix_mode_asks() {
    let loops = [
        "loop { select! { _ = timer.tick() => { WRITE; } _ = stop => break } }",
        "loop { select! { job = jobs.recv() => { WRITE; } _ = stop => break } }",
        "loop { timer.tick().await; if is_stopped() { break; } WRITE; }",
        "WRITE;\n loop { select! { _ = timer.tick() => {} _ = stop => break } }",
    ];
    assert_cases(&loops.map(|code| (code, "f?")), |code| places(&format!("async fn f() {{ {code} }}")));
    for code in loops {
        let write = r#"query::<()>("update jobs set state = 1 where id = $1", id)"#;
        let worker = include_str!("programs/worker.rs")
            .replace(write, &code.replace("WRITE", &format!("{write}.execute(db).await")));
        let report = Checkout::of("worker", &worker, &[]).check().unwrap_or_else(|failure| failure);
        assert_contains(&report, "invalidates late: finish (after `");
    }
}

#[test]
fn a_write_that_is_collected_into_a_join_set_may_outlast_its_function() {
    const TYPES: &str =
        "use tokio::task::JoinSet as Group; type Tasks = Group<()>; struct Batch { tasks: Tasks }
        fn start(work: impl Iterator<Item = impl Future>) -> Tasks { work.collect() }";
    let cases = [
        ("fn f() -> JoinSet<()> { WRITES.collect() }", "f?"),
        ("fn f() -> Tasks { WRITES.collect() }", "f?"),
        ("fn f() -> Batch { Batch { tasks: WRITES.collect() } }", "f?"),
        ("fn f() { Group::from_iter(WRITES).detach_all(); }", "f?"),
        ("fn f() { WRITES.collect::<JoinSet<_>>().detach_all(); }", "f?"),
        ("fn f(tasks: &mut Tasks) { tasks.extend(WRITES); }", "f?"),
        ("fn f(batch: &mut Batch) { batch.tasks.extend(WRITES); }", "f?"),
        ("fn f() { start(WRITES).detach_all(); }", "f?"),
        ("async fn f() { let all: Tasks = WRITES.collect(); all.join_all().await; }", "f"),
        ("fn f() -> Result<Vec<u64>, Error> { WRITES.collect() }", "f"),
    ];
    assert_cases(&cases, |code| {
        places(&format!("{TYPES} {}", code.replace("WRITES", "ids.iter().map(|id| WRITE)")))
    });
}

#[test]
fn a_task_that_calls_a_namesake_of_the_driver_sends_no_statement() {
    const OWN: &str = r#"async fn fetch_preview(url: &str) { client.get(url).send().await; }
        async fn fetch_owner(id: i64) { query("select 1 from owners").fetch_one(db).await; }
        async fn execute_sql(sql: &str) { query(sql).execute(db).await.expect("no error"); }
        async fn fetch_rows(sql: String) { client.query(&sql, &[]).await; }
        struct Job; impl Job { async fn execute(&self) {} }
        struct Script(String); impl Script { async fn execute(&self) { query(&self.0).execute(db).await; } }"#;
    let cases = [
        ("fetch_preview(url)", "f"),
        ("async move { fetch_owner(id).await }", "f"),
        ("async move { Job.execute().await }", "f"),
        ("execute_sql(sql)", "f?"),
        ("fetch_rows(sql)", "f?"),
        ("async move { Script(sql).execute().await }", "f?"),
        ("async move { other::fetch_rows(sql).await }", "f?"),
    ];
    assert_cases(&cases, |task| places(&format!("{OWN}\n async fn f() {{ WRITE.await;\n spawn({task}); }}")));
}

fn below_a_covered_caller(code: &str) -> String {
    let code = code.replace("WRITE", r#"query("delete from badges")"#);
    stale_in_club(&format!(
        r#"{code} fn forget() {{ cache.invalidate_tag("badges_of:1"); }} fn caller() {{ f(); forget(); }}"#
    ))
}
