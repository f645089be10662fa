//! [`ByTarget`]: the open hidings of a cache by their targets, so that a check compares a value only with the
//! writes that may reach it.

use std::collections::hash_map::Entry;

use smallvec::SmallVec;
use smol_str::SmolStr;

use super::hider::Hider;
use super::value::any_target_name;
use crate::base::sync::Arc;
use crate::dependency::Kind;
use crate::engine::{Target, Write};

/// The hidings that have one target.
type Group = SmallVec<Hider, 1>;

#[derive(Debug, Default)]
pub(super) struct ByTarget {
    named: foldhash::HashMap<SmolStr, Group>,
    /// The targets without a name, by their [widest form](widest_form). Each call of an annotated write has
    /// the same ones, so there are few.
    unnamed: Vec<(Target, Group)>,
    /// The writes with many targets, which have their own index.
    large: Group,
}

impl ByTarget {
    pub(super) fn add(&mut self, hider: &Hider) {
        let Some(targets) = hider.targets.few_targets() else { return self.large.push(hider.clone()) };
        for target in targets {
            let group = if let Some(name) = target.name() {
                self.named.entry(name.clone()).or_default()
            } else if let Some(at) = self.position_of_unnamed(target) {
                &mut self.unnamed[at].1
            } else {
                &mut self.unnamed.push_mut((widest_form(target), Group::new())).1
            };
            group.push(hider.clone());
        }
    }

    pub(super) fn remove(&mut self, write: &Arc<Write>) {
        let Some(targets) = write.few_targets() else { return remove_from(&mut self.large, write) };
        for target in targets {
            if let Some(name) = target.name()
                && let Entry::Occupied(mut group) = self.named.entry(name.clone())
            {
                remove_from(group.get_mut(), write);
                if group.get().is_empty() {
                    group.remove();
                }
            } else if let Some(at) = self.position_of_unnamed(target) {
                remove_from(&mut self.unnamed[at].1, write);
                if self.unnamed[at].1.is_empty() {
                    self.unnamed.swap_remove(at);
                }
            }
        }
    }

    fn position_of_unnamed(&self, target: &Target) -> Option<usize> {
        let wanted = widest_form(target);
        self.unnamed.iter().position(|(known, _)| *known == wanted)
    }

    /// Whether `test` holds for a group of hidings that may reach this part of a value. `all` are the hidings
    /// of all groups.
    pub(super) fn any_group(
        &self,
        kind: Kind,
        text: &str,
        all: &[Hider],
        mut test: impl FnMut(&[Hider]) -> bool,
    ) -> bool {
        test(&self.large)
            || self.unnamed.iter().any(|(target, group)| target.reaches(kind, text) && test(group))
            || any_target_name(kind, text, true, |name| match name {
                Some(name) => self.named.get(name).is_some_and(|group| test(group)),
                None => test(all),
            })
    }
}

/// Cuts a start to its first segment, so that the writes of `shop:{id}:*` share one group.
fn widest_form(target: &Target) -> Target {
    match target {
        Target::Start(start) => Target::Start(start.split_inclusive(':').next().unwrap_or_default().into()),
        other => other.clone(),
    }
}

fn remove_from(group: &mut Group, write: &Arc<Write>) {
    if let Some(at) = group.iter().rposition(|hider| hider.is_of(write)) {
        group.swap_remove(at);
    }
}

#[cfg(test)]
mod tests {
    use std::panic::Location;

    use proptest::prelude::*;

    use super::*;
    use crate::base::time::clock::Tick;
    use crate::engine::hiding::HidingWrite;

    const NAME: &str = "[a-c](:[a-c]){0,2}";

    fn hider(targets: impl IntoIterator<Item = Target>) -> Hider {
        let write = HidingWrite { place: Location::caller(), since: Tick::ALWAYS };
        Hider { targets: Write::begin(targets.into_iter()), write, is_reported_here: true, adopters: None }
    }

    fn target() -> impl Strategy<Value = Target> {
        prop_oneof![
            8 => NAME.prop_map(|name| Target::Tag(name.into())),
            8 => NAME.prop_map(|name| Target::Keys(name.into())),
            2 => NAME.prop_map(|name| Target::Start(format!("{name}:").into())),
            1 => Just(Target::Keys("".into())),
            1 => Just(Target::Everything),
        ]
    }

    fn targets() -> impl Strategy<Value = Vec<Target>> {
        prop_oneof![9 => prop::collection::vec(target(), 1..4), 1 => prop::collection::vec(target(), 33)]
    }

    proptest! {
        #[test]
        fn each_hiding_that_reaches_a_part_is_found_until_it_is_removed(
            writes in prop::collection::vec(targets(), 1..6),
            text in NAME,
        ) {
            let mut open: Vec<_> = writes.into_iter().map(hider).collect();
            let mut index = ByTarget::default();
            for hider in &open {
                index.add(hider);
            }
            while !open.is_empty() {
                for kind in [Kind::Key, Kind::Tag, Kind::Namespace, Kind::KeyPrefix, Kind::TagPrefix, Kind::Flush] {
                    for hider in open.iter().filter(|hider| hider.targets.reaches_name(kind, &text)) {
                        let has_it = |group: &[Hider]| group.iter().any(|one| one.is_of(&hider.targets));
                        prop_assert!(index.any_group(kind, &text, &open, has_it), "{kind:?} {hider:?}");
                    }
                }
                index.remove(&open.remove(0).targets);
            }
            prop_assert!(index.named.is_empty() && index.unnamed.is_empty() && index.large.is_empty());
        }
    }

    #[test]
    fn a_tag_is_compared_with_none_of_300_unrelated_writes() {
        let of_user = |id| {
            hider([Target::Tag(format!("user:{id}").into()), Target::Start(format!("team:{id}:").into())])
        };
        let open: Vec<_> = (0..300).map(of_user).collect();
        let mut index = ByTarget::default();
        for hider in &open {
            index.add(hider);
        }
        let compared = ["product:7", "user:7", "team:7"].map(|tag| {
            let mut compared = 0;
            index.any_group(Kind::Tag, tag, &open, |group| {
                compared += group.len();
                false
            });
            compared
        });
        assert_eq!((compared, index.unnamed.len()), ([0, 1, 300], 1));
    }
}
