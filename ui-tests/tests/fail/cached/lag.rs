mod zero {
    #[hydracache::cached(lag = "0s")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod too_long {
    hydracache::cached_defaults!(lag = "2d");
}

mod without_a_unit {
    #[hydracache::cached(lag = 2)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod an_expression {
    #[hydracache::cached(lag = config.lag)]
    fn f(id: u64) -> u64 {
        id
    }
}

fn main() {}
