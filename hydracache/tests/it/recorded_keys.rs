//! Random arguments keep the keys under which their values were stored.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use hydracache::key::CacheKeyBuilder;
use hydracache::{IgnoreCase, KeySegment, Serialized};
use serde::{Serialize, Serializer};

/// Gives equal numbers in each release, which no library promises.
struct Random(u64);

impl Random {
    fn below(&mut self, end: u64) -> u64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % end
    }

    fn list<T, C: FromIterator<T>>(&mut self, longest: u64, make: impl Fn(&mut Self) -> T) -> C {
        (0..self.below(longest + 1)).map(|_| make(self)).collect()
    }

    fn text(&mut self) -> String {
        let pieces = ["a", "B", "I", "é", "%", "%3a", ":", "\"", "\\", ",", "=", "10", "9"];
        self.list(5, |random| pieces[usize::try_from(random.below(13)).unwrap()])
    }

    fn tree(&mut self, depth: u32) -> Tree {
        let inner = move |random: &mut Self| random.tree(depth - 1);
        match self.below(if depth == 0 { 3 } else { 8 }) {
            0 => Tree::Unit,
            1 => Tree::Leaves(self.text(), self.below(300), '\'', c"a\xff", true),
            2 => Tree::Hashed(self.list(4, |random| (random.text(), random.below(20)))),
            3 => Tree::List(self.list(3, inner)),
            4 => Tree::Sorted(self.list(3, |random| (random.text(), inner(random)))),
            5 => Tree::Pairs(self.list(4, |random| (random.below(3), inner(random)))),
            6 => Tree::Maybe((self.below(2) == 0).then(|| Box::new(inner(self)))),
            _ => Tree::Fields { zoom: Box::new(inner(self)), age: (), odd: 0.5 },
        }
    }
}

#[derive(Serialize)]
enum Tree {
    Unit,
    Leaves(String, u64, char, &'static std::ffi::CStr, bool),
    Hashed(HashMap<String, u64>),
    List(Vec<Tree>),
    Sorted(BTreeMap<String, Tree>),
    #[serde(serialize_with = "as_map")]
    Pairs(Vec<(u64, Tree)>),
    Maybe(Option<Box<Tree>>),
    Fields {
        zoom: Box<Tree>,
        age: (),
        #[serde(rename = "o`dd")]
        odd: f32,
    },
}

/// A map whose order may matter, with repeated keys.
fn as_map<S: Serializer>(pairs: &[(u64, Tree)], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_map(pairs.iter().map(|(key, value)| (key, value)))
}

/// FNV-1a of the keys of 2,000 values.
fn digest<K: KeySegment>(make: impl Fn(&mut Random) -> K) -> u64 {
    let mut random = Random(1);
    let keys = (0..2_000).map(|_| CacheKeyBuilder::new().segment(make(&mut random)).build_string() + "\n");
    let step = |hash: u64, byte| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3);
    keys.flat_map(String::into_bytes).fold(0xcbf2_9ce4_8422_2325, step)
}

#[test]
fn their_texts_never_change() {
    let digests = [
        digest(|random| Serialized(random.tree(4))),
        digest(|random| IgnoreCase(random.text())),
        digest(|random| random.list::<_, BTreeSet<_>>(12, Random::text)),
        digest(|random| random.list::<_, HashMap<_, _>>(12, |it| (it.below(30), IgnoreCase(it.text())))),
    ];
    assert_eq!(
        digests.map(|digest| format!("{digest:x}")),
        ["a0c7b2127fb3062f", "11272c880e4ab755", "969be36687da7901", "9057a3a2da3588"]
    );
}
