mod load_timeout_is_zero {
    use hydracache::cached;

    #[cached(load_timeout = "0ms")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod load_timeout_on_a_blocking_function {
    use hydracache::cached;

    #[cached(load_timeout = "5s")]
    fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod load_timeout_on_a_function_that_cannot_fail {
    use hydracache::cached;

    #[cached(load_timeout = "5s")]
    async fn f(id: u64) -> u64 {
        id
    }
}

fn main() {}
