//! What the other files use.

use std::time::Duration;

pub struct Db;

#[derive(Clone, Debug)]
pub struct DbError;

#[derive(Clone, Debug, hydracache::HydraCacheEntity)]
#[hydracache(entity = "user")]
pub struct User {
    #[hydracache(id)]
    pub number: u64,
    pub email: String,
}

#[derive(Default)]
pub struct Config {
    pub ttl: Duration,
}

impl Db {
    pub async fn query(&self, row: u64) -> Result<User, DbError> {
        self.read(row)
    }

    pub fn read(&self, row: u64) -> Result<User, DbError> {
        Ok(User { number: row, email: String::new() })
    }
}

#[hydracache::cached]
pub async fn profile(row: u64) -> Result<User, DbError> {
    Db.read(row)
}
