mod field_in_a_tag_without_key_segment {
    use hydracache::HydraCacheEntity;

    struct Team(u64);

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", tags = ["team:{team}"])]
    struct User {
        #[hydracache(id)]
        id: u64,
        team: Team,
    }
}

mod tag_names_no_field_of_self {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", tags = ["team:{self.team}"])]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

fn main() {}
