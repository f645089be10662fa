//! Arguments that an explicit `key` may leave out.

use std::collections::HashMap;
use std::path::Path;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use hydracache::{KeySegment, cached};

#[derive(Debug, Clone, Default)]
struct Client;

#[derive(Debug, Clone)]
struct State<T>(T);

impl<T> std::ops::Deref for State<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

#[deny(deprecated)]
#[cached(key = id)]
fn silent(
    id: u64,
    client: &Arc<Client>,
    state: State<Option<Client>>,
    clients: (Client, Client),
    rows: &Mutex<HashMap<u64, u64>>,
    calls: &AtomicU64,
    source: &dyn Fn() -> u64,
) -> u64 {
    let _ = (client, state, clients, rows, calls);
    id + source()
}

#[derive(KeySegment)]
struct Amount<T>(T);

type Point = (u8, f64);

/// These could not always be part of a key, so they are warnings.
#[expect(deprecated, reason = "the warning is expected")]
#[cached(key = id)]
fn warned(
    id: u64,
    price: f64,
    path: Option<&Path>,
    times: Vec<Duration>,
    query: &HashMap<u8, u8>,
    point: Point,
    amount: Amount<f32>,
) -> u64 {
    let _ = (price, path, times, query, point, amount);
    id
}

#[test]
fn runs() {
    crate::isolated(|| {
        let (rows, calls) = (Mutex::default(), AtomicU64::new(0));
        assert_eq!(silent(1, &Arc::default(), State(None), (Client, Client), &rows, &calls, &|| 1), 2);
        assert_eq!(warned(1, 0.0, None, Vec::new(), &HashMap::new(), (0, 0.0), Amount(0.0)), 1);
    });
}
