//! A service with actix-web and blocking Diesel, whose processes share a cache in Redis.
//!
//! ```sh
//! export DATABASE_URL=postgres://postgres@127.0.0.1/bank REDIS_URL=redis://127.0.0.1
//! cargo run -p hydracache-examples --features actix --bin actix_diesel -- 8080
//! ```
//!
//! It creates the table `accounts`. Start it on several ports, and try `/accounts/1` and
//! `POST /accounts/1/transfer/2/30`. The live page is at `/admin/cache/ui`.

mod repository;
mod routes;

use std::env;
use std::error::Error;
use std::time::Duration;

use actix_web::{App, HttpServer, guard, web};
use diesel::connection::{SimpleConnection as _, set_default_instrumentation};
use diesel::r2d2::ConnectionManager;
use hydracache::actuator::HydraCacheActuator;
use hydracache::connection::CommitHook;
use hydracache::prelude::*;
use hydracache::tier::RedisTier;

fn variable(name: &str) -> Result<String, String> {
    env::var(name).map_err(|_| format!("set {name} to the URL of the server"))
}

fn main() -> Result<(), Box<dyn Error>> {
    let port: u16 = env::args().nth(1).map_or(Ok(8080), |port| port.parse())?;
    let database = variable("DATABASE_URL")?;
    // One Redis can serve several databases.
    let prefix =
        database.rsplit('/').next().unwrap_or_default().replace(|one: char| !one.is_alphanumeric(), "");
    let tier = RedisTier::connect(variable("REDIS_URL")?).prefix(format!("accounts-{prefix}"));
    Runtime::builder()
        .cache(HydraCache::local().tier(tier).tier_timeout(Duration::from_secs(5)))
        .install()?;

    // Before the pool connects: writes inside `conn.transaction(..)` invalidate at its commit.
    set_default_instrumentation(|| Some(Box::new(CommitHook::new())))?;
    let pool = web::Data::new(routes::Pool::builder().max_size(8).build(ConnectionManager::new(database))?);
    pool.get()?.batch_execute(repository::SCHEMA)?;

    let page = HydraCacheActuator::discover().show_keys().actix("/cache");
    let server = HttpServer::new(move || {
        // The page shows keys. Your authentication belongs here.
        let is_local =
            guard::fn_guard(|request| request.head().peer_addr.is_some_and(|peer| peer.ip().is_loopback()));
        let admin = web::scope("/admin").guard(is_local).service(page.clone());
        App::new().app_data(pool.clone()).configure(routes::add).service(admin)
    });
    let server = server.bind(("127.0.0.1", port))?;
    println!("http://{}", server.addrs()[0]);
    actix_web::rt::System::new().block_on(async {
        // Returns after SIGTERM or Ctrl-C.
        server.run().await?;
        Ok(hydracache::drain(Duration::from_secs(10)).await?)
    })
}

#[test]
fn no_write_forgets_the_cache() {
    // `directory` leaves out the other programs of this workspace.
    hydracache_check::queries().directory("src/bin/actix_diesel").run();
}
