type Outcome<T> = Result<T, String>;

#[hydracache::cached]
fn f(id: u64) -> Outcome<hydracache::Cached<u64>> {
    Ok(id.into())
}

fn main() {}
