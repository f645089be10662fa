//! The features that do not compile for a browser. The runtime refuses `disk` itself.

macro_rules! refuse {
    ($($feature:literal),*) => {$(
        #[cfg(feature = $feature)]
        compile_error!(concat!(
            "the feature `", $feature, "` of HydraCache needs threads or sockets, which a browser does not have; \
             enable it under `[target.'cfg(not(target_family = \"wasm\"))'.dependencies]`"
        ));
    )*};
}

refuse!("actix-web", "actuator", "metrics", "opentelemetry", "redis", "sqlx");
