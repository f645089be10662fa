//! The names of values and markers in a tier.
//!
//! Each name begins with the name of the cache, so that caches of one tier do not meet. Keys and tags are in
//! their stored forms, so names stay short.
//!
//! | name | is |
//! |---|---|
//! | `cache:v:<type>:<key>` | a value. The type is a hash of its type, its codec and the version of its function, so that the versions of a rolling deployment do not replace each other's values. For a function without a version, it includes the build |
//! | `cache:p:<name>` | a checkpoint: up to where the outbox of a database has been applied to the tier |
//! | `cache:c:<name of a value or checkpoint>` | the load lock of the process that renews it |
//! | `cache:c:h:<number>` | the load lock that stands for all keys of the bulk loads of one process |
//! | `cache:k:<key>` | the marker of a key, without the version of its function and its time zones: an invalidation concerns all of them. A key with type arguments has a second one without their modules |
//! | `cache:n:<segment>` | the marker of all keys that begin with this segment |
//! | `cache:t:<tag>` | the marker of a tag |
//! | `cache:t:%start:<segment>:` | the marker of all tags with this first segment, for a write that cannot know the rest |
//! | `cache:t:%pause:<target>` | when the caching of a target was last paused; without a target, of any. No record has it |
//! | `cache:t:%key:<digest>` | the marker of a key of a `memory_only` function, see `key/secret.rs` |
//! | `cache:t:db:%*:%plain:<function>` | the marker of all those keys, for writers where the function is not `memory_only` |
//! | `cache:k:<function>:%#<number>` | the marker of a key of a `memory_only` function, in a record on the disk |
//! | `cache:y` | the types of the stored values, for a reader that names no type |
//! | `cache:w` | the list of the open writes. A tier may add names that begin with `cache:w:` |
//! | `cache:a` | the marker of all values |
//! | `cache:a:start` | changes before the marker of any start. No record has it, see [`Names::any_start`] |
//! | `cache:e:<number>` | an epoch, see [`Names::epochs`] |

use std::borrow::Cow;
use std::collections::HashSet;

use xxhash_rust::xxh3::{xxh3_64, xxh3_128};

use crate::engine::{pause_tag, paused_by};
use crate::invalidation::CacheInvalidation;
use crate::key::tag::{Reserved, entities, forms, implied, in_db, starts};
use crate::key::{escape_into, in_all_versions, secret, stored, type_arguments, version_of, without_version};
use crate::lease::{Marker, NearCopies};

/// The number of epochs.
const EPOCHS: u64 = 16;

/// Stands before the number of a concealed marker. No key of a function contains this text, because a `%` in
/// an argument is escaped.
const CONCEALED: &str = ":%#";

/// Creates the names of one cache.
#[derive(Debug)]
pub(crate) struct Names {
    /// The escaped name of the cache and a `:`.
    prefix: String,
    /// The id of the engine, if the tier gets only digests of its secret keys.
    digests_of: Option<u64>,
}

impl PartialEq for Names {
    fn eq(&self, other: &Self) -> bool {
        self.prefix == other.prefix
    }
}

impl Names {
    /// The markers of each record begin with this many: those of the cache, its function and its key.
    pub(crate) const FIRST_MARKERS: usize = 3;

    pub(crate) fn new(cache: &str) -> Self {
        let mut prefix = String::new();
        escape_into(cache, |piece| prefix.push_str(piece));
        prefix.push(':');
        Self { prefix, digests_of: None }
    }

    /// Names the secret keys of the engine with this id by their digests.
    pub(crate) fn with_digests(self, cache: u64) -> Self {
        Self { digests_of: Some(cache), ..self }
    }

    fn digest_tag(&self, key: &str) -> Option<String> {
        secret::tag_of(Some(self.digests_of?), key)
    }

    fn has_secret(&self, key: &str) -> bool {
        self.digests_of.is_some() && secret::has_secret(self.digests_of, key)
    }

    /// See [`secret::with_version`].
    pub(crate) fn as_secret_key(&self, without_version: &str) -> Option<String> {
        secret::with_version(self.digests_of?, without_version)
    }

    /// Whether the tier may get a name with this key.
    pub(crate) fn may_have_value(&self, key: &str) -> bool {
        !self.has_secret(key) && secret::split_concealed(key).is_none()
    }

    /// The marker that tells the secret keys of a function of a write that has named one in plain text.
    fn plain_keys(&self, key: &str) -> String {
        let key = without_version(key);
        self.tag(&[Reserved::PlainKeys.text(), key.split(':').next().unwrap_or_default()].concat())
    }

    /// Whether the cache was given no `name`.
    pub(crate) fn are_default(&self) -> bool {
        self.prefix == "default:"
    }

    fn name(&self, kind: char, rest: &str) -> String {
        [&self.prefix, &*kind.encode_utf8(&mut [0; 4]), ":", rest].concat()
    }

    pub(crate) fn value(&self, fingerprint: u64, codec: u8, key: &str) -> String {
        self.name('v', &format!("{fingerprint:016x}{codec:02x}:{key}"))
    }

    /// How the names of all values begin.
    pub(crate) fn start_of_values(&self) -> String {
        self.name('v', "")
    }

    /// The marker of the function or first segment, for the name of a value.
    pub(crate) fn namespace_of_value(&self, name: &str) -> Option<String> {
        let (_, with_type) = self.parts_of(name)?;
        Some(self.namespace(with_type.split_once(':')?.1))
    }

    pub(crate) fn checkpoint(&self, name: &str) -> String {
        self.name('p', &format!("{:032x}", xxh3_128(name.as_bytes())))
    }

    /// The name of the load lock on a record that stays in use while one process renews it.
    pub(crate) fn lock_beside(&self, record: &str) -> String {
        self.name('c', record.trim_prefix(&self.prefix))
    }

    /// The name of the load lock that a process renews for all keys of its bulk loads.
    pub(crate) fn heartbeat(&self, id: u64) -> String {
        self.name('c', &format!("h:{id:016x}"))
    }

    /// The name of the record that lists the types of the stored values.
    pub(crate) fn types(&self) -> String {
        [&self.prefix, "y"].concat()
    }

    #[cfg(any(feature = "disk", feature = "test-util"))]
    pub(crate) fn is_types(name: &str) -> bool {
        name.split_once(':').is_some_and(|(_, name)| name == "y")
    }

    /// The name of the list of the open writes.
    pub(crate) fn writes(&self) -> String {
        [&self.prefix, "w"].concat()
    }

    /// The marker of all values, which a flush changes.
    pub(crate) fn all(&self) -> String {
        [&self.prefix, "a"].concat()
    }

    /// The marker of a key. All versions of a function share it, so that a write invalidates each of them.
    pub(crate) fn key(&self, key: &str) -> String {
        match self.digest_tag(key) {
            Some(tag) => self.tag(&tag),
            None => self.name('k', &without_version(key)),
        }
    }

    /// The second marker of a key with type arguments, which leaves out the modules of the types. A program
    /// in which a type has moved shares it. `None` for any other marker.
    pub(crate) fn portable(&self, marker: &str) -> Option<String> {
        let Some(("k", key)) = self.parts_of(marker) else { return None };
        Some(self.name('k', &type_arguments::portable(key)?))
    }

    /// The markers that a write of a key changes.
    pub(crate) fn of_key(&self, key: &str) -> impl Iterator<Item = String> + use<> {
        let marker = self.key(key);
        let portable = self.portable(&marker);
        std::iter::once(marker).chain(portable)
    }

    /// The marker of all keys that share their first segment with `key`.
    pub(crate) fn namespace(&self, key: &str) -> String {
        let key = without_version(key);
        self.name('n', key.split(':').next().unwrap_or_default())
    }

    pub(crate) fn tag(&self, tag: &str) -> String {
        self.name('t', tag)
    }

    /// The epochs. An invalidation of a tag changes the epoch of the tag before its marker.
    ///
    /// A load may learn of a tag only from the loaded value. The marker of that tag was not read before the
    /// load, so it says nothing about invalidations during the load. The epoch does: it was read before the
    /// load, whatever the tag. There are several, so that an invalidation disturbs few of the loads that it
    /// does not concern.
    pub(crate) fn epochs(&self) -> Vec<String> {
        (0..EPOCHS).map(|number| self.name('e', &number.to_string())).collect()
    }

    pub(crate) fn is_epoch(&self, marker: &str) -> bool {
        matches!(self.parts_of(marker), Some(("e", _)))
    }

    /// Whether a marker of any cache is that of an absence, which no tier stores.
    #[cfg(feature = "disk")]
    pub(crate) fn is_absence(marker: &str) -> bool {
        marker.split_once(":t:").is_some_and(|(_, tag)| Reserved::Absence.matches(tag))
    }

    /// The position of the epoch of a tag in [`epochs`](Self::epochs).
    pub(crate) fn epoch_of(tag: &str) -> usize {
        // A writer changes these two tags together, and one epoch saves it a command.
        let hash = match Reserved::UnknownLists.strip(tag) {
            Some(entity) => xxh3_64(Reserved::AnyRow.tag(entity).as_str().as_bytes()),
            None => xxh3_64(tag.as_bytes()),
        };
        usize::try_from(hash % EPOCHS).expect("there are few epochs")
    }

    /// The markers on which an entry depends.
    pub(crate) fn of_entry<'a>(&self, key: &str, tags: impl Iterator<Item = &'a str>) -> Vec<String> {
        let own = [self.all(), self.namespace(key)];
        let mut all: Vec<_> = own.into_iter().chain(self.of_key(key)).collect();
        let has_secret = self.has_secret(key);
        if has_secret {
            all.push(self.plain_keys(key));
        }
        // The tag of its digest has the same marker as the key.
        let tags = tags.filter(|tag| !has_secret || !Reserved::Digest.matches(tag));
        all.extend(self.of_tags(&tags.collect::<Vec<_>>()));
        all
    }

    /// The markers on which an entry depends for these tags.
    pub(crate) fn of_tags(&self, tags: &[&str]) -> Vec<String> {
        let own = tags.iter().map(|tag| self.tag(tag));
        own.chain(self.starts_of(tags.iter().copied())).collect()
    }

    /// The markers of the first segments of these tags.
    pub(crate) fn starts_of<'a>(&self, tags: impl Iterator<Item = &'a str>) -> Vec<String> {
        starts::of_tags(tags).iter().map(|start| self.tag(start.as_str())).collect()
    }

    /// Whether this is the name of such a marker.
    pub(crate) fn is_start(&self, marker: &str) -> bool {
        self.tag_of(marker).is_some_and(|tag| Reserved::Start.matches(tag))
    }

    /// Of the markers that a load has `read` under these `names`, those that its load lock has.
    ///
    /// A start counts only once its marker has changed, because 0.2.0 computes its locks in this way.
    /// Otherwise each process of a rolling deploy would take over the loads of the other release. On the
    /// disk, a tag in the same slot changes it too.
    pub(crate) fn in_claim(&self, names: &[String], read: &[Option<Marker>]) -> Vec<Option<Marker>> {
        let counts = |name: &str, marker: &Marker| marker.is_change() || !self.is_start(name);
        names.iter().zip(read).map(|(name, marker)| marker.filter(|marker| counts(name, marker))).collect()
    }

    /// The marker that tells whether any start was ever invalidated. On the disk, that of one start cannot:
    /// it shares its slot with tags, and this one only with the markers of whole caches.
    pub(crate) fn any_start(&self) -> String {
        self.name('a', "start")
    }

    /// The marker that each pause changes.
    pub(crate) fn any_pause(&self) -> String {
        self.tag(Reserved::Pause.text())
    }

    /// The marker that a pause of this target changes.
    pub(crate) fn pause_of(&self, what: &CacheInvalidation) -> String {
        self.tag(&pause_tag(what))
    }

    /// The marker by which the write of a key reaches the processes that disagree on whether it is secret.
    fn for_other_setting(&self, key: &str) -> Option<String> {
        if !self.may_have_value(key) {
            // Their records have the key in plain text. Only the attribute rules out such processes.
            let is_exact = self.digests_of.is_some() && secret::has_exact_digests(key);
            return if is_exact { None } else { Some(self.namespace(key)) };
        }
        // A record of a caller cannot always tell this key of the manual API from one of that function.
        if let Some(namesake) = self.as_secret_key(key) {
            return Some(self.key(&namesake));
        }
        let may_be_secret_elsewhere =
            self.digests_of.is_some() && version_of(key).is_some() && key.contains(':');
        if may_be_secret_elsewhere { Some(self.plain_keys(key)) } else { None }
    }

    /// The markers that an invalidation changes, in this order.
    pub(crate) fn of_invalidation(&self, what: &CacheInvalidation) -> Vec<String> {
        match what {
            CacheInvalidation::Key(key) | CacheInvalidation::Expire(key) => {
                self.of_key(key).chain(self.for_other_setting(key)).collect()
            }
            CacheInvalidation::Tag(_) if what.is_announcement() => Vec::new(),
            CacheInvalidation::Tag(tag) if Reserved::Pause.matches(tag) => self.changed_by_pause(tag),
            CacheInvalidation::Tag(tag) => self.changed_by_tag(tag),
            // A prefix also invalidates other keys with the same first segment, which costs loads. Exact
            // prefixes would need a marker for each segment of each key.
            CacheInvalidation::Namespace(prefix) | CacheInvalidation::Prefix(prefix) => {
                // The stored form of a long key has only the beginning of a long first segment.
                let firsts = [prefix.as_str()].into_iter().chain(stored::cut_first_segment(prefix));
                firsts.map(|first| self.namespace(first)).collect()
            }
            CacheInvalidation::Flush => vec![self.all()],
            CacheInvalidation::Position => Vec::new(),
            CacheInvalidation::Batch(batch) => {
                // All its writes have happened, so one change of a marker covers them.
                let mut seen = HashSet::new();
                let mut names = Vec::new();
                for name in batch.iter().flat_map(|one| self.of_invalidation(one)) {
                    let is_new = seen.insert(name.clone());
                    if is_new {
                        names.push(name);
                    }
                }
                names
            }
        }
    }

    fn changed_by_tag(&self, tag: &str) -> Vec<String> {
        let mut markers = Vec::from_iter(Reserved::Start.matches(tag).then(|| self.any_start()));
        for form in reached_by(tag) {
            if form == Reserved::Start.text() {
                // A marker of all tags would cost each record room, and spare only those without a tag.
                markers.push(self.all());
            } else if !Reserved::Absence.matches(&form) {
                // The marker of an absence is made of the epochs, so it needs no change of its own.
                markers.extend(self.epoch_and_tag(&form));
            }
        }
        markers
    }

    /// A reader knows only the tags of its value, so the pause of a tag names all that the tag reaches.
    fn changed_by_pause(&self, pause: &str) -> Vec<String> {
        let mut markers = vec![self.tag(pause)];
        if let Some(CacheInvalidation::Tag(tag)) = Reserved::Pause.strip(pause).and_then(paused_by) {
            let others = reached_by(&tag).into_iter().filter(|form| *form != tag);
            markers.extend(others.map(|form| self.pause_of(&CacheInvalidation::Tag(form.into_owned()))));
        }
        markers.push(self.any_pause());
        markers
    }

    /// The two markers that the invalidation of a tag changes. The epoch comes first, see
    /// [`epochs`](Self::epochs).
    fn epoch_and_tag(&self, tag: &str) -> [String; 2] {
        [self.name('e', &Self::epoch_of(tag).to_string()), self.tag(tag)]
    }

    /// What a process invalidates in its memory when a marker has changed.
    pub(crate) fn invalidations_of(&self, marker: &str) -> Vec<CacheInvalidation> {
        let Some(name) = marker.strip_prefix(&self.prefix) else { return Vec::new() };
        match name.split_once(':') {
            None if name == "a" => vec![CacheInvalidation::Flush],
            Some(("t", tag)) => match Reserved::PlainKeys.strip(tag) {
                Some(function) if secret::is_secret(self.digests_of, function) => {
                    in_all_versions(function).map(CacheInvalidation::Namespace).collect()
                }
                _ => vec![CacheInvalidation::Tag(tag.to_owned())],
            },
            Some(("k", key)) => in_all_versions(key).map(CacheInvalidation::Key).collect(),
            // As a prefix, because that also invalidates keys of the manual API.
            Some(("n", segment)) => in_all_versions(segment).map(CacheInvalidation::Prefix).collect(),
            _ => Vec::new(),
        }
    }

    /// Whether a marker is that of a cache or of an annotated function, of which there are few. Other first
    /// segments do not count, because each key of the manual API can have its own.
    pub(crate) fn is_lasting(marker: &str) -> bool {
        let Some((_cache, name)) = marker.split_once(':') else { return false };
        match name.strip_prefix("n:") {
            // The first item is the segment itself. Only a function has versions besides.
            Some(segment) => in_all_versions(segment).nth(1).is_some(),
            None => name == "a",
        }
    }

    /// The cache and the function in the marker of a key, if its arguments may be secrets.
    #[cfg(feature = "disk")]
    fn parts_of_secret(marker: &str) -> Option<(&str, &str)> {
        let (cache, name) = marker.split_once(':')?;
        let (function, _) = name.strip_prefix("k:")?.split_once(':')?;
        // The arguments of a `memory_only` function may be secrets, unless a number has replaced them
        // already.
        let is_secret = crate::key::is_memory_only(function) && Self::number_of_concealed(marker).is_none();
        if is_secret { Some((cache, function)) } else { None }
    }

    /// The marker of the whole function, if this is the marker of a key whose arguments may be secrets.
    #[cfg(feature = "disk")]
    pub(crate) fn function_of_secret(marker: &str) -> Option<String> {
        Self::parts_of_secret(marker).map(|(cache, function)| format!("{cache}:n:{function}"))
    }

    /// A name with a number in place of the arguments, if those may be secrets.
    #[cfg(feature = "disk")]
    pub(crate) fn concealed(marker: &str, number: u32) -> Option<String> {
        Self::parts_of_secret(marker)
            .map(|(cache, function)| format!("{cache}:k:{function}{CONCEALED}{number:x}"))
    }

    /// The number that stands for the arguments in a concealed marker. `None` for any other marker.
    pub(crate) fn number_of_concealed(marker: &str) -> Option<u32> {
        u32::from_str_radix(marker.rsplit_once(CONCEALED)?.1, 16).ok()
    }

    /// The names of the cache that has made this one.
    #[cfg(feature = "disk")]
    pub(crate) fn of_cache_in(name: &str) -> Option<Self> {
        Some(Self { prefix: name[..=name.find(':')?].to_owned(), digests_of: None })
    }

    /// For the name of a value of any cache: the first segment of its key, as people write it.
    #[cfg(feature = "disk")]
    pub(crate) fn function_of_value(name: &str) -> Option<String> {
        let (_cache, name) = name.split_once(':')?;
        // The name goes on with `v:<type>:<key>`.
        let segment = name.strip_prefix("v:")?.split(':').nth(1)?;
        Some(without_version(segment).replace("%3A", ":").replace("%25", "%"))
    }

    /// The letter of a marker of any cache.
    #[cfg(feature = "disk")]
    pub(crate) fn letter_of(marker: &str) -> Option<char> {
        marker.split_once(':')?.1.chars().next()
    }

    /// The letter of a marker, and the string after it.
    pub(crate) fn parts_of<'a>(&self, marker: &'a str) -> Option<(&'a str, &'a str)> {
        marker.strip_prefix(&self.prefix)?.split_once(':')
    }

    /// The tag of a marker, if it is that of a tag.
    pub(crate) fn tag_of<'a>(&self, marker: &'a str) -> Option<&'a str> {
        marker.strip_prefix(&self.prefix)?.strip_prefix("t:")
    }
}

/// The tags by which a tier knows the values that `tag` invalidates. A bare [`Reserved::Start`] stands for
/// all.
fn reached_by(tag: &str) -> Vec<Cow<'_, str>> {
    let Some(start) = Reserved::Start.strip(tag) else {
        // Only the plain form shows the entity if a placeholder holds the whole tag, as in `user%3A7`.
        let mut of_lists = Vec::new();
        for list in forms::all(tag).flat_map(|form| for_programs_with_type(&form)) {
            if !of_lists.contains(&list) {
                of_lists.push(list);
            }
        }
        return of_lists.into_iter().map(Cow::Owned).chain(implied::with_forms(tag)).collect();
    };
    let Some(common) = starts::common_to(start) else { return vec![Reserved::Start.text().into()] };
    starts::implied_by(start).map(Cow::Borrowed).chain([common.as_str().to_owned().into()]).collect()
}

/// For a tag such as `user:7`: the tags of the lists of users that this program cannot derive, because it
/// lacks the type or its collection. Another program may have both, and its stored lists have these markers.
fn for_programs_with_type(tag: &str) -> Vec<String> {
    let mut all = Vec::new();
    let Some((name, _)) = tag.split_once(':') else { return all };
    if Reserved::of(tag).is_some() || in_db(tag).is_some() {
        return all;
    }
    let any_row = entities::any_row_of(name);
    if !implied::by(tag).contains(&any_row.as_str()) {
        all.push(any_row.as_str().to_owned());
    }
    if !entities::knows_lists_of(tag) {
        all.push(entities::unknown_lists_of(name).as_str().to_owned());
    }
    all
}

impl NearCopies {
    /// Whether a marker should be stored without a time to live, if the tier can do that.
    ///
    /// These are the markers of the cache and of its annotated functions. They are few, and when one expires,
    /// all its values expire at once.
    pub fn is_lasting(&self, marker: &str) -> bool {
        Names::is_lasting(marker)
    }

    /// Whether a marker of any cache is that of a tag. That of a digest stands for a key.
    #[doc(hidden)]
    pub fn is_tag(marker: &str) -> bool {
        marker
            .split_once(':')
            .and_then(|(_cache, name)| name.strip_prefix("t:"))
            .is_some_and(|tag| !Reserved::Digest.matches(tag))
    }
}

#[cfg(test)]
mod tests;
