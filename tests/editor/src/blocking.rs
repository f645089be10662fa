use crate::model::*;

/// Finds a user.
#[hydracache::cached(key = id, skip(db))]
pub fn get_user(db: &Db, id: u64) -> Result<User, DbError> {
    let user = db.read(id)?;
    // The body goes on.
    if id == 0 {
        return Err(DbError);
    }
    Ok(user)
}

pub async fn caller() -> bool {
    let found = get_user(&Db, 7);
    // The caller goes on.
    found.is_ok()
}
