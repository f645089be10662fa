mod weight_closure_of_none {
    use hydracache::cached;

    #[cached(weight = || 5)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod weight_is_a_number {
    use hydracache::cached;

    #[cached(weight = 5)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod weight_without_value {
    use hydracache::cached;

    #[cached(weight)]
    fn f(id: u64) -> u64 {
        id
    }
}

fn main() {}
