//! SeaORM on MariaDB.
#![cfg(feature = "sea-orm-mysql")]

use crate::sea_orm_suite;
use crate::servers;

use sea_orm_suite::{Place, tests_on};

async fn place() -> Option<Place> {
    Some(Place::at(servers::mariadb().await?).await)
}

tests_on!(place());
