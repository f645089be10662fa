//! Values that have only `Serialize` or `Debug`.

#![allow(dead_code, reason = "only `Debug` reads the fields")]

use std::collections::{HashMap, HashSet};
use std::fmt::{self, Debug};
use std::net::TcpListener;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Instant;

use hydracache::audit::{Audit, AuditCoverage};
use hydracache::cached;

use super::production::{SECOND, audited};
use super::{Source, forgotten, report, write_row};

#[derive(Debug, Clone)]
struct Printed<T> {
    value: T,
}

#[derive(Clone, serde::Serialize)]
struct Written {
    version: u64,
}

#[derive(Debug, Clone)]
struct Pool {
    idle: u64,
}

type Value = Arc<dyn Debug + Send + Sync>;

type Body = fn(&Source) -> Value;

/// A check cannot run it twice, because of its last argument.
#[cached(skip(source, body), tags = ["viewed"])]
fn anything(source: &Source, body: Body) -> Value {
    body(source)
}

#[cached(skip(source), tags = ["viewed"])]
fn printed(source: &Source) -> Vec<Printed<u64>> {
    vec![Printed { value: source.read() }]
}

#[cached(skip(source), tags = ["viewed"])]
fn written(source: &Source) -> Written {
    Written { version: source.read() }
}

#[cached(skip(source), memory_only, tags = ["viewed"])]
fn in_memory(source: &Source) -> Printed<u64> {
    Printed { value: source.read() }
}

#[cached(bulk = ids, skip(source), tags = ["viewed"])]
fn in_bulk(source: &Source, ids: &[u8]) -> HashMap<u8, Printed<u64>> {
    ids.iter().map(|id| (*id, Printed { value: source.read() })).collect()
}

fn alarm<T>(read: impl Fn(&Source) -> T) -> Option<String> {
    audited(Audit::test()).0.sync_scope(|| forgotten(read))
}

fn next_number() -> u64 {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    NEXT.fetch_add(1, SeqCst)
}

fn noise() -> Value {
    let map: HashMap<_, _> = (0..20).map(|at| (("a: {", at), (0..9).collect::<HashSet<_>>())).collect();
    let address = std::sync::atomic::AtomicPtr::new(Box::leak(Box::new(0_u8)));
    Arc::new((
        map,
        address,
        Pool { idle: next_number() },
        Mutex::new(next_number()),
        Instant::now(),
        f64::NAN,
    ))
}

#[test]
fn a_forgotten_invalidation_is_found_with_its_field() {
    let of = |body: Body| alarm(|source| anything(source, body));
    for (message, part) in [
        (alarm(printed), "value[0].value: cached 0, source 1"),
        (alarm(written), "value.version: cached 0, source 1"),
        (alarm(in_memory), "value.value: not shown (to see it, select it with `audit_by`)"),
        (alarm(|source| in_bulk(source, &[1])), "value.value: cached 0, source 1"),
        (
            of(|source| Arc::new((noise(), source.read()))),
            "differs:\n    value.1: cached 0, source 1\n  writes",
        ),
        (of(|source| Arc::new(HashMap::from([("é: ,", source.read())]))), "value[\"é: ,\"]: cached 0"),
        (of(|source| Arc::new(HashSet::from([source.read()]))), "value[0]: cached a member"),
        (of(|source| Arc::new(format!("Pool {{ 0x12345{} }}", source.read()))), "0x123451"),
    ] {
        assert!(message.as_ref().is_some_and(|message| message.contains(part)), "{part}: {message:?}");
    }
}

#[hydracache::test(audit(grace = "0s"))]
#[should_panic(expected = "holds an outdated value after a write")]
async fn a_write_repeats_a_call_that_a_check_cannot_run_twice() {
    #[cached(skip(source), tags = ["viewed"])]
    fn owning(source: Arc<Source>) -> Printed<u64> {
        Printed { value: source.read() }
    }
    let source = Arc::new(Source::default());
    owning(source.clone());
    write_row(&source, 1);
}

#[test]
fn what_is_no_data_raises_no_alarm() {
    struct Panics;
    impl Debug for Panics {
        fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
            panic!("this value cannot be printed")
        }
    }
    let bodies: [Body; 6] = [
        |_| noise(),
        |_| Arc::new(Printed { value: next_number() }),
        |source| Arc::new(("a", Pool { idle: source.read() })),
        |source| Arc::new(Printed { value: format!("09:30:0{}", source.read()) }),
        |_| Arc::new(Panics),
        |_| {
            let cycle = Arc::new(OnceLock::<Value>::new());
            cycle.get_or_init(|| cycle.clone());
            cycle
        },
    ];
    for body in bodies {
        assert_eq!(alarm(|source| anything(source, body)), None);
    }
}

#[test]
fn a_value_that_counts_its_uses_is_not_outdated() {
    #[cached]
    fn client() -> Arc<Printed<AtomicU64>> {
        Arc::new(Printed { value: AtomicU64::new(0) })
    }
    for audit in [Audit::test(), Audit::one_in(1)] {
        let (runtime, clock) = audited(audit);
        runtime.sync_scope(|| {
            assert_eq!([(); 3].map(|()| client().value.fetch_add(1, SeqCst)), [0, 1, 2]);
            clock.advance(2 * SECOND);
            assert_eq!((report().outdated, client::stats().audit_loads), (0, 0));
        });
    }
}

#[test]
fn a_resource_that_exists_only_once_raises_no_alarm() {
    static PORT: OnceLock<u16> = OnceLock::new();
    #[cached]
    fn server() -> std::io::Result<(u16, Arc<TcpListener>)> {
        let listener = TcpListener::bind(("127.0.0.1", PORT.get().copied().unwrap_or(0)))?;
        Ok((*PORT.get_or_init(|| listener.local_addr().unwrap().port()), Arc::new(listener)))
    }
    assert_eq!(alarm(|_| server().unwrap()), None);
}

#[test]
fn the_coverage_asks_for_partial_eq() {
    #[derive(Clone)]
    struct Bare(u64);
    #[cached(name = "viewed.bare", skip(source))]
    fn bare(source: &Source) -> Bare {
        Bare(source.read())
    }
    assert!(alarm(bare).is_none() && alarm(printed).is_some());
    let coverage = AuditCoverage::of_this_process().to_string();
    let line = coverage.lines().find(|line| line.contains("derive `PartialEq`")).unwrap();
    assert!(line.contains("viewed.bare") && !line.contains("::printed"), "{line}");
}

#[test]
fn a_report_has_no_value_and_blames_no_unrelated_write() {
    let ((runtime, clock), source) = (audited(Audit::one_in(1)), Source::default());
    runtime.sync_scope(|| {
        let secrets: Body = |source| Arc::new(HashMap::from([("secret", source.read())]));
        for _ in 0..2 {
            let _ = (anything(&source, secrets), super::row(&source, 7));
            write_row(&source, 99);
        }
        clock.advance(2 * SECOND);
        let text = format!("{:?}", report());
        assert!(!text.contains("write_row") && !text.contains("secret"), "{text}");
        assert_eq!(report().outdated, 2);
    });
}
