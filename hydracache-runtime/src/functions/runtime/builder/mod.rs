//! [`RuntimeBuilder`]: collects the caches and instances, and reports all problems in one error.

#[cfg(feature = "sharing")]
mod in_cluster;

use std::any::{Any, TypeId, type_name};
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, HashMap};
use std::fmt;
use std::sync::Arc;

use super::{Inner, Runtime};
use crate::base::error::{Error, ErrorKind};
use crate::cache::HydraCache;
use crate::cache::expression_caches::ExpressionCaches;
use crate::functions::auditing;
use crate::functions::checks::{entity_checks, mistakes, tags};
use crate::functions::config::HydraCacheConfig;
use crate::functions::config::of_caches::{self, RuntimeCache};
use crate::functions::config::of_functions::OfFunction;
use crate::functions::descriptors::call_site::{CacheChoice, CallSite};
use crate::functions::descriptors::function_state::FunctionState;
use crate::functions::{memoized, submitted};
use crate::problem::{Finding, ProblemKind, Problems, finding, report};

/// Builds a [`Runtime`].
#[derive(Debug, Default)]
#[must_use = "call `install` or `build` to create the runtime"]
pub struct RuntimeBuilder {
    default: Option<RuntimeCache>,
    named: Vec<(String, RuntimeCache)>,
    config: Option<HydraCacheConfig>,
    provided: Vec<Provided>,
    /// The packages of [`expect_package`](Self::expect_package).
    expected: Vec<String>,
    /// The tags of [`expect_tag`](Self::expect_tag).
    tags: Vec<String>,
}

struct Provided {
    id: TypeId,
    name: &'static str,
    instance: Box<dyn Any + Send + Sync>,
}

impl fmt::Debug for Provided {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}

impl RuntimeBuilder {
    /// Sets the cache of functions without `cache`. By default a local cache with default settings.
    ///
    /// Pass the builder of the cache, without `.build()`, so that a [configuration](Self::config) can change
    /// its settings.
    pub fn cache(mut self, cache: impl Into<RuntimeCache>) -> Self {
        self.default = Some(cache.into());
        self
    }

    /// Adds a cache for functions with `cache = "name"`. Like [`cache`](Self::cache), it takes a cache or its
    /// builder.
    ///
    /// If the default cache has a bus, a tier or a cluster, this one needs one too, or
    /// [`standalone`](crate::LocalBuilder::standalone). Otherwise the runtime is refused.
    pub fn named(mut self, name: impl Into<String>, cache: impl Into<RuntimeCache>) -> Self {
        self.named.push((name.into(), cache.into()));
        self
    }

    /// Replaces settings of caches and annotated functions by those of a configuration.
    ///
    /// By default [`install`](Self::install) uses [`HydraCacheConfig::from_environment`], and
    /// [`build`](Self::build) uses none.
    pub fn config(mut self, config: HydraCacheConfig) -> Self {
        self.config = Some(config);
        // A cache from `cluster_cache` already runs, with the settings of the former configuration.
        self.default = self.default.map(RuntimeCache::unconfigured);
        self
    }

    /// Provides an instance for loaders: the receiver of a method, or an argument that is not part of the
    /// key. It is selected by its type `T`, which may be a trait object, as in
    /// `provide::<dyn Mailer>(mailer)`.
    pub fn provide<T: ?Sized + Send + Sync + 'static>(mut self, instance: Arc<T>) -> Self {
        let id = TypeId::of::<T>();
        let name = type_name::<T>();
        self.provided.push(Provided { id, name, instance: Box::new(instance) });
        self
    }

    /// Reports an error if the program contains no annotated items of this package.
    ///
    /// The compiler drops a dependency that no code uses, together with its annotated functions.
    /// `use that_crate as _;` keeps it.
    pub fn expect_package(mut self, package: impl Into<String>) -> Self {
        self.expected.push(package.into());
        self
    }

    /// Declares a tag that only code without attributes uses, as it would be written in an attribute:
    /// `"report:{id}"`.
    ///
    /// [`install`](Self::install) reports tags of `#[invalidates]` that no annotated function and no entity
    /// carries, because they are usually misspelled. It also reports the tag of a read that no write has, if
    /// that is in `only`, or one letter away from the tag of a write.
    pub fn expect_tag(mut self, tag: impl Into<String>) -> Self {
        self.tags.push(tag.into());
        self
    }

    /// Builds the runtime without installing it. Use it with [`Runtime::scope`].
    ///
    /// Instances that loaders need may be missing. Only [`install`](Self::install) checks them.
    ///
    /// # Errors
    ///
    /// [`Configuration`](ErrorKind::Configuration). The message lists all problems of the runtime and of the
    /// annotated functions.
    pub fn build(self) -> Result<Runtime, Error> {
        let (runtime, problems) = self.assemble();
        refuse(&problems)?;
        Ok(runtime)
    }

    /// As [`assemble`](Self::assemble), for the runtime of the process: the configuration defaults to the
    /// environment, and tags that are invalidated although nothing carries them are problems too.
    pub(in crate::functions) fn assemble_for_process(mut self) -> (Runtime, Vec<Finding>) {
        self.config.get_or_insert_with(HydraCacheConfig::from_environment);
        let mut caches = self.default.iter().chain(self.named.iter().map(|(_, cache)| cache));
        let has_bus = caches.any(RuntimeCache::has_bus);
        let manual_tags = std::mem::take(&mut self.tags);
        let (runtime, mut problems) = self.assemble();
        mistakes::report_all(runtime.own_problems());
        // `install` refuses a runtime with any of the following problems. Nobody can refuse the implicit
        // runtime, so the runtime also keeps them for `Runtime::problems`.
        for problem in &problems {
            runtime.own_problems().add_finding(ProblemKind::InvalidSetup, "runtime", problem);
        }
        problems.append(&mut entity_checks::check(runtime.own_problems(), &manual_tags));
        problems.append(&mut tags::check(runtime.own_problems(), &manual_tags, has_bus));
        (runtime, problems)
    }

    /// Builds the runtime, and returns it with all problems for which it should be refused.
    ///
    /// No step stops at a problem, so that one error can list all of them, and so that the implicit runtime
    /// works in spite of them. A setting that is only ignored goes to the problems of the runtime instead.
    fn assemble(self) -> (Runtime, Vec<Finding>) {
        memoized::log_problems();
        let config = self.config.unwrap_or_default();
        let mut problems = config.problems();
        let tolerated = Problems::default();
        for warning in &config.warnings {
            report!(tolerated, ProblemKind::IgnoredSetting, "environment", finding = warning);
        }
        let is_enabled = config.is_enabled(&mut problems);

        let default = self.default.unwrap_or_else(|| HydraCache::local().into());
        let (default, named) = of_caches::build(default, self.named, &config, &mut problems);
        let caches = Caches { default, named: by_name(named, &mut problems) };
        caches.check_sharing(&mut problems);
        let audit = config.audit(&mut problems);
        for cache in caches.all() {
            auditing::start(&cache.engine, audit.as_ref());
        }

        let provided = by_type(self.provided, &mut problems);
        check_packages(&self.expected, &mut problems);
        let names: Vec<&str> = caches.named.keys().map(String::as_str).collect();
        problems.extend(submitted::problems(|site| caches.of(site), &names));
        problems.extend(config.unknown_functions(submitted::functions()));

        let mut expression_caches = None;
        let mut without_tags = None;
        let mut functions = Vec::with_capacity(submitted::functions().len());
        for (position, site) in submitted::functions().iter().enumerate() {
            let settings = config.of_function(site, &mut problems, &tolerated);
            let is_bypassed = settings.is_disabled || !is_enabled;
            let mut state = state_of(position, site, caches.of(site), settings);
            problems.extend(submitted::missing_weight(site, &state.size, state.cache.as_ref()));
            if let Some(cache) = &state.cache {
                state.announce_stale_window(&cache.engine, site);
            } else {
                // The runtime must learn the caches that the function picks, or a write could not find them.
                let has_tags = site.may_have_tags();
                let list = if has_tags { &mut expression_caches } else { &mut without_tags };
                let shared = list
                    .get_or_insert_with(|| Arc::new(ExpressionCaches::new(&caches.default.engine, has_tags)));
                state.expression_caches = Some(Arc::clone(shared));
            }
            state.bypass(is_bypassed);
            functions.push(state);
        }

        if !is_enabled {
            tracing::warn!("the configuration switches all caching off");
            for cache in caches.all() {
                cache.engine.writer().switch_off();
            }
        }
        let inner = Inner {
            default: caches.default,
            named: caches.named,
            expression_caches,
            provided,
            functions: functions.into_boxed_slice(),
            is_enabled,
            audit,
            problems: tolerated,
        };
        (Runtime(Arc::new(inner)), problems)
    }
}

/// The caches of a runtime that is being built.
struct Caches {
    default: HydraCache,
    named: BTreeMap<String, HydraCache>,
}

impl Caches {
    fn all(&self) -> impl Iterator<Item = &HydraCache> {
        std::iter::once(&self.default).chain(self.named.values())
    }

    /// Adds a problem for each named cache that would miss the writes of other processes, although the
    /// default cache gets them.
    fn check_sharing(&self, problems: &mut Vec<Finding>) {
        if !self.default.engine.has_bus() {
            return;
        }
        for (name, HydraCache { engine, .. }) in &self.named {
            if !engine.has_bus() && !engine.config().is_standalone {
                problems.push(finding!(
                    "the default cache is shared, but the cache `{name}` would miss the writes of other processes",
                    fix = "give it a bus or a tier too. To limit the size of a function, replace `cache` with \
                           `max_capacity` in its attribute. If no other process outdates its values, add \
                           `.standalone()` to the cache"
                ));
            }
        }
    }

    /// The cache of a function. `None` if an expression picks it at each call, or if no cache has its name.
    fn of(&self, site: &CallSite) -> Option<HydraCache> {
        match site.cache() {
            CacheChoice::Named(name) => self.named.get(name).cloned(),
            CacheChoice::Default => Some(self.default.clone()),
            CacheChoice::Expression => None,
        }
    }
}

/// Sorts the named caches. A cache whose name is empty or taken is left out, and is a problem.
fn by_name(caches: Vec<(String, HydraCache)>, problems: &mut Vec<Finding>) -> BTreeMap<String, HydraCache> {
    let mut named = BTreeMap::new();
    for (name, cache) in caches {
        if name.is_empty() {
            problems.push(finding!("a named cache has an empty name", fix = "give it a name"));
            continue;
        }
        match named.entry(name) {
            Entry::Vacant(free) => _ = free.insert(cache),
            Entry::Occupied(taken) => {
                let name = taken.key();
                problems.push(finding!("two caches are named `{name}`", fix = "rename one of them"));
            }
        }
    }
    named
}

/// The provided instances by their type. A second instance of a type is a problem.
fn by_type(
    instances: Vec<Provided>,
    problems: &mut Vec<Finding>,
) -> HashMap<TypeId, Box<dyn Any + Send + Sync>> {
    let mut provided = HashMap::new();
    for Provided { id, name, instance } in instances {
        let earlier = provided.insert(id, instance);
        if earlier.is_some() {
            problems.push(finding!("two instances of `{name}` are provided", fix = "remove one of them"));
        }
    }
    provided
}

/// Adds a problem for each expected package that the compiler has left out of the program.
fn check_packages(expected: &[String], problems: &mut Vec<Finding>) {
    for package in expected {
        if !submitted::knows_package(package) {
            let crate_name = package.replace('-', "_");
            problems.push(finding!(
                "the program contains no annotated items of the package `{package}`",
                fix = "add `use {crate_name} as _;` if no other code uses that crate"
            ));
        }
    }
}

/// The state of the function at `position` of the registry.
fn state_of(
    position: usize,
    site: &'static CallSite,
    cache: Option<HydraCache>,
    OfFunction { mut configured, size, .. }: OfFunction,
) -> FunctionState {
    // A second tier knows only keys and no runtime, so it looks such settings up in a list of the process.
    let engine = cache.as_ref().map(|cache| cache.engine.id());
    configured.listed = configured.overrides.list(engine, site.escaped_namespace());
    FunctionState::new(position, cache, configured, size)
}

/// Fails with one error that lists all problems, if there are any.
pub(in crate::functions) fn refuse(problems: &[Finding]) -> Result<(), Error> {
    if problems.is_empty() {
        return Ok(());
    }
    Err(Error::new(ErrorKind::Configuration, format!("the runtime has {}", listed(problems))))
}

/// The number of the problems, and a line for each. The text continues "the runtime has".
pub(super) fn listed(problems: &[Finding]) -> String {
    let mut text = match problems.len() {
        1 => "a problem:".to_owned(),
        n => format!("{n} problems:"),
    };
    for problem in problems {
        text += "\n  - ";
        text += &problem.to_string();
    }
    text
}
