//! The layers of each published crate. Edit this list when a top-level module is added, renamed or moved.
//!
//! The top layer comes first. A module may import from the layers below its own. Modules of one layer may
//! import from each other, but not in a circle. `cargo xtask check-layers` compares the list with the source
//! code.

/// The layers of one crate.
pub(super) struct Layers {
    pub(super) folder: &'static str,
    pub(super) rows: &'static [&'static [&'static str]],
}

pub(super) const CRATES: &[Layers] = &[
    Layers {
        folder: "hydracache",
        rows: &[&[
            "__private",
            "actuator",
            "attributes",
            "guide",
            "limits",
            "moving_over",
            "nested",
            "audit",
            "prelude",
            "sharing",
            "telemetry",
            "upgrading",
        ]],
    },
    Layers {
        folder: "hydracache-macros",
        rows: &[
            &[
                "cached_impl",
                "cached_defaults",
                "cacheable",
                "write",
                "policy",
                "entity",
                "key_segment",
                "test_attribute",
            ],
            &["cached"],
            &["defaults"],
            &["parsing"],
            &["crate_path"],
            &["diagnostics"],
        ],
    },
    Layers {
        folder: "hydracache-db",
        rows: &[
            &["__private", "deprecated", "production", "sqlx", "sea_orm", "diesel"],
            &["postgres", "sqlite"],
            &["transaction"],
            &["outbox"],
            &["query"],
            &["cache"],
            &["entity_tags", "error"],
            &["boxed", "connection_queue", "fault_injection", "notifier", "pool_address"],
        ],
    },
    Layers {
        folder: "hydracache-cluster",
        rows: &[
            &["deprecated", "operation", "self_managed"],
            &["network"],
            &["core", "nats_bus", "redis_bus", "redis_tier", "storage"],
            &["numbered_stream", "raft", "redis_server"],
            &["registry"],
            &["background", "error", "fault_injection", "time_limit", "transport"],
        ],
    },
    Layers {
        folder: "hydracache-runtime",
        rows: &[
            &["deprecated", "testing"],
            &["bus_support", "codegen", "db_support", "insight"],
            &["functions"],
            &["cache"],
            &["load"],
            &["engine"],
            &["flights", "memory", "observe"],
            &["audit", "validity"],
            &["store"],
            &["entry"],
            &["nested"],
            &["cluster"],
            &["tier"],
            &["event", "invalidation"],
            &["tag"],
            &["key"],
            &["error"],
            &["time"],
            &["fault_injection", "position", "sync"],
        ],
    },
];
