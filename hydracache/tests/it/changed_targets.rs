//! The body of a write changes an argument that a target uses.

use std::future::pending;
use std::panic::{AssertUnwindSafe, catch_unwind};

use futures_util::FutureExt as _;
use hydracache::prelude::*;
use hydracache::writes::CommitList;

use crate::support::{Down, isolated_sync};

#[cached(tags = ["squad:{id}"])]
fn squad(id: u64) -> u64 {
    id
}

/// Which of the squads 1 to 3 a write invalidates that moves a player from the first to the second.
fn invalidated_by<R>(write: impl FnOnce(&mut Player) -> R) -> Vec<u64> {
    isolated_sync(|| {
        (1..=3).for_each(|id| _ = squad(id));
        _ = catch_unwind(AssertUnwindSafe(|| write(&mut Player { squad: 1 })));
        (1..=3).filter(|id| squad::peek(*id).is_none()).collect()
    })
}

#[derive(Debug)]
struct Player {
    squad: u64,
}

impl Player {
    #[invalidates(tags = ["squad:{self.squad}"])]
    async fn move_on(&mut self, end: impl Future<Output = Result<(), Down>>) -> Result<(), Down> {
        self.squad += 1;
        end.await
    }

    #[invalidates(tags = ["squad:{self.squad}"])]
    fn lend(&mut self) -> &u64 {
        self.squad += 1;
        &self.squad
    }

    #[invalidates(squad(self.squad), at = commit(list))]
    fn commit(&mut self, list: &CommitList) {
        self.squad += 1;
        list.commit().fire();
    }

    #[cache_put(squad(self.squad) = 9)]
    fn put(&mut self, step: fn(&mut Self)) {
        step(self);
    }
}

#[test]
fn the_old_and_the_new_target_are_invalidated_however_the_body_ends() {
    assert_eq!(invalidated_by(|player| player.move_on(async { Ok(()) }).now_or_never()), [1, 2]);
    assert_eq!(invalidated_by(|player| player.move_on(async { Err(Down) }).now_or_never()), [1, 2]);
    assert_eq!(invalidated_by(|player| player.move_on(async { panic!("late") }).now_or_never()), [1, 2]);
    assert_eq!(invalidated_by(|player| player.move_on(pending()).now_or_never()), [1, 2]);
    assert_eq!(invalidated_by(|player| player.commit(&CommitList::new())), [1, 2]);
}

#[test]
fn a_loop_and_other_arguments_work_too() {
    #[invalidates(for one in all.iter() { tags = ["{kind}:{one.squad}"] })]
    fn move_all(kind: String, all: &mut [Player]) -> String {
        for one in all.iter_mut() {
            one.squad += 1;
        }
        kind
    }
    assert_eq!(invalidated_by(|player| move_all("squad".to_owned(), std::slice::from_mut(player))), [1, 2]);
}

#[test]
fn all_that_the_target_could_name_is_invalidated_if_it_cannot_be_evaluated_again() {
    struct NoClone(u64);
    #[invalidates(squad(player.squad + offset.0))]
    fn consuming(player: &mut Player, offset: NoClone) -> NoClone {
        player.squad += 1;
        offset
    }
    assert_eq!(invalidated_by(|player| *player.lend()), [1, 2, 3]);
    assert_eq!(invalidated_by(|player| consuming(player, NoClone(0))), [1, 2, 3]);
}

#[test]
fn a_value_is_put_only_if_its_key_stays() {
    assert_eq!(invalidated_by(|player| player.put(|player| player.squad += 1)), [1, 2]);
    assert_eq!(invalidated_by(|player| player.put(|_| ())), [0_u64; 0]);
}

#[test]
fn the_future_stays_send() {
    fn is_send(_: impl Send) {}
    is_send(Player { squad: 1 }.move_on(pending()));
}

impl Player {
    #[invalidates(tags = ["squad:{self.squad}"])]
    #[invalidates(squad(self.squad))]
    fn checked(&mut self) -> &'static str {
        self.squad += 1;
        tracing::info!(?self.squad, old = %self.squad, %self.squad, "moved {}", self.squad % self.squad);
        assert!(self.squad < 3, "squad {} is full", self.squad);
        assert!(self.squad > 1);
        stringify!(self.squad)
    }
}

#[test]
fn macros_that_print_their_code_show_self() {
    let (log, _collecting) = test_tools::log::Log::of_this_thread();
    assert_eq!(invalidated_by(|player| assert_eq!(player.checked(), "self.squad")), [1, 2]);
    assert_eq!(log.count(&["self.squad=2 old=2 self.squad=2"]), 1);
}

#[test]
#[should_panic(expected = "assertion failed: self.squad > 1")]
fn so_does_a_failed_assertion() {
    isolated_sync(|| Player { squad: 0 }.checked());
}

#[test]
fn a_reference_inside_another_type_invalidates_all_that_the_target_could_name() {
    #[invalidates(for one in player.iter() { squad(one.squad) })]
    fn wrapped(player: Option<&mut Player>) {
        if let Some(player) = player {
            player.squad += 1;
        }
    }
    assert_eq!(invalidated_by(|player| wrapped(Some(player))), [1, 2, 3]);
}

#[test]
fn so_does_one_behind_a_pattern_but_not_its_neighbour() {
    #[invalidates(squad(player.squad))]
    fn transfer((player, step): (&mut Player, u64)) {
        player.squad += step;
    }
    #[invalidates(squad(id))]
    fn visit((player, id): (&mut Player, u64)) {
        player.squad += id;
    }
    #[invalidates(squad(id))]
    fn watch(&mut Player { squad: id }: &mut Player) {
        assert_eq!(id, 1);
    }
    assert_eq!(invalidated_by(watch), [1]);
    assert_eq!(invalidated_by(|player| transfer((player, 1))), [1, 2, 3]);
    assert_eq!(invalidated_by(|player| visit((player, 3))), [3]);
}

#[test]
fn a_target_in_an_owned_argument_stays_exact() {
    #[derive(Default)]
    struct Coach {
        squad: u64,
        games: u64,
    }
    impl Coach {
        fn play(&mut self) {
            self.games += 1;
        }
    }
    #[invalidates(squad(coach.squad), tags = ["squad:{coach.squad}"])]
    fn train(mut coach: Coach) -> Coach {
        coach.games += 1;
        coach.play();
        Coach::play(&mut coach);
        coach
    }
    #[invalidates(squad(coach.squad))]
    fn leave(coach: Coach) -> Coach {
        let mut former = coach;
        former.squad = 0;
        former
    }
    let coach = || Coach { squad: 1, ..Coach::default() };
    assert_eq!([invalidated_by(|_| train(coach())), invalidated_by(|_| leave(coach()))], [[1]; 2]);
}
