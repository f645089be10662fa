//! The `receiver` of a block is part of every key, whatever the `key` of a method says.

#![forbid(deprecated)]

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
    format_with_a_number(key = format!("{}-{id}", self.account), skip(path)),
    format_with_a_text(key = format!("{}-{path}", self.account), skip(id)),
    format_without_a_separator(key = format!("{}{id}", self.account), skip(path)),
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
fn keys_that_contain_the_receiver_are_those_of_earlier_releases() {
    let client = Client::new("ida");
    let keys = isolated_sync(|| {
        [
            Client::template_cache().key(&client, 7, "x"),
            Client::template_with_the_receiver_cache().key(&client, 7, "x"),
            Client::tuple_with_the_receiver_cache().key(&client, 7, "x"),
            Client::format_with_a_number_cache().key(&client, 7),
            Client::shared_cache().key(&client),
        ]
    });
    let keys = keys.each_ref().map(|key| key.as_str().split_once(':').unwrap().1);
    assert_eq!(keys, ["ida:7:x", "ida-7:x", "ida:7:x", "ida-7", "north"]);
}

#[cached_impl(name = "block_receiver.cures", receiver = self.account)]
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
fn both_fixes_that_the_warning_names_work() {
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
    #[cached(key = self.0)]
    fn account(&self) -> usize {
        self.0.len()
    }

    #[cached]
    fn order(&self, id: usize) -> usize {
        100 * self.account() + id
    }
}

#[test]
fn the_method_that_computes_the_receiver_does_not_call_itself() {
    assert_eq!(isolated_sync(|| ["ida", "anna"].map(|login| Session(login).order(7))), [307, 407]);
}

struct Shop {
    tenant: u64,
    zone: u8,
}

#[cached_impl(name = "block_receiver.shop", receiver = (self.tenant, Self::plan(self), user))]
impl Shop {
    /// Gets only the first part of the receiver.
    #[cached(key = self.zone)]
    fn plan(&self) -> u64 {
        self.tenant
    }

    #[cached(key = self.zone)]
    fn price(&self, user: u64) -> u64 {
        self.tenant + user
    }

    #[cached(bulk = users, entries = Self::price(self, *users))]
    fn prices(&self, users: &[u64]) -> HashMap<u64, u64> {
        users.iter().map(|user| (*user, self.tenant + user)).collect()
    }
}

#[test]
fn a_method_gets_the_parts_of_the_receiver_that_it_can_evaluate() {
    isolated_sync(|| {
        let shops = [1, 2].map(|tenant| Shop { tenant, zone: 0 });
        assert_eq!(shops.each_ref().map(Shop::plan), [1, 2]);
        assert_eq!(shops.each_ref().map(|shop| shop.prices(&[10])[&10]), [11, 12]);
        assert_eq!(Shop::price_cache().peek(&shops[1], 10), Some(12));
    });
}

struct Login {
    name: &'static str,
    region: u64,
}

#[cached_impl(name = "block_receiver.login", receiver = (self.tenant(), self.plan(), self.region))]
impl Login {
    #[cached(key = self.name)]
    fn tenant(&self) -> u64 {
        self.region + 10
    }

    #[cached(key = self.name)]
    fn plan(&self) -> u64 {
        self.region + 100
    }

    #[cached]
    fn quota(&self) -> u64 {
        self.tenant() + self.plan()
    }
}

#[test]
fn methods_that_compute_the_receiver_together_do_not_call_each_other() {
    assert_eq!(isolated_sync(|| [1, 2].map(|region| Login { name: "ida", region }.quota())), [112, 114]);
}

struct Branch {
    tenant: String,
    /// Only its text is a key.
    host: std::fmt::Error,
    zone: u8,
}

#[cached_impl(name = "block_receiver.branch", receiver = Some((&self.tenant, self.zone as char, self.host.to_string(), user)))]
impl Branch {
    #[cached(key = self.zone)]
    fn plan(&self) -> String {
        self.tenant.clone()
    }
}

#[cached_impl(name = "block_receiver.template", receiver = ("{self.tenant}-x", self.zone, user))]
impl Branch {
    #[cached(key = self.zone)]
    fn owner(&self) -> String {
        self.tenant.clone()
    }
}

#[test]
fn a_nested_receiver_keeps_the_parts_that_the_method_can_evaluate() {
    let branches =
        ["north", "south"].map(|tenant| Branch { tenant: tenant.to_owned(), host: std::fmt::Error, zone: 0 });
    assert_eq!(isolated_sync(|| branches.each_ref().map(Branch::plan)), ["north", "south"]);
    assert_eq!(isolated_sync(|| branches.each_ref().map(Branch::owner)), ["north", "south"]);
}

#[derive(Clone, Copy, KeySegment)]
struct Scope {
    tenant: u8,
    team: Option<u8>,
    user: u8,
}

/// A key only through `Serialized` or as text.
#[derive(serde::Serialize)]
struct Settings(u8);

impl std::fmt::Display for Settings {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.fmt(formatter)
    }
}

struct Office {
    base: Scope,
    settings: Settings,
    zone: u8,
}

/// A block for each receiver. Its method lacks `user`, and returns the tenant that it ran for.
macro_rules! blocks {
    ($this:ident; $($name:ident($($receiver:tt)*),)*) => {
        $(#[cached_impl(name = "block_receiver.office", receiver = $($receiver)*)]
        impl Office {
            #[cached(key = $this.zone)]
            fn $name(&$this) -> u8 {
                $this.base.tenant
            }
        })*

        const BLOCKS: &[(&str, fn(&Office) -> u8)] = &[$((stringify!($name), Office::$name)),*];
    };
}

blocks! { self;
    beside_none(Scope { tenant: self.base.tenant, team: None, user }),
    beside_a_default(Scope { tenant: self.base.tenant, team: Default::default(), user }),
    with_a_base(Scope { user: self.zone, ..self.base }),
    with_a_base_and_the_argument(Scope { user, ..self.base }),
    serialized(Serialized(&(&self.settings, user))),
    formatted(format!("{}:{user}", self.base.tenant)),
    ignoring_case((self.base.tenant, IgnoreCase(user))),
    formatted_with_options(format!("{:03}:{user}", self.base.tenant)),
    displayed(format!("{}:{user}", self.settings)),
    converted(Scope { tenant: 0, team: self.base.tenant.into(), user }),
    in_a_closure(user.unwrap_or_else(|| self.base.tenant)),
    passed_to_the_argument(user.wrapping_add(self.base.tenant)),
}

#[test]
fn each_form_of_receiver_tells_instances_apart() {
    let offices = [1, 2].map(|tenant| Office {
        base: Scope { tenant, team: None, user: 0 },
        settings: Settings(tenant),
        zone: 0,
    });
    for (name, method) in BLOCKS {
        assert_eq!(isolated_sync(|| offices.each_ref().map(method)), [1, 2], "{name}");
    }
}

struct Host(&'static str);

#[cached_impl(name = "block_receiver.host", receiver = self.as_str())]
impl Host {
    #[cached(key = self.0)]
    fn as_str(&self) -> String {
        self.0.to_uppercase()
    }
}

#[test]
fn a_cached_method_with_the_name_of_a_conversion_does_not_call_itself() {
    assert_eq!(isolated_sync(|| Host("ida").as_str()), "IDA");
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
