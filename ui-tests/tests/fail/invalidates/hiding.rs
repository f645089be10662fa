mod result_without_new_row {
    #[hydracache::invalidates(tags = ["users", "user:{result}"])]
    fn save() -> u64 {
        1
    }
}

mod new_row_without_result {
    #[hydracache::invalidates(tags = ["user:{id}"], new_row)]
    fn save(id: u64) -> u64 {
        id
    }
}

mod new_row_is_no_switch {
    #[hydracache::invalidates(tags = ["user:{result}"], new_row = "yes")]
    fn save() -> u64 {
        1
    }
}

mod hide_is_no_switch {
    #[hydracache::invalidates(tags = ["users"], hide = "nothing")]
    fn save() {}
}

fn main() {}
