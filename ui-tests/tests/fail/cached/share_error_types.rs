mod share_error_of_none {
    use hydracache::cached;

    struct Failure(u64);

    fn copy() -> Failure {
        Failure(1)
    }

    #[cached(share_error = copy)]
    fn f(id: u64) -> Result<u64, Failure> {
        Ok(id)
    }
}

mod share_error_on_a_struct {
    use hydracache::cached;

    #[derive(Clone, serde::Serialize, serde::Deserialize)]
    struct User(u64);

    fn copy(error: &String) -> String {
        error.clone()
    }

    #[cached(share_error = copy)]
    async fn f(id: u64) -> User {
        User(id)
    }
}

mod share_error_returns_another_type {
    use hydracache::cached;

    struct Failure(u64);

    fn copy(error: &Failure) -> u64 {
        error.0
    }

    #[cached(share_error = copy)]
    fn f(id: u64) -> Result<u64, Failure> {
        Ok(id)
    }
}

mod share_error_takes_the_error {
    use hydracache::cached;

    struct Failure(u64);

    fn copy(error: Failure) -> Failure {
        error
    }

    #[cached(share_error = copy)]
    fn f(id: u64) -> Result<u64, Failure> {
        Ok(id)
    }
}

mod share_error_closure_returns_another_type {
    struct Failure(u64);

    #[hydracache::cached(share_error = |error| error.0)]
    fn f(id: u64) -> Result<u64, Failure> {
        Ok(id)
    }
}

fn main() {}
