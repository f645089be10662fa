mod load_timeout_on_a_struct {
    use hydracache::cached;

    #[derive(Clone, serde::Serialize, serde::Deserialize)]
    struct User(u64);

    #[cached(load_timeout = "5s")]
    async fn f(id: u64) -> User {
        User(id)
    }
}

mod load_timeout_with_an_error_behind_an_alias {
    use hydracache::cached;

    type Loaded = Result<u64, std::fmt::Error>;

    #[cached(load_timeout = "5s")]
    async fn f(id: u64) -> Loaded {
        Ok(id)
    }
}

mod load_timeout_with_an_error_that_cannot_carry_it {
    use hydracache::cached;

    #[derive(Clone)]
    struct Failure;

    #[cached(load_timeout = "5s")]
    async fn f(id: u64) -> Result<u64, Failure> {
        Ok(id)
    }
}

mod load_timeout_is_a_constant_text {
    const LIMIT: &str = "5s";

    #[hydracache::cached(load_timeout = LIMIT)]
    async fn f(id: u64) -> Result<u64, hydracache::LoadError> {
        Ok(id)
    }
}

fn main() {}
