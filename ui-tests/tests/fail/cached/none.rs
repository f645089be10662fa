mod none_has_an_unknown_unit {
    use hydracache::cached;

    #[cached(none = "5w")]
    fn f(id: u64) -> Option<u64> {
        Some(id)
    }
}

mod none_in_a_result_of_a_text {
    use hydracache::cached;

    #[cached(none = "5s")]
    fn f(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod none_is_a_truth {
    use hydracache::cached;

    #[cached(none = false)]
    fn f(id: u64) -> Option<u64> {
        Some(id)
    }
}

mod none_is_an_unknown_word {
    use hydracache::cached;

    #[cached(none = "never")]
    fn f(id: u64) -> Option<u64> {
        Some(id)
    }
}

mod none_is_zero {
    use hydracache::cached;

    #[cached(none = "0s")]
    fn f(id: u64) -> Option<u64> {
        Some(id)
    }
}

mod none_on_a_number {
    use hydracache::cached;

    #[cached(none = "skip")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod none_is_a_word_without_quotes {
    #[hydracache::cached(none = skip)]
    fn f(id: u64) -> Option<u64> {
        Some(id)
    }
}

fn main() {}
