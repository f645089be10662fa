mod cast_of_a_text {
    use hydracache::cached;

    #[cached(tags = ["post:{id as i64}"])]
    fn f(id: &str) -> usize {
        id.len()
    }
}

mod field_is_unknown {
    use hydracache::cached;

    #[cached(tags = ["post:{result.id}"])]
    fn f(id: u64) -> Option<(u64,)> {
        Some((id,))
    }
}

mod value_is_no_list {
    use hydracache::cached;

    #[cached(for post in result.iter() { tags = ["post:{post}"] })]
    fn f(id: u64) -> Option<u64> {
        Some(id)
    }
}

fn main() {}
