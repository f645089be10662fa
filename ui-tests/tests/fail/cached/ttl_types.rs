mod ttl_closure_of_another_type {
    use hydracache::cached;

    #[cached(ttl = |value| *value)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod ttl_of_another_type {
    use hydracache::cached;

    #[cached(ttl = id)]
    fn f(id: u64) -> u64 {
        id
    }
}

fn main() {}
