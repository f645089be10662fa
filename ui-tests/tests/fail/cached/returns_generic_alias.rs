type Outcome<T> = Result<T, std::io::Error>;

#[hydracache::cached]
fn size<T>(count: usize) -> Outcome<usize> {
    Ok(count * size_of::<T>())
}

#[hydracache::cached(returns = "result")]
fn cured<T>(count: usize) -> Outcome<usize> {
    Ok(count * size_of::<T>())
}

fn main() {}
