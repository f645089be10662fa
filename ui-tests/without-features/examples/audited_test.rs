//! Compiles as a program, but not as a test. trybuild cannot show that, because it builds no tests.

#[hydracache::test(audit)]
async fn audited() {}

#[hydracache::test(audit = false)]
async fn counts_loads() {}

fn main() {}
