//! The routes return what the page reads. The samples describe that: they were made together with the page.

use serde_json::Value;

use super::client::{Shelf, Shop, change_price, price};

/// Fields of the samples that only a cluster, a second tier, a cache bounded by bytes or a completed
/// simulation has.
const ELSEWHERE: [&str; 6] = ["since", "lost_ms", "node", "capacity_bytes", "sampled", "sizes"];

/// Checks that `real` has every field of `sample`, with a value of the same type. `null` is allowed where the
/// page expects it.
fn compare(path: &str, sample: &Value, real: &Value) {
    match (sample, real) {
        (Value::Object(sample), Value::Object(real)) => {
            for (name, value) in sample {
                match real.get(name) {
                    // It has one field for each reason that occurred.
                    Some(Value::Object(_)) if name == "missed" => {}
                    // The page also reads the text of a closure here.
                    Some(Value::String(text)) if name == "tags" && text.starts_with('|') => {}
                    Some(found) => compare(&format!("{path}.{name}"), value, found),
                    None => assert!(ELSEWHERE.contains(&name.as_str()), "{path}.{name} is missing"),
                }
            }
        }
        (Value::Array(sample), Value::Array(real)) => {
            if let Some(first) = sample.first() {
                for found in real {
                    compare(&format!("{path}[]"), first, found);
                }
            }
        }
        (_, Value::Null) => {}
        (sample, real) => {
            let same = std::mem::discriminant(sample) == std::mem::discriminant(real);
            assert!(same, "{path}: the sample has {sample}, the route returns {real}");
        }
    }
}

#[tokio::test]
async fn each_route_has_the_fields_that_the_page_reads() {
    let (shelf, shop) = (Shelf::new(100), Shop::default());
    shelf
        .with(async |client| {
            for id in 0..30 {
                let _ = price(&shop, id).await;
                let _ = price(&shop, id).await;
            }
            change_price(3).await.unwrap();
            for (route, sample) in [
                ("", include_str!("samples/root.json")),
                ("/functions", include_str!("samples/functions.json")),
                ("/functions/shop.price", include_str!("samples/function.json")),
                ("/health", include_str!("samples/health.json")),
                ("/caches/main/diagnostics", include_str!("samples/diagnostics.json")),
                ("/caches/main/explain?key=price:3", include_str!("samples/explain.json")),
            ] {
                compare(route, &serde_json::from_str(sample).unwrap(), &client.get(route).await);
            }
        })
        .await;
}
