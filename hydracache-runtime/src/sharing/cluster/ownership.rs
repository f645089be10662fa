//! Rendezvous hashing: each member has a score for a key, and the highest score owns it.
//!
//! All processes with the same members find the same owner. When a member leaves, only its own keys move.
//! When one joins, it takes its share and no other key moves.
//!
//! Algorithm: weighted rendezvous hashing (Thaler and Ravishankar 1998, Schindelhauer and Schomaker 2005)
//! with 64-bit XXH3.

use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The name of the algorithm in diagnostics.
pub(super) const RESOLVER: &str = "rendezvous";

/// A member that can own keys.
pub trait Rank {
    /// Its name, which must be unique.
    fn name(&self) -> &str;

    /// Its share of the keys relative to other members. With 0 it owns none.
    fn weight(&self) -> u32;
}

/// The member that owns `key`. `None` if no member has a weight. O(members).
pub fn owner<'a, M: Rank>(key: &str, members: impl IntoIterator<Item = &'a M>) -> Option<&'a M> {
    let ranked = members.into_iter().filter(|member| member.weight() > 0);
    let ranked = ranked.map(|member| (score(key, member), member));
    // The name breaks a tie, so that the order of the members does not matter.
    let highest =
        ranked.max_by(|(first, a), (second, b)| first.total_cmp(second).then_with(|| a.name().cmp(b.name())));
    highest.map(|(_, member)| member)
}

/// The score of a member for a key: `-weight / ln(u)` with a uniform `u`. It gives each member its weighted
/// share.
fn score(key: &str, member: &impl Rank) -> f64 {
    let seed = xxh3_64_with_seed(member.name().as_bytes(), 0);
    // The added half keeps the number strictly between 0 and 1.
    #[allow(clippy::cast_precision_loss, reason = "53 bits fit exactly")]
    let uniform = ((xxh3_64_with_seed(key.as_bytes(), seed) >> 11) as f64 + 0.5) / (1_u64 << 53) as f64;
    -f64::from(member.weight()) / uniform.ln()
}

#[cfg(test)]
mod tests {
    use std::collections::HashMap;

    use super::*;

    #[derive(Debug, PartialEq)]
    struct Member(&'static str, u32);

    impl Rank for Member {
        fn name(&self) -> &str {
            self.0
        }

        fn weight(&self) -> u32 {
            self.1
        }
    }

    fn members<const N: usize>(names: [&'static str; N]) -> [Member; N] {
        names.map(|name| Member(name, 1))
    }

    fn shares(members: &[Member], keys: u32) -> HashMap<&str, u32> {
        let mut shares = HashMap::new();
        for key in 0..keys {
            *shares.entry(owner(&format!("key:{key}"), members).unwrap().name()).or_default() += 1;
        }
        shares
    }

    #[test]
    fn owners_never_change_between_versions() {
        // Nodes with different versions must agree. If this fails, the algorithm has changed.
        let members = members(["a", "b", "c"]);
        let owners = ["user:1", "user:2", "user:3", "user:4", "user:5", "user:6"];
        assert_eq!(owners.map(|key| owner(key, &members).unwrap().0).concat(), "ccabbb");
    }

    #[test]
    fn the_order_of_the_members_does_not_matter() {
        let (one, other) = (members(["a", "b", "c", "d"]), members(["d", "b", "a", "c"]));
        for key in 0..1_000 {
            let key = format!("key:{key}");
            assert_eq!(owner(&key, &one), owner(&key, &other));
        }
    }

    #[test]
    fn when_a_member_leaves_only_its_keys_move() {
        let (all, fewer) = (members(["a", "b", "c", "d"]), members(["a", "b", "c"]));
        for key in 0..1_000 {
            let key = format!("key:{key}");
            let before = owner(&key, &all).unwrap();
            if before.name() != "d" {
                assert_eq!(owner(&key, &fewer), Some(before));
            }
        }
    }

    #[test]
    fn members_own_keys_in_proportion_to_their_weight() {
        let even = members(["a", "b", "c", "d"]);
        assert!(shares(&even, 40_000).values().all(|&share| (9_500..10_500).contains(&share)));
        let uneven = [Member("a", 3), Member("b", 1), Member("idle", 0)];
        let shares = shares(&uneven, 40_000);
        assert!((29_300..30_700).contains(&shares["a"]), "{shares:?}");
        assert_eq!(shares.get("idle"), None);
    }

    #[test]
    fn without_members_a_key_has_no_owner() {
        assert_eq!(owner::<Member>("key", []), None);
        assert_eq!(owner("key", &[Member("idle", 0)]), None);
    }
}
