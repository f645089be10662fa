//! Installing a runtime for the process. Each test runs alone in a process of its own, because a process has
//! one.

#![allow(clippy::unwrap_used, reason = "clippy knows the functions with `#[test]`, not what they share")]

use std::convert::Infallible;
use std::env;

use hydracache_runtime::codegen::probes::*;
use hydracache_runtime::codegen::{
    self, Description, ErrorProbe, Facts, KeyBuf, Lookup, Plain, Submitted, ValueFormat, inventory,
};
use hydracache_runtime::{CallSite, Error, ErrorKind, HydraCache, Runtime};

static SITE: CallSite = CallSite::new(Facts {
    name: "install.function",
    key: "{id}",
    arguments: &["id"],
    ..Facts::of("install", module_path!())
});

inventory::submit! { Submitted(&SITE) }

const CHILD: &str = "HYDRACACHE_TEST_ALONE";

/// Runs `body` in a process that runs nothing else: this program again, told to run the one test.
fn alone(test: &str, body: fn()) {
    alone_with(test, &[], body);
}

/// Runs a test in a process of its own, with these environment variables.
fn alone_with(test: &str, variables: &[(&str, &str)], body: fn()) {
    if env::var(CHILD).is_ok_and(|name| name == test) {
        return body();
    }
    let output = test_tools::child::this_program()
        .args([test, "--exact", "--nocapture", "--test-threads=1"])
        .env(CHILD, test)
        .envs(variables.iter().copied())
        .output()
        .unwrap();
    let told =
        format!("{}\n{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "{told}");
    assert!(told.contains("1 passed"), "`{test}` did not run:\n{told}");
}

fn cache(name: &str) -> HydraCache {
    HydraCache::local().name(name).build()
}

#[track_caller]
fn assert_refused(result: Result<Runtime, Error>, pieces: &[&str]) {
    let error = result.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::AlreadyInstalled);
    let message = error.to_string();
    for piece in pieces {
        assert!(message.contains(piece), "`{piece}` is missing in: {message}");
    }
}

/// The name of the cache that functions use now.
fn current() -> String {
    Runtime::current().default_cache().name().to_owned()
}

/// The cached value of a call.
fn call() -> Option<u64> {
    let error_cloner = ErrorProbe::<Infallible>::new().error_cloner();
    let entries =
        codegen::entries(Description::<Plain<u64>>::new(&SITE, ValueFormat::encodable(), error_cloner));
    let write_key = |(), key: &mut KeyBuf| {
        key.push_raw(SITE.prefix());
        key.push_segment(&7);
    };
    match entries.look(write_key, ()) {
        Lookup::Hit(value) => Some(value),
        Lookup::Miss(_) => None,
    }
}

#[test]
fn an_installed_runtime_is_the_current_one_everywhere() {
    alone("an_installed_runtime_is_the_current_one_everywhere", || {
        let builder = Runtime::builder().cache(cache("installed")).named("sessions", cache("of sessions"));
        let installed = builder.install().unwrap();
        assert_eq!(installed.default_cache().name(), "installed");
        assert_eq!(current(), "installed");
        assert_eq!(std::thread::spawn(current).join().unwrap(), "installed");
        assert_eq!(Runtime::current().cache("sessions").unwrap().name(), "of sessions");
        assert_eq!(call(), None);
    });
}

#[test]
fn a_scope_hides_the_installed_runtime_until_it_ends() {
    alone("a_scope_hides_the_installed_runtime_until_it_ends", || {
        Runtime::builder().cache(cache("installed")).install().unwrap();
        let scoped = Runtime::builder().cache(cache("scoped")).build().unwrap();
        scoped.sync_scope(|| assert_eq!(current(), "scoped"));
        assert_eq!(current(), "installed");
    });
}

#[test]
fn a_second_installation_is_refused_and_names_the_first() {
    alone("a_second_installation_is_refused_and_names_the_first", || {
        let line = line!() + 1;
        Runtime::builder().cache(cache("first")).install().unwrap();
        let second = Runtime::builder().cache(cache("second")).install();
        assert_refused(second, &["installed at", &format!("{}:{line}:", file!()), "Runtime::scope"]);
        assert_eq!(current(), "first");
    });
}

#[test]
fn an_installation_after_the_implicit_default_is_refused_and_names_its_first_user() {
    alone("an_installation_after_the_implicit_default_is_refused_and_names_its_first_user", || {
        let line = line!() + 1;
        assert_eq!(Runtime::current().default_cache().name(), "default");
        Runtime::current();
        let late = Runtime::builder().cache(cache("late")).install();
        assert_refused(late, &["implicit default", &format!("{}:{line}:", file!())]);
        assert_eq!(current(), "default");
    });
}

#[test]
fn an_installation_after_a_call_is_refused_and_names_the_function() {
    alone("an_installation_after_a_call_is_refused_and_names_the_function", || {
        assert_eq!(call(), None);
        let late = Runtime::builder().cache(cache("late")).install();
        assert_refused(late, &["implicit default", "`install.function`", file!()]);
    });
}

#[test]
fn a_call_in_a_scope_does_not_make_the_implicit_default() {
    alone("a_call_in_a_scope_does_not_make_the_implicit_default", || {
        let scoped = Runtime::builder().cache(cache("scoped")).build().unwrap();
        scoped.sync_scope(|| {
            assert_eq!(call(), None);
            assert_eq!(current(), "scoped");
        });
        Runtime::builder().cache(cache("installed")).install().unwrap();
        assert_eq!(current(), "installed");
    });
}

#[test]
fn an_installation_that_failed_installs_nothing() {
    alone("an_installation_that_failed_installs_nothing", || {
        let builder = Runtime::builder().named("sessions", cache("one")).named("sessions", cache("two"));
        let error = builder.expect_package("absent-package").install().unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Configuration);
        let message = error.to_string();
        for piece in ["2 problems", "`sessions`", "`absent-package`"] {
            assert!(message.contains(piece), "`{piece}` is missing in: {message}");
        }
        Runtime::builder().cache(cache("installed")).install().unwrap();
        assert_eq!(current(), "installed");
    });
}

#[test]
fn an_installation_reads_the_environment() {
    let test = "an_installation_reads_the_environment";
    alone_with(test, &[("HYDRACACHE_FUNCTIONS__INSTALL_FUNCTION__ENABLED", "false")], || {
        let runtime = Runtime::builder().cache(cache("installed")).install().unwrap();
        assert_eq!(call(), None);
        assert_eq!(runtime.default_cache().stats().bypassed, 1);
    });
}

#[test]
fn wrong_variables_are_refused() {
    let variables = [
        ("HYDRACACHE_FUNCTIONS__INSTALL_FUNKTION__TTL", "1m"),
        ("HYDRACACHE_CACHES__DEFAULT__JITTER", "much"),
    ];
    alone_with("wrong_variables_are_refused", &variables, || {
        let message = Runtime::builder().cache(HydraCache::local()).install().unwrap_err().to_string();
        for piece in
            ["2 problems", "did you mean `install.function`?", "`HYDRACACHE_CACHES__DEFAULT__JITTER`: `much`"]
        {
            assert!(message.contains(piece), "`{piece}` is missing in: {message}");
        }
    });
}
