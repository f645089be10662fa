//! Templates of tags and keys, such as `user:{id}`, and the one way to compare them.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Piece {
    Char(char),
    /// A placeholder. It fills at most one segment, because a `:` in its value is escaped.
    Value,
    /// Any string.
    Any,
}

/// Whether two templates can give the same tag, from the least to the most likely.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Overlap {
    No,
    /// As `page:{url}` and `page:https://{host}` do, because a tag also matches its unescaped form.
    IfValueHasColon,
    /// One of the tags is known only at run time.
    Unknown,
    Yes,
}

/// A tag with placeholders.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct TagTemplate(Vec<Piece>);

impl TagTemplate {
    /// Reads a template. `{{` and `}}` are braces; other braces contain what is known only at run time.
    pub(crate) fn new(written: &str) -> Self {
        let mut pieces = Vec::new();
        let mut characters = written.chars().peekable();
        while let Some(character) = characters.next() {
            match character {
                '{' | '}' if characters.peek() == Some(&character) => {
                    characters.next();
                    pieces.push(Piece::Char(character));
                }
                '{' => {
                    skip_to_closing_brace(&mut characters);
                    pieces.push(Piece::Value);
                }
                _ => pieces.push(Piece::Char(character)),
            }
        }
        Self(pieces)
    }

    /// A string without placeholders.
    pub(crate) fn exact(text: &str) -> Self {
        Self(text.chars().map(Piece::Char).collect())
    }

    /// Any string that begins with this text.
    pub(crate) fn starting_with(text: &str) -> Self {
        Self(text.chars().map(Piece::Char).chain([Piece::Any]).collect())
    }

    /// The tags that a write with this template invalidates: for `user:*`, all that begin with `user:`.
    pub(crate) fn on_write(mut self) -> Self {
        if let [.., Piece::Char(':'), last @ Piece::Char('*')] = &mut self.0[..] {
            *last = Piece::Any;
        }
        self
    }

    /// The tag of one row, such as `user:{id}`.
    pub(crate) fn row_of(entity: &str) -> Self {
        Self::new(&format!("{entity}:{{}}"))
    }

    /// Whether nothing is known about the tag before a call.
    pub(crate) fn is_unknown(&self) -> bool {
        matches!(self.0[..], [Piece::Value | Piece::Any])
    }

    /// Whether any string may follow its start.
    pub(crate) fn is_prefix(&self) -> bool {
        self.0.last() == Some(&Piece::Any)
    }

    /// The text outside the placeholders: `user::orders` for `user:{id}:orders`.
    pub(crate) fn fixed_text(&self) -> String {
        self.0
            .iter()
            .filter_map(|piece| if let Piece::Char(one) = piece { Some(one) } else { None })
            .collect()
    }

    /// Whether both templates can give the same text, with each placeholder inside one segment.
    pub(crate) fn meets(&self, other: &Self) -> bool {
        self.intersects(other, false)
    }

    /// The likeliest overlap with any of `others`.
    pub(crate) fn overlap(&self, others: &[Self]) -> Overlap {
        let mut best = Overlap::No;
        for other in others {
            if self.is_unknown() || other.is_unknown() {
                best = Overlap::Unknown;
            } else if self.meets(other) {
                return Overlap::Yes;
            } else if self.intersects(other, true) {
                best = best.max(Overlap::IfValueHasColon);
            }
        }
        best
    }

    fn intersects(&self, other: &Self, values_have_colons: bool) -> bool {
        // A wildcard can end anywhere. A character is passed if the other side has a wildcard that takes it.
        let can_pass = |piece: Piece, opposite: Option<&Piece>| match (piece, opposite) {
            (Piece::Value | Piece::Any, _) | (_, Some(Piece::Any)) => true,
            (Piece::Char(character), Some(Piece::Value)) => character != ':' || values_have_colons,
            _ => false,
        };
        // `reached[at]`: the first `own` pieces of `self` can equal the first `at` pieces of `other`.
        let mut reached = vec![false; other.0.len() + 1];
        reached[0] = true;
        for own in 0..=self.0.len() {
            for (at, theirs) in other.0.iter().enumerate() {
                reached[at + 1] |= reached[at] && can_pass(*theirs, self.0.get(own));
            }
            let Some(&piece) = self.0.get(own) else { break };
            for at in (0..reached.len()).rev() {
                let both_advance = at > 0 && reached[at - 1] && other.0[at - 1] == piece;
                reached[at] = both_advance || (reached[at] && can_pass(piece, other.0.get(at)));
            }
            if !reached.contains(&true) {
                return false;
            }
        }
        reached[other.0.len()]
    }
}

/// The contents of the placeholders of a template: `user.id` for `user:{user.id}`.
pub(crate) fn placeholders(template: &str) -> impl Iterator<Item = &str> {
    template.split('{').skip(1).filter_map(|part| part.split('}').next())
}

/// Reads the rest of a placeholder. An expression in it may have braces of its own.
fn skip_to_closing_brace(characters: &mut impl Iterator<Item = char>) {
    let mut depth = 1;
    for character in characters {
        match character {
            '{' => depth += 1,
            '}' if depth == 1 => return,
            '}' => depth -= 1,
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn templates_meet_if_a_tag_fits_both() {
        for (one, other, expected) in [
            ("users", "users", true),
            ("users", "user", false),
            ("user:{id}", "user:{user.id}", true),
            ("user:{id}", "user:42", true),
            ("user:{id}", "users", false),
            ("teams:{id}", "team:{id}", false),
            ("{tenant}:users", "acme:{what}", true),
            ("{tenant}:users", "acme:teams", false),
            ("a{x}b{y}c", "a1b2b3c", true),
            ("{format!(\"{}\", id)}", "anything", true),
            ("{{a}}", "{{a}}", true),
            ("{{a}}", "{{b}}", false),
            ("", "{x}", true),
            ("", "a", false),
        ] {
            let (one, other) = (TagTemplate::new(one), TagTemplate::new(other));
            assert_eq!(one.meets(&other), expected, "{one:?} {other:?}");
            assert_eq!(other.meets(&one), expected, "{other:?} {one:?}");
        }
    }

    #[test]
    fn uncertain_overlaps_are_told_apart() {
        for (one, other, expected) in [
            ("user:{id}:{section}", "user:{id}:orders", Overlap::Yes),
            ("{user.tag()}", "user:{id}", Overlap::Unknown),
            ("user:{id}", "user:{id}:orders", Overlap::IfValueHasColon),
            ("user:{id}:order", "user:{id}:orders", Overlap::No),
        ] {
            assert_eq!(TagTemplate::new(one).overlap(&[TagTemplate::new(other)]), expected, "{one}");
            assert_eq!(TagTemplate::new(other).overlap(&[TagTemplate::new(one)]), expected, "{one}");
        }
    }
}
