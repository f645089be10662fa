//! The settings of caches.

#[cfg(feature = "sharing")]
mod in_cluster;

use super::of_functions::no_setting;
use super::value::Value;
use super::{HydraCacheConfig, Setting, of_disk};
use crate::cache::HydraCache;
use crate::cache::builder::LocalBuilder;
use crate::functions::suggestion::did_you_mean;
use crate::problem::{Finding, ProblemKind, finding, report};

pub(super) const SETTINGS: [&str; 11] = [
    "enabled",
    "max_capacity",
    "max_bytes",
    "default_ttl",
    "time_to_idle",
    "jitter",
    "max_extra_loads",
    "tier_timeout",
    "announce_writes",
    "disk",
    "disk_max_bytes",
];

/// Attached to each cache that was passed to a runtime.
pub(in crate::functions) struct InRuntime;

/// A cache of a runtime: a [`HydraCache`], or its builder.
///
/// Only a cache that is passed as a builder can be changed by a [`HydraCacheConfig`].
#[derive(Debug)]
pub struct RuntimeCache(Form);

#[derive(Debug)]
enum Form {
    /// Built by the program, so no setting but `enabled` can change it.
    Built(HydraCache),
    /// Built by `RuntimeCache::in_cluster`, with the settings of the configuration.
    Configured(HydraCache),
    Builder(Box<LocalBuilder>),
}

impl From<HydraCache> for RuntimeCache {
    fn from(cache: HydraCache) -> Self {
        Self(Form::Built(cache))
    }
}

impl From<LocalBuilder> for RuntimeCache {
    fn from(builder: LocalBuilder) -> Self {
        Self(Form::Builder(Box::new(builder)))
    }
}

impl RuntimeCache {
    /// Forgets that the cache was built with a configuration. Call it for a new configuration: the cache
    /// already runs, and has not seen those settings.
    pub(in crate::functions) fn unconfigured(self) -> Self {
        if let Form::Configured(cache) = self.0 { cache.into() } else { self }
    }

    pub(in crate::functions) fn has_bus(&self) -> bool {
        match &self.0 {
            Form::Built(cache) | Form::Configured(cache) => cache.engine.has_bus(),
            Form::Builder(builder) => builder.has_bus(),
        }
    }

    /// The name that the cache was built with.
    fn own_name(&self) -> &str {
        match &self.0 {
            Form::Built(cache) | Form::Configured(cache) => cache.name(),
            Form::Builder(builder) => builder.own_name(),
        }
    }

    /// Builds the cache with the settings for any of `names`. Problems are added to the list.
    fn configured(
        self,
        names: &[&str],
        config: &HydraCacheConfig,
        problems: &mut Vec<Finding>,
    ) -> HydraCache {
        let mut settings = in_order(config);
        settings.retain(|(setting, written, _)| names.iter().any(|name| setting.is_for(written, name)));
        let mut form = self.0;
        let mut enabled = true;
        for &(setting, name, key) in &settings {
            if key == "enabled" {
                // Also a cache that is already built can be switched off.
                enabled = setting.is_on(problems);
            } else if SETTINGS.contains(&key) {
                form = form.with_setting(setting, name, key, problems);
            } else {
                problems.push(no_setting(setting, key, &SETTINGS));
            }
        }
        let cache = form.into_cache(problems);
        for (setting, _, key) in settings {
            if key == "max_capacity" && cache.engine.config().in_bytes {
                let finding = finding!(
                    "{setting} is ignored, because the cache has `max_bytes`",
                    fix = "remove one of the two"
                );
                report!(
                    cache.engine.reporter().problems(),
                    ProblemKind::IgnoredSetting,
                    "",
                    finding = &finding
                );
            }
        }
        // From now on, the installed runtime does not count it among the other caches of the process.
        cache.engine.attachments.get_or_init(|| InRuntime);
        if !enabled {
            cache.engine.writer().switch_off();
        }
        cache
    }
}

impl Form {
    /// Applies one setting to the cache that it calls `name`. Only a builder can change.
    fn with_setting(self, setting: &Setting, name: &str, key: &str, problems: &mut Vec<Finding>) -> Self {
        match self {
            Self::Built(_) => {
                problems.push(finding!(
                    "{setting}: the cache `{name}` is already built",
                    fix = "pass its builder to the runtime, without `.build()`; in a cluster use `cluster_cache`, \
                           after `config`"
                ));
                self
            }
            Self::Configured(_) => {
                // The cache has the setting already. A spare builder gets it again, only to find its
                // problems.
                drop(changed(HydraCache::local(), setting, key, problems));
                self
            }
            Self::Builder(builder) => Self::Builder(Box::new(changed(*builder, setting, key, problems))),
        }
    }

    /// Builds the cache if necessary. If that fails, a default cache replaces it, so that the
    /// remaining checks can run.
    fn into_cache(self, problems: &mut Vec<Finding>) -> HydraCache {
        match self {
            Self::Built(cache) | Self::Configured(cache) => cache,
            Self::Builder(builder) => match builder.start() {
                Ok(cache) => cache,
                Err(error) => {
                    problems.push(Finding::of_error(&error));
                    HydraCache::local().build()
                }
            },
        }
    }
}

/// The settings of all caches, in the order in which they must be applied.
///
/// Two come last: `max_capacity` must see whether there is a `max_bytes`, and `disk_max_bytes` changes the
/// tier that `disk` adds.
fn in_order(config: &HydraCacheConfig) -> Vec<(&Setting, &str, &str)> {
    let (last, first): (Vec<_>, Vec<_>) =
        config.section("caches").partition(|(_, _, key)| matches!(*key, "max_capacity" | "disk_max_bytes"));
    [first, last].concat()
}

/// The builder with one of the [`SETTINGS`] other than `enabled`. An invalid value adds a problem, and leaves
/// the builder as it was.
fn changed(builder: LocalBuilder, setting: &Setting, key: &str, problems: &mut Vec<Finding>) -> LocalBuilder {
    let unchanged = builder.clone();
    let changed = match key {
        "max_capacity" => {
            setting.read(Value::number, problems).map(|entries| with_max_capacity(builder, entries))
        }
        "max_bytes" => {
            setting.read(Value::bytes, problems).map(|bytes| builder.without_capacity().max_bytes(bytes))
        }
        "max_extra_loads" => {
            setting.read(Value::number, problems).map(|loads| builder.max_extra_loads(loads))
        }
        "default_ttl" => setting.read(Value::duration_or_zero, problems).map(|ttl| builder.default_ttl(ttl)),
        "time_to_idle" => {
            setting.read(Value::duration_or_zero, problems).map(|idle| builder.time_to_idle(idle))
        }
        "tier_timeout" => setting.read(Value::duration, problems).map(|limit| builder.tier_timeout(limit)),
        "announce_writes" => setting.read(Value::boolean, problems).map(|on| builder.announce_writes(on)),
        "disk" | "disk_max_bytes" => of_disk::changed(builder, setting, key, problems),
        // Only `jitter` is left.
        _ => setting.read(Value::percentage, problems).map(|percent| builder.jitter(percent)),
    };
    changed.unwrap_or(unchanged)
}

/// Sets the capacity, unless the cache has `max_bytes`. A cache has one limit, and only the one in bytes
/// protects the memory of the process.
fn with_max_capacity(builder: LocalBuilder, entries: u64) -> LocalBuilder {
    if builder.has_max_bytes() { builder } else { builder.max_capacity(entries) }
}

/// Builds the default cache and the named ones with their settings. The default cache is configured as
/// `default` or by its own name.
pub(in crate::functions) fn build(
    default: RuntimeCache,
    named: Vec<(String, RuntimeCache)>,
    config: &HydraCacheConfig,
    problems: &mut Vec<Finding>,
) -> (HydraCache, Vec<(String, HydraCache)>) {
    let own_name = default.own_name().to_owned();
    // A named cache may have taken one of the two names.
    let mut of_default = vec!["default", &own_name];
    of_default.retain(|name| named.iter().all(|(taken, _)| taken != name));
    let known = of_default.iter().copied().chain(named.iter().map(|(name, _)| name.as_str()));
    for (setting, written, _) in config.section("caches") {
        if !known.clone().any(|name| setting.is_for(written, name)) {
            let suggestion = did_you_mean(written, known.clone());
            problems.push(finding!("{setting}: there is no cache `{written}`").with_optional_fix(suggestion));
        }
    }
    let default = default.configured(&of_default, config, problems);
    let mut built = Vec::with_capacity(named.len());
    for (name, cache) in named {
        let cache = cache.configured(&[&name], config, problems);
        built.push((name, cache));
    }
    introduce(&default, &built);
    (default, built)
}

/// Tells each connected cache its name in the runtime, and which other caches there are. Two caches with the
/// same `name` on one second tier need that to keep their values apart. The default cache gets an empty name.
fn introduce(default: &HydraCache, named: &[(String, HydraCache)]) {
    let named = named.iter().map(|(name, cache)| (name.as_str(), &*cache.engine));
    let all = std::iter::once(("", &*default.engine)).chain(named);
    for (name, engine) in all.clone() {
        if let Some(remote) = engine.remote() {
            remote.enter_runtime(engine, name, &mut all.clone().map(|(_, engine)| engine));
        }
    }
}
