mod ttl_closure_is_async {
    use hydracache::cached;

    #[cached(ttl = async |value| std::time::Duration::from_secs(*value))]
    fn f(id: u64) -> u64 {
        id
    }
}

mod ttl_closure_of_two {
    use hydracache::cached;

    #[cached(ttl = |id, value| std::time::Duration::from_secs(*value))]
    fn f(id: u64) -> u64 {
        id
    }
}

mod ttl_is_a_number {
    use hydracache::cached;

    #[cached(ttl = 60)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod ttl_is_empty {
    use hydracache::cached;

    #[cached(ttl = "")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod ttl_is_longer_than_a_clock_counts {
    use hydracache::cached;

    #[cached(ttl = "300000d")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod ttl_is_no_duration {
    use hydracache::cached;

    #[cached(ttl = "soon")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod ttl_is_zero {
    use hydracache::cached;

    #[cached(ttl = "0s")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod ttl_overflows {
    use hydracache::cached;

    #[cached(ttl = "99999999999999999d")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod ttl_with_a_fraction {
    use hydracache::cached;

    #[cached(ttl = "1.5h")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod ttl_with_a_strange_unit {
    use hydracache::cached;

    #[cached(ttl = "2w")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod ttl_with_an_unknown_unit {
    use hydracache::cached;

    #[cached(ttl = "2 weeks")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod ttl_without_unit {
    use hydracache::cached;

    #[cached(ttl = "60")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod ttl_without_value {
    use hydracache::cached;

    #[cached(ttl)]
    fn f(id: u64) -> u64 {
        id
    }
}

fn main() {}
