mod returns_a_borrowed_error {
    use hydracache::cached;

    #[cached]
    fn f(name: &str) -> Result<u64, &str> {
        Err(name)
    }
}

mod returns_a_reference {
    use hydracache::cached;

    #[cached]
    fn f(names: &[String]) -> &str {
        &names[0]
    }
}

mod returns_a_reference_inside {
    use hydracache::cached;

    #[cached(skip(names))]
    fn f<'a>(names: &'a [String], at: usize) -> Option<&'a String> {
        names.get(at)
    }
}

mod returns_an_opaque_type {
    use hydracache::cached;

    #[cached]
    fn f(id: u64) -> impl std::fmt::Display {
        id
    }
}

mod returns_is_no_text {
    use hydracache::cached;

    #[cached(returns = Result)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod returns_is_unknown {
    use hydracache::cached;

    #[cached(returns = "vec")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod returns_never {
    use hydracache::cached;

    #[cached]
    fn f(id: u64) -> ! {
        panic!("{id}")
    }
}

mod returns_result_and_is_none {
    use hydracache::cached;

    #[cached(returns = "result")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod returns_without_value {
    use hydracache::cached;

    #[cached(returns)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod returns_a_future {
    use hydracache::cached;

    #[cached]
    fn f(id: u64) -> impl Future<Output = u64> {
        async move { id }
    }
}

mod returns_a_boxed_future {
    use hydracache::cached;

    type BoxFuture<'a, T> = std::pin::Pin<Box<dyn Future<Output = T> + Send + 'a>>;

    #[cached]
    fn f(id: u64) -> BoxFuture<'static, u64> {
        Box::pin(async move { id })
    }
}

fn main() {}
