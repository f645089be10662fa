use std::ops::RangeInclusive;

use super::*;

mod simulated;

fn with(
    publisher: &str,
    generation: u64,
    sequence: u64,
    what: CacheInvalidation,
) -> CacheInvalidationMessage {
    CacheInvalidationMessage::new(publisher, generation, sequence, what)
}

fn key(publisher: &str, generation: u64, sequence: u64) -> CacheInvalidationMessage {
    with(publisher, generation, sequence, CacheInvalidation::Key("k".into()))
}

fn at(publisher: &str, generation: u64, sequence: u64) -> CachePosition {
    CachePosition::new(publisher, generation, sequence)
}

fn gaps<const N: usize>(gaps: [(&str, u64, RangeInclusive<u64>); N]) -> Verdict {
    let gaps = gaps.map(|(publisher, generation, missing)| Gap::new(publisher.into(), generation, missing));
    Verdict::Gap(gaps.into_iter().collect())
}

/// The state of the cache `me` after it has applied these messages.
fn after(applied: &[CacheInvalidationMessage]) -> Positions {
    let mut positions = Positions::new("me", 1);
    for message in applied {
        positions.applied(message);
    }
    positions
}

#[test]
fn only_messages_of_the_same_generation_are_its_own() {
    let positions = Positions::new("me", 1);
    assert_eq!(positions.judge(&key("me", 1, 9)), Verdict::Own);
    assert_eq!(positions.judge(&with("me", 1, 9, CacheInvalidation::Position)), Verdict::Own);
    assert_eq!(
        positions.judge(&key("me", 2, 1)),
        Verdict::Apply,
        "another generation counts as another cache"
    );
    assert!(after(&[key("me", 1, 9)]).all().is_empty());
}

#[test]
fn each_publisher_is_counted_separately() {
    let positions = after(&[key("a", 1, 1), key("b", 1, 1), key("a", 1, 2)]);
    assert_eq!(positions.judge(&key("a", 1, 3)), Verdict::Apply);
    assert_eq!(positions.judge(&key("b", 1, 2)), Verdict::Apply);
    assert_eq!(positions.judge(&key("c", 1, 1)), Verdict::Apply);
    let mut all = positions.all();
    all.sort_by_key(|position| position.publisher().to_owned());
    assert_eq!(all, [at("a", 1, 2), at("b", 1, 1)]);
}

#[test]
fn a_gap_is_reported_until_the_message_after_it_is_applied() {
    let mut positions = after(&[key("a", 1, 1)]);
    let behind = key("a", 1, 4);
    for _ in 0..2 {
        assert_eq!(positions.judge(&behind), gaps([("a", 1, 2..=3)]));
    }
    positions.applied(&behind);
    assert_eq!(positions.judge(&key("a", 1, 5)), Verdict::Apply);
    assert_eq!(positions.judge(&key("a", 1, 3)), Verdict::Duplicate);
    assert_eq!(positions.judge(&behind), Verdict::Duplicate);
}

#[test]
fn a_duplicate_does_not_move_the_position_back() {
    let positions = after(&[key("a", 1, 1), key("a", 1, 2), key("a", 1, 1)]);
    assert_eq!(positions.all(), [at("a", 1, 2)]);
}

#[test]
fn all_earlier_messages_of_an_unknown_publisher_are_missing() {
    let mut positions = Positions::new("me", 1);
    assert_eq!(positions.judge(&key("a", 1, 4)), gaps([("a", 1, 1..=3)]));
    positions.rebase(&[at("a", 1, 3)]);
    assert_eq!(positions.judge(&key("a", 1, 4)), Verdict::Apply, "it was published before the subscription");
    assert_eq!(positions.judge(&key("a", 1, 6)), gaps([("a", 1, 4..=5)]));
}

#[test]
fn a_new_generation_shows_that_the_end_of_the_previous_one_may_be_missing() {
    let mut positions = after(&[key("a", 1, 1), key("a", 1, 2)]);
    assert_eq!(positions.judge(&key("a", 9, 1)), gaps([("a", 1, 3..=u64::MAX)]));
    assert_eq!(positions.judge(&key("a", 9, 3)), gaps([("a", 1, 3..=u64::MAX), ("a", 9, 1..=2)]));
    positions.applied(&key("a", 9, 1));
    assert_eq!(positions.judge(&key("a", 9, 2)), Verdict::Apply);
    assert_eq!(
        positions.judge(&key("a", 5, 1)),
        gaps([("a", 9, 2..=u64::MAX)]),
        "the first generation has ended"
    );
}

#[test]
fn a_late_message_is_compared_with_its_own_generation() {
    let mut positions = after(&[key("a", 1, 1), key("a", 1, 2), key("a", 9, 1)]);
    assert_eq!(positions.judge(&key("a", 1, 2)), Verdict::Duplicate);
    assert_eq!(positions.judge(&key("a", 1, 3)), Verdict::Apply);
    assert_eq!(positions.judge(&key("a", 1, 5)), gaps([("a", 1, 3..=4)]));
    positions.applied(&key("a", 1, 3));
    assert_eq!(positions.judge(&key("a", 9, 2)), Verdict::Apply, "the other generation is unchanged");
    let both = gaps([("a", 9, 2..=u64::MAX), ("a", 1, 4..=u64::MAX)]);
    assert_eq!(
        positions.judge(&key("a", 5, 1)),
        both,
        "a generation that published again may have published more"
    );
}

#[test]
fn two_caches_with_the_same_name_lose_no_message() {
    let mut positions = after(&[key("a", 1, 1), key("a", 2, 1)]);
    for sequence in 2..10 {
        for generation in [1, 2] {
            assert_eq!(positions.judge(&key("a", generation, sequence)), Verdict::Apply);
            positions.applied(&key("a", generation, sequence));
        }
    }
    assert_eq!(positions.judge(&key("a", 1, 11)), gaps([("a", 1, 10..=10)]));
}

#[test]
fn a_flush_covers_missing_messages_before_it() {
    let flush =
        |publisher, generation, sequence| with(publisher, generation, sequence, CacheInvalidation::Flush);
    let mut positions = after(&[key("a", 1, 1)]);
    assert_eq!(positions.judge(&flush("a", 1, 2)), Verdict::Apply);
    assert_eq!(positions.judge(&flush("a", 1, 9)), Verdict::Covered);
    assert_eq!(positions.judge(&flush("a", 2, 1)), Verdict::Covered);
    assert_eq!(positions.judge(&flush("b", 1, 9)), Verdict::Covered);
    assert_eq!(positions.judge(&flush("a", 1, 1)), Verdict::Duplicate);
    positions.applied(&flush("a", 1, 9));
    assert_eq!(positions.judge(&key("a", 1, 10)), Verdict::Apply);
}

#[test]
fn a_position_shows_that_the_last_messages_are_missing() {
    let position = |generation, sequence| with("a", generation, sequence, CacheInvalidation::Position);
    let mut positions = after(&[key("a", 1, 1), key("a", 1, 2)]);
    assert_eq!(positions.judge(&position(1, 2)), Verdict::UpToDate);
    assert_eq!(positions.judge(&position(1, 1)), Verdict::UpToDate, "it is outdated");
    assert_eq!(positions.judge(&position(1, 4)), gaps([("a", 1, 3..=4)]));
    positions.applied(&position(1, 4));
    assert_eq!(positions.judge(&key("a", 1, 5)), Verdict::Apply);
    assert_eq!(
        positions.judge(&position(2, 0)),
        gaps([("a", 1, 5..=u64::MAX)]),
        "a new generation announces itself"
    );
    positions.applied(&position(2, 0));
    assert_eq!(positions.judge(&key("a", 2, 1)), Verdict::Apply);
    assert_eq!(Positions::new("me", 1).judge(&position(1, 0)), Verdict::UpToDate);
}

#[test]
fn an_unsequenced_message_is_applied_and_not_recorded() {
    let message = CacheInvalidationMessage::unsequenced("me", CacheInvalidation::Flush);
    let mut positions = Positions::new("me", 0);
    for _ in 0..2 {
        assert_eq!(positions.judge(&message), Verdict::Apply);
        positions.applied(&message);
    }
    assert!(positions.all().is_empty());
}

#[test]
fn an_absurdly_high_number_leads_to_a_flush() {
    let mut positions = after(&[key("a", 1, 1)]);
    assert_eq!(positions.judge(&key("a", 1, MAX_REPLAY + 2)), gaps([("a", 1, 2..=MAX_REPLAY + 1)]));
    assert_eq!(positions.judge(&key("a", 1, MAX_REPLAY + 3)), Verdict::Flush);
    positions.applied(&key("a", 1, u64::MAX));
    assert_eq!(positions.judge(&key("a", 2, 1)), Verdict::Apply, "no message can follow the highest number");
    assert_eq!(positions.compare(&[at("b", 1, u64::MAX)]), Verdict::Flush);
}

#[test]
fn a_new_subscription_shows_the_messages_missed_in_between() {
    let mut positions = after(&[key("a", 1, 2), key("b", 1, 1), key("c", 1, 1)]);
    let baseline = [at("a", 1, 2), at("b", 1, 3), at("d", 1, 2), at("c", 1, 1), at("me", 1, 50)];
    assert_eq!(positions.compare(&baseline), gaps([("b", 1, 2..=3), ("d", 1, 1..=2)]));
    positions.rebase(&baseline);
    assert_eq!(positions.compare(&baseline), Verdict::UpToDate);
    assert_eq!(positions.judge(&key("d", 1, 3)), Verdict::Apply);
    let without_c = &baseline[..3];
    assert_eq!(
        positions.compare(without_c),
        gaps([("c", 1, 2..=u64::MAX)]),
        "the bus may have forgotten this publisher"
    );
    assert_eq!(positions.compare(&[]), Verdict::Flush, "a bus without positions may have lost any message");
}

#[test]
fn every_generation_of_a_baseline_may_still_be_running() {
    let mut positions = Positions::new("me", 1);
    positions.rebase(&[at("a", 9, 3), at("a", 1, 5)]);
    let both = gaps([("a", 9, 4..=u64::MAX), ("a", 1, 6..=u64::MAX)]);
    assert_eq!(positions.judge(&key("a", 4, 1)), both);
}

#[test]
fn memory_is_bounded_and_a_forgotten_publisher_leads_to_a_flush() {
    let mut positions = Positions::new("me", 1);
    for n in 0..MAX_PUBLISHERS {
        let message = key(&format!("node-{n}"), 1, 1);
        assert_eq!(positions.judge(&message), Verdict::Apply);
        positions.applied(&message);
    }
    positions.applied(&key("node-0", 1, 2));
    assert_eq!(positions.judge(&key("one more", 1, 1)), Verdict::Flush);
    positions.applied(&key("one more", 1, 1));
    assert_eq!(positions.all().len(), MAX_PUBLISHERS);
    assert_eq!(positions.judge(&key("one more", 1, 2)), Verdict::Apply);
    assert_eq!(positions.judge(&key("node-0", 1, 3)), Verdict::Apply, "it published recently");
    assert_eq!(positions.judge(&key("node-1", 2, 1)), Verdict::Flush, "it was forgotten");
    positions.rebase(&[at("yet another", 1, 1)]);
    assert_eq!(positions.all().len(), MAX_PUBLISHERS);
    assert_eq!(positions.judge(&key("yet another", 1, 2)), Verdict::Flush);
}

#[test]
fn in_a_full_table_a_generated_name_is_judged_by_its_numbers() {
    let job = |run, sequence| key(&generated_name("job", run), run, sequence);
    let positions = after(&(0..=MAX_PUBLISHERS as u64).map(|run| job(run, 1)).collect::<Vec<_>>());
    assert_eq!(positions.judge(&job(u64::MAX, 1)), Verdict::Apply);
    assert_eq!(
        positions.judge(&job(0, 2)),
        gaps([(&generated_name("job", 0), 0, 1..=1)]),
        "it was forgotten"
    );
}

#[test]
fn covered_messages_leave_the_ends_of_other_generations_missing() {
    let positions = after(&[key("a", 1, 1)]);
    assert_eq!(positions.judge_without_earlier(&key("a", 1, 9)), Verdict::Apply);
    assert_eq!(positions.judge_without_earlier(&key("a", 2, 9)), gaps([("a", 1, 2..=u64::MAX)]));
}

#[test]
fn generations_are_bounded_and_the_active_ones_are_kept() {
    let mut positions = Positions::new("me", 1);
    for generation in 1..=20 {
        positions.applied(&key("a", generation, 1));
        positions.applied(&key("a", 1, generation));
    }
    assert_eq!(positions.all().len(), MAX_GENERATIONS);
    assert_eq!(positions.judge(&key("a", 1, 21)), Verdict::Apply);
    assert_eq!(positions.judge(&key("a", 21, 1)), gaps([("a", 20, 2..=u64::MAX), ("a", 1, 21..=u64::MAX)]));

    let mut positions = Positions::new("me", 1);
    let baseline: Vec<_> = (1..=5).map(|generation| at("a", generation, 1)).collect();
    positions.rebase(&baseline);
    assert_eq!(positions.all().len(), MAX_GENERATIONS);
    assert_eq!(
        positions.judge(&key("a", 6, 1)),
        Verdict::Flush,
        "a running generation may have been forgotten"
    );
}
