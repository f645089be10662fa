//! Code that runs apart from its function: in a spawned task, or in a worker's loop.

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
        ("fn f() { loop { select! { _ = timer.tick() => { WRITE; } _ = stop => break } } }", "f>page"),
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
        "fn f() { while let Some(row) = rows.next() { WRITE; } }",
        "fn f() { let tx = db.begin(); while let Ok(row) = rows.recv() { WRITE; } tx.commit(); }",
        "fn spawn(unit: Unit) {} fn f() { spawn(WRITE); }",
    ];
    assert_cases(&cases.map(|code| (code, "")), below_a_covered_caller);
}

fn below_a_covered_caller(code: &str) -> String {
    let code = code.replace("WRITE", r#"query("delete from badges")"#);
    stale_in_club(&format!(
        r#"{code} fn forget() {{ cache.invalidate_tag("badges_of:1"); }} fn caller() {{ f(); forget(); }}"#
    ))
}
