mod returns_result_and_is_a_struct {
    use hydracache::cached;

    #[derive(Clone, serde::Serialize, serde::Deserialize)]
    struct User {
        id: u64,
    }

    #[cached(returns = "result")]
    fn f(id: u64) -> User {
        User { id }
    }
}

mod returns_result_on_a_generic_struct {
    use hydracache::cached;

    #[derive(Clone, serde::Serialize, serde::Deserialize)]
    struct Page<T>(T);

    #[cached(returns = "result")]
    fn f(id: u64) -> Page<u64> {
        Page(id)
    }
}

fn main() {}
