use crate::model::*;

#[derive(Default)]
pub struct Repo {
    pub config: Config,
}

#[hydracache::cached_impl]
impl Repo {
    /// Finds a user.
    #[hydracache::cached(receiver = skip, skip(db), ttl = self.config.ttl)]
    pub async fn get_user(&self, db: &Db, id: u64) -> Result<User, DbError> {
        let user = db.query(id).await?;
        // The body goes on.
        if id == 0 {
            return Err(DbError);
        }
        Ok(user)
    }

    #[hydracache::cached(receiver = skip)]
    pub async fn count(&self) -> u64 {
        1
    }
}

pub async fn caller() -> bool {
    let found = Repo::default().get_user(&Db, 7).await;
    // The caller goes on.
    found.is_ok()
}
