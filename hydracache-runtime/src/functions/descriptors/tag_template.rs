//! Tags as they are written in attributes: text with placeholders, such as `user:{id}`.
//!
//! They tell whether a tag that a function invalidates exists at all.

/// A character, or any string.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Piece {
    Char(char),
    Any,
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
                    pieces.push(Piece::Any);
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

    /// The templates of a tag as the registry shows it. An expression or a closure is shown in braces: it can
    /// create any tag, and probably those whose literals it contains. The whole tag always comes first.
    pub(crate) fn all_of(written: &str) -> Vec<Self> {
        let whole = Self::new(written);
        if !whole.is_unknown() {
            return vec![whole];
        }
        // Every second part between quotes is the inside of a string literal.
        let literals = written.split('"').skip(1).step_by(2).filter(|text| !text.is_empty()).map(Self::new);
        [whole].into_iter().chain(literals).collect()
    }

    /// Whether nothing is known about the tag, because an expression or a closure creates it.
    pub(crate) fn is_unknown(&self) -> bool {
        self.0 == [Piece::Any]
    }

    /// The number of characters outside its placeholders.
    pub(crate) fn known_characters(&self) -> usize {
        self.0.iter().filter(|piece| **piece != Piece::Any).count()
    }

    /// Whether some tag fits both templates.
    pub(crate) fn meets(&self, other: &Self) -> bool {
        // `reached[at]`: the part of `self` that was read so far can be equal to the first `at` pieces of
        // `other`.
        let mut reached = vec![false; other.0.len() + 1];
        reached[0] = true;
        skip_placeholders(&mut reached, &other.0);
        for piece in &self.0 {
            reached = advance(&reached, *piece, &other.0);
        }
        reached[other.0.len()]
    }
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

/// One step of [`TagTemplate::meets`]: the positions in `theirs` that are reached after one more `piece`.
fn advance(reached: &[bool], piece: Piece, theirs: &[Piece]) -> Vec<bool> {
    let mut next = vec![false; reached.len()];
    match piece {
        // A placeholder stands for any number of their pieces, so it reaches all later positions.
        Piece::Any => {
            if let Some(first) = reached.iter().position(|is_reached| *is_reached) {
                next[first..].fill(true);
            }
        }
        Piece::Char(character) => {
            for (at, their_piece) in theirs.iter().enumerate() {
                if !reached[at] {
                    continue;
                }
                match their_piece {
                    // Their placeholder takes the character, and may take more.
                    Piece::Any => next[at] = true,
                    Piece::Char(same) if *same == character => next[at + 1] = true,
                    Piece::Char(_) => {}
                }
            }
        }
    }
    skip_placeholders(&mut next, theirs);
    next
}

/// Marks the position after each reached placeholder as reached too, because a placeholder can end anywhere.
fn skip_placeholders(reached: &mut [bool], pieces: &[Piece]) {
    for (at, piece) in pieces.iter().enumerate() {
        if reached[at] && *piece == Piece::Any {
            reached[at + 1] = true;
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
    fn a_tag_of_an_expression_is_unknown() {
        assert!(TagTemplate::new("{user.tag()}").is_unknown());
        assert!(!TagTemplate::new("user:{id}").is_unknown());
        let of_closure = TagTemplate::all_of("{| user | [format! (\"team:{}\", user.team), \"users\"]}");
        assert_eq!(of_closure, ["{}", "team:{}", "users"].map(TagTemplate::new));
    }
}
