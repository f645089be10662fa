//! Pure functions with `#[memoize]`: a spelling checker that suggests the closest known word.
//!
//! It needs no runtime, and also works with the small `hydracache-memoize` crate alone.

use hydracache::{memoize, memoize_impl};

/// The fewest insertions, deletions and replacements that turn one word into the other.
///
/// Without the attribute, two words of 20 letters would take trillions of calls.
#[memoize]
fn distance(from: &str, to: &str) -> usize {
    let (Some((first, from_rest)), Some((other, to_rest))) = (split_first(from), split_first(to)) else {
        return from.chars().count() + to.chars().count();
    };
    let replace = distance(from_rest, to_rest) + usize::from(first != other);
    let delete = distance(from_rest, to) + 1;
    let insert = distance(from, to_rest) + 1;
    replace.min(delete).min(insert)
}

fn split_first(word: &str) -> Option<(char, &str)> {
    let mut letters = word.chars();
    Some((letters.next()?, letters.as_str()))
}

struct Dictionary {
    language: &'static str,
    words: &'static [&'static str],
}

#[memoize_impl]
impl Dictionary {
    /// Each language has one fixed list of words, so the language stands for `self` in the key.
    #[memoize(receiver = self.language, max_capacity = 1_000)]
    fn suggest(&self, typed: &str) -> Option<&'static str> {
        let closest = self.words.iter().min_by_key(|word| distance(typed, word))?;
        (distance(typed, closest) <= 2).then_some(*closest)
    }

    /// Whether a text consists of known words without spaces. The results last only during the outermost
    /// call, so neither the dictionary nor the text is hashed.
    #[memoize(context(self, text))]
    fn can_split(&self, text: &str) -> bool {
        let mut rests = self.words.iter().filter_map(|word| text.strip_prefix(word));
        text.is_empty() || rests.any(|rest| self.can_split(rest))
    }
}

fn main() {
    assert_eq!(distance("internationalization", "institutionalisation"), 6);
    println!("two words of 20 letters: {} states, each computed once", distance::stats().loads);

    let english = Dictionary { language: "en", words: &["necessary", "receive", "separate", "until"] };
    for typed in ["recieve", "seperate", "xylophone", "recieve", "xylophone"] {
        println!("{typed}: {}", english.suggest(typed).unwrap_or("no suggestion"));
    }

    assert!(english.can_split("separateuntilnecessary") && !english.can_split("separateuntill"));

    // A `None` is stored too, so both repeated words were hits.
    let stats = Dictionary::suggest_cache().stats();
    println!("memoize: {} hits, {} loads", stats.hits, stats.loads);
}
