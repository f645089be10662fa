//! The list of tests in the conformance suite.

/// Creates a test for each behaviour, for one adapter on one database.
/// An attribute applies to the race only.
macro_rules! db_suite {
    ($(#[$race:meta])* $module:ident, $adapter:ty) => {
        behaviours! { $module, $adapter,
            reads {
                a_row_is_read_from_the_database_once,
                a_missing_row_is_cached_until_it_is_inserted,
                a_missing_required_row_is_an_error_and_not_cached,
                an_empty_list_is_cached_until_it_is_invalidated,
                reads_on_a_connection_use_the_same_entries,
                rows_are_cached_and_invalidated_over_a_unix_socket,
            }
            errors {
                a_database_error_is_reported_and_not_cached,
                a_mapping_error_is_reported_and_not_cached,
                an_exhausted_pool_is_reported_and_nothing_is_cached,
                a_stale_row_is_returned_while_the_database_fails,
            }
            invalidation {
                a_tag_invalidates_all_results_that_have_it,
                an_entity_is_invalidated_with_the_lists_of_its_collection,
                a_collection_is_invalidated_with_its_entities,
                invalidating_a_key_keeps_everything_else,
                clear_invalidates_the_namespace,
                namespaces_are_isolated,
                a_global_tag_invalidates_in_every_namespace,
            }
            transactions {
                only_the_commit_invalidates,
                a_tag_of_a_transaction_reaches_annotated_functions,
                a_rollback_invalidates_nothing,
                a_dropped_transaction_invalidates_nothing,
                changes_that_a_rollback_leaves_are_invalidated,
                a_commit_with_a_broken_connection_invalidates,
                a_rejected_commit_invalidates_nothing,
            }
            reads_in_transactions {
                a_read_in_a_transaction_bypasses_the_cache,
                cached_in_transaction_returns_cached_rows,
                only_a_commit_caches_the_rows_of_a_transaction,
                a_commit_does_not_cache_rows_that_have_changed_since,
                a_transaction_that_reads_its_own_write_caches_no_old_row,
            }
            outbox {
                outbox_rows_exist_exactly_if_the_data_was_committed,
                a_rejected_commit_writes_no_outbox_rows,
                a_commit_with_a_broken_connection_writes_no_outbox_rows,
                without_outbox_tables_nothing_is_committed,
            }
            single_flight {
                a_hundred_concurrent_readers_run_one_query,
                a_cancelled_caller_does_not_fail_the_others,
                a_running_query_continues_when_its_only_caller_is_cancelled,
                a_load_without_a_connection_ends_with_its_last_caller,
                all_waiting_callers_get_the_error,
                a_caller_with_a_connection_never_waits_for_a_load,
            }
            many {
                one_query_loads_only_the_ids_that_are_missing,
                ids_without_a_row_are_cached,
                single_and_bulk_reads_share_entries,
            }
            races {
                each_holder_of_a_lock_reads_the_update_of_the_one_before,
                $(#[$race])* no_read_is_older_than_an_acknowledged_commit,
            }
        }
    };
}

macro_rules! behaviours {
    ($module:ident, $adapter:ty, $($group:ident { $($(#[$attribute:meta])* $behaviour:ident),+ $(,)? })+) => {
        mod $module {
            $(mod $group {
                $(
                    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
                    $(#[$attribute])*
                    async fn $behaviour() {
                        if let Some(suite) = crate::harness::Suite::<$adapter>::start().await {
                            crate::behaviours::$group::$behaviour(suite).await;
                        }
                    }
                )+
            })+
        }
    };
}
