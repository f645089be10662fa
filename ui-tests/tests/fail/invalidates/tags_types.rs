mod tag_of_another_type {
    use hydracache::invalidates;

    #[invalidates(tags = [id])]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod tag_without_key_segment {
    use hydracache::invalidates;

    #[invalidates(tags = ["at:{moment}"])]
    async fn save(moment: std::time::Instant) {
        let _ = moment;
    }
}

mod tags_are_no_list_of_tags {
    use hydracache::invalidates;

    #[invalidates(tags = ids)]
    fn save(ids: &[u64]) {}
}

fn main() {}
