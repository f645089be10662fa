mod field {
    pub struct User {
        id: u64,
    }

    #[hydracache::invalidates(tags = ["user:{user.id}"])]
    pub fn create(mut user: User) -> User {
        user.id = 7;
        user
    }
}

mod rebound {
    #[hydracache::invalidates(for id in &ids { tags = ["user:{id}"] })]
    pub fn replace(ids: Vec<u64>) -> Vec<u64> {
        let mut ids = ids;
        ids = ids.iter().map(|id| id + 1).collect();
        ids
    }
}

mod key_of_a_put {
    #[hydracache::cached]
    fn get(id: u64) -> u64 {
        id
    }

    #[hydracache::cache_put(get(id))]
    pub fn next(mut id: u64) -> u64 {
        id += 1;
        id
    }
}

mod part_of_a_field {
    pub struct Seat {
        key: (u32, u32),
    }

    #[hydracache::invalidates(tags = ["seat:{seat.key}"])]
    pub fn renumber(mut seat: Seat) -> Seat {
        seat.key.1 = 7;
        seat
    }
}

fn main() {}
