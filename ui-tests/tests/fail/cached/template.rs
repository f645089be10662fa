mod template_has_a_stray_brace {
    use hydracache::cached;

    #[cached(key = "user:id}")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod template_is_not_closed {
    use hydracache::cached;

    #[cached(key = "user:{id")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod template_names_no_argument {
    use hydracache::cached;

    #[cached(key = "user:{uid}")]
    fn f(user_id: u64, region: u8) -> u64 {
        user_id + u64::from(region)
    }
}

mod template_names_self {
    use hydracache::cached;

    #[cached(key = "{self.tenant}:{id}")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod template_of_a_function_without_arguments {
    use hydracache::cached;

    #[cached(key = "user:{id}")]
    fn f() -> u64 {
        5
    }
}

mod template_placeholder_calls_with_arguments {
    use hydracache::cached;

    #[cached(key = "user:{id.pow(2)}")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod template_placeholder_has_a_format {
    use hydracache::cached;

    #[cached(key = "user:{id:?}")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod template_placeholder_is_an_expression {
    use hydracache::cached;

    #[cached(key = "user:{id + 1}")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod template_placeholder_is_empty {
    use hydracache::cached;

    #[cached(key = "user:{}")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod template_placeholder_is_unreadable {
    use hydracache::cached;

    #[cached(key = "user:{id.}")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod template_with_a_slip {
    use hydracache::cached;

    #[cached(key = "user:{regoin}:{id}")]
    fn f(id: u64, region: u8) -> u64 {
        id + u64::from(region)
    }
}

mod template_with_a_tuple {
    use hydracache::cached;

    #[cached(key = "user:{(tenant, id)}")]
    fn f(tenant: u8, id: u64) -> u64 {
        id + u64::from(tenant)
    }
}

fn main() {}
