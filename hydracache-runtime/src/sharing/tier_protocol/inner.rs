//! The markers of the values that a value was made of. Its record lists them like those of its own tags.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use super::SecondTier;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::time::sleep::system_sleep;
use crate::dependency::{Dependencies, Kind, Name, name_prefix};
use crate::entry::Entry;
use crate::lease::{Marker, Near, SeenMarkers};
use crate::sharing::tier_storage::Names;

/// A record counts its markers in 16 bits, and those of inner values need room too.
const MAX_TAGS: usize = 45_000;

pub(super) const EVERY_TAG: &str =
    "it depends on every tag: it, or a call in its loader, has no value to take tags from, or too many";

impl SecondTier {
    /// The names of the markers that an entry needs besides its own. `Err` says why it must stay out of the
    /// tier.
    pub(super) fn inner_names(&self, entry: &Entry) -> Result<BTreeSet<String>, &'static str> {
        if entry.tags.count() > MAX_TAGS {
            return Err("it has too many tags for one record");
        }
        let mut markers = BTreeSet::new();
        let all = match entry.dependencies() {
            Some(all) if !planted(PlantedBug::RecordWithoutDependencies) => all,
            _ => return Ok(markers),
        };
        let names = all.exact_names()?;
        for Name { kind, text } in &names {
            match kind {
                Kind::Key | Kind::RewrittenKey => {
                    markers.extend(self.names.of_entry(text, std::iter::empty()));
                }
                Kind::Tag => _ = markers.insert(self.names.tag(text)),
                // Each key has their markers.
                Kind::Flush | Kind::Namespace => {}
                Kind::AnyTag => return Err(EVERY_TAG),
                Kind::KeyPrefix | Kind::TagPrefix | Kind::Anything => unreachable!("the names are exact"),
            }
        }
        if all.exact_copies().any(|near| near.markers.get().is_some_and(|seen| seen.all().is_empty())) {
            return Err("its loader makes a call that the tier does not see, such as a bypassed one");
        }
        Ok(markers)
    }

    /// Adds the markers as they were when the inner values were read. `None` if one is not known, or has
    /// changed between two reads.
    pub(super) async fn add_inner(
        &self,
        markers: &mut Vec<(String, Marker)>,
        mut names: BTreeSet<String>,
        all: &Dependencies,
    ) -> Option<()> {
        let mut seen: HashMap<u64, Marker> = SeenMarkers::new(markers).all().iter().copied().collect();
        let mut add = |markers: &SeenMarkers| {
            let is_same = |(name, marker): &(u64, Marker)| seen.entry(*name).or_insert(*marker) == marker;
            (markers.is_unread() || markers.all().iter().all(is_same)).then_some(())
        };
        for near in all.exact_copies().collect::<Vec<_>>() {
            self.wait_for_markers(near).await;
            add(near.markers.get()?)?;
        }
        add(&self.read_late(&names, all).await?)?;
        for (own, _) in &*markers {
            names.remove(own);
        }
        for name in names {
            let marker = *seen.get(&SeenMarkers::hash(&name))?;
            markers.push((name, marker));
        }
        Some(())
    }

    /// A value that has added tags learns their markers in the background.
    pub(crate) async fn wait_for_markers(&self, near: &Near) {
        let mut pause = Duration::from_millis(1);
        while near.expects_markers() && pause < self.config.timeout {
            system_sleep(pause).await;
            pause *= 2;
        }
    }

    /// What a marker of a record stands for.
    pub(super) fn names_of<'a>(&self, marker: &'a str) -> impl Iterator<Item = Name> + use<'a> {
        let exact = match self.names.parts_of(marker) {
            Some(("k", key)) => Some((Kind::Key, key)),
            Some(("t", tag)) => Some((Kind::Tag, tag)),
            Some(("n", segment)) => Some((Kind::Namespace, segment)),
            _ => None,
        };
        // A concealed key may be any key of its function.
        let wide =
            Names::number_of_concealed(marker).and(exact).map(|(_, key)| (Kind::KeyPrefix, name_prefix(key)));
        exact.into_iter().chain(wide).map(|(kind, text)| Name { kind, text: text.to_owned() })
    }
}
