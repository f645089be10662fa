mod name_in_parentheses {
    use hydracache::cached;

    #[cached(name("users.get"))]
    fn f(id: u64) -> u64 {
        id
    }
}

mod name_is_a_number {
    use hydracache::cached;

    #[cached(name = 5)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod name_is_empty {
    use hydracache::cached;

    #[cached(name = " ")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod name_is_two_texts {
    use hydracache::cached;

    #[cached(name = "a" "b")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod name_without_value {
    use hydracache::cached;

    #[cached(name)]
    fn f(id: u64) -> u64 {
        id
    }
}

fn main() {}
