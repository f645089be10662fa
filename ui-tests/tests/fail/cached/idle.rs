mod idle_is_a_closure {
    use hydracache::cached;

    #[cached(idle = |value| value.idle)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod idle_is_a_number {
    use hydracache::cached;

    #[cached(idle = 30)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod idle_is_no_duration {
    use hydracache::cached;

    #[cached(idle = id)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod idle_is_zero {
    use hydracache::cached;

    #[cached(idle = "0s")]
    fn f(id: u64) -> u64 {
        id
    }
}

fn main() {}
