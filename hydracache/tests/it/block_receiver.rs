//! The `receiver` of a block starts every key, whatever the `key` of a method says.

use std::collections::HashMap;

use hydracache::{IgnoreCase, KeySegment, Serialized, cached_impl, invalidates};

use crate::support::isolated_sync;

struct Client {
    account: String,
    region: &'static str,
}

impl Client {
    fn new(account: &str) -> Self {
        Self { account: account.to_owned(), region: "north" }
    }

    fn url(&self, path: &str) -> String {
        format!("{}/{path}", self.region)
    }
}

#[derive(KeySegment)]
struct Place {
    account: String,
    id: u8,
}

type Method = fn(&Client, u8, &str) -> String;

/// A method for each key, which returns the account that it ran for.
macro_rules! methods {
    ($this:ident, $id:ident, $path:ident; $($name:ident($($options:tt)*),)*) => {
        #[cached_impl(name = "block_receiver.forms", receiver = $this.account)]
        impl Client {
            $(#[cached($($options)*)]
            fn $name(&$this, $id: u8, $path: &str) -> String {
                let _ = ($id, $path);
                $this.account.clone()
            })*
        }

        const METHODS: &[(&str, Method)] = &[$((stringify!($name), Client::$name)),*];
    };
}

methods! { self, id, path;
    without_a_key(),
    constant(key = "all", skip(id, path)),
    template(key = "{id}:{path}"),
    template_with_a_field(key = "{self.region}:{id}:{path}"),
    template_with_the_receiver(key = "{self.account}-{id}{path}"),
    template_with_a_method(key = "{self.account.len()}:{id}:{path}"),
    tuple(key = (id, path.to_lowercase())),
    tuple_with_the_receiver(key = (&self.account, id, path)),
    tuple_with_a_template(key = ("{self.region}/{id}", path)),
    field(key = self.region, skip(id, path)),
    method(key = self.url(path), skip(id)),
    digest(key = (self.account.bytes().fold(0, u8::wrapping_add), id, path)),
    collected(key = (self.region.split('r').collect::<Vec<_>>(), id, path)),
    serialized(key = Serialized(&(self.region, id, path))),
    ignoring_case(key = (IgnoreCase(&self.account), id, path)),
    own_type(key = Place { account: self.account.clone(), id }, skip(path)),
    format_that_cuts(key = format!("{:.1}", self.account), skip(id, path)),
}

/// Few characters, so that many texts could be taken for each other.
fn text(random: &mut fastrand::Rng) -> String {
    (0..random.usize(..4)).map(|_| ['a', 'A', '1', '-', ':'][random.usize(..5)]).collect()
}

#[test]
fn two_receivers_never_share_an_entry() {
    let mut shared = HashMap::new();
    for (name, method) in METHODS {
        let mut random = fastrand::Rng::with_seed(7);
        isolated_sync(|| {
            for _ in 0..1500 {
                let client = Client::new(&text(&mut random));
                let answer = method(&client, [1, 11][random.usize(..2)], &text(&mut random));
                if answer != client.account {
                    shared.insert(name, (client.account, answer));
                }
            }
        });
    }
    assert!(shared.is_empty(), "{shared:#?}");
}

#[test]
fn the_receiver_comes_first_also_if_the_key_repeats_it() {
    let client = Client::new("ida");
    let keys = isolated_sync(|| {
        [
            Client::template_cache().key(&client, 7, "x"),
            Client::template_with_the_receiver_cache().key(&client, 7, "x"),
            Client::tuple_with_the_receiver_cache().key(&client, 7, "x"),
            Client::shared_cache().key(&client),
        ]
    });
    let keys = keys.each_ref().map(|key| key.as_str().split_once(':').unwrap().1);
    assert_eq!(keys, ["ida:7:x", "ida:ida-7:x", "ida:ida:7:x", "north"]);
}

#[cached_impl(name = "block_receiver.own", receiver = self.account)]
impl Client {
    #[cached(receiver = skip, key = self.region)]
    fn shared(&self) -> String {
        self.account.clone()
    }

    #[cached(receiver = self.account, key = self.region)]
    fn own(&self) -> String {
        self.account.clone()
    }

    #[invalidates(Self::shared(self), Self::own(self))]
    fn change(&self) {
        let _ = self;
    }
}

#[test]
fn a_method_can_replace_or_skip_the_receiver() {
    isolated_sync(|| {
        let [ida, tom] = ["ida", "tom"].map(Client::new);
        assert_eq!([ida.shared(), tom.shared(), ida.own(), tom.own()], ["ida", "ida", "ida", "tom"]);
        tom.change();
        assert_eq!(Client::shared_cache().peek(&ida), None);
        assert_eq!(Client::own_cache().peek(&tom), None);
        assert_eq!(Client::own_cache().peek(&ida).as_deref(), Some("ida"));
    });
}

struct Session(&'static str);

#[cached_impl(name = "block_receiver.session", receiver = self.account())]
impl Session {
    #[cached(receiver = self.0)]
    fn account(&self) -> usize {
        self.0.len()
    }

    #[cached]
    fn order(&self, id: usize) -> usize {
        100 * self.account() + id
    }
}

#[test]
fn the_method_that_computes_the_receiver_has_its_own() {
    assert_eq!(isolated_sync(|| ["ida", "anna"].map(|login| Session(login).order(7))), [307, 407]);
}

struct Shop(u64);

#[cached_impl(name = "block_receiver.shop", receiver = (self.0, user))]
impl Shop {
    #[cached(key = "price")]
    fn price(&self, user: u64) -> u64 {
        self.0 + user
    }

    #[cached(bulk = users, entries = Self::price(self, *users))]
    fn prices(&self, users: &[u64]) -> HashMap<u64, u64> {
        users.iter().map(|user| (*user, self.0 + user)).collect()
    }
}

#[test]
fn a_receiver_can_use_an_argument_and_holds_for_shared_entries() {
    isolated_sync(|| {
        assert_eq!([Shop(10).price(1), Shop(10).price(2), Shop(20).price(1)], [11, 12, 21]);
        assert_eq!(Shop(30).prices(&[1]), HashMap::from([(1, 31)]));
        assert_eq!(Shop::price_cache().peek(&Shop(30), 1), Some(31));
    });
}

struct Member(u8);

#[cached_impl(name = "block_receiver.member", receiver = self.tenant())]
impl Member {
    fn tenant(&self) -> u8 {
        self.profile() / 10
    }

    #[cached(receiver = skip, key = self.0)]
    fn profile(&self) -> u8 {
        self.0
    }

    #[cached]
    fn quota(&self) -> u8 {
        self.tenant() + 100
    }
}

#[test]
fn skip_ends_the_cycle_of_a_receiver_that_reaches_a_cached_method() {
    assert_eq!(isolated_sync(|| [10, 20].map(|id| Member(id).quota())), [101, 102]);
}
