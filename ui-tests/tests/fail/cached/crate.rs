mod crate_is_a_text {
    use hydracache::cached;

    #[cached(crate = "hydracache")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod crate_without_value {
    use hydracache::cached;

    #[cached(crate)]
    fn f(id: u64) -> u64 {
        id
    }
}

fn main() {}
