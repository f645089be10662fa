mod version_is_a_fraction {
    use hydracache::cached;

    #[cached(version = 1.5)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod version_is_a_text {
    use hydracache::cached;

    #[cached(version = "2")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod version_is_far_out_of_range {
    use hydracache::cached;

    #[cached(version = 18446744073709551616)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod version_is_negative {
    use hydracache::cached;

    #[cached(version = -1)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod version_is_too_large {
    use hydracache::cached;

    #[cached(version = 4294967296)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod version_without_value {
    use hydracache::cached;

    #[cached(version)]
    fn f(id: u64) -> u64 {
        id
    }
}

fn main() {}
