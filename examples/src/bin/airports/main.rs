//! An HTTP service for 28,298 real airports, and a benchmark that replays a real trace with and without the
//! cache.
//!
//! ```sh
//! cargo demo --traffic  # serves HTTP and a live page on port 8080
//! cargo demo --replay   # replays the trace
//! ```
//!
//! Start reading with `repository.rs`, which contains the cached methods.

mod api_error;
mod arguments;
mod calls;
mod comparison;
mod database;
mod forgetful;
mod geography;
mod http;
mod load;
#[cfg(test)]
mod mistakes;
mod model;
mod progress;
mod replay;
mod repository;
mod source;
mod table;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod trace_tests;
mod traffic;

use std::fmt::{self, Display, Formatter};
use std::net::Ipv4Addr;
use std::process::ExitCode;

use arguments::{Command, Options};
use axum::Router;
use axum::http::request::Parts;
use calls::{Call, Calls};
use comparison::Plan;
use database::Database;
use hydracache::actuator::{self, HydraCacheActuator};
use hydracache::{HydraCache, Runtime};
use indicatif::HumanCount;
use repository::Airports;

/// Maximum number of cached entries: about a quarter of the distinct calls in the trace.
const MAX_ENTRIES: u64 = 50_000;

#[tokio::main]
async fn main() -> ExitCode {
    let options = match arguments::parse(lexopt::Parser::from_env()) {
        Ok(options) => options,
        Err(error) => {
            eprintln!("airports: {error}\n\n{}", arguments::HELP);
            return ExitCode::from(2);
        }
    };
    match run(options).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            eprintln!("airports: {failure}");
            ExitCode::FAILURE
        }
    }
}

async fn run(options: Options) -> Result<(), Failure> {
    if matches!(options.command, Command::Help) {
        println!("{}", arguments::HELP);
        return Ok(());
    }
    // A builder, so that variables such as `HYDRACACHE_CACHES__AIRPORTS__MAX_CAPACITY` can change it.
    let cache = HydraCache::local().name("airports").max_capacity(MAX_ENTRIES);
    Runtime::builder().cache(cache).install().map_err(Failure::new)?;
    let database = Database::open(options.database.as_deref()).await.map_err(Failure::new)?;
    let airports = Airports::new(database.pool());
    let outcome = match options.command {
        Command::Replay(plan) => replay(&airports, plan).await,
        Command::Serve { port, traffic, forget } => tokio::select! {
            served = serve(airports, port, traffic) => served,
            () = forgetful::run(database.pool()), if forget => Ok(()),
        },
        Command::Help => Ok(()),
    };
    // Close the database after a failure too: this merges the write-ahead log and deletes a temporary file.
    database.close().await;
    outcome
}

/// Replays the trace without and with the cache, and prints both results side by side.
async fn replay(airports: &Airports, plan: Plan) -> Result<(), Failure> {
    let calls = calls(airports).await?;
    let without = airports.clone();
    let uncached = move |call: Call| {
        let airports = without.clone();
        async move { Airports::nearby_cache().uncached(&airports, &call.icao, call.radius_km).await.map(drop) }
    };
    let with = airports.clone();
    let cached = move |call: Call| {
        let airports = with.clone();
        async move { airports.nearby(&call.icao, call.radius_km).await.map(drop) }
    };
    let compared = comparison::compare(&calls, &plan, &airports.queries(), uncached, cached).await;
    let compared = compared.map_err(Failure::new)?;
    println!("{compared}");
    let capacity = HumanCount(MAX_ENTRIES);
    let distinct = HumanCount(calls.distinct(compared.replayed) as u64);
    println!("The cache holds at most {capacity} entries; the replay contains {distinct} distinct calls.");
    Ok(())
}

/// The calls of the trace.
async fn calls(airports: &Airports) -> Result<Calls, Failure> {
    let trace = traces::OLTP.read().map_err(Failure::new)?;
    let codes = airports.codes().await.map_err(Failure::new)?;
    Calls::new(trace, codes).map_err(Failure::new)
}

/// Serves the airports, and the actuator with its page.
async fn serve(airports: Airports, port: u16, traffic: bool) -> Result<(), Failure> {
    let calls = if traffic { Some(calls(&airports).await?) } else { None };
    let traffic = async {
        match calls {
            Some(calls) => traffic::run(airports.clone(), calls).await,
            None => std::future::pending().await,
        }
    };
    let address = (Ipv4Addr::LOCALHOST, port);
    let listener = tokio::net::TcpListener::bind(address)
        .await
        .map_err(|error| Failure(format!("cannot listen on 127.0.0.1:{port}: {error}")))?;
    let bound = listener.local_addr().map_err(Failure::new)?;
    println!("serving http://{bound}/airports/EGLL and http://{bound}/airports/EGLL/nearby?radius_km=50");
    println!("what the cache does: http://{bound}/actuator/hydracache/ui/");
    tokio::select! {
        served = actuator::serve(listener, routes(airports.clone()), until_interrupted()) => served.map_err(Failure::new),
        () = traffic => Ok(()),
    }
}

/// The routes of the service and of the actuator.
fn routes(airports: Airports) -> Router {
    let actuator = HydraCacheActuator::discover().application("airports", env!("CARGO_PKG_VERSION"));
    // Everybody on this computer may change the cache of an example. A real service would pass its own rule
    // here.
    let actuator = actuator.writes(|_: &Parts| Ok("a visitor".to_owned()));
    Router::new().nest_service("/actuator/hydracache", actuator.routes()).merge(http::routes(airports))
}

/// Completes on ctrl-c, which starts a graceful shutdown.
async fn until_interrupted() {
    if let Err(error) = tokio::signal::ctrl_c().await {
        // Keep serving without graceful shutdown.
        eprintln!("airports: cannot listen for ctrl-c: {error}");
        std::future::pending::<()>().await;
    }
}

/// A fatal error, reduced to its message.
struct Failure(String);

impl Failure {
    fn new(error: impl std::error::Error) -> Self {
        Self(error.to_string())
    }
}

impl Display for Failure {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

#[test]
fn no_write_forgets_the_cache() {
    hydracache_check::queries()
        .directory("src/bin/airports")
        .allow_write("load::load", "fills the database before the first read")
        .allow_write("forgetful::rename", "forgets on purpose, to show the audit")
        .allow_read("Airports::nearby", "its tags come from the airports that it finds")
        .run();
}
