//! Guesses which tag of an outdated entry its write has forgotten.

use std::cmp::Reverse;

/// What is known about the change.
pub(super) struct Clues {
    /// The paths of the fields that differ, such as `author.following`.
    pub(super) fields: String,
    /// The name of the latest annotated write.
    pub(super) writer: String,
    /// The keys and tags that were invalidated since the load.
    pub(super) invalidated: Vec<String>,
}

impl Clues {
    /// Puts the likeliest tag first. Without a clue, the tags keep their order.
    pub(super) fn sort(&self, tags: &mut [&str]) {
        tags.sort_by_key(|tag| {
            let (name, id) = tag.split_once(':').unwrap_or((tag, ""));
            let has_id = |target: &String| target.split_once(':').is_some_and(|(_, other)| other == id);
            let clues = [
                mentions(&self.fields, name),
                mentions(&self.writer, name),
                self.invalidated.iter().any(has_id),
            ];
            // More clues win. Between equally many, the one that is listed first does.
            let count = clues.iter().filter(|holds| **holds).count();
            Reverse((count, clues))
        });
    }
}

/// Whether a word of `text` contains the name of a tag: `following` and `unfollow` mention `follows`.
fn mentions(text: &str, name: &str) -> bool {
    // `to_lowercase` would link the case tables of Unicode into every program.
    let stem = name.trim_end_matches('s').to_ascii_lowercase();
    stem.len() >= 3 && text.to_ascii_lowercase().contains(&stem)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_field_the_write_and_its_ids_point_to_the_tag() {
        for (fields, writer, invalidated, expected) in [
            ("author.following", "", "", "follows:1:7"),
            ("count", "unfavorite", "", "favorites:5"),
            ("author.bio", "", "profile:7", "user:7"),
            ("author.username", "update_user", "profile:7", "user:7"),
            ("title", "", "", "articles"),
        ] {
            let mut tags = ["articles", "article:5", "favorites:5", "user:3", "user:7", "follows:1:7"];
            Clues { fields: fields.into(), writer: writer.into(), invalidated: vec![invalidated.into()] }
                .sort(&mut tags);
            assert_eq!(tags[0], expected);
        }
    }
}
