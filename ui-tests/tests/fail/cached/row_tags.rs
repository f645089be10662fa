mod cast_in_a_key {
    use hydracache::cached;

    #[cached(key = "{id as u8}")]
    fn f(id: u64) -> Vec<u64> {
        vec![id]
    }
}

mod cast_to_another_type {
    use hydracache::cached;

    #[cached(tags = ["post:{id as f64}"])]
    fn f(id: u64) -> Vec<u64> {
        vec![id]
    }
}

mod loop_beside_a_closure {
    use hydracache::cached;

    #[cached(tags = |_| ["posts"], for post in result { tags = ["post:{post}"] })]
    fn f(id: u64) -> Vec<u64> {
        vec![id]
    }
}

mod loop_has_a_computed_list {
    use hydracache::cached;

    #[cached(for post in result { tags = post.tags() })]
    fn f(id: u64) -> Vec<u64> {
        vec![id]
    }
}

mod loop_has_an_entry {
    use hydracache::cached;

    #[cached(for post in result { get_post(post) })]
    fn f(id: u64) -> Vec<u64> {
        vec![id]
    }
}

mod loop_has_an_expression {
    use hydracache::cached;

    #[cached(for post in result { tags = [format!("post:{post}")] })]
    fn f(id: u64) -> Vec<u64> {
        vec![id]
    }
}

mod loop_is_empty {
    use hydracache::cached;

    #[cached(for post in result {})]
    fn f(id: u64) -> Vec<u64> {
        vec![id]
    }
}

mod loop_is_nested {
    use hydracache::cached;

    #[cached(for posts in result { for post in posts { tags = ["post:{post}"] } })]
    fn f(id: u64) -> Vec<u64> {
        vec![id]
    }
}

mod loop_is_not_complete {
    use hydracache::cached;

    #[cached(for post in result)]
    fn f(id: u64) -> Vec<u64> {
        vec![id]
    }
}

mod loop_with_entries {
    use hydracache::cached;

    #[cached(bulk = ids, by = |id| *id, entries = one(*ids), for id in [result] { tags = ["post:{id}"] })]
    fn f(ids: &[u64]) -> Vec<u64> {
        ids.to_vec()
    }
}

mod result_in_a_key {
    use hydracache::cached;

    #[cached(key = "{id}:{result.len()}")]
    fn f(id: u64) -> Vec<u64> {
        vec![id]
    }
}

mod variable_is_called_result {
    use hydracache::cached;

    #[cached(for result in [id] { tags = ["post:{id}"] })]
    fn f(id: u64) -> Vec<u64> {
        vec![id]
    }
}

mod variable_is_misspelled {
    use hydracache::cached;

    #[cached(for post in result { tags = ["post:{posts}"] })]
    fn f(id: u64) -> Vec<u64> {
        vec![id]
    }
}

fn main() {}
