#[hydracache::test(audit)]
async fn audited() {}

#[hydracache::test(audit = false)]
async fn counts_loads() {}

fn main() {}
