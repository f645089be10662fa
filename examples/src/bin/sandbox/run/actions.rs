//! Which code an action runs; and the actions on the source, the clock and the nodes.

use anyhow::{Context as _, Result};

use super::listeners::Listener;
use super::player::{Player, event};
use super::report::Answer;
use crate::document::{Action, Kind, Span, Step, counter_of, word};
use crate::kit::settle;
use crate::world::{Event, Lane};

impl Player {
    pub(super) async fn act(&self, step: &Step, crowd: usize) -> Result<Answer> {
        use Action as A;
        match step.action {
            A::Read | A::LoadUser => return self.read(step, step.key(), crowd).await,
            A::Get => return self.get(step, crowd).await,
            A::Contains => {
                let node = self.node(step)?;
                let is_there = node.cache.contains_key(node.stored_key(step.key(), step.via())).await;
                let (label, verb) = if is_there { ("is cached", "has a") } else { ("not cached", "has no") };
                self.record_answer(
                    step,
                    crowd,
                    label,
                    format!("The cache {verb} fresh value for `{}`.", step.key()),
                );
                return Ok(Answer::found(is_there));
            }
            A::Invalidate | A::InvalidateUser | A::Flush => return self.invalidate(step).await,
            A::Put => self.put(step).await?,
            A::Evict => self.evict(step).await?,
            A::Reset => self.world.reset().await?,
            A::Write | A::UpsertUser => self.write(step).await?,
            A::Begin => self.begin(step).await?,
            A::Commit | A::Rollback => self.end_transaction(step).await?,
            A::Slow | A::Hang | A::Fail | A::Recover => self.change_source(step),
            A::Advance => self.advance(step).await,
            A::Wait => {}
            A::Cut | A::Reconnect | A::Kill | A::Stop | A::Start | A::Leave => self.change_node(step).await?,
            A::FindOwner => return self.find_owner(step),
            A::Listen => {
                let listener = Listener::start(&self.node(step)?.cache, step);
                self.listeners.borrow_mut().insert(step.caller().to_owned(), listener);
            }
            A::Heard => {
                let mut listeners = self.listeners.borrow_mut();
                let listener = listeners.get_mut(step.caller()).context("let this caller `listen` first")?;
                return Ok(Answer::of(listener.heard()?));
            }
            A::Count => {
                let counter = counter_of(step.metric.as_deref().unwrap_or_default());
                let count = self.world.counters_since(&self.counters_at_start)[counter];
                let why = format!("The counter `{counter}` has grown by {count} since the start.");
                self.record_answer(step, crowd, &format!("counts {count}"), why);
                return Ok(Answer::of(count));
            }
        }
        Ok(Answer::default())
    }

    fn record_answer(&self, step: &Step, crowd: usize, label: &str, why: String) {
        self.world.record(Event { crowd: Some(crowd), ..event(step, Kind::Answer, label, why) });
    }

    fn change_source(&self, step: &Step) {
        let source = &self.world.source;
        let why = match step.action {
            Action::Slow => {
                source.state().load_time = step.time();
                &format!("From now on, the source needs {} for an answer.", Span(step.time()))
            }
            Action::Hang => {
                source.state().hangs.send_replace(true);
                "The source hangs: it accepts questions and answers none."
            }
            Action::Fail => {
                source.state().fails = true;
                "From now on, the source answers with errors."
            }
            _ => {
                source.recover();
                "The source works again."
            }
        };
        self.record_change(step, Event::new(Kind::Source, Lane::Source, word(step.action), why));
    }

    async fn advance(&self, step: &Step) {
        tokio::time::sleep(step.time()).await;
        settle().await;
        let time = Span(step.time());
        let why = format!("The clock has moved on by {time}.");
        self.world.record(Event::new(Kind::Clock, Lane::Clock, format!("+{time}"), why));
    }

    async fn change_node(&self, step: &Step) -> Result<()> {
        let (world, name) = (&self.world, self.node_name(step));
        let what = match step.action {
            Action::Cut => {
                world.cluster()?.set_reachable(&name, false)?;
                "still runs, but no message of the others reaches it"
            }
            Action::Reconnect => {
                world.cluster()?.set_reachable(&name, true)?;
                world.cluster()?.until_ready().await;
                "is reachable again, and gets a new lease once it has caught up on invalidations"
            }
            Action::Start => {
                world.start_nodes(std::slice::from_ref(&name)).await?;
                "has started with an empty cache"
            }
            Action::Leave => {
                world.peers()?.leave(&name).await?;
                "leaves the cluster and keeps its cache"
            }
            Action::Kill => {
                world.end_node(&name, true).await?;
                "dies without telling anybody, and its cache is lost"
            }
            _ => {
                world.end_node(&name, false).await?;
                "tells the others that it stops, and its cache is lost"
            }
        };
        let why = format!("The node `{name}` {what}.");
        self.record_change(step, Event::new(Kind::Node, Lane::Node(name), word(step.action), why));
        Ok(())
    }

    /// Joins the end of an outage with its beginning, so that the picture can draw a bar.
    fn record_change(&self, step: &Step, mut event: Event) {
        let (mut outages, lane) = (self.outages.borrow_mut(), event.lane.clone());
        if matches!(step.action, Action::Recover | Action::Reconnect | Action::Start) {
            event.since = outages.remove(&lane);
        }
        let breaks =
            matches!(step.action, Action::Hang | Action::Fail | Action::Cut | Action::Kill | Action::Stop);
        if breaks && !outages.contains_key(&lane) {
            outages.insert(lane, self.world.record(Event { kind: Kind::Outage, ..event }));
        } else {
            self.world.record(event);
        }
    }

    fn find_owner(&self, step: &Step) -> Result<Answer> {
        let owner = self.world.peers()?.owner(step.key())?.node_id().to_owned();
        self.owner.borrow_mut().get_or_insert_with(|| owner.clone());
        let why =
            format!("From the list of members, each node computes that `{owner}` owns `{}`.", step.key());
        self.world.record(Event::new(Kind::Node, Lane::Node(owner.clone()), "owner", why));
        Ok(Answer::of(owner))
    }
}
