mod no_list {
    #[hydracache::cached(only = "users_of:{team}")]
    fn count(team: u64) -> u64 {
        team
    }
}

mod closure {
    #[hydracache::cached(only = |count| ["users_of:{count}"])]
    fn count(team: u64) -> u64 {
        team
    }
}

mod result {
    #[hydracache::cached(only = ["users_of:{result}"])]
    fn count(team: u64) -> u64 {
        team
    }
}

mod placeholder_in_an_expression {
    #[hydracache::cached(only = ["users_of:{team}".to_owned()])]
    fn count(team: u64) -> u64 {
        team
    }
}

mod beside_entries {
    use std::collections::HashMap;

    #[hydracache::cached]
    fn count(team: u64) -> u64 {
        team
    }

    #[hydracache::cached(bulk = teams, entries = count(*teams), only = [])]
    fn counts(teams: &[u64]) -> HashMap<u64, u64> {
        teams.iter().map(|team| (*team, 1)).collect()
    }
}

fn main() {}
