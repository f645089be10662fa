//! Cached methods: the receiver in the key, handles of methods, trait methods, and loading by name.
//!
//! ```sh
//! cargo run -p hydracache-examples --bin methods
//! ```

use std::collections::BTreeMap;
use std::error::Error;
use std::sync::Arc;

use hydracache::{HydraCache, Runtime, cached_impl};

const AIRPORTS: &str = include_str!("../../data/airports.csv");

/// The airports of one country.
struct Country {
    code: String,
    /// ICAO code → (city, name).
    airports: BTreeMap<String, (String, String)>,
}

/// `#[cached_impl]` names the methods `country.<method>` and sets their default TTL.
#[cached_impl(name = "country", ttl = "1h")]
impl Country {
    fn read(code: &str) -> Result<Self, csv::Error> {
        let mut airports = BTreeMap::new();
        for line in csv::Reader::from_reader(AIRPORTS.as_bytes()).records() {
            let line = line?;
            if &line[5] == code {
                airports.insert(line[0].to_owned(), (line[3].to_owned(), line[2].to_owned()));
            }
        }
        Ok(Self { code: code.to_owned(), airports })
    }

    /// The result depends on the country, so `self.code` is part of the key.
    ///
    /// A cached method must say how the key treats the receiver. Without `receiver`, this does not compile.
    #[cached(receiver = self.code)]
    fn in_city(&self, city: &str) -> Vec<String> {
        println!("  … searching {} for {city}", self.code);
        let in_city = self.airports.iter().filter(|(_, (of, _))| of == city);
        in_city.map(|(icao, _)| icao.clone()).collect()
    }

    /// ICAO codes are unique worldwide, so all countries share these entries.
    ///
    /// - `receiver = skip` leaves the receiver out of the key.
    /// - `none = "skip"` does not cache `None`, because another country may know the code.
    /// - `loader` allows calls by name, see the end of `main`.
    #[cached(receiver = skip, none = "skip", loader)]
    async fn name(&self, icao: &str) -> Option<String> {
        println!("  … searching {} for {icao}", self.code);
        self.airports.get(icao).map(|(_, name)| name.clone())
    }

    /// An associated function has no receiver, so it needs no `receiver` option.
    #[cached]
    fn flag(code: &str) -> String {
        let letters = code.bytes().map(|letter| 0x1F1E6 + u32::from(letter.saturating_sub(b'A')));
        letters.filter_map(char::from_u32).collect()
    }
}

/// Methods of trait implementations can be cached as well. The trait itself needs no attribute.
trait Census {
    fn count(&self) -> impl Future<Output = usize> + Send;
}

#[cached_impl]
impl Census for Country {
    #[cached(receiver = self.code)]
    async fn count(&self) -> usize {
        self.airports.len()
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let (iceland, fiji) = (Arc::new(Country::read("IS")?), Country::read("FJ")?);
    // `provide` registers the instance that a call by name uses as the receiver.
    Runtime::builder().cache(HydraCache::local()).provide(Arc::clone(&iceland)).install()?;

    println!("`receiver = self.code`: each country has its own entries.");
    for _ in 0..2 {
        assert_eq!(iceland.in_city("Akureyri"), ["BIAR"]);
        assert_eq!(fiji.in_city("Akureyri"), Vec::<String>::new());
    }
    assert_eq!(Country::in_city_cache().stats().loads, 2);

    println!("`receiver = skip`: all countries share the entries.");
    assert_eq!(fiji.name("BIKF").await, None);
    let keflavik = iceland.name("BIKF").await;
    assert!(keflavik.is_some());
    assert_eq!(fiji.name("BIKF").await, keflavik);

    println!("`Country::name_cache()` returns the handle of the method `name`:");
    let names = Country::name_cache();
    println!("  {} has the key {}", names.name(), names.key("BIKF"));
    assert_eq!(names.peek("BIKF"), Some(keflavik.clone()));
    // Pass the instance first if the key contains the receiver, or if the call runs the method, as `refresh`
    // does.
    assert!(Country::in_city_cache().invalidate(&iceland, "Akureyri").await?);
    assert_eq!(Country::in_city_cache().peek(&iceland, "Akureyri"), None);
    assert_eq!(names.refresh(&iceland, "BIKF").await, keflavik);

    println!("Associated functions and trait methods are cached as well:");
    assert_eq!((Country::flag("IS"), Country::flag_cache().stats().loads), ("🇮🇸".to_owned(), 1));
    let (one, other) = (iceland.count().await, fiji.count().await);
    println!("  {} {one} airports, {} {other}", Country::flag("IS"), Country::flag("FJ"));
    assert_eq!(Country::count_cache().peek(&iceland), Some(one));

    println!("With `loader`, the registry can call a method by its name:");
    let registry = Runtime::current().registry();
    let reykjavik: Option<String> = registry.load("country.name", "BIRK").await?;
    println!("  country.name(\"BIRK\") is {reykjavik:?}; the receiver came from `provide`");
    assert_eq!(names.peek("BIRK"), Some(reykjavik));

    let cached: Vec<_> = registry.functions().map(|function| function.name()).collect();
    for problem in Runtime::current().problems() {
        eprintln!("warning: {problem}");
    }
    println!("methods: {} cached functions: {}", cached.len(), cached.join(", "));
    assert_eq!(cached.len(), 4);
    Ok(())
}
