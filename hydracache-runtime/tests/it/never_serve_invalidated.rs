//! A value that was invalidated, removed or overwritten is never returned again, even to calls that accept
//! stale values.

use std::pin::pin;
use std::task::Poll;

use futures_util::future::join_all;
use futures_util::poll;
use hydracache_runtime::{Eviction, RefreshOptions};

use crate::refresh_scene::{ENDINGS, Scene, revalidating, settle, stale_on_error};
use crate::support::{ready, seconds};

over_all_stores! {
    an_invalidated_stale_value_is_not_served_while_revalidating,
    an_invalidated_fresh_value_is_not_served_while_revalidating,
    a_value_that_expired_and_was_then_invalidated_is_not_served,
    an_invalidated_value_is_not_served_after_a_later_load_fails,
    a_value_invalidated_during_a_load_is_not_served_after_its_failure,
    a_value_invalidated_during_a_load_is_not_served_to_waiters,
    an_invalidated_value_is_not_served_at_the_soft_timeout,
    an_invalidated_value_is_not_served_at_the_soft_timeout_of_waiters,
    an_invalidated_value_is_not_served_at_the_load_timeout,
    an_invalidated_value_is_not_served_during_the_back_off,
    an_invalidated_value_is_not_served_after_a_failed_refresh,
    an_invalidated_value_is_not_served_during_a_refresh,
    a_refresh_is_discarded_if_its_key_was_invalidated,
    a_refresh_is_discarded_if_its_key_was_expired,
}

/// All windows together.
fn all() -> RefreshOptions {
    RefreshOptions::new()
        .refresh_ahead(seconds(3))
        .stale_while_revalidate(seconds(20))
        .stale_on_loader_error(seconds(20))
}

/// Checks that a call does not return the old value 1, neither at once nor after its load fails.
async fn assert_not_served(scene: &Scene, refresh: RefreshOptions, name: &str) {
    let mut call = pin!(scene.ask(refresh));
    let result = match poll!(call.as_mut()) {
        Poll::Ready(result) => result,
        Poll::Pending => {
            scene.source.fail();
            call.await
        }
    };
    assert_ne!(result.ok(), Some(1), "after `{name}`");
}

async fn an_invalidated_stale_value_is_not_served_while_revalidating(eviction: Eviction) {
    for (name, end) in ENDINGS {
        let scene = Scene::new(eviction).await;
        scene.clock.advance(seconds(15));
        end(&scene.view);
        assert_not_served(&scene, revalidating(), name).await;
        assert_not_served(&scene, all(), name).await;
        assert_eq!(scene.stats().stale_served, 0, "after `{name}`");
    }
}

async fn an_invalidated_fresh_value_is_not_served_while_revalidating(eviction: Eviction) {
    for (name, end) in ENDINGS {
        for age in [0, 8] {
            let scene = Scene::new(eviction).await;
            scene.clock.advance(seconds(age));
            end(&scene.view);
            assert_not_served(&scene, all(), name).await;
            scene.clock.advance(seconds(15 - age));
            assert_not_served(&scene, all(), name).await;
        }
    }
}

async fn a_value_that_expired_and_was_then_invalidated_is_not_served(eviction: Eviction) {
    for (name, end) in ENDINGS {
        let scene = Scene::new(eviction).await;
        scene.view.expire_key("k").await.unwrap();
        end(&scene.view);
        assert_not_served(&scene, all(), name).await;
        scene.view.expire_key("k").await.unwrap();
        assert_not_served(&scene, all(), name).await;
    }
}

async fn an_invalidated_value_is_not_served_after_a_later_load_fails(eviction: Eviction) {
    for (name, end) in ENDINGS {
        let scene = Scene::new(eviction).await;
        scene.clock.advance(seconds(15));
        end(&scene.view);
        assert_not_served(&scene, stale_on_error(), name).await;
        assert_eq!(scene.stats().stale_on_error_served, 0, "after `{name}`");
    }
}

async fn a_value_invalidated_during_a_load_is_not_served_after_its_failure(eviction: Eviction) {
    for (name, end) in ENDINGS {
        let scene = Scene::new(eviction).await;
        scene.clock.advance(seconds(15));
        let mut call = pin!(scene.ask(stale_on_error()));
        assert!(poll!(call.as_mut()).is_pending());
        end(&scene.view);
        scene.source.fail();
        assert_ne!(call.await.ok(), Some(1), "after `{name}`");
    }
}

async fn a_value_invalidated_during_a_load_is_not_served_to_waiters(eviction: Eviction) {
    for (name, end) in ENDINGS {
        let scene = Scene::new(eviction).await;
        scene.clock.advance(seconds(15));
        let mut leader = pin!(scene.ask(stale_on_error()));
        assert!(poll!(leader.as_mut()).is_pending());
        let mut waiters = pin!(join_all((0..5).map(|_| scene.ask(stale_on_error()))));
        assert!(poll!(waiters.as_mut()).is_pending());
        end(&scene.view);
        scene.source.fail();
        assert_ne!(leader.await.ok(), Some(1), "after `{name}`");
        // The waiters may have started their own load.
        while poll!(waiters.as_mut()).is_pending() && scene.source.runs() < 20 {
            scene.source.fail();
            settle().await;
        }
        for waiter in waiters.await {
            assert_ne!(waiter.ok(), Some(1), "after `{name}`");
        }
    }
}

async fn an_invalidated_value_is_not_served_at_the_soft_timeout(eviction: Eviction) {
    for (name, end) in ENDINGS {
        let scene = Scene::new(eviction).await;
        scene.clock.advance(seconds(15));
        let mut call = pin!(scene.ask(stale_on_error().soft_timeout(seconds(1))));
        assert!(poll!(call.as_mut()).is_pending());
        end(&scene.view);
        scene.clock.advance(seconds(1));
        settle().await;
        let result = match poll!(call.as_mut()) {
            Poll::Ready(result) => result,
            Poll::Pending => {
                scene.source.answer(2);
                call.await
            }
        };
        assert!(matches!(result, Ok(2 | 99)), "after `{name}`: {result:?}");
    }
}

async fn an_invalidated_value_is_not_served_at_the_soft_timeout_of_waiters(eviction: Eviction) {
    for (name, end) in ENDINGS {
        let scene = Scene::new(eviction).await;
        scene.clock.advance(seconds(15));
        let mut leader = pin!(scene.load());
        assert!(poll!(leader.as_mut()).is_pending());
        let mut waiter = pin!(scene.ask(stale_on_error().soft_timeout(seconds(1))));
        assert!(poll!(waiter.as_mut()).is_pending());
        end(&scene.view);
        scene.clock.advance(seconds(1));
        settle().await;
        if let Poll::Ready(result) = poll!(waiter.as_mut()) {
            assert_ne!(result.ok(), Some(1), "after `{name}`");
        }
    }
}

async fn an_invalidated_value_is_not_served_at_the_load_timeout(eviction: Eviction) {
    for (name, end) in ENDINGS {
        let scene = Scene::new(eviction).await;
        scene.clock.advance(seconds(15));
        let mut call = pin!(scene.ask(stale_on_error().load_timeout(seconds(1))));
        assert!(poll!(call.as_mut()).is_pending());
        end(&scene.view);
        scene.clock.advance(seconds(1));
        assert_ne!(call.await.ok(), Some(1), "after `{name}`");
    }
}

async fn an_invalidated_value_is_not_served_during_the_back_off(eviction: Eviction) {
    for (name, end) in ENDINGS {
        let scene = Scene::new(eviction).await;
        scene.clock.advance(seconds(15));
        let mut call = pin!(scene.ask(stale_on_error()));
        assert!(poll!(call.as_mut()).is_pending());
        scene.source.fail();
        assert_eq!(call.await.unwrap(), 1);
        end(&scene.view);
        assert_not_served(&scene, stale_on_error(), name).await;
        assert_not_served(&scene, all(), name).await;
    }
}

async fn an_invalidated_value_is_not_served_after_a_failed_refresh(eviction: Eviction) {
    for (name, end) in ENDINGS {
        for age in [8, 15] {
            for before_the_failure in [true, false] {
                let scene = Scene::new(eviction).await;
                scene.clock.advance(seconds(age));
                assert_eq!(ready(scene.ask(all())).unwrap(), 1);
                settle().await;
                if before_the_failure {
                    end(&scene.view);
                }
                scene.source.fail();
                settle().await;
                if !before_the_failure {
                    end(&scene.view);
                }
                assert_not_served(&scene, all(), name).await;
            }
        }
    }
}

async fn an_invalidated_value_is_not_served_during_a_refresh(eviction: Eviction) {
    for (name, end) in ENDINGS {
        for age in [8, 15] {
            let scene = Scene::new(eviction).await;
            scene.clock.advance(seconds(age));
            assert_eq!(ready(scene.ask(all())).unwrap(), 1);
            settle().await;
            end(&scene.view);
            // A call after the invalidation does not join a load that began before it.
            let mut call = pin!(scene.ask(all()));
            if let Poll::Ready(result) = poll!(call.as_mut()) {
                assert_eq!(result.unwrap(), 99, "after `{name}`");
            } else {
                assert_eq!(scene.source.runs(), 2, "after `{name}`");
                scene.source.answer(1);
                settle().await;
                assert!(poll!(call.as_mut()).is_pending(), "after `{name}`");
                scene.source.answer(3);
                assert_eq!(call.await.unwrap(), 3, "after `{name}`");
                assert_eq!(scene.cached(), Some(3), "after `{name}`");
            }
        }
    }
}

async fn a_refresh_is_discarded_if_its_key_was_invalidated(eviction: Eviction) {
    for (name, end) in ENDINGS {
        for age in [8, 15] {
            let scene = Scene::new(eviction).await;
            scene.clock.advance(seconds(age));
            assert_eq!(ready(scene.ask(all())).unwrap(), 1);
            settle().await;
            end(&scene.view);
            let before = scene.cached();
            scene.source.answer(2);
            settle().await;
            assert_eq!(scene.cached(), before, "after `{name}`");
            assert_eq!(scene.stats().stale_discards, 1, "after `{name}`");
        }
    }
}

async fn a_refresh_is_discarded_if_its_key_was_expired(eviction: Eviction) {
    for age in [8, 15] {
        let scene = Scene::new(eviction).await;
        scene.clock.advance(seconds(age));
        assert_eq!(ready(scene.ask(all())).unwrap(), 1);
        settle().await;
        scene.view.expire_key("k").await.unwrap();
        scene.source.answer(2);
        settle().await;
        assert_eq!(scene.cached(), None);
        assert_eq!(scene.stats().stale_discards, 1);
        assert_eq!(ready(scene.ask(all())).unwrap(), 1, "expiring a key keeps the windows for stale values");
    }
}
