mod errors_on_a_struct {
    use hydracache::cached;

    #[derive(Clone, serde::Serialize, serde::Deserialize)]
    struct User(u64);

    #[cached(errors = "5s")]
    async fn f(id: u64) -> User {
        User(id)
    }
}

mod errors_with_an_error_that_is_not_clone {
    use hydracache::cached;

    struct Failure;

    #[cached(errors = "5s")]
    fn f(id: u64) -> Result<u64, Failure> {
        Ok(id)
    }
}

mod errors_with_an_error_that_is_not_send {
    use hydracache::cached;

    #[derive(Clone)]
    struct Failure(std::rc::Rc<str>);

    #[cached(errors = "5s")]
    fn f(id: u64) -> Result<u64, Failure> {
        Ok(id)
    }
}

fn main() {}
