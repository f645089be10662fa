#[hydracache::test]
fn is_not_async() {}

#[hydracache::test]
async fn has_an_argument(id: u64) {
    let _ = id;
}

#[hydracache::test(worker_threads = 2)]
async fn has_an_option() {}

#[hydracache::test]
struct NoFunction;

fn main() {}
