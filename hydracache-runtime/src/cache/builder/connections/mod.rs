//! The part of a builder that connects its cache to other processes: a bus, a second tier, or a cluster.
//!
//! `setters.rs` has its public methods. `off.rs` replaces this module without the `sharing` feature.

mod setters;

use std::time::Duration;

use crate::base::build;
use crate::base::error::Error;
use crate::base::sync::Arc;
use crate::cache::key_ops::shared::enable_tier_reads;
use crate::engine::{Engine, SharingConfig};
use crate::entry::encoding::CacheCodec;
use crate::lease::ClusterLease;
use crate::problem::{Finding, ProblemKind, finding, report};
use crate::sharing::announcements;
use crate::sharing::bus::CacheInvalidationBus;
use crate::sharing::bus_worker::join_bus;
use crate::sharing::tier_protocol::{LONGEST_TIER_TTL, TierConfig, join_tier};
use crate::sharing::tier_storage::Tier;

/// Default lease of copies in memory.
const DEFAULT_NEAR_LEASE: Duration = Duration::from_secs(1);

/// Default size from which values are compressed. Below it, the network is not slower with more bytes.
const DEFAULT_COMPRESS_FROM: usize = 4096;

/// Maximum length of a node name. Every transport can carry that.
const MAX_NODE_ID_BYTES: usize = 255;

/// Default time limit for one call of the second tier.
const DEFAULT_TIER_TIMEOUT: Duration = Duration::from_millis(250);

/// Default time limit for one call of a local tier. Its calls wait only for each other, and one that is
/// cancelled loses its value.
const DEFAULT_LOCAL_TIER_TIMEOUT: Duration = Duration::from_mins(1);

#[derive(Debug, Clone)]
pub(super) struct Connections {
    /// Set with a bus or a tier. Only their setters name it, so the linker drops it from other programs.
    connect: Option<Connect>,
    bus: Option<Arc<dyn CacheInvalidationBus>>,
    node_id: Option<String>,
    lease: Option<Arc<dyn ClusterLease>>,
    near_ttl: Duration,
    tier: Option<Arc<dyn Tier>>,
    tier_max_ttl: Option<Duration>,
    near_lease: Duration,
    serves_unverified_stale: bool,
    keeps_across_builds: bool,
    refreshes_all: bool,
    compress_from: Option<usize>,
    codec: Option<Arc<dyn CacheCodec>>,
}

impl Default for Connections {
    fn default() -> Self {
        Self {
            connect: None,
            bus: None,
            node_id: None,
            lease: None,
            near_ttl: Duration::MAX,
            tier: None,
            tier_max_ttl: None,
            near_lease: DEFAULT_NEAR_LEASE,
            serves_unverified_stale: false,
            keeps_across_builds: false,
            refreshes_all: false,
            compress_from: None,
            codec: None,
        }
    }
}

impl Connections {
    pub(super) fn has_bus(&self) -> bool {
        self.bus.is_some()
    }

    /// Adds one finding for each invalid setting.
    pub(super) fn check(&self, problems: &mut Vec<Finding>) {
        match self.node_id.as_deref().map(str::len) {
            Some(0) => problems.push(finding!("`invalidation_node_id` is empty")),
            Some(length) if length > MAX_NODE_ID_BYTES => problems.push(finding!(
                "`invalidation_node_id` is {length} bytes long",
                fix = "use at most {MAX_NODE_ID_BYTES}"
            )),
            _ => {}
        }
        if let Some(tier) = &self.tier {
            if self.bus.is_some() {
                problems.push(finding!(
                    "`tier` and `invalidation_bus` cannot be combined",
                    fix = "remove the bus, because the tier carries invalidations"
                ));
            }
            if let Err(error) = tier.check() {
                problems.push(Finding::of_error(&error).prefixed(format_args!("`tier`: ")));
            }
        }
        let tier_max_ttl = self.tier_max_ttl.unwrap_or(LONGEST_TIER_TTL);
        if tier_max_ttl > LONGEST_TIER_TTL {
            problems.push(finding!("`tier_max_ttl` is {tier_max_ttl:?}", fix = "use at most ten years"));
        }
        for (name, span) in [("tier_max_ttl", tier_max_ttl), ("near_lease", self.near_lease)] {
            if span.is_zero() {
                problems.push(finding!("`{name}` is zero but must be longer"));
            }
        }
    }

    /// Whether the cache may start its threads only when it needs them. Until then only its lease ends a
    /// copy. So the lease must be short, and the caller makes sure that the clock is the real one.
    pub(super) fn allow_standby(&self) -> bool {
        self.tier.as_ref().is_some_and(|tier| tier.is_local()) && self.near_lease <= DEFAULT_NEAR_LEASE
    }

    pub(super) fn config(&self) -> SharingConfig {
        SharingConfig {
            codec: self.codec.clone(),
            lease: self.lease.clone(),
            near_ttl: self.near_ttl,
            serves_unverified_stale: self.serves_unverified_stale,
            keeps_across_builds: self.keeps_across_builds,
            has_tier_that_hides_keys: self.tier.as_ref().is_some_and(|tier| tier.hides_keys()),
        }
    }

    /// Connects a new cache to its bus or its tier, if it has one.
    pub(super) fn connect(
        self,
        engine: &Arc<Engine>,
        timeout: Option<Duration>,
        announces_writes: Option<bool>,
    ) -> Result<(), Error> {
        let Some(connect) = self.connect else { return Ok(()) };
        let tier = self.tier_config(timeout);
        let timeout = timeout.unwrap_or(DEFAULT_TIER_TIMEOUT);
        let bus = self.bus.map(|bus| BusConfig { bus, node: self.node_id, timeout });
        connect(engine, Peers { bus, tier, announces_writes })
    }

    fn tier_config(&self, timeout: Option<Duration>) -> Option<TierConfig> {
        let tier = self.tier.clone()?;
        let usual_timeout = if tier.is_local() { DEFAULT_LOCAL_TIER_TIMEOUT } else { DEFAULT_TIER_TIMEOUT };
        let usual_compress_from = if tier.is_local() { usize::MAX } else { DEFAULT_COMPRESS_FROM };
        Some(TierConfig {
            timeout: timeout.unwrap_or(usual_timeout),
            near_lease: self.near_lease,
            compress_from: self.compress_from.unwrap_or(usual_compress_from),
            max_ttl: self.tier_max_ttl.or(tier.max_ttl()).unwrap_or(Duration::MAX).min(LONGEST_TIER_TTL),
            is_max_ttl_chosen: self.tier_max_ttl.is_some(),
            refreshes_all: self.refreshes_all,
            keeps_across_builds: self.keeps_across_builds,
            tier,
        })
    }
}

type Connect = fn(&Arc<Engine>, Peers) -> Result<(), Error>;

/// The bus or the tier of a cache, with their complete settings.
struct Peers {
    bus: Option<BusConfig>,
    tier: Option<TierConfig>,
    announces_writes: Option<bool>,
}

struct BusConfig {
    bus: Arc<dyn CacheInvalidationBus>,
    node: Option<String>,
    timeout: Duration,
}

fn connect(engine: &Arc<Engine>, peers: Peers) -> Result<(), Error> {
    announcements::prepare(engine, peers.wait_for_announcement(engine), peers.tier.is_some());
    let Peers { bus, tier, .. } = peers;
    // This may read a file, which no call should have to wait for. Only a node of a cluster has a lease.
    // A node needs the id for the requests of its peers, whatever its own setting is.
    let is_node = engine.config().sharing.lease.is_some();
    if is_node || (tier.is_some() && !engine.config().sharing.keeps_across_builds) {
        build::id();
    }
    if let Some(BusConfig { bus, node, timeout }) = bus {
        join_bus(engine, bus, node.as_deref(), timeout)?;
    }
    if let Some(tier) = tier {
        enable_tier_reads();
        join_tier(engine, tier)?;
    }
    announcements::start(engine);
    Ok(())
}

impl Peers {
    /// How long a write waits for its announcement at most. `None` if writes are not announced.
    fn wait_for_announcement(&self, engine: &Engine) -> Option<Duration> {
        let Some(TierConfig { tier, timeout, .. }) = &self.tier else {
            let BusConfig { bus, timeout, .. } = self.bus.as_ref()?;
            return self.announces_writes.unwrap_or_else(|| bus.announces_writes()).then_some(*timeout);
        };
        let is_possible = tier.open_writes().is_some();
        if self.announces_writes == Some(true) && !is_possible {
            let finding =
                finding!("`announce_writes` is ignored, because the second tier cannot keep announcements");
            report!(engine.reporter().problems(), ProblemKind::IgnoredSetting, "", finding = &finding);
        }
        (is_possible && self.announces_writes != Some(false)).then_some(*timeout)
    }
}
