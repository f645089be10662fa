mod all_in_a_loop {
    #[hydracache::invalidates(for id in ids { all(get_user) })]
    fn save(ids: &[u64]) -> Vec<u64> {
        ids.to_vec()
    }
}

mod loop_in_a_loop {
    #[hydracache::invalidates(for id in ids { for other in ids { get_user(*other) } })]
    fn save(ids: &[u64]) -> Vec<u64> {
        ids.to_vec()
    }
}

mod loop_is_empty {
    #[hydracache::invalidates(for id in ids {})]
    fn save(ids: &[u64]) -> Vec<u64> {
        ids.to_vec()
    }
}

mod loop_without_a_body {
    #[hydracache::invalidates(for id in ids => get_user(*id))]
    fn save(ids: &[u64]) -> Vec<u64> {
        ids.to_vec()
    }
}

mod template_in_a_computed_list {
    #[hydracache::invalidates(tags = vec!["user:{ids}"])]
    fn save(ids: &[u64]) -> Vec<u64> {
        ids.to_vec()
    }
}

mod template_names_no_variable {
    #[hydracache::invalidates(for id in ids { tags = ["user:{di}"] })]
    fn save(ids: &[u64]) -> Vec<u64> {
        ids.to_vec()
    }
}

mod variable_is_named_result {
    #[hydracache::invalidates(for result in ids { get_user(*result) })]
    fn save(ids: &[u64]) -> Vec<u64> {
        ids.to_vec()
    }
}

fn main() {}
