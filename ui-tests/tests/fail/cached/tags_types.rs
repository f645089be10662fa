mod tag_of_another_type {
    use hydracache::cached;

    #[cached(tags = ["users", id])]
    fn f(id: u64) -> u64 {
        id
    }
}

mod tags_closure_of_another_type {
    use hydracache::cached;

    #[cached(tags = |value| [*value])]
    fn f(id: u64) -> u64 {
        id
    }
}

mod tags_closure_of_no_list {
    use hydracache::cached;

    #[cached(tags = |value| value.to_string())]
    fn f(id: u64) -> u64 {
        id
    }
}

mod tags_closure_returns_nothing {
    use hydracache::cached;

    #[cached(tags = |value| { let _ = value; })]
    fn f(id: u64) -> u64 {
        id
    }
}

fn main() {}
