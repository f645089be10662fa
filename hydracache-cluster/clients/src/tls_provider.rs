//! The cryptography of TLS connections: that of the program, if it has any.
//!
//! Cargo unifies features, and rustls takes the provider of a process from its features only if there is
//! exactly one. So this crate enables none, and installs none as the default of the process.

use std::sync::Arc;

use rustls::crypto::CryptoProvider;

/// The provider that the program has installed, else that of its features of rustls, else Graviola.
pub fn provider() -> Result<Arc<CryptoProvider>, String> {
    let built_in = || of_features().or_else(graviola).map(Arc::new);
    CryptoProvider::get_default().cloned().or_else(built_in).ok_or_else(|| {
        "TLS needs a provider of cryptography on this processor; add `rustls` with the feature `aws_lc_rs` or `ring` to \
         the dependencies of the program"
            .to_owned()
    })
}

/// No `cfg` tells the features of another crate. But each of these two adds a module, whose import hides ours
/// of the same name.
#[allow(clippy::wildcard_imports, unused_imports, reason = "the modules may not exist")]
#[allow(clippy::useless_conversion, deprecated, reason = "depends on the features of the program")]
fn of_features() -> Option<CryptoProvider> {
    use rustls::crypto::*;
    Option::from(aws_lc_rs::default_provider()).or_else(|| ring::default_provider().into())
}

#[allow(dead_code, reason = "unused if the program has both features")]
mod absent {
    pub(super) fn default_provider() -> Option<super::CryptoProvider> {
        None
    }
}

#[allow(unused_imports, reason = "unused if the program has these features")]
use {absent as aws_lc_rs, absent as ring};

/// Graviola panics on a processor without these instructions.
#[cfg(any(target_arch = "x86_64", target_arch = "aarch64"))]
fn graviola() -> Option<CryptoProvider> {
    #[cfg(target_arch = "x86_64")]
    let is_supported = {
        use std::arch::is_x86_feature_detected as has;
        has!("aes")
            && has!("pclmulqdq")
            && has!("bmi1")
            && has!("bmi2")
            && has!("adx")
            && has!("avx")
            && has!("avx2")
    };
    #[cfg(target_arch = "aarch64")]
    let is_supported = {
        use std::arch::is_aarch64_feature_detected as has;
        has!("neon") && has!("aes") && has!("pmull") && has!("sha2")
    };
    is_supported.then(rustls_graviola::default_provider)
}

#[cfg(not(any(target_arch = "x86_64", target_arch = "aarch64")))]
fn graviola() -> Option<CryptoProvider> {
    None
}
