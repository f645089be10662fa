//! Runs scenarios. Each world has one thread, so that its callers take turns in a repeatable order.

mod actions;
mod listeners;
mod player;
mod reads;
mod report;
mod sentences;
mod writes;

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use tokio::runtime::{Builder, Handle};
use tokio::sync::{mpsc, oneshot};
use tokio::task::LocalSet;

use crate::document::{Scenario, Setup};
use crate::servers::Servers;
use crate::world::{Plan, World};
pub(crate) use report::{Latency, Report};

/// For the start of a world, and for a scenario in real time.
const TIMEOUT: Duration = Duration::from_secs(300);

/// Runs a scenario in a new world: its own, or else one like that of the profile.
pub(crate) async fn alone(scenario: Scenario, profile: &Setup, servers: &Arc<Servers>) -> Result<Report> {
    let setup = scenario.setup.as_ref().unwrap_or(profile).clone();
    let (is_real_time, servers) = (setup.needs_real_time(), Arc::clone(servers));
    let plan = Plan { setup, is_real_time, servers, sqlite_path: None, outside: Handle::current() };
    let (sender, report) = oneshot::channel();
    std::thread::Builder::new().spawn(move || {
        let report = inside(plan, async |world| {
            let report = player::play(&world, scenario).await;
            world.clean_up().await?;
            report
        });
        drop(sender.send(report));
    })?;
    report.await.context("the scenario has crashed")?
}

/// Builds a world on this thread, and shuts it down after `work`.
fn inside<T>(plan: Plan, work: impl AsyncFnOnce(Arc<World>) -> Result<T>) -> Result<T> {
    let runtime = Builder::new_current_thread().enable_all().start_paused(!plan.is_real_time).build()?;
    LocalSet::new().block_on(&runtime, async {
        let started = tokio::time::timeout(TIMEOUT, World::start(plan)).await;
        work(started.context("the nodes did not find each other")??).await
    })
}

/// A world that stays, and plays one scenario after the other.
pub(crate) struct Stage {
    pub(crate) world: Arc<World>,
    jobs: mpsc::Sender<(Scenario, oneshot::Sender<Result<Report>>)>,
}

impl Stage {
    pub(crate) async fn start(plan: Plan) -> Result<Self> {
        let (sender, mut started) = mpsc::unbounded_channel();
        std::thread::Builder::new().spawn(move || {
            let ended = inside(plan, async |world| {
                let (jobs, mut waiting) = mpsc::channel(1);
                drop(sender.send(Ok(Self { world: Arc::clone(&world), jobs })));
                while let Some((scenario, report)) = waiting.recv().await {
                    drop(report.send(player::play(&world, scenario).await));
                }
                Ok(())
            });
            if let Err(error) = ended {
                drop(sender.send(Err(error)));
            }
        })?;
        started.recv().await.context("the profile has crashed")?
    }

    pub(crate) async fn play(&self, scenario: Scenario) -> Result<Report> {
        let (sender, report) = oneshot::channel();
        drop(self.jobs.send((scenario, sender)).await);
        report.await.context("the profile has crashed; start the sandbox again")?
    }
}
