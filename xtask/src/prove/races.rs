//! The races, each with its promise.

pub(super) struct Race {
    pub(super) name: &'static str,
    pub(super) promise: &'static str,
    pub(super) how: &'static str,
    /// The test program, and a part of the names of its tests.
    pub(super) program: &'static str,
    pub(super) filter: &'static str,
    /// The environment variable for the length of one run, and its value unless it is already set.
    pub(super) count: (&'static str, &'static str),
}

impl Race {
    pub(super) fn chosen_count(&self) -> Option<String> {
        std::env::var(self.count.0).ok()
    }
}

pub(super) const RACES: &[Race] = &[
    Race {
        name: "engine",
        promise: "No read returns a stale value after an invalidation has returned.",
        how: "Threads load, refresh and abandon loads, while others put and invalidate keys and tags.",
        program: "concurrency",
        filter: "staleness::",
        count: ("HYDRACACHE_ROUNDS", "100000"),
    },
    Race {
        name: "running writes",
        promise: "In one process, no read is older than a commit, even while its write is still running.",
        how: "Threads make blocking, async, nested and bulk calls, while a write commits and then returns or is cancelled.",
        program: "running_writes",
        filter: "races::",
        count: ("HYDRACACHE_RUNNING_WRITES", "10000"),
    },
    Race {
        name: "nested calls",
        promise: "An invalidation also applies to each value computed from the stale one.",
        how: "Threads read three levels of cached functions, while the lowest is invalidated.",
        program: "it",
        filter: "nested::race::",
        count: ("HYDRACACHE_NESTED_READS", "100000"),
    },
    Race {
        name: "audit",
        promise: "A program that invalidates correctly gets no alarm.",
        how: "Audited hits race with writes. A false alarm counts as stale.",
        program: "it",
        filter: "audit::race::",
        count: ("HYDRACACHE_AUDITED_HITS", "100000"),
    },
    Race {
        name: "databases",
        promise: "No read returns a row from before a commit that has returned, or an uncommitted one.",
        how: "32 readers and a writer use sqlx, SeaORM and Diesel on SQLite, PostgreSQL and MariaDB.",
        program: "db_suite",
        filter: "race",
        count: ("HYDRACACHE_COMMITS", "300"),
    },
    Race {
        name: "second tier",
        promise: "No cache returns a stale value after Redis has reported its invalidation.",
        how: "Four caches share a Redis, from which random keys are deleted.",
        program: "redis",
        filter: "race::reads_with",
        count: ("HYDRACACHE_TIER_READS", "40000"),
    },
    Race {
        name: "second tier, full server",
        promise: "No cache returns a stale value later than one lease after its invalidation.",
        how: "The server has a replica, and too little memory for the values and their markers.",
        program: "redis",
        filter: "pressure_race::with_a_replica",
        count: ("HYDRACACHE_PRESSURE_READS", "25000"),
    },
    Race {
        name: "second tier, nested calls",
        promise: "Outer values are invalidated at once in the writing process, and within one lease in others.",
        how: "Two processes on one Redis read three levels, and invalidate the lowest by key and by tag.",
        program: "several_processes",
        filter: "nested::on_redis::no_page_is_stale",
        count: ("HYDRACACHE_NESTED_TIER_READS", "40000"),
    },
    Race {
        name: "Redis bus",
        promise: "No read after `catch_up` is stale. A replica that only reads, without `catch_up`, flushes at most three times for a fault.",
        how: "Three processes are paused and replaced, while the stream is trimmed or deleted, Redis or Valkey \
              restarts or refuses writes, or Sentinel replaces a killed or a fenced primary. After a planned \
              failover, reads count once the readers have found the new primary.",
        program: "redis",
        filter: "bus_race::no_read_is_stale",
        count: ("HYDRACACHE_BUS_FAULTS", "90"),
    },
    Race {
        name: "disk tier",
        promise: "No process reads a stale value from the disk after an invalidation has returned.",
        how: "Eight processes share a directory that is too small, while they are killed and its files are deleted.",
        program: "disk",
        filter: "race::no_call_is_stale",
        count: ("HYDRACACHE_DISK_CALLS", "100000"),
    },
    Race {
        name: "cluster",
        promise: "No node returns a stale value after a write was confirmed on any node.",
        how: "Three processes read and write, while one or two are killed or paused, or a writer is cut off.",
        program: "cluster",
        filter: "no_read_is_stale",
        count: ("HYDRACACHE_CLUSTER_FAULTS", "3"),
    },
    Race {
        name: "cluster, nested calls",
        promise: "No node returns a value computed from a stale one either.",
        how: "Three nodes in one process talk over HTTP. Each of three levels is loaded at its owner.",
        program: "several_processes",
        filter: "nested::in_cluster::no_page_is_stale",
        count: ("HYDRACACHE_NESTED_CLUSTER_READS", "40000"),
    },
    Race {
        name: "read replicas",
        promise: "No stale row is returned after the `lag`, and none at all with `choose_source`.",
        how: "A standby is 0.5 s behind: in one process, in a cluster, and with killed writers over a bus and Redis.",
        program: "several_processes",
        filter: "replicas::",
        count: ("HYDRACACHE_REPLICA_ROUNDS", "10000"),
    },
];
