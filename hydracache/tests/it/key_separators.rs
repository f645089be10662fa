//! Key templates whose placeholders are separated by other text than `:`, or by none.

use std::collections::HashMap;

use hydracache::IgnoreCase;
use hydracache::prelude::*;

use crate::support::isolated_sync;

/// Two calls that the plain text of `"{company}-{user}"` cannot tell apart.
const ADMIN: (&str, &str) = ("north-east", "sam");
const GUEST: (&str, &str) = ("north", "east-sam");

#[cached(name = "separators.role", key = "{company}-{user}", tags = ["member:{company}-{user}"])]
fn role(company: &str, user: &str) -> String {
    format!("{user} of {company}")
}

#[test]
fn each_call_gets_its_own_result() {
    macro_rules! functions {
        ($($name:ident => $key:tt,)*) => {[$({
            #[cached(key = $key)]
            fn $name(a: &str, b: &str) -> (String, String) {
                (a.to_owned(), b.to_owned())
            }
            $name as fn(&str, &str) -> (String, String)
        }),*]};
    }
    let functions = functions! {
        dash => "{a}-{b}",
        nothing => "{a}{b}",
        percent => "{a}%{b}",
        digit => "{a}2{b}",
        arrow => "{a}→{b}",
        in_tuple => ("v1", "{a}--{b}.json"),
        colon => "{a}:{b}",
        colon_and_dash => "{a}-:-{b}",
    };
    let pieces = ["", "-", "%", ":", "2", "25", "→", "%2D"];
    let texts: Vec<_> = pieces.iter().flat_map(|one| pieces.map(|other| format!("{one}{other}"))).collect();
    isolated_sync(|| {
        for (at, function) in functions.into_iter().enumerate() {
            for a in &texts {
                for b in &texts {
                    assert_eq!(function(a, b), (a.clone(), b.clone()), "function {at}");
                }
            }
        }
    });
}

#[test]
fn numbers_without_a_separator_get_a_colon() {
    #[cached(name = "separators.day", key = "{month}{day}")]
    fn day_of_year(month: u32, day: u32) -> u32 {
        (month - 1) * 31 + day
    }

    isolated_sync(|| assert_eq!([day_of_year(1, 11), day_of_year(11, 1)], [11, 311]));
    assert_eq!(day_of_year::key(1, 11).as_str(), "separators.day@0:1:11");
}

/// Stored values have these keys.
#[test]
fn keys_that_were_unambiguous_keep_their_text() {
    #[cached(name = "separators.thumbnail", key = "{name}_{width}x{height}.png")]
    fn thumbnail(name: &str, width: u32, height: u32) -> usize {
        name.len() + (width * height) as usize
    }
    #[cached(name = "separators.file", key = "bucket-{id}/{path}")]
    fn file(id: i64, path: &str) -> String {
        format!("{id} {path}")
    }
    #[cached(name = "separators.colon", key = "v1-{a}-x:{b}.json")]
    fn colon(a: &str, b: &str) -> usize {
        a.len() + b.len()
    }

    assert_eq!(role::key("north", "sam").as_str(), "separators.role@0:north-sam");
    assert_eq!(thumbnail::key("ox.1", 64, 48).as_str(), "separators.thumbnail@0:ox.1_64x48.png");
    assert_eq!(file::key(-3, "a/b-c.txt").as_str(), "separators.file@0:bucket--3/a/b-c.txt");
    assert_eq!(colon::key("x-y", "z.z").as_str(), "separators.colon@0:v1-x-y-x:z.z.json");
}

#[test]
fn handles_and_writes_find_only_their_own_entry() {
    #[invalidates(role(company, user))]
    fn dismiss(company: &str, user: &str) {}
    #[cache_put(role(company, user))]
    fn promote(company: &str, user: &str) -> String {
        format!("{user} leads {company}")
    }

    let cached = || [ADMIN, GUEST].map(|(company, user)| role::peek(company, user));
    isolated_sync(|| {
        let guest = Some(role(GUEST.0, GUEST.1));
        assert_eq!(cached(), [None, guest.clone()]);
        let admin = Some(promote(ADMIN.0, ADMIN.1));
        assert_eq!(cached(), [admin, guest.clone()]);
        dismiss(ADMIN.0, ADMIN.1);
        assert_eq!(cached(), [None, guest]);
    });
    assert_eq!(role::key(ADMIN.0, ADMIN.1).as_str(), "separators.role@0:north%2Deast-sam");
}

#[test]
fn a_tag_still_matches_format() {
    #[invalidates(tags = [format!("member:{company}-{user}")])]
    fn dismiss(company: &str, user: &str) {}

    isolated_sync(|| {
        role(ADMIN.0, ADMIN.1);
        dismiss(ADMIN.0, ADMIN.1);
        assert_eq!(role::peek(ADMIN.0, ADMIN.1), None);
    });
}

#[test]
fn bulk_calls_have_their_own_entries() {
    #[cached(bulk = users, key = "{company}-{users}")]
    fn roles(company: &str, users: &[String]) -> HashMap<String, String> {
        users.iter().map(|user| (user.clone(), format!("{user} of {company}"))).collect()
    }

    isolated_sync(|| {
        for (company, user) in [ADMIN, GUEST] {
            assert_eq!(roles(company, &[user.to_owned()])[user], format!("{user} of {company}"));
        }
    });
}

struct Company(&'static str);

#[cached_impl]
impl Company {
    #[cached(key = "{self.0}-{user}")]
    fn by_field(&self, user: &str) -> String {
        format!("{user} of {}", self.0)
    }

    #[cached(receiver = self.0, key = "-{user}")]
    fn by_receiver(&self, user: &str) -> String {
        format!("{user} of {}", self.0)
    }
}

#[test]
fn instances_have_their_own_entries() {
    isolated_sync(|| {
        for (company, user) in [ADMIN, GUEST] {
            assert_eq!(Company(company).by_field(user), format!("{user} of {company}"));
            assert_eq!(Company(company).by_receiver(user), format!("{user} of {company}"));
        }
    });
}

#[test]
fn an_invalidation_reaches_a_case_variant_with_the_separator() {
    #[cached(key = "{name} {page}")]
    fn posts(name: IgnoreCase<&str>, page: u32) -> usize {
        name.0.len() + page as usize
    }

    isolated_sync(|| {
        posts(IgnoreCase("Bob "), 1);
        posts::invalidate(IgnoreCase("bob"), 1).fire();
        assert_eq!(posts::peek(IgnoreCase("Bob "), 1), None);
    });
}

struct Tenant {
    id: u32,
    region: &'static str,
    zone: &'static str,
}

#[cached_impl(receiver = self.id)]
impl Tenant {
    #[cached(key = "self-service:{page}")]
    fn portal(&self, page: u32) -> u32 {
        self.id * 100 + page
    }

    #[cached(receiver = (self.id, "{self.region}-{self.zone}"))]
    fn place(&self) -> (&'static str, &'static str) {
        (self.region, self.zone)
    }
}

#[test]
fn the_word_self_in_the_text_of_a_key_does_not_replace_the_receiver() {
    let portal = |id| Tenant { id, region: "", zone: "" }.portal(7);
    isolated_sync(|| assert_eq!([portal(1), portal(2)], [107, 207]));
}

#[test]
fn a_template_in_the_tuple_of_a_receiver_tells_instances_apart() {
    let place = |(region, zone)| Tenant { id: 1, region, zone }.place();
    isolated_sync(|| assert_eq!([ADMIN, GUEST].map(place), [ADMIN, GUEST]));
}

#[test]
fn no_value_imitates_the_digest_of_a_long_key() {
    #[cached(name = "separators.like", key = "{table}:%{text}")]
    fn like(table: &str, text: &str) -> usize {
        table.len() + text.len()
    }

    isolated_sync(|| assert_eq!(like::key("a", "sha256=00").as_str(), "separators.like@0:a:%:sha256=00"));
}
