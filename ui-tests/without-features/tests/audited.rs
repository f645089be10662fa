//! Compiles only if another package enables `audit`. trybuild cannot show its error, because it builds no
//! tests.

#[hydracache::cached]
async fn double(number: u64) -> u64 {
    2 * number
}

#[hydracache::test(audit)]
async fn asks_for_the_audit() {
    assert_eq!((double(2).await, double(2).await), (4, 4));
}

#[hydracache::test(audit = false)]
async fn needs_no_audit() {
    assert_eq!((double(2).await, double(2).await, double::stats().loads), (4, 4, 1));
}
