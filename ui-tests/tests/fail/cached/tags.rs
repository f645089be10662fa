mod tag_is_a_closure {
    use hydracache::cached;

    #[cached(tags = ["users", |value| value.to_string()])]
    fn f(id: u64) -> u64 {
        id
    }
}

mod tag_is_a_number {
    use hydracache::cached;

    #[cached(tags = ["users", 5])]
    fn f(id: u64) -> u64 {
        id
    }
}

mod tag_is_empty {
    use hydracache::cached;

    #[cached(tags = ["users", ""])]
    fn f(id: u64) -> u64 {
        id
    }
}

mod tag_template_is_not_closed {
    use hydracache::cached;

    #[cached(tags = ["user:{id"])]
    fn f(id: u64) -> u64 {
        id
    }
}

mod tag_template_names_no_argument {
    use hydracache::cached;

    #[cached(tags = ["user:{uid}"])]
    fn f(id: u64) -> u64 {
        id
    }
}

mod tags_are_a_text {
    use hydracache::cached;

    #[cached(tags = "users")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod tags_are_empty {
    use hydracache::cached;

    #[cached(tags = [])]
    fn f(id: u64) -> u64 {
        id
    }
}

mod tags_closure_is_async {
    use hydracache::cached;

    #[cached(tags = async |value| [value.to_string()])]
    fn f(id: u64) -> u64 {
        id
    }
}

mod tags_closure_of_two {
    use hydracache::cached;

    #[cached(tags = |id, value| [format!("user:{id}")])]
    fn f(id: u64) -> u64 {
        id
    }
}

mod tags_without_value {
    use hydracache::cached;

    #[cached(tags)]
    fn f(id: u64) -> u64 {
        id
    }
}

fn main() {}
