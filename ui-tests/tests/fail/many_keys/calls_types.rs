mod function_that_returns_no_result {
    use hydracache::{cached, load_each};

    #[cached]
    async fn length(text: String) -> usize {
        text.len()
    }

    fn main() {
        let _ = load_each(["a".to_owned()], length);
    }
}

mod key_of_another_type {
    use hydracache::{cached, load_each};

    #[cached]
    async fn name(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    fn main() {
        let _ = load_each(["1", "2"], |id| name(id));
    }
}

fn main() {}
