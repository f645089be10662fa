//! Tests for SeaORM on every database.

#![allow(dead_code, reason = "not every database can play every part")]

pub(crate) mod entities;
mod reads;
mod selects;
mod transactions;

use hydracache_db::DbCache;
use hydracache_db::sea_orm::sea_orm;
use hydracache_runtime::HydraCache;
use sea_orm::{ConnectOptions, ConnectionTrait, Database, DatabaseConnection};

pub(crate) use reads::*;
pub(crate) use selects::*;
pub(crate) use transactions::*;

/// A database with a few rows, and its cache.
pub(crate) struct Place {
    pub(crate) db: DatabaseConnection,
    pub(crate) cache: DbCache,
    /// The folder of the database, if it is a file.
    pub(crate) folder: Option<tempfile::TempDir>,
}

impl Place {
    pub(crate) async fn at(address: String) -> Self {
        let mut options = ConnectOptions::new(address);
        options.max_connections(4).sqlx_logging(false);
        let db = Database::connect(options).await.unwrap();
        let cache = DbCache::new(HydraCache::local().build(), "db");
        let place = Self { db, cache, folder: None };
        place.run("create table users (id bigint primary key, name varchar(100) not null)").await;
        place.run("create table posts (id bigint primary key, user_id bigint not null, title varchar(100) not null)").await;
        place
            .run("create table members (team bigint not null, user_id bigint not null, role varchar(100) not null, primary key (team, user_id))")
            .await;
        place.run("insert into users (id, name) values (42, 'Ada'), (43, 'Grace')").await;
        place.run("insert into posts (id, user_id, title) values (1, 42, 'Notes')").await;
        place
            .run("insert into members (team, user_id, role) values (1, 42, 'lead'), (1, 43, 'admiral')")
            .await;
        place
    }

    /// Runs a statement without invalidating.
    pub(crate) async fn run(&self, sql: &str) {
        self.db.execute_unprepared(sql).await.unwrap_or_else(|error| panic!("{sql}: {error}"));
    }

    pub(crate) async fn rename(&self, id: i64, name: &str) {
        self.run(&format!("update users set name = '{name}' where id = {id}")).await;
    }
}

/// Creates a test for each function, on the database that `$place` returns.
macro_rules! tests_on {
    ($place:expr; $($name:ident),* $(,)?) => {$(
        #[tokio::test]
        async fn $name() {
            if let Some(place) = $place.await {
                sea_orm_suite::$name(place).await;
            }
        }
    )*};
    ($place:expr) => {
        tests_on! { $place;
            each_kind_of_invalidation_causes_a_new_load,
            missing_rows_and_empty_lists_are_cached,
            errors_have_context_and_are_not_cached,
            concurrent_callers_share_a_load_that_outlives_them,
            a_row_is_read_again_only_after_an_invalidation,
            different_queries_have_different_entries,
            every_write_of_a_table_invalidates_its_lists,
            a_composite_primary_key_identifies_a_row,
            rows_can_be_converted_into_other_types,
            a_query_can_return_rows_of_two_tables,
            a_write_of_a_joined_table_invalidates_the_query,
            tagged_by_adds_the_tags_of_the_entity,
            explicit_settings_override_the_defaults,
            require_one_ignores_a_cached_missing_row,
            errors_of_queries_are_classified,
            only_a_commit_invalidates,
            a_read_in_a_transaction_bypasses_the_cache,
            rows_read_in_a_tracked_transaction_are_cached_at_its_commit,
            the_outbox_contains_committed_invalidations,
            a_transaction_accepts_options,
            no_cached_select_is_older_than_an_acknowledged_commit,
        }
    };
}
pub(crate) use tests_on;
