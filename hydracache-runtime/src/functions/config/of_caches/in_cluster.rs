//! The settings of a cache in a cluster, which must be applied before it joins.

use super::{Form, RuntimeCache, SETTINGS, changed, in_order};
use crate::base::error::Error;
use crate::cache::shared::cluster_builder::ClusterBuilder;
use crate::functions::config::HydraCacheConfig;

impl RuntimeCache {
    /// Applies the settings of the default cache, and joins the cluster.
    ///
    /// The problems of the settings are dropped here. [`configured`](Self::configured) finds them again when
    /// the runtime is built, and lists them with all others.
    pub(in crate::functions) async fn in_cluster(
        mut cache: ClusterBuilder,
        config: &HydraCacheConfig,
    ) -> Result<Self, Error> {
        let mut is_on = true;
        for (setting, written, key) in in_order(config) {
            let is_ours =
                ["default", cache.local.own_name()].iter().any(|name| setting.is_for(written, name));
            if is_ours && key == "enabled" {
                is_on = setting.is_on(&mut Vec::new());
            } else if is_ours && SETTINGS.contains(&key) {
                cache.local = changed(cache.local, setting, key, &mut Vec::new());
            }
        }
        if !is_on || !config.is_enabled(&mut Vec::new()) {
            cache.local = cache.local.enabled(false);
        }
        Ok(Self(Form::Configured(cache.start().await?)))
    }
}
