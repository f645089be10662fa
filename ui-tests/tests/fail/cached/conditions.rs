mod enabled_is_a_closure {
    use hydracache::cached;

    #[cached(enabled = || true)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod unless_closure_is_async {
    use hydracache::cached;

    #[cached(unless = async |value| *value > 3)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod unless_closure_of_two {
    use hydracache::cached;

    #[cached(unless = |id, value| id == value)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod unless_is_no_closure {
    use hydracache::cached;

    #[cached(unless = value > 3)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod when_is_a_closure {
    use hydracache::cached;

    #[cached(when = |id| id > 0)]
    fn f(id: u64) -> u64 {
        id
    }
}

fn main() {}
