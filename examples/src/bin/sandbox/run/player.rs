//! Plays the steps of a scenario in order, and ensures that each one terminates.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, ensure};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use super::TIMEOUT;
use super::listeners::Listener;
use super::report::{Answer, Report, StepReport};
use crate::document::{Action, Counters, Kind, Mistake, Scenario, Span, Step, Via};
use crate::kit::{lock, settle};
use crate::world::{Event, Lane, Node, PAUSE, Transaction, World};

/// How long a step may take on the manual clock.
const VIRTUAL_TIMEOUT: Duration = Duration::from_secs(10 * 60);

/// How long a step in real time waits for a hung load that nothing would cancel.
const HOPELESS: Duration = Duration::from_millis(500);

/// `eventually` gives up after this time and this many tries: on a busy machine, time alone says little.
const EVENTUALLY: Duration = Duration::from_secs(20);
const MIN_TRIES: u32 = 50;

const HUNG: &str = "this step never ends, because the source hangs; set a `load_timeout` in `options`, or \
                    give the read `background: true` and let the source `recover`";
const HUNG_BY_HAND: &str = "this step never ends, because the source hangs and a read with `via: hand` ignores \
                            `load_timeout`; remove `via`, or give the read `background: true` and let the \
                            source `recover`";
const LATE: &str = "this step takes too long; is the source too slow, or does the cluster lack nodes?";

/// The state of one run.
pub(super) struct Player {
    pub(super) world: Arc<World>,
    pub(super) counters_at_start: Counters,
    /// By caller.
    pub(super) transactions: RefCell<BTreeMap<String, Transaction>>,
    pub(super) listeners: RefCell<BTreeMap<String, Listener>>,
    /// What the first `find-owner` has found.
    pub(super) owner: RefCell<Option<String>>,
    /// For the source and each node: the event since which it does not work.
    pub(super) outages: RefCell<BTreeMap<Lane, usize>>,
    crowds: Cell<usize>,
    reports: RefCell<Vec<StepReport>>,
    began: Instant,
    has_timeouts: bool,
}

pub(super) async fn play(world: &Arc<World>, scenario: Scenario) -> Result<Report> {
    check_time(world, &scenario)?;
    prepare(world, &scenario).await?;
    let player = Rc::new(Player {
        world: Arc::clone(world),
        counters_at_start: world.counters(),
        transactions: RefCell::default(),
        listeners: RefCell::default(),
        owner: RefCell::default(),
        outages: RefCell::default(),
        crowds: Cell::default(),
        reports: RefCell::new(scenario.steps.iter().map(StepReport::unfinished).collect()),
        began: Instant::now(),
        has_timeouts: scenario.steps.iter().any(|step| step.options(&world.plan.setup).has_timeout()),
    });
    let mut background = JoinSet::new();
    let stuck = player.play_steps(&scenario.steps, &mut background).await.err();
    let counters = world.counters_since(&player.counters_at_start);
    let report = Report::new(world, scenario, player.reports.take(), counters, player.began.elapsed(), stuck);
    background.shutdown().await;
    world.source.recover();
    Ok(report)
}

/// Refuses at once what the clock of this world cannot do.
fn check_time(world: &World, scenario: &Scenario) -> Result<()> {
    let limit = Duration::from_secs(if world.plan.is_real_time { 60 } else { 365 * 24 * 3600 });
    let mut total = Duration::ZERO;
    for step in &scenario.steps {
        let mistake = |text: String| Mistake { line: step.line, text };
        total += step.time() * u32::try_from(step.repeat())?;
        ensure!(
            total <= limit,
            mistake(format!("the times add up to more than {}, the limit on this clock", Span(limit)))
        );
        ensure!(
            world.plan.is_real_time || step.eventually != Some(true),
            mistake("on the manual clock nothing happens `eventually`; use `advance` or `wait`".to_owned())
        );
    }
    Ok(())
}

async fn prepare(world: &World, scenario: &Scenario) -> Result<()> {
    world.take_timeline();
    world.source.state().load_time = world.plan.setup.load_time.0;
    if scenario.reset {
        world.reset().await?;
    }
    Ok(())
}

impl Player {
    async fn play_steps(
        self: &Rc<Self>,
        steps: &[Step],
        background: &mut JoinSet<()>,
    ) -> Result<(), Mistake> {
        for (at, step) in steps.iter().enumerate() {
            lock(&self.world.timeline).step = at;
            if step.action == Action::Wait {
                self.within_limits(step, finish(background)).await?;
            }
            let playing = Box::pin(Rc::clone(self).play_step(at, Rc::new(step.clone())));
            if step.background == Some(true) {
                background.spawn_local(playing);
            } else {
                self.within_limits(step, playing).await?;
            }
            settle().await;
        }
        let open = self.reports.borrow().iter().position(|report| !report.finished);
        match open {
            Some(at) => self.within_limits(&steps[at], finish(background)).await,
            None => Ok(()),
        }
    }

    async fn within_limits(&self, step: &Step, work: impl Future<Output = ()>) -> Result<(), Mistake> {
        let hangs = *self.world.source.state().hangs.borrow();
        let is_by_hand = step.via() == Via::Hand;
        let may_time_out = self.has_timeouts && !is_by_hand;
        let is_hopeless = hangs && !may_time_out && matches!(step.action, Action::Read | Action::Wait);
        let limit = match (step.action, self.world.plan.is_real_time) {
            (Action::Advance, _) => Duration::MAX,
            _ if is_hopeless => HOPELESS + self.world.source.state().load_time.min(TIMEOUT),
            (_, true) => TIMEOUT.saturating_sub(self.began.elapsed()),
            (_, false) => VIRTUAL_TIMEOUT,
        };
        let text = match (hangs, is_by_hand) {
            (true, true) => HUNG_BY_HAND,
            (true, false) => HUNG,
            (false, _) => LATE,
        };
        timeout(limit, work).await.map_err(|_| Mistake { line: step.line, text: text.to_owned() })
    }

    async fn play_step(self: Rc<Self>, at: usize, step: Rc<Step>) {
        let mut answers = Vec::new();
        for round in 0..step.repeat() {
            let (crowd, began) = (self.crowds.replace(self.crowds.get() + 1), Instant::now());
            let mut tries = 0;
            answers.extend(loop {
                tries += 1;
                let answers = self.attempt(&step, round, crowd).await;
                let is_met = answers.iter().all(|answer| answer.problem(&step).is_none());
                let gives_up = tries >= MIN_TRIES && began.elapsed() > EVENTUALLY;
                if is_met || step.eventually != Some(true) || gives_up {
                    break answers;
                }
                sleep(PAUSE).await;
            });
        }
        self.reports.borrow_mut()[at].finish(&step, answers);
    }

    async fn attempt(self: &Rc<Self>, step: &Rc<Step>, round: usize, crowd: usize) -> Vec<Answer> {
        if step.action != Action::Read {
            return vec![self.act(step, crowd).await.into()];
        }
        let mut callers = JoinSet::new();
        for caller in 0..step.callers() {
            let (player, step) = (Rc::clone(self), Rc::clone(step));
            let key = match step.keys {
                Some(keys) => format!("{}:{}", step.key(), (round * step.callers() + caller) % keys),
                None => step.key().to_owned(),
            };
            callers.spawn_local(async move { player.read(&step, &key, crowd).await.into() });
        }
        callers.join_all().await
    }

    pub(super) fn node_name(&self, step: &Step) -> String {
        let name = step.node.as_ref().unwrap_or(&self.world.plan.setup.nodes[0]);
        self.owner.borrow().as_ref().filter(|_| name == "owner").unwrap_or(name).clone()
    }

    pub(super) fn node(&self, step: &Step) -> Result<Arc<Node>> {
        self.world.node(&self.node_name(step))
    }
}

async fn finish(background: &mut JoinSet<()>) {
    while background.join_next().await.is_some() {}
}

/// An event in the lane of the caller of a step.
pub(super) fn event(step: &Step, kind: Kind, label: &str, why: String) -> Event {
    let event = Event::new(kind, Lane::Caller(step.caller().to_owned()), label, why);
    Event { key: step.key.clone(), tag: step.tag.clone(), ..event }
}
