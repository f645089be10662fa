mod zero {
    #[hydracache::cached(max_capacity = 0)]
    fn f(id: u64) -> String {
        id.to_string()
    }
}

mod negative {
    #[hydracache::cached(max_capacity = -1)]
    fn f(id: u64) -> String {
        id.to_string()
    }
}

mod unknown_word {
    #[hydracache::cached(max_capacity = "none")]
    fn f(id: u64) -> String {
        id.to_string()
    }
}

mod unknown_unit {
    #[hydracache::cached(max_bytes = "1Gbit")]
    fn f(id: u64) -> String {
        id.to_string()
    }
}

mod without_quotes {
    #[hydracache::cached(max_bytes = 256MiB)]
    fn f(id: u64) -> String {
        id.to_string()
    }
}

mod two_sizes {
    #[hydracache::cached(max_capacity = 64, max_bytes = "256MiB")]
    fn f(id: u64) -> String {
        id.to_string()
    }
}

mod without_a_weight {
    #[hydracache::cached(memory_only, max_bytes = "256MiB")]
    fn f(id: u64) -> String {
        id.to_string()
    }
}

mod of_another_library {
    #[hydracache::cached(size = 100, unbound, create = 1)]
    fn f(id: u64) -> String {
        id.to_string()
    }
}

mod signed {
    #[hydracache::cached(max_capacity = i32::MAX)]
    fn f(id: u64) -> String {
        id.to_string()
    }
}

fn main() {}
