//! The namespaces in which `hydracache-db` stores the results of queries.

use std::collections::BTreeSet;

use crate::base::sync::PlainMutex;
use crate::engine::Engine;

#[derive(Default)]
struct QueryNamespaces(PlainMutex<BTreeSet<String>>);

pub(crate) fn add(engine: &Engine, namespace: &str) {
    engine.attachments.get_or_init(QueryNamespaces::default).0.lock().insert(namespace.to_owned());
    engine.writer().expect_queries();
}

pub(crate) fn contain(engine: &Engine, namespace: &str) -> bool {
    engine.attachments.get::<QueryNamespaces>().is_some_and(|all| all.0.lock().contains(namespace))
}
