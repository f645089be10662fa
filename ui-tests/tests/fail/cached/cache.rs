mod cache_is_a_number {
    use hydracache::cached;

    #[cached(cache = 5)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod cache_is_empty {
    use hydracache::cached;

    #[cached(cache = "")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod cache_without_value {
    use hydracache::cached;

    #[cached(cache)]
    fn f(id: u64) -> u64 {
        id
    }
}

fn main() {}
