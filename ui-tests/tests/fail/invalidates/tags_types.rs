mod tag_of_another_type {
    use hydracache::invalidates;

    #[invalidates(tags = [id])]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod tag_without_key_segment {
    use hydracache::invalidates;

    #[invalidates(tags = ["price:{price}"])]
    async fn save(price: f64) {
        let _ = price;
    }
}

fn main() {}
