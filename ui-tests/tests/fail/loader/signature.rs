mod argument_is_an_exclusive_reference {
    use hydracache::cached;

    #[cached(name = "f", key = "{id}", loader)]
    fn f(calls: &mut u64, id: u64) -> u64 {
        *calls += 1;
        id
    }
}

mod argument_is_an_optional_reference {
    use hydracache::cached;

    #[cached(name = "f", loader)]
    async fn f(name: Option<&str>) -> u64 {
        name.map_or(0, |name| name.len() as u64)
    }
}

mod argument_with_a_lifetime_inside {
    use hydracache::cached;

    struct Context<'a>(&'a str);

    #[cached(name = "f", key = "{id}", loader)]
    async fn f(context: Context<'_>, id: u64) -> u64 {
        id + context.0.len() as u64
    }
}

mod body_is_not_send {
    use hydracache::cached;

    use std::rc::Rc;

    #[cached(name = "f", loader)]
    async fn f(id: u64) -> u64 {
        let shared = Rc::new(id);
        std::future::ready(()).await;
        *shared
    }
}

mod error_borrows_forever {
    use hydracache::cached;

    #[cached(name = "f", loader)]
    fn f(id: u64) -> Result<u64, &'static str> {
        if id == 0 { Err("zero") } else { Ok(id) }
    }

    #[cached(name = "g", loader)]
    fn g(id: u64) -> Result<&'static str, String> {
        let _ = id;
        Ok("text")
    }
}

mod generic_function {
    use hydracache::cached;

    #[cached(name = "f", loader)]
    async fn f<T: hydracache::KeySegment + Send>(id: T) -> u64 {
        let _ = id;
        7
    }
}

mod impl_trait_argument {
    use hydracache::cached;

    #[cached(name = "f", loader)]
    async fn f(id: impl hydracache::KeySegment) -> u64 {
        let _ = id;
        7
    }
}

mod memory_only {
    use hydracache::cached;

    #[cached(name = "f", loader, memory_only)]
    async fn f(id: u64) -> u64 {
        id
    }
}

mod method_without_cached_impl {
    use hydracache::cached;

    struct Repo;

    impl Repo {
        #[cached(name = "f", receiver = skip, loader)]
        async fn f(&self, id: u64) -> u64 {
            id
        }
    }
}

mod several_mistakes_at_once {
    use hydracache::cached;

    #[cached(loader, memory_only, handle = none)]
    async fn f<T: hydracache::KeySegment + Send>(id: T) -> u64 {
        let _ = id;
        7
    }
}

mod twice {
    use hydracache::cached;

    #[cached(name = "f", loader, loader)]
    async fn f(id: u64) -> u64 {
        id
    }
}

mod with_a_value {
    use hydracache::cached;

    #[cached(name = "f", loader = true)]
    async fn f(id: u64) -> u64 {
        id
    }
}

mod without_a_handle {
    use hydracache::cached;

    #[cached(name = "f", loader, handle = none)]
    async fn f(id: u64) -> u64 {
        id
    }
}

mod without_a_name {
    use hydracache::cached;

    #[cached(loader)]
    async fn f(id: u64) -> u64 {
        id
    }
}

fn main() {}
