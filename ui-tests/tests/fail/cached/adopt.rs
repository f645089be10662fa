mod adopt_clones_a_nested_reference {
    #[hydracache::cached(adopt = "clone")]
    async fn count(names: &[&str]) -> usize {
        names.len()
    }
}

mod adopt_is_a_text {
    use hydracache::cached;

    #[cached(adopt = "false")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod adopt_on_a_blocking_function {
    use hydracache::cached;

    #[cached(adopt = false)]
    fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

fn main() {}
