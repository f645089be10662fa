use crate::model::*;

#[derive(Default)]
pub struct Repo {
    pub config: Config,
}

#[hydracache::memoize_impl]
impl Repo {
    /// Finds a user.
    #[hydracache::memoize(receiver = skip, skip(db))]
    pub fn get_user(&self, db: &Db, id: u64) -> Result<User, DbError> {
        let user = db.read(id)?;
        // The body goes on.
        if id == 0 {
            return Err(DbError);
        }
        Ok(user)
    }

    #[hydracache::memoize(receiver = skip)]
    pub fn count(&self) -> u64 {
        1
    }
}

pub async fn caller() -> bool {
    let found = Repo::default().get_user(&Db, 7);
    // The caller goes on.
    found.is_ok()
}
