//! The tags of rows that SeaORM finds by a nullable unique column. The computed value is never `None`.

use hydracache::{cached, invalidates};

const SCHEMA: &str = "create table medals (id integer primary key, code int unique)";

#[cached(tags = ["medals.id:?", "medals.id:{result}"])]
fn medal(text: &str) -> Result<i64, ()> {
    store::by_code(text)
}

#[cached(tags = ["medals.id:?", "medals.id:{id}"])]
fn medal_code(id: i64) -> Result<i64, ()> {
    store::by_id(id)
}

#[invalidates(tags = ["medals.id:{id}"])]
fn revoke(id: i64) -> Result<i64, ()> {
    store::remove(id)
}

#[invalidates(tags = ["medals.id:{result}"], new_row = false)]
fn revoke_code(text: &str) -> Result<i64, ()> {
    store::remove_code(text)
}

/// Only the check sees this module.
#[cfg(not(test))]
mod store {
    use sea_orm::*;

    #[derive(DeriveEntityModel)]
    #[sea_orm(table_name = "medals")]
    pub struct Model {
        #[sea_orm(primary_key)]
        pub id: i64,
        pub code: Option<i64>,
    }

    pub fn by_code(text: &str) -> Result<i64, ()> {
        Ok(Entity::find()
            .filter(Column::Code.eq(parse(text)))
            .order_by_asc(Column::Id)
            .one(db())?
            .ok_or(())?
            .id)
    }

    pub fn by_id(id: i64) -> Result<i64, ()> {
        Entity::find_by_id(id).one(db())?.ok_or(())?.code.ok_or(())
    }

    pub fn remove(id: i64) -> Result<i64, ()> {
        Entity::delete_by_id(id).exec(db())?;
        Ok(id)
    }

    pub fn remove_code(text: &str) -> Result<i64, ()> {
        Ok(Entity::delete_by_code(parse(text)).exec_with_returning(db())?.ok_or(())?.id)
    }
}

#[cfg(test)]
mod store {
    pub(super) use {by_code as remove_code, by_id as remove};

    pub(super) fn by_code(text: &str) -> Result<i64, ()> {
        text.parse().or(Err(()))
    }

    pub(super) fn by_id(id: i64) -> Result<i64, ()> {
        Ok(id)
    }
}
