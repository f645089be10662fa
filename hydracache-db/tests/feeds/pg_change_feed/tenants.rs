//! A schema for each tenant, with the same table in each.

use hydracache_db::{DbCache, outbox, postgres};
use hydracache_runtime::HydraCache;
use sqlx::PgPool;
use sqlx::postgres::PgConnectOptions;

use crate::pg_change_feed::{Service, User, run, servers};

async fn tenants() -> Option<Vec<PgPool>> {
    let options: PgConnectOptions = servers::postgres().await?.parse().unwrap();
    let common = PgPool::connect_with(options.clone()).await.unwrap();
    outbox::migrate(&common).await.unwrap();
    let of_outbox: String =
        sqlx::query_scalar("select current_schema()::text").fetch_one(&common).await.unwrap();
    let mut pools = Vec::new();
    for schema in ["north", "south"].map(servers::unique) {
        let table = format!("{schema}.users as select 1::bigint as id, 'Ada' as name, 7 as tenant");
        run(&common, &format!("create schema {schema}; create table {table}")).await;
        let pool = PgPool::connect_lazy_with(
            options.clone().options([("search_path", format!("{schema}, {of_outbox}"))]),
        );
        postgres::install_triggers::<User>(&pool).await.unwrap();
        pools.push(pool);
    }
    Some(pools)
}

#[tokio::test]
async fn the_migration_of_each_tenant_is_noticed() {
    for pool in tenants().await.unwrap_or_default() {
        let service = Service::following(pool).await;
        assert_eq!(service.name(1).await.as_deref(), Some("Ada"));
        service.write("alter table users alter name type text using upper(name)").await;
        assert_eq!(service.name(1).await.as_deref(), Some("ADA"));
        // A limitation may be there: the feed soon finds out that this server does not notify.
        assert!(!service.lacks_triggers());
    }
}

#[tokio::test]
async fn a_replaced_table_of_each_tenant_is_reported_until_it_has_triggers() {
    for pool in tenants().await.unwrap_or_default() {
        let service = Service::following(pool).await;
        service
            .write("create table new (like users); drop table users; alter table new rename to users")
            .await;
        assert!(service.lacks_triggers());
        postgres::install_triggers::<User>(&service.pool).await.unwrap();
        service.feed.caught_up().await.unwrap();
        assert!(!service.lacks_triggers());
    }
}

#[tokio::test]
async fn each_schema_and_each_role_has_its_own_entries() {
    let Some(pools) = tenants().await else { return };
    run(&pools[1], "update users set name = 'Grace'").await;
    let users = DbCache::new(HydraCache::local().build(), "users");
    let name = async |pool: &PgPool| {
        users.for_entity::<User>(1).sqlx_one(pool, sqlx::query_as("select * from users")).await.unwrap().name
    };
    assert_eq!([name(&pools[0]).await, name(&pools[1]).await], ["Ada", "Grace"]);

    let options = || (*pools[0].connect_options()).clone();
    let role = async |options| -> String {
        let query = sqlx::query_scalar("select current_user::text");
        users.cached().key("role").sqlx_one(PgPool::connect_lazy_with(options), query).await.unwrap()
    };
    let loads = users.cache().stats().loads;
    assert_eq!(role(options()).await, role(options().application_name("another pool")).await);
    assert_eq!(users.cache().stats().loads, loads + 1);
    assert_eq!(role(options().options([("role", "pg_monitor")])).await, "pg_monitor");
}
