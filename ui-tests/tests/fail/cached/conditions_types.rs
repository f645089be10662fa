mod conditions_of_other_types {
    use hydracache::cached;

    #[cached(when = Some(id), enabled = ())]
    fn f(id: u64) -> u64 {
        id
    }
}

mod enabled_is_a_text {
    use hydracache::cached;

    #[cached(enabled = "true")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod unless_closure_of_another_type {
    use hydracache::cached;

    #[cached(unless = |value| *value)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod unless_closure_returns_nothing {
    use hydracache::cached;

    #[cached(unless = |value| { let _ = *value > 3; })]
    fn f(id: u64) -> u64 {
        id
    }
}

mod when_is_a_number {
    use hydracache::cached;

    #[cached(when = id)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod when_names_no_argument {
    use hydracache::cached;

    #[cached(when = ib > 0)]
    fn f(id: u64) -> u64 {
        id
    }
}

fn main() {}
