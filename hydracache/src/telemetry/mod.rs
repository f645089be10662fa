//! Passes the numbers of the caches on to other monitoring libraries.
//!
//! | you use | call | feature |
//! |---|---|---|
//! | the crate [metrics] with any exporter | [`export_metrics`] | `metrics` |
//! | [OpenTelemetry] metrics, without the health of tier, bus and cluster | [`observe_with`] | `opentelemetry` |
//! | OpenTelemetry traces | nothing: each load is a [tracing] span, see below | |
//! | Prometheus, without another library | the route `/metrics` of the [actuator](crate::actuator) | `actuator` |
//!
//! Labels contain the names of caches and functions, never keys.
//!
//! # Spans
//!
//! Each load runs in a span named `cache.load`, at the level `INFO`. Its fields are `cache.name` and
//! `cache.namespace`, and after a failure `otel.status_code`. With the crate `tracing-opentelemetry` they
//! become OpenTelemetry spans. A hit has no span.
//!
//! [metrics]: https://docs.rs/metrics
//! [OpenTelemetry]: https://docs.rs/opentelemetry
//! [tracing]: https://docs.rs/tracing

mod load_times;
#[cfg(feature = "metrics")]
mod metrics;
#[cfg(feature = "opentelemetry")]
mod opentelemetry;
mod ticker;

#[cfg(feature = "metrics")]
pub use self::metrics::export_metrics;
#[cfg(feature = "opentelemetry")]
pub use self::opentelemetry::observe_with;
pub use ticker::Export;
