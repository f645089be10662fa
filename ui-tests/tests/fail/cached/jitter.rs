mod jitter_has_no_sign {
    use hydracache::cached;

    #[cached(jitter = "10")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod jitter_is_a_fraction {
    use hydracache::cached;

    #[cached(jitter = "2.5%")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod jitter_is_a_number {
    use hydracache::cached;

    #[cached(jitter = 10)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod jitter_is_over_the_limit {
    use hydracache::cached;

    #[cached(jitter = "51%")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod jitter_is_zero {
    use hydracache::cached;

    #[cached(jitter = "0%")]
    fn f(id: u64) -> u64 {
        id
    }
}

fn main() {}
