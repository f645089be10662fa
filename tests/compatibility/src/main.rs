//! One process of a rolling deploy, for `cargo xtask upgrade`.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use hydracache::cluster::ClusterControlPlane as _;
use hydracache::tier::Tier;
use hydracache::{HydraCache, Runtime};
use hydracache_compatibility::service::{QUERY, Service, WAYS};
use hydracache_compatibility::{
    entity_samples, row_samples, samples, shared_samples, tier_samples, unique_name,
};
use hydracache_db::BeginTransaction;
use hydracache_db::outbox::{self, OutboxDatabase, OutboxFollower};
use hydracache_db::sqlx::sqlx::{self, AssertSqlSafe, MySqlPool, PgPool, Pool, SqlitePool};

/// The time between two polls, and between two reads that race with the writes.
const PAUSE: Duration = Duration::from_millis(5);

#[tokio::main]
async fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["serve", name, folder, url] => serve(name, Path::new(folder), url).await,
        ["samples", folder, redis] => write_samples(Path::new(folder), redis).await,
        ["create-database", server] => create_database(server).await,
        _ => bail!("`cargo xtask upgrade` runs this program"),
    }
}

async fn serve(name: &str, folder: &Path, url: &str) -> Result<()> {
    match url.split_once(':').unwrap_or_default() {
        ("sqlite", _) => with_outbox(&SqlitePool::connect(url).await?, folder).await,
        ("postgres", _) => with_outbox(&PgPool::connect(url).await?, folder).await,
        ("mysql", _) => with_outbox(&MySqlPool::connect(url).await?, folder).await,
        ("redis", _) => {
            with_tier(hydracache_cluster::RedisTier::connect(url).prefix(folder.to_string_lossy()), folder)
                .await
        }
        ("disk", _) => with_tier(hydracache::DiskTier::open(folder), folder).await,
        ("cluster", seeds) => in_cluster(name, seeds, folder).await,
        _ => bail!("`{name}` cannot use `{url}`"),
    }
}

async fn with_outbox<'p, DB: OutboxDatabase>(pool: &'p Pool<DB>, folder: &Path) -> Result<()>
where
    &'p Pool<DB>: BeginTransaction,
{
    outbox::migrate(pool).await?;
    let service = install(HydraCache::local().build(), folder)?;
    let follower = OutboxFollower::new(pool.clone()).apply_to(&service.db).apply_to_cache(service.db.cache());
    let _follower = follower.poll_every(PAUSE).start().await?;
    answer(&service, "", async |command, way| match command {
        "invalidate" => service.commit(pool, way).await,
        _ => Ok(outbox::trim(pool, Duration::ZERO).await.map(drop)?),
    })
    .await
}

async fn with_tier(tier: impl Tier, folder: &Path) -> Result<()> {
    let service =
        install(HydraCache::local().tier(tier).tier_timeout(Duration::from_secs(10)).build(), folder)?;
    answer(
        &service,
        "",
        async |command, way| if command == "invalidate" { service.invalidate(way).await } else { Ok(()) },
    )
    .await
}

async fn in_cluster(name: &str, seeds: &str, folder: &Path) -> Result<()> {
    let node = hydracache_cluster::HydraCluster::builder("upgrade").node_id(name).listen("127.0.0.1:0");
    let cluster = node.seeds(seeds.split_terminator(',')).log_file(folder.join(name)).start().await?;
    let service = install(cluster.member_cache().start().await?, folder)?;
    let is_settled = || {
        let owners = cluster.membership().nodes().owners().filter(|node| !node.loaders().is_empty()).count();
        cluster.has_lease() && owners == 3 && cluster.status().voters.len() == 3
    };
    answer(&service, &cluster.address().to_string(), async |command, way| {
        match command {
            // Fails while the cluster has no leader.
            "invalidate" => while service.invalidate(way).await.is_err() {},
            "stop" => cluster.stop().await?,
            _ => {
                while !is_settled() {
                    tokio::time::sleep(PAUSE).await;
                }
            }
        }
        Ok(())
    })
    .await
}

fn install(cache: HydraCache, folder: &Path) -> Result<Service> {
    Runtime::builder().cache(cache.clone()).provide::<Path>(folder.into()).install()?;
    Ok(Service::new(cache, folder))
}

/// Answers each line of the input with one line. `run` gets the commands `invalidate`, `settle` and `stop`.
async fn answer(service: &Service, address: &str, run: impl AsyncFn(&str, &str) -> Result<()>) -> Result<()> {
    tokio::spawn(keep_reading(service.clone()));
    for line in std::io::stdin().lines() {
        let line = line?;
        match line.split_once(' ').unwrap_or((&line, "")) {
            ("address", _) => println!("{address}"),
            ("read", name) => println!("{}", service.read(name).await?),
            ("cache", name) => {
                service.read(name).await?;
                let misses = service.db.cache().stats().misses;
                service.read(name).await?;
                println!("{}", service.db.cache().stats().misses == misses);
            }
            (command, way) => {
                run(command, way).await?;
                println!("done");
            }
        }
    }
    Ok(())
}

/// Lets loads race with the writes.
async fn keep_reading(service: Service) -> Result<()> {
    for way in WAYS.iter().chain([&QUERY]).cycle() {
        service.read(way).await?;
        tokio::time::sleep(PAUSE).await;
    }
    Ok(())
}

async fn write_samples(folder: &Path, redis: &str) -> Result<()> {
    std::fs::create_dir_all(folder)?;
    samples::write(folder, &install(HydraCache::local().build(), folder)?).await?;
    shared_samples::write(folder, redis).await?;
    tier_samples::write(folder, redis).await?;
    entity_samples::write(folder, redis).await?;
    row_samples::write(folder, redis).await?;
    Ok(())
}

/// Prints the URL of a new database.
async fn create_database(server: &str) -> Result<()> {
    let name = unique_name();
    let create = sqlx::raw_sql(AssertSqlSafe(format!("create database {name}")));
    if server.starts_with("mysql") {
        create.execute(&MySqlPool::connect(server).await?).await?;
    } else {
        create.execute(&PgPool::connect(server).await?).await?;
    }
    println!("{}/{name}", server.rsplit_once('/').context("the URL names no database")?.0);
    Ok(())
}
