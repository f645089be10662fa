//! An application decides on the stored values of a library.

use std::path::Path;

use hydracache::cached;

use crate::support::{load, on, on_both};

#[cached(name = "login")]
async fn login(password: &str) -> u64 {
    load().unwrap()
}

#[cached(name = "welcome")]
async fn welcome() -> u64 {
    login("opensesame").await
}

fn has_secret(path: &Path) -> bool {
    if path.is_dir() {
        return path.read_dir().unwrap().any(|entry| has_secret(&entry.unwrap().path()));
    }
    String::from_utf8_lossy(&std::fs::read(path).unwrap()).contains("opensesame")
}

#[test]
fn memory_only_keeps_values_out_of_the_tier_and_arguments_off_the_disk() {
    on_both(async |shared| {
        let process = || shared.configured("functions.login.memory_only = true");
        for loads in [1, 2] {
            on(&process(), async { [login("opensesame").await, welcome().await] }).await;
            assert_eq!(shared.loads(), loads);
        }
        on(&process(), async { login::put("opensesame", 7).await }).await.unwrap();
        shared.set(2);
        assert_eq!(on(&process(), welcome()).await, 2, "the put has ended it, and was not shared");
        if shared.is_disk() {
            assert!(!has_secret(shared.place[0].as_ref()));
            shared.run(login("opensesame")).await;
            assert!(has_secret(shared.place[0].as_ref()), "without the setting");
        }
    });
}

#[test]
fn another_version_and_the_end_of_independence_end_stored_values() {
    on_both(async |shared| {
        let (first, second) = ("functions.login.version = 1", "functions.login.version = 2");
        let independent = "functions.welcome.independent = true";
        for (source, (settings, expected)) in
            (1..).zip([(independent, 1), (first, 2), (first, 2), (second, 4), ("", 5), (independent, 5)])
        {
            shared.set(source);
            assert_eq!(on(&shared.configured(settings), welcome()).await, expected, "{settings}");
        }
    });
}

#[test]
fn find_returns_nothing_of_a_function_that_is_switched_off() {
    on_both(async |shared| {
        shared.run(welcome()).await;
        assert_eq!(shared.run(async { welcome::find().await }).await, Some(1));
        let process = shared.configured("functions.welcome.enabled = false");
        assert_eq!(on(&process, async { welcome::find().await }).await, None);
    });
}
