//! Tags by hand. The writes in `wrong` have the wrong id, and those in `right` only look so.

use hydracache::{HydraCacheEntity, cached, invalidates};

use super::sqlx::query;

const SCHEMA: &str = "create table accounts (id integer primary key, cents int);
    create table cards (id integer primary key, holder int, pin int);
    create table branches (id integer primary key, code int, city text)";

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "card", collection = "cards")]
struct Card {
    #[hydracache(id)]
    id: i64,
}

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "branch", collection = "branches")]
struct Branch {
    #[hydracache(id)]
    code: i64,
}

struct Account {
    id: i64,
    cents: i64,
}

struct AccountId(i64);

impl Account {
    fn number(&self) -> i64 {
        self.id
    }
}

#[cached(tags = ["balance:{number}"])]
fn balance(number: i64) -> i64 {
    query("select cents from accounts where id = ?").bind(number).fetch()
}

#[cached(tags = ["card:{id}"])]
fn card(id: i64) -> Option<Card> {
    query("select id, pin from cards where id = ?").bind(id).fetch()
}

#[cached]
fn all_branches() -> Vec<Branch> {
    query("select code, city from branches").fetch()
}

#[cached(tags = ["branch_by_id:{id}"])]
fn branch(id: i64) -> Option<Branch> {
    query("select code, city from branches where id = ?").bind(id).fetch()
}

const PAY: &str = "update accounts set cents = 0 where id = ?";

mod wrong {
    use super::{Account, PAY, invalidates, query};

    #[invalidates(tags = ["balance:{from}"])]
    fn transfer(from: i64, to: i64) {
        query("update accounts set cents = cents - 9 where id = ?").bind(from).execute();
        query(PAY).bind(to).execute();
    }

    #[invalidates(tags = ["balance:{from.id}"])]
    fn gift(from: &Account, to: &Account) {
        query(PAY).bind(to.id).execute();
    }

    #[invalidates(tags = ["card:{holder}"])]
    fn set_pin(holder: i64, card: i64) {
        query("update cards set pin = 1 where id = ? and holder = ?").bind(card).bind(holder).execute();
    }

    #[invalidates(tags = ["branch:{id}"])]
    fn relocate(id: i64, code: i64) {
        query("update branches set city = '' where id = ? and code = ?").bind(id).bind(code).execute();
    }
}

mod right {
    use super::{Account, AccountId, PAY, invalidates, query};

    #[invalidates(tags = ["balance:{id}"])]
    fn same_name(id: i64, account: &Account) {
        query(PAY).bind(account.id).execute();
    }

    #[invalidates(tags = ["balance:{owner}"])]
    fn changed(owner: i64, mut account: Account) {
        account.cents += owner;
        query(PAY).bind(account.id).bind(account.cents).execute();
    }

    #[invalidates(tags = ["balance:{path}"])]
    fn compared(path: i64, account: &Account) {
        assert_eq!(path, account.id);
        query(PAY).bind(account.id).execute();
    }

    #[invalidates(tags = ["balance:{account.number()}"])]
    fn by_method(account: &Account) {
        query(PAY).bind(account.id).execute();
    }

    #[invalidates(tags = ["balance:{id.0}"])]
    fn wrapped(id: &AccountId) {
        query(PAY).bind(id.0).execute();
    }

    #[invalidates(for id in all { tags = ["balance:{id}"] })]
    fn in_loop(first: i64, all: &[i64]) {
        query(PAY).bind(first).execute();
    }

    #[invalidates(tags = ["balance:{other}"])]
    fn unknown(id: i64, other: i64) {
        query(PAY).bind(id + 1).execute();
    }

    fn empty(id: i64) {
        query(PAY).bind(id).execute();
    }

    #[invalidates(tags = ["balance:{id}"])]
    fn close(id: i64) {
        empty(id);
    }

    #[invalidates(tags = ["balance:{heir}"])]
    fn with_callee(heir: i64, old: i64) {
        empty(heir);
        close(old);
    }

    #[invalidates(tags = ["cards", "card:{holder}"])]
    fn with_collection(holder: i64, card: i64) {
        query("update cards set pin = 1 where id = ?").bind(card).execute();
    }
}
