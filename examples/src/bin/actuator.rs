//! The actuator in an existing axum application.
//!
//! ```sh
//! cargo run -p hydracache-examples --bin actuator
//! ```
//!
//! Then open <http://127.0.0.1:8080/actuator/hydracache/ui/>, and call <http://127.0.0.1:8080/flags/FR> a few
//! times. Another port can be passed as an argument.

use std::io;
use std::net::Ipv4Addr;

use axum::Router;
use axum::extract::Path;
use axum::routing::get;
use hydracache::actuator::HydraCacheActuator;
use tokio::net::TcpListener;

/// The flag of a country, from its two letters. In your service, a slow query.
#[hydracache::cached(name = "flags.get", key = "flag:{country}", ttl = "10m")]
async fn flag(country: &str) -> Option<String> {
    let letter =
        |byte: u8| byte.is_ascii_uppercase().then(|| char::from_u32(0x1F1E6 + u32::from(byte - b'A')))?;
    country.bytes().map(letter).collect()
}

/// An application as you already have it.
fn application() -> Router {
    let show =
        async |Path(country): Path<String>| flag(&country).await.unwrap_or_else(|| "no country".to_owned());
    Router::new().route("/flags/{country}", get(show))
}

#[tokio::main]
async fn main() -> io::Result<()> {
    // Everything annotated is listed, without registration. Only this computer reaches the port, so the page
    // may show keys.
    let actuator = HydraCacheActuator::discover().show_keys().routes();
    let application = application().nest_service("/actuator/hydracache", actuator);

    let port = std::env::args().nth(1).map_or(8080, |port| port.parse().expect("the argument is a port"));
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await?;
    println!("http://{}/actuator/hydracache/ui/", listener.local_addr()?);
    axum::serve(listener, application).await
}
