//! Cached functions with the `RestrictedConnection` of SeaORM, which checks the permissions of one user.

use hydracache::{Runtime, cached, invalidates};
use sea_orm::rbac::{RbacContext, RbacUserId, schema};
use sea_orm::sea_query::Query;
use sea_orm::{ConnectionTrait, Database, DatabaseConnection, DbErr, RestrictedConnection};

type Salary = Result<i64, String>;

struct Users {
    pool: DatabaseConnection,
    admin: RestrictedConnection,
    guest: RestrictedConnection,
}

async fn users() -> Result<Users, DbErr> {
    let pool = Database::connect("sqlite::memory:").await?;
    pool.execute_unprepared("create table salaries (amount integer); insert into salaries values (7000)")
        .await?;
    schema::create_tables(&pool, schema::RbacCreateTablesParams::default()).await?;
    let mut rbac = RbacContext::load(&pool).await?;
    rbac.add_tables(&pool, &["salaries"]).await?;
    rbac.add_crud_permissions(&pool).await?;
    rbac.add_roles(&pool, &["admin", "guest"]).await?;
    rbac.add_role_permissions(&pool, "admin", &["select", "update"], &["salaries"]).await?;
    rbac.assign_user_role(&pool, &[(1, "admin"), (2, "guest")]).await?;
    pool.load_rbac().await?;
    Ok(Users { admin: pool.restricted_for(RbacUserId(1))?, guest: pool.restricted_for(RbacUserId(2))?, pool })
}

async fn select(db: &impl ConnectionTrait) -> Salary {
    let row = db.query_one(Query::select().column("amount").from("salaries")).await;
    Ok(row.map_err(|error| error.to_string())?.unwrap().try_get_by_index(0).unwrap())
}

#[cached(skip(db), returns = "result")]
async fn opaque(db: &impl ConnectionTrait) -> Salary {
    select(db).await
}

#[cached(skip(db), returns = "result")]
async fn generic<C: ConnectionTrait>(db: &C) -> Salary {
    select(db).await
}

#[cached(skip(db), returns = "result")]
async fn named(db: RestrictedConnection) -> Salary {
    select(&db).await
}

type Conn = RestrictedConnection;

#[cached(skip(conn), returns = "result")]
async fn aliased(conn: &Conn) -> Salary {
    select(conn).await
}

struct Repository<C>(C);

impl<C: ConnectionTrait> Repository<C> {
    #[cached(name = "repository.salary", receiver = skip, returns = "result")]
    async fn salary(&self) -> Salary {
        select(&self.0).await
    }
}

#[invalidates(opaque())]
async fn raise<C: ConnectionTrait>(db: &C) {
    db.execute(Query::update().table("salaries").value("amount", 8000)).await.unwrap();
    generic::invalidate::<C>().await.unwrap();
}

async fn in_each_form(db: &RestrictedConnection) -> [Salary; 5] {
    let repository = Repository(db.clone());
    [
        opaque(db).await,
        generic(db).await,
        named(db.clone()).await,
        aliased(db).await,
        repository.salary().await,
    ]
}

#[hydracache::test]
async fn a_user_without_the_permission_gets_no_value_of_another() {
    let Users { pool, admin, guest } = users().await.unwrap();
    assert_eq!(opaque(&pool).await, Ok(7000));
    for _ in 0..3 {
        assert_eq!(in_each_form(&admin).await, [const { Ok(7000) }; 5]);
        let denied = select(&guest).await;
        assert!(denied.is_err());
        assert_eq!(in_each_form(&guest).await.to_vec(), vec![denied; 5]);
    }
    let problems = Runtime::current().problems();
    assert_eq!(problems.iter().filter(|one| one.contains("checks permissions")).count(), 5, "{problems:?}");
}

#[hydracache::test]
async fn its_write_invalidates_what_the_pool_has_cached() {
    let Users { pool, admin, .. } = users().await.unwrap();
    let read = async || [opaque(&pool).await, generic(&pool).await];
    assert_eq!(read().await, [Ok(7000), Ok(7000)]);
    raise(&admin).await;
    for _ in 0..2 {
        assert_eq!(read().await, [Ok(8000), Ok(8000)]);
    }
    assert_eq!((opaque::stats().loads, generic::stats().loads), (2, 2));
    assert_eq!(Runtime::current().problems(), [""; 0]);
}
