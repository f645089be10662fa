//! The HTTP routes. Each answers with a list of accounts.

use actix_web::web::{self, Data, Json, Path};
use actix_web::{Error, error};
use diesel::prelude::*;
use diesel::r2d2::ConnectionManager;
use diesel::result::{DatabaseErrorKind, Error as DieselError};
use hydracache::prelude::*;

use crate::repository::{ALL, Account, deposit, find, transfer};

pub(crate) type Pool = diesel::r2d2::Pool<ConnectionManager<PgConnection>>;

type Accounts = Result<Json<Vec<Account>>, Error>;

pub(crate) fn add(config: &mut web::ServiceConfig) {
    config
        .route("/accounts", web::get().to(list))
        .route("/accounts/{id}", web::get().to(one))
        .route("/accounts/{id}/deposit/{amount}", web::post().to(pay_in))
        .route("/accounts/{from}/transfer/{to}/{amount}", web::post().to(pay))
        .route("/pairs/{id}", web::get().to(async |pool, id: Path<i32>| pair(pool, *id).await.map(Json)));
}

/// Runs Diesel on a thread that may block. Unlike `web::block`, it keeps the context of the cache.
async fn query<T: Send + 'static>(
    pool: Data<Pool>,
    work: impl FnOnce(&mut PgConnection) -> QueryResult<T> + Send + 'static,
) -> Result<T, Error> {
    let running = hydracache::spawn_blocking(move || pool.get().map(|mut conn| work(&mut conn)));
    let connected = running.await.map_err(error::ErrorInternalServerError)?;
    connected.map_err(error::ErrorServiceUnavailable)?.map_err(http_error)
}

fn http_error(error: DieselError) -> Error {
    match error {
        DieselError::NotFound => error::ErrorNotFound("there is no such account"),
        DieselError::DatabaseError(DatabaseErrorKind::CheckViolation, _) => {
            error::ErrorConflict("the balance is too low")
        }
        other => error::ErrorInternalServerError(other),
    }
}

async fn one(pool: Data<Pool>, id: Path<i32>) -> Accounts {
    Ok(Json(vec![query(pool, move |conn| find(conn, *id)).await?]))
}

/// Blocks its worker, as many services do. That is slower for other requests, but just as correct.
async fn list(pool: Data<Pool>) -> Accounts {
    let conn = &mut pool.get().map_err(error::ErrorServiceUnavailable)?;
    ALL.map(|id| find(conn, id)).collect::<QueryResult<_>>().map(Json).map_err(http_error)
}

/// Has no tags: it depends on what it reads on the other thread.
#[cached(name = "accounts.pair", skip(pool), ttl = "10m")]
async fn pair(pool: Data<Pool>, id: i32) -> Result<Vec<Account>, Error> {
    query(pool, move |conn| Ok(vec![find(conn, id)?, find(conn, id ^ 1)?])).await
}

async fn pay_in(pool: Data<Pool>, path: Path<(i32, u32)>) -> Accounts {
    let (id, amount) = *path;
    Ok(Json(vec![query(pool, move |conn| deposit(conn, id, amount.into())).await?]))
}

async fn pay(pool: Data<Pool>, path: Path<(i32, i32, u32)>) -> Accounts {
    let (from, to, amount) = *path;
    query(pool, move |conn| transfer(conn, from, to, amount.into())).await.map(Json)
}
