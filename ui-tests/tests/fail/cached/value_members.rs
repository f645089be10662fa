mod member_of_a_tuple {
    #[derive(Clone)]
    struct Pattern;

    #[hydracache::cached(tier_only)]
    fn f(id: u64) -> (u64, Pattern) {
        (id, Pattern)
    }
}

mod member_of_a_tuple_inside_other_types {
    #[derive(Clone)]
    struct Row;

    #[hydracache::cached(tier_only)]
    async fn f<const N: usize>() -> Result<Option<Vec<(String, Row)>>, String> {
        Ok(None)
    }
}

fn main() {}
