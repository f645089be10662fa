//! The log has the start and the end of an outage that stale values hide from callers.

use std::collections::HashMap;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::time::Duration;

use hydracache::{CacheOptions, HydraCache, RefreshOptions, Runtime, cached_impl};
use test_tools::log::Log;
use tokio::time::sleep;

use crate::support::simulated;

const WARNING: [&str; 2] = ["WARN", "callers get stale values"];
const RECOVERY: [&str; 2] = ["INFO", "the source answers again"];

const MINUTE: Duration = Duration::from_mins(1);

/// Oslo always has a forecast. Other cities have none while the source is down.
#[derive(Clone, Default)]
struct Weather {
    is_down: Arc<AtomicBool>,
}

type Forecast = Result<u8, Arc<io::Error>>;

impl Weather {
    fn fetch(&self, city: &str) -> Forecast {
        if self.is_down.load(SeqCst) && city != "Oslo" {
            return Err(io::Error::other(format!("https://weather.example/{city}?key=s3cret")).into());
        }
        Ok(21)
    }

    async fn call(&self, kind: &str, city: &str) -> bool {
        match kind {
            "awaited" => self.awaited(city).await.is_ok(),
            "blocking" => self.blocking(city).is_ok(),
            "bulk" => self.bulk(&[city.to_owned()]).await.is_ok(),
            "revalidating" => self.revalidating(city).await.is_ok(),
            "hanging" => self.hanging(city).await.is_ok(),
            _ => self.manual(city).await,
        }
    }

    async fn manual(&self, city: &str) -> bool {
        let view = Runtime::current().default_cache().typed::<u8>("weather.manual");
        let refresh = RefreshOptions::new().stale_on_loader_error(60 * MINUTE);
        let forecast = self.fetch(city);
        let options = CacheOptions::new().ttl(MINUTE);
        view.get_or_load_with_refresh(city, options, refresh, || async { forecast }).await.is_ok()
    }
}

#[cached_impl(name = "weather", receiver = skip, ttl = "1m")]
impl Weather {
    #[cached(stale_on_error = "1h")]
    async fn awaited(&self, city: &str) -> Forecast {
        self.fetch(city)
    }

    #[cached(stale_on_error = 60 * MINUTE)]
    fn blocking(&self, city: &str) -> Forecast {
        self.fetch(city)
    }

    #[cached(bulk = cities, stale_on_error = "1h")]
    async fn bulk(&self, cities: &[String]) -> Result<HashMap<String, u8>, Arc<io::Error>> {
        cities.iter().map(|city| Ok((city.clone(), self.fetch(city)?))).collect()
    }

    #[cached(stale_while_revalidate = "1h")]
    async fn revalidating(&self, city: &str) -> Forecast {
        self.fetch(city)
    }

    #[cached(stale_on_error = "1h", load_timeout = "1s")]
    async fn hanging(&self, city: &str) -> anyhow::Result<u8> {
        if self.fetch(city).is_err() {
            sleep(MINUTE).await;
        }
        Ok(21)
    }

    #[cached]
    fn honest(&self, city: &str) -> Forecast {
        self.fetch(city)
    }

    #[cached(stale_on_error = "1h", stale_if = |_| false)]
    fn refused(&self, city: &str) -> Forecast {
        self.fetch(city)
    }

    #[cached(ttl = "1s", stale_on_error = "1h")]
    fn flapping(&self, city: &str) -> Forecast {
        self.fetch(city)
    }
}

#[test]
fn an_outage_has_one_warning_and_one_line_at_its_end_without_keys_or_errors() {
    for kind in ["awaited", "blocking", "bulk", "revalidating", "hanging", "manual"] {
        simulated(HydraCache::local(), async || {
            let (log, _collecting) = Log::of_this_thread();
            let weather = Weather::default();
            for (is_down, minutes, expected) in [(false, 2, [0, 0]), (true, 50, [1, 0]), (false, 5, [1, 1])] {
                weather.is_down.store(is_down, SeqCst);
                for _ in 0..3 * minutes {
                    for city in ["Lisbon", "Oslo", "Quito"] {
                        assert!(weather.call(kind, city).await, "{kind}");
                    }
                    sleep(MINUTE / 3).await;
                }
                assert_eq!([log.count(&WARNING), log.count(&RECOVERY)], expected, "{kind}: {}", log.text());
            }
            let text = log.text();
            assert_eq!(log.count(&[&format!("function=\"weather.{kind}")]), 2, "{text}");
            assert_eq!(text.contains("load_timeout"), kind == "hanging", "{text}");
            assert!(["s3cret", "Lisbon", "Quito"].iter().all(|secret| !text.contains(secret)), "{text}");
        });
    }
}

#[test]
fn an_outage_also_ends_if_nobody_asks_for_the_failed_key_again() {
    simulated(HydraCache::local(), async || {
        let (log, _collecting) = Log::of_this_thread();
        let weather = Weather::default();
        for is_down in [false, true] {
            weather.is_down.store(is_down, SeqCst);
            weather.awaited("Lisbon").await.unwrap();
            sleep(2 * MINUTE).await;
        }
        weather.awaited("Oslo").await.unwrap();
        assert_eq!([log.count(&WARNING), log.count(&RECOVERY)], [1, 1]);
    });
}

#[test]
fn an_error_that_callers_get_is_not_logged() {
    simulated(HydraCache::local(), async || {
        let (log, _collecting) = Log::of_this_thread();
        let weather = Weather::default();
        for is_down in [false, true, false] {
            weather.is_down.store(is_down, SeqCst);
            assert_eq!([weather.honest("Lisbon").is_err(), weather.refused("Lisbon").is_err()], [is_down; 2]);
            sleep(2 * MINUTE).await;
        }
        weather.is_down.store(true, SeqCst);
        weather.awaited("a city without a stale value").await.unwrap_err();
        assert_eq!(log.text(), "");
    });
}

#[test]
fn a_flapping_source_gets_one_warning_a_minute() {
    simulated(HydraCache::local(), async || {
        let (log, _collecting) = Log::of_this_thread();
        let weather = Weather::default();
        for round in 0..300 {
            weather.is_down.store(round % 2 == 1, SeqCst);
            weather.flapping("Lisbon").unwrap();
            sleep(Duration::from_secs(2)).await;
        }
        assert_eq!([log.count(&WARNING), log.count(&RECOVERY)], [10, 10]);
    });
}
