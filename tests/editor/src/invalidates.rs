use crate::model::*;

/// Finds a user.
#[hydracache::invalidates(profile(id), tags = ["user:{id}"])]
pub async fn get_user(db: &Db, id: u64) -> Result<User, DbError> {
    let user = db.query(id).await?;
    // The body goes on.
    if id == 0 {
        return Err(DbError);
    }
    Ok(user)
}

pub async fn caller() -> bool {
    let found = get_user(&Db, 7).await;
    // The caller goes on.
    found.is_ok()
}
