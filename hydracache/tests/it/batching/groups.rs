//! Calls that differ in anything but their keys are never merged.

use std::collections::HashMap;

use futures_util::future::join_all;
use hydracache::{HydraCache, cached, cached_impl};

use super::{rows, with_settings};
use crate::support::{Desk, isolated, poll_once, runtime_over};

async fn of_tenant(desk: &Desk, tenant: u64, ids: &[u64]) -> HashMap<u64, u64> {
    desk.load(ids).await.unwrap();
    ids.iter().map(|id| (*id, tenant)).collect()
}

#[cached(name = "batching.by_argument", bulk = ids, batch, skip(desk))]
async fn by_argument(desk: &Desk, tenant: u64, ids: &[u64]) -> HashMap<u64, u64> {
    of_tenant(desk, tenant, ids).await
}

#[cached(name = "batching.by_expression", bulk = ids, batch, key = (format!("{ids}@"), tenant), skip(desk))]
async fn by_expression(desk: &Desk, tenant: u64, ids: &[u64]) -> HashMap<u64, u64> {
    of_tenant(desk, tenant, ids).await
}

#[cached(name = "batching.single")]
async fn single(tenant: u64, id: u64) -> u64 {
    tenant + id
}

#[cached(name = "batching.by_entries", bulk = ids, batch, entries = single(tenant, *ids), skip(desk))]
async fn by_entries(desk: &Desk, tenant: u64, ids: &[u64]) -> HashMap<u64, u64> {
    of_tenant(desk, tenant, ids).await
}

struct Tenant(u64, Desk);

#[cached_impl(name = "batching.tenant", receiver = self.0)]
impl Tenant {
    #[cached(bulk = ids, batch)]
    async fn rows(&self, ids: &[u64]) -> HashMap<u64, u64> {
        of_tenant(&self.1, self.0, ids).await
    }
}

tokio::task_local!(static TENANT: u64);

#[cached(name = "batching.by_context", bulk = ids, batch, key = (TENANT.get(), ids), skip(desk))]
async fn by_context(desk: &Desk, ids: &[u64]) -> HashMap<u64, u64> {
    of_tenant(desk, TENANT.get(), ids).await
}

#[tokio::test]
async fn each_tenant_has_its_own_query() {
    let names = ["by_argument", "by_expression", "by_entries", "tenant.rows", "by_context"];
    let merged = names.map(|name| format!(r#""batching.{name}": {{ "batch_when_off": true }}"#)).join(",");
    let switched_off = with_settings(&format!(r#"{{ "enabled": false, "functions": {{ {merged} }} }}"#));
    for runtime in [runtime_over(HydraCache::local().build()), switched_off] {
        for way in 0..5 {
            let desk = &Desk::default();
            let call = |id: u64| async move {
                match (way, id % 2) {
                    (0, tenant) => by_argument::one(desk, tenant, id).await,
                    (1, tenant) => by_expression::one(desk, tenant, id).await,
                    (2, tenant) => by_entries::one(desk, tenant, id).await,
                    (3, tenant) => Tenant::rows_cache().one(&Tenant(tenant, desk.clone()), id).await,
                    (_, tenant) => TENANT.scope(tenant, by_context::one(desk, id)).await,
                }
            };
            assert_eq!(runtime.scope(join_all((0..4).map(call))).await, [0, 1, 0, 1].map(Some), "{way}");
            assert_eq!(desk.asked(), [[0, 2], [1, 3]], "{way}");
        }
    }
}

/// All tenants share the row 0.
#[cached(name = "batching.partly_shared", bulk = ids, batch, key = (if *ids == 0 { 0 } else { tenant }, ids), skip(desk))]
async fn partly_shared(desk: &Desk, tenant: u64, ids: &[u64]) -> HashMap<u64, u64> {
    of_tenant(desk, tenant, ids).await
}

#[tokio::test]
async fn a_key_that_ignores_an_argument_for_some_ids_mixes_no_tenants() {
    isolated(async {
        let desk = Desk::default();
        let calls =
            [(7, 0), (8, 2), (7, 3), (8, 4)].map(|(tenant, id)| partly_shared::one(&desk, tenant, id));
        assert_eq!(join_all(calls).await, [7, 8, 7, 8].map(Some));
        assert_eq!(desk.asked(), [[0, 3], [2, 4]]);
    })
    .await;
}

#[cached(name = "batching.by_cache", bulk = ids, batch, cache = cache, skip(desk, cache))]
async fn by_cache(desk: &Desk, cache: &HydraCache, ids: &[u64]) -> HashMap<u64, u64> {
    of_tenant(desk, 0, ids).await
}

#[tokio::test]
async fn calls_in_other_caches_or_runtimes_are_not_merged() {
    let (desk, caches) = (Desk::default(), [(); 2].map(|()| HydraCache::local().build()));
    isolated(join_all([0, 1, 2, 3].map(|id| by_cache::one(&desk, &caches[usize::from(id % 2 == 1)], id))))
        .await;
    let [one, other] = [(); 2].map(|()| runtime_over(caches[0].clone()));
    let _ = tokio::join!(one.scope(rows::one(&desk, 4)), other.scope(rows::one(&desk, 5)));
    let mut asked = desk.asked();
    asked.sort();
    assert_eq!(asked, [vec![0, 2], vec![1, 3], vec![4], vec![5]]);
}

fn tenant() -> u64 {
    TENANT.try_with(|tenant| *tenant).unwrap_or(0)
}

#[cached(name = "batching.late", bulk = ids, batch, key = (tenant(), ids), skip(desk))]
async fn reads_its_tenant_late(desk: &Desk, ids: &[u64]) -> HashMap<u64, u64> {
    desk.load(ids).await.unwrap();
    ids.iter().map(|id| (*id, tenant())).collect()
}

#[cached(name = "batching.outlives", skip(desk), adopt = "clone")]
async fn outlives_its_caller(desk: &Desk) -> Option<u64> {
    reads_its_tenant_late::one(desk, 1).await
}

#[tokio::test]
async fn a_runner_that_has_lost_its_task_locals_answers_no_member() {
    let test = async {
        let desk = Desk::closed();
        let (mut runner, mut member) =
            (Box::pin(outlives_its_caller(&desk)), Box::pin(reads_its_tenant_late::one(&desk, 2)));
        while desk.loads() == 0 {
            assert!(poll_once(&mut runner).is_pending() && poll_once(&mut member).is_pending());
        }
        drop(runner);
        desk.open(2);
        assert_eq!((member.await, desk.asked()), (Some(7), vec![vec![1, 2], vec![2]]));
    };
    isolated(TENANT.scope(7, test)).await;
}

#[cached(name = "batching.names", bulk = names, batch)]
async fn lengths(names: &[String]) -> HashMap<String, usize> {
    names.iter().map(|name| (name.clone(), name.len())).collect()
}

#[tokio::test]
async fn a_key_that_is_too_long_keeps_no_other_from_being_merged() {
    isolated(async {
        let lengths = [2 << 20, 1, 2, 3];
        assert_eq!(join_all(lengths.map(|length| lengths::one("x".repeat(length)))).await, lengths.map(Some));
        assert_eq!(lengths::stats().bulk_queries, 2);
    })
    .await;
}
