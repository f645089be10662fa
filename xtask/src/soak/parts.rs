//! The parts of the soak. Their jobs also run the tests with `#[ignore]`, which the other commands leave out.

use super::job::{Job, Run};

/// Jobs that together take at most about 20 minutes on two cores.
pub(super) struct Part {
    pub(super) name: &'static str,
    pub(super) jobs: &'static [Job],
    pub(super) needs_servers: bool,
}

const fn part(name: &'static str, jobs: &'static [Job]) -> Part {
    Part { name, jobs, needs_servers: false }
}

pub(super) const PARTS: &[Part] = &[
    part("features", FEATURES),
    part("core", CORE),
    part("quick", QUICK),
    part("packages", PACKAGES),
    part("platforms", &[Job::xtask("Windows, ARM, macOS, musl, WASI and the browser", &["check-platforms"])]),
    part("editor", EDITOR),
    part("engine", ENGINE),
    part("models", MODELS),
    part("simulator", SIMULATOR),
    part("cluster", CLUSTER),
    Part { needs_servers: true, ..part("tiers", TIERS) },
    Part { needs_servers: true, ..part("databases", DATABASES) },
    Part { needs_servers: true, ..part("drivers", DRIVERS) },
    part("check", CHECK),
    part("upgrade", UPGRADE),
    Part { needs_servers: true, ..part("speed", SPEED) },
    part("benchmarks", BENCHMARKS),
];

const FEATURES: &[Job] = &[
    Job::xtask("each feature of each crate alone", &["check-features"]),
    Job::xtask("the public items with default features", &["check-compatibility"]),
    Job::script("the HTML documentation", &[".ci/check-documentation"]),
];

/// The cache of one process, without `sharing`, `audit` and `eviction`.
const CORE: &[Job] = &[
    Job::new("the attributes without features", Run::Alone("hydracache", &["--tests"])),
    Job::new(
        "the engine without features",
        Run::Alone("hydracache-runtime", &["--tests", "--features=test-util"]),
    ),
    Job::tests("programs that ask for a missing feature", "without_features", &[]),
];

const QUICK: &[Job] = &[
    Job::xtask("plain `cargo test`, which has fewer features", &["test", "--quick"]),
    Job::new("`cargo test --workspace` without servers", Run::WithoutServers),
];

const PACKAGES: &[Job] = &[
    Job::script("programs that depend on the packages, by git and by path", &[".ci/check-packages", "all"]),
    Job::script("the packages under another name", &[".ci/check-packages", "renamed"]),
    Job::script("`hydracache-memoize` alone", &[".ci/check-packages", "memoize"]),
    Job::script("the oldest versions of dependencies", &[".ci/check-minimum"]),
    Job::script("the manifests of Kubernetes and the alert rules", &[".ci/check-manifests"]),
    Job::tests("registrations in a stripped build", "discovery", &["removes_unused_code"]),
];

const EDITOR: &[Job] = &[
    Job::xtask("the attributes in rust-analyzer", &["check-editor"]),
    Job::xtask("line counts, and the accepted forms under coverage", &["check-coverage"]),
    Job::xtask("bodies that only the compiler can parse", &["check-unreadable"]),
];

const ENGINE: &[Job] = &[
    Job::tests("rounds of racing threads", "concurrency", &[])
        .optimised()
        .count("HYDRACACHE_ROUNDS", 300_000),
    Job::tests("behaviour over the other stores", "it", &["::other_stores::"]),
    Job::tests("random histories", "it", &["history"]).count("HYDRACACHE_HISTORIES", 2_000),
    Job::tests("random faults of a bus", "it", &["bus_random"]).count("HYDRACACHE_BUS_ROUNDS", 1_000),
    Job::tests(
        "properties of events, bytes and keys",
        "it",
        &["events_of_loads::", "invalid_bytes::", "key_text::"],
    ),
    Job::tests(
        "properties of private parts",
        "hydracache_runtime",
        &["key::", "write_targets::", "by_target::", "bus::frame::", "bus::positions::", "disk::"],
    ),
    Job::tests("nested reads", "it", &["nested::race::"]).count("HYDRACACHE_NESTED_READS", 1_000_000),
    Job::tests("audited hits", "it", &["audit::race::", "audit::habits::sums"])
        .count("HYDRACACHE_AUDITED_HITS", 100_000),
    Job::tests("the report on other cache sizes", "hydracache_runtime", &["the_simulation_is_close"]),
];

const MODELS: &[Job] = &[
    Job::xtask("clippy on the models", &["lint-models"]),
    Job::xtask("new schedules of each model", &["models"]).count("HYDRACACHE_SCHEDULES", 10_000),
];

const SIMULATOR: &[Job] = &[Job::tests("simulations of the cluster with random faults", "simulation", &[])
    .optimised()
    .count("HYDRACACHE_SIMULATIONS", 20_000)];

const CLUSTER: &[Job] = &[
    Job::tests("faults of each kind in three processes", "cluster", &["no_read_is_stale_while"])
        .count("HYDRACACHE_CLUSTER_FAULTS", 10),
    Job::tests("losses of the majority", "cluster", &["after_a_majority_returns"])
        .count("HYDRACACHE_CLUSTER_OUTAGES", 20),
    // The harness of this program takes only one filter.
    Job::tests("crashes after each start", "cluster", &["stale_in_a_crash_loop"])
        .count("HYDRACACHE_CLUSTER_FAULTS", 6),
    Job::tests("strangers at an address", "cluster", &["stale_beside_a_stranger"])
        .count("HYDRACACHE_CLUSTER_FAULTS", 6),
    Job::tests("pods that roll, scale and crash", "kubernetes", &[]),
    Job::tests("clients that come and go", "network", &["nodes_join_after_a_thousand_clients"]),
    Job::tests(
        "clients that overlap in simulated time",
        "hydracache_cluster",
        &["the_list_stays_short_for_half_an_hour"],
    ),
    Job::tests("nested reads of three nodes", "several_processes", &["nested::in_cluster::"])
        .count("HYDRACACHE_NESTED_CLUSTER_READS", 100_000),
];

const TIERS: &[Job] = &[
    Job::tests("the tests of Redis, also on Valkey", "redis", &[]),
    Job::tests("deep recursions with each outcome in each place", "promises", &["table::deep_recursion"])
        .count("HYDRACACHE_ALL_CELLS", 1),
    Job::tests("random histories of nested calls and writes", "promises", &["a_cached_program_returns"])
        .count("HYDRACACHE_NESTED_HISTORIES", 20),
    Job::tests("random histories of entities in each place", "promises", &["entity_histories::"])
        .count("HYDRACACHE_ENTITY_HISTORIES", 170),
    Job::tests("random histories of the lists of one parent", "promises", &["parent_lists::"])
        .count("HYDRACACHE_LIST_HISTORIES", 10),
    Job::tests("random histories of bulk calls", "promises", &["bulk_histories::"])
        .count("HYDRACACHE_BULK_HISTORIES", 200),
    Job::tests("a long chain of dependent values", "second_tier", &["a_chain_of_1000_values"]),
    Job::tests("reads over a Redis that loses keys", "redis", &["race::reads_with"])
        .count("HYDRACACHE_TIER_READS", 100_000),
    Job::tests("late callers of slow loads on Redis", "redis", &["slow_race::late_callers_of"])
        .count("HYDRACACHE_SLOW_ROUNDS", 100),
    Job::tests("reads over a server that evicts or moves names", "redis", &["pressure_race"])
        .count("HYDRACACHE_PRESSURE_READS", 25_000),
    Job::tests("processes that start during a failover of Redis", "redis", &["failover_race::processes_"])
        .count("HYDRACACHE_FAILOVERS", 40),
    Job::tests("faults of a bus on Redis with three processes", "redis", &["bus_race::"])
        .count("HYDRACACHE_BUS_FAULTS", 90),
    Job::tests("reads of a write in another process", "redis", &["own_writes::after_catching_up"])
        .count("HYDRACACHE_CATCH_UP_WRITES", 10_000),
    Job::tests("nested reads of two processes on Redis", "several_processes", &["nested::on_redis::"])
        .count("HYDRACACHE_NESTED_TIER_READS", 100_000),
    Job::tests("random histories of writers that die", "announcements", &["histories::"])
        .count("HYDRACACHE_ANNOUNCED_HISTORIES", 30),
    Job::tests("the planted bugs of announcements on a tier", "announcements", &["planted_bugs_of_a_tier"]),
    Job::tests("calls of eight processes on one folder", "disk", &["race::no_call_is_stale"])
        .count("HYDRACACHE_DISK_CALLS", 50_000),
];

const DATABASES: &[Job] = &[
    Job::tests("commits in the race of each driver and database", "db_suite", &["::races::", "the_race_on"])
        .count("HYDRACACHE_COMMITS", 1_000),
    Job::tests(
        "the planted bug of that race on servers",
        "planted_bugs",
        &["first_on_postgres", "first_on_mariadb"],
    ),
    Job::tests("the ids that each database equates", "drivers", &["keys_equate_what_every_database"]),
    Job::tests("writers that are killed after a commit", "feeds", &["killed::"])
        .count("HYDRACACHE_OUTBOX_KILLS", 50),
    Job::tests("cut connections of the change feed", "feeds", &["cut"]).count("HYDRACACHE_FEED_CUTS", 20),
    Job::tests("writes that are read from a standby that lags", "several_processes", &["replicas::"])
        .count("HYDRACACHE_REPLICA_ROUNDS", 1_000),
];

const DRIVERS: &[Job] = &[
    Job::script("the newest drivers and the newest PostgreSQL", &[".ci/check-newest-drivers"]),
    Job::script("Diesel 2.3, SeaORM 1.1, sqlx 0.8 and rusqlite", &[".ci/check-older-drivers"]),
];

const CHECK: &[Job] = &[
    Job::xtask("planted mistakes, and the fixes that the check prints", &["mistakes"]),
    Job::xtask("the services with the tags that the fix mode writes", &["fix-mode"]),
    Job::xtask("those tags after ordinary edits", &["edits"]),
    Job::xtask("each shape of write against each shape of read", &["pairs"]),
];

const UPGRADE: &[Job] = &[Job::xtask("rolling deploys from the previous release", &["upgrade"])
    .count("HYDRACACHE_UPGRADE_WRITES", 100)];

/// The limits that need an idle machine.
const SPEED: &[Job] = &[
    timed("the first paint of the page", "page", &["the_first_visit_is_short"]),
    timed("the metrics of 500 functions", "many_functions", &[]),
    timed(
        "the timeout of an audit, and the end of a cache",
        "it",
        &["a_sample_keeps_the_timeout", "dropping_a_cache_drops_its_values"],
    ),
    timed("10,000 waiters of a failure", "it", &["take_linear_time"]),
    timed("a write on a bus that hangs", "it", &["bus_stalls::"]),
    timed("calls while Redis or a loader fails", "redis", &["failures::", "topology::", "a_killed_loader"]),
    timed("the wait for a load that hangs in another process", "redis", &["is_passed_when_it_is_overdue"]),
    timed("the exit of a job that is still connecting", "redis", &["short_jobs::"]),
    timed("the stop of a node that is still joining", "network", &["a_node_that_stops_while_it_joins"]),
    timed("the reloads after a death", "announcements", &["each_of_twenty_receivers"]),
    timed("the report of a lost voter", "several_processes", &["the_others_name_a_voter"]),
    timed("hits while pods roll and scale", "kubernetes", &["_rolls", "_scales"]),
    timed("a relay with many rows", "feeds", &["many_rows_in_a_short_time"]),
    timed("a feed during a long transaction", "feeds", &["reads_each_row_once_during"]),
    Job::tests("writes to a full outbox", "feeds", &["a_full_outbox_does_not_slow"]),
];

const fn timed(what: &'static str, program: &'static str, filters: &'static [&'static str]) -> Job {
    Job::tests(what, program, filters).count("HYDRACACHE_SPEED_LIMITS", 1)
}

const BENCHMARKS: &[Job] = &[
    Job::xtask("the limits on instructions and on the size of a program", &["check-costs"]),
    // The job above has installed Valgrind.
    Job::tests("the instructions of an audited hit", "it", &["audit::cost::"]),
    Job::xtask("the limits on code for each function", &["build-time", "--check"]),
    Job::script("clippy on the benchmarks", &[".ci/lint-benchmarks"]),
    Job::tests("the harness of the benchmarks", "hydracache-benches", &[]),
    Job::tests("what the page on moving over says of other caches", "moving_over", &[]),
];

pub(super) fn jobs() -> impl Iterator<Item = &'static Job> {
    PARTS.iter().flat_map(|part| part.jobs)
}
