mod share_error_uses_an_argument {
    #[hydracache::cached(share_error = |error| error + id)]
    fn f(id: u64) -> Result<u64, u64> {
        Ok(id)
    }
}

mod share_error_is_a_closure_without_an_argument {
    #[hydracache::cached(share_error = || 1)]
    fn f(id: u64) -> Result<u64, u64> {
        Ok(id)
    }
}

mod share_error_is_a_text {
    use hydracache::cached;

    struct Failure(u64);

    #[cached(share_error = "copy")]
    fn f(id: u64) -> Result<u64, Failure> {
        Ok(id)
    }
}

mod share_error_on_a_number {
    use hydracache::cached;

    #[cached(share_error = Clone::clone)]
    fn f(id: u64) -> u64 {
        id
    }
}

fn main() {}
