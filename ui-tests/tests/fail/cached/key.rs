mod key_in_a_tuple_names_no_argument {
    use hydracache::cached;

    #[cached(key = ("user:{uid}", id))]
    fn f(id: u64) -> u64 {
        id
    }
}

mod key_is_a_closure {
    use hydracache::cached;

    #[cached(key = |id| id)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod key_is_a_number {
    use hydracache::cached;

    #[cached(key = 5)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod key_is_an_empty_tuple {
    use hydracache::cached;

    #[cached(key = ())]
    fn f(id: u64) -> u64 {
        id
    }
}

mod key_is_empty {
    use hydracache::cached;

    #[cached(key = "")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod key_is_nothing {
    use hydracache::cached;

    #[cached(key =, ttl = "5m")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod key_names_a_parameter_that_cfg_removes {
    #[hydracache::cached(key = "{id}:{region}")]
    fn user(id: u64, #[cfg(any())] region: u8) -> u64 {
        id
    }
}

mod key_of_the_list_is_a_text {
    use hydracache::cached;

    #[cached("user:{id}")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod key_without_value {
    use hydracache::cached;

    #[cached(key)]
    fn f(id: u64) -> u64 {
        id
    }
}

fn main() {}
