mod errors_is_a_number {
    use hydracache::cached;

    #[cached(errors = 5)]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod errors_is_an_unknown_word {
    use hydracache::cached;

    #[cached(errors = "keep")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod errors_is_assigned_nothing {
    use hydracache::cached;

    #[cached(errors =, none = "")]
    async fn f(id: u64) -> Result<Option<u64>, String> {
        Ok(Some(id))
    }
}

mod errors_on_a_number {
    use hydracache::cached;

    #[cached(errors = "5s")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod errors_on_a_plain_result {
    use hydracache::cached;

    #[cached(errors = "5s", returns = "plain")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod errors_on_an_option {
    use hydracache::cached;

    #[cached(errors = "skip")]
    fn f(id: u64) -> Option<u64> {
        Some(id)
    }
}

mod errors_overflows {
    use hydracache::cached;

    #[cached(errors = "18446744073709551615d")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

fn main() {}
