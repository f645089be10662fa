//! The tags that the cache adds by itself. Second tiers and other releases depend on their spellings.

/// The prefix of the tags of `hydracache-db`.
pub(super) const DB_PREFIX: &str = "db:";

/// A tag without the namespace that a `DbCache` puts before it. `None` for other tags.
pub(crate) fn in_db(tag: &str) -> Option<&str> {
    Some(tag.strip_prefix(DB_PREFIX)?.split_once(':')?.1)
}

macro_rules! spellings {
    ($(#[$doc:meta])* $($kind:ident = $text:literal,)*) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub(crate) enum Reserved { $($kind,)* }

        const ALL: &[Reserved] = &[$(Reserved::$kind,)*];
        const TEXTS: &[&str] = &[$($text,)*];
    };
}

// `Query` and `Pause` must follow the kinds that begin with their text, because the first match counts.
spellings! {
    /// A kind of reserved tag. The examples are for the entity `user` with the collection `users`.
    ///
    /// A program's tag, such as `user:7`, is stored as it is, and every writer invalidates it. A query in the
    /// namespace `shop` stores it as `db:shop:user:7`, which the `DbCache` of `shop` invalidates.
    ///
    /// | kind | example | is on | is invalidated by |
    /// |---|---|---|---|
    /// | `Query` | `db:%*:user:7` | a query, for each of its tags | that tag, from every writer but a `DbCache` |
    /// | `List` | `db:shop:%list:users` | a query that any user can change; in its `Query` form, also a value with `AnyRow` | the same as `AnyRow`, and `users` |
    /// | `Members` | `db:%*:%members:users` | a function's single user, or one inside an entity. With `db:%*:users`, it replaces `users`, which a `DbCache` invalidates for each row. In a shared cache, a collection with a `:` stays | `users` from a `DbCache`, if it means all rows |
    /// | `AnyRow` | `db:%*:%row:user` | a value that any user can change: by its type, or by the tag `users` or `user:*` | any `user:{id}`, and the `tags` of the derive |
    /// | `UnknownLists` | `db:%*:%lists:user` | with a second tier, a query that has the `List` tag of users | `user:{id}` from a writer that does not know the collection |
    /// | `Absence` | `db:%*:%absence:user` | a `None` or an empty list without tags; a value tagged `sale:*` without a derive | each tag that a user can have |
    /// | `InnerRow` | `db:%*:%shown:user:7` | no entry: `entity_tags` returns it for a row inside an entity, and the entry gets `user:7` | nothing, so a write with `entity_tags` leaves that row alone |
    /// | `Every` | `%every` | no entry: it says that the tags from a value are incomplete, and the entry depends on every tag | nothing |
    /// | `Unknown` | `%unknown:` | no entry: it replaces a tag with a list in a placeholder, and a value that has it is not stored | nothing. A write that has it flushes the cache |
    /// | `Spellings` | `%spellings:HASH` | an entry whose key ignores case | a write of any case variant of the key |
    /// | `Zones` | `%zones:HASH` | an entry whose key has a time zone or an unnamed type | a write of the key in any zone or type |
    /// | `Digest` | `%key:SHA256` | an entry of a `memory_only` function in a shared cache, see `secret.rs` | a write of its key in another process |
    /// | `PlainKeys` | `db:%*:%plain:FUNCTION` | no entry: it is a marker of those entries in a second tier | a write of any key of the function in a process where that is not `memory_only` |
    /// | `Put` | `db:%*:%put` | no entry: in a message, it says that the next key is that of a `put` | nothing |
    /// | `Start` | `%start:user:` | no entry: it stands for all tags that begin with its rest. A record in a second tier has its marker for the first segment of each tag | a write that cannot know its tags, or that has `user:*` |
    /// | `Pause` | `%pause:t:user:7` | no entry: it keeps a tag (`t:`) or some keys (`k:`) from being stored. Alone, it is the marker of any pause | a write that may commit later |
    /// | `Open`, `Close` | `%pause:c:ID` | no entry: in a message, they announce a write, see `sharing/announcements/format.rs` | nothing |
    /// | `BeginOfWrite`, `EndOfWrite` | `%write:begin` | no entry | a write that takes several messages, as its first and last tag |
    Members = "db:%*:%members:",
    AnyRow = "db:%*:%row:",
    UnknownLists = "db:%*:%lists:",
    Absence = "db:%*:%absence:",
    InnerRow = "db:%*:%shown:",
    PlainKeys = "db:%*:%plain:",
    Put = "db:%*:%put",
    Query = "db:%*:",
    List = "%list:",
    Every = "%every",
    Unknown = "%unknown:",
    Spellings = "%spellings:",
    Zones = "%zones:",
    Digest = "%key:",
    Start = "%start:",
    Open = "%pause:o:",
    Close = "%pause:c:",
    Pause = "%pause:",
    BeginOfWrite = "%write:begin",
    EndOfWrite = "%write:end",
}

impl Reserved {
    /// The tag, or how it begins. No escaped name begins with these texts.
    #[inline]
    pub(crate) const fn text(self) -> &'static str {
        TEXTS[self as usize]
    }

    /// What follows the text of this kind in a tag.
    #[inline]
    pub(crate) fn strip(self, tag: &str) -> Option<&str> {
        tag.strip_prefix(self.text())
    }

    /// Whether a tag is spelled like this kind. `Query` also matches the kinds that begin with its text.
    #[inline]
    pub(crate) fn matches(self, tag: &str) -> bool {
        if self.text().ends_with(':') { tag.starts_with(self.text()) } else { tag == self.text() }
    }

    /// The kind of a tag, even in the namespace of a `DbCache`. `None` for the tags of a program.
    pub(crate) fn of(tag: &str) -> Option<Self> {
        let own = in_db(tag).unwrap_or(tag);
        if !own.starts_with('%') {
            return if Self::Query.matches(tag) { Some(Self::Query) } else { None };
        }
        ALL.iter().copied().find(|kind| kind.matches(tag) || kind.matches(own))
    }

    /// Whether a tag only accompanies those of a program. Counters, events and limits ignore it.
    pub(crate) fn is_internal(tag: &str) -> bool {
        Self::Query.matches(tag)
            || Self::Pause.matches(tag)
            || Self::BeginOfWrite.matches(tag)
            || Self::EndOfWrite.matches(tag)
    }

    /// Whether reports list it among the tags of an entry. Only `List` explains why a query was invalidated.
    pub(crate) fn is_shown_to_people(self) -> bool {
        self == Self::List
    }

    /// Whether two sets of tags differ if only one has it. `entity_tags` adds the others to any set.
    pub(super) fn is_compared(self) -> bool {
        !matches!(self, Self::AnyRow | Self::InnerRow)
    }
}
