//! A page that is made of cached parts. A write names only the row that it changes.
//!
//! ```sh
//! cargo run -p hydracache-examples --bin nested
//! cargo run -p hydracache-examples --bin nested -- 8080  # then serves the live page on this port
//! ```

use std::collections::BTreeMap;
use std::error::Error;
use std::net::Ipv4Addr;

use axum::Router;
use hydracache::actuator::HydraCacheActuator;
use hydracache::{cached, invalidates};
use tokio::net::TcpListener;
use tokio::sync::RwLock;

/// The prices in cents. In your service, a database.
type Prices = RwLock<BTreeMap<&'static str, u32>>;

const SHELVES: [(&str, [&str; 2]); 2] = [("Drinks", ["tea", "coffee"]), ("Bakery", ["bread", "cake"])];

#[cached(name = "shop.price", skip(prices))]
async fn price(prices: &Prices, product: &str) -> u32 {
    println!("  loads the price of {product}");
    prices.read().await[product]
}

/// Needs no tags: it depends on the prices that it reads.
#[cached(name = "shop.shelf", skip(prices))]
async fn shelf(prices: &Prices, number: usize) -> String {
    let (title, products) = SHELVES[number];
    println!("  renders the shelf {title}");
    let mut offers = Vec::new();
    for product in products {
        offers.push(format!("{product} {}", price(prices, product).await));
    }
    format!("{title}: {}", offers.join(", "))
}

/// Depends on both shelves, and so on all prices.
#[cached(name = "shop.page", key = "home", skip(prices))]
async fn page(prices: &Prices) -> String {
    println!("  renders the page");
    let (drinks, bakery) = tokio::join!(shelf(prices, 0), shelf(prices, 1));
    format!("{drinks} | {bakery}")
}

/// May lag for an hour: with `independent`, a new price does not invalidate it.
#[cached(name = "shop.flyer", skip(prices), independent, ttl = "1h")]
async fn flyer(prices: &Prices) -> String {
    format!("Tea for about {}", price(prices, "tea").await)
}

/// Knows nothing of shelves and pages.
#[invalidates(price(product))]
async fn set_price(prices: &Prices, product: &'static str, cents: u32) {
    prices.write().await.insert(product, cents);
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let port = std::env::args().nth(1).map(|port| port.parse::<u16>());
    let port = port.transpose().map_err(|_| "the argument must be a port, such as 8080")?;
    // The actuator explains what happens from here on. Its port is private, so it may show keys.
    let actuator = HydraCacheActuator::discover().show_keys().routes();
    let routes = Router::new().nest_service("/actuator/hydracache", actuator);
    visit().await;
    if let Some(port) = port {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await?;
        println!("what reads what: http://{}/actuator/hydracache/ui/", listener.local_addr()?);
        axum::serve(listener, routes).await?;
    }
    Ok(())
}

async fn visit() {
    let prices = Prices::new([("tea", 250), ("coffee", 300), ("bread", 400), ("cake", 350)].into());
    let loads = || price::stats().loads + shelf::stats().loads + page::stats().loads;

    println!("The first visit loads every part:");
    println!("  {}", page(&prices).await);
    let (parts, first_flyer) = (loads(), flyer(&prices).await);

    println!("The second is one hit:");
    println!("  {}", page(&prices).await);
    assert_eq!(loads(), parts);

    println!("After a new price, only what was made of it loads again:");
    set_price(&prices, "tea", 275).await;
    let changed = page(&prices).await;
    println!("  {changed}");
    assert!(changed.contains("tea 275"));

    println!("The independent flyer keeps its text:\n  {first_flyer}");
    assert_eq!(flyer(&prices).await, first_flyer);

    for problem in hydracache::Runtime::current().problems() {
        eprintln!("warning: {problem}");
    }
    println!("nested: {} of {parts} parts loaded again", loads() - parts);
}
