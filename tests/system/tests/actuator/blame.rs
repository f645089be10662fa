//! Advice names the right write and the right tag, and is safe to follow.

use std::time::Duration;

use hydracache::{Runtime, cached};

use super::client::{Client, Shelf};

async fn cure(client: &Client, function: &str) -> String {
    let health = client.get("/health").await;
    let warning = health["warnings"].as_array().unwrap().iter().find(|one| one["function"] == function);
    warning.unwrap()["cure"].as_str().unwrap().to_owned()
}

#[cached(name = "blame.dept", tags = ["dept:{id}", "dept:all", "depts"])]
fn dept(id: u32) -> u32 {
    id
}

mod depts {
    pub(super) mod service {
        pub(crate) const LINE: u32 = line!() + 1;
        #[hydracache::invalidates(tags = ["dept:{id}", "depts"])]
        pub(crate) fn update(id: u32) {}
    }
}

mod users {
    pub(super) mod service {
        #[hydracache::invalidates(tags = ["dept:{id}", "dept:all"])]
        pub(crate) fn update(id: u32) {}
    }
}

fn by_hand(id: u32) {
    for tag in [&format!("dept:{id}"), "depts"] {
        Runtime::current().default_cache().invalidate_tag(tag).fire();
    }
}

#[tokio::test]
async fn the_tag_that_ends_the_entries_is_named_with_its_place() {
    let with_place = format!(
        "depts::service::update clears the tag `depts` each time ({}:{})",
        file!(),
        depts::service::LINE
    );
    for (write, expected) in [
        (depts::service::update as fn(u32), with_place.as_str()),
        (users::service::update, "users::service::update clears the tag `dept:all`"),
        (by_hand, "direct call clears the tag `depts`"),
    ] {
        let shelf = Shelf::new(100);
        let test = async |client: Client| {
            for round in 0..10 {
                (0..5).for_each(|id| _ = dept(id));
                write(round);
                shelf.wait(Duration::from_secs(1));
            }
            let cure = cure(&client, "blame.dept").await;
            assert!(cure.starts_with(expected), "{cure}");
        };
        shelf.with(test).await;
    }
}

#[tokio::test]
async fn stale_values_are_advised_only_for_outages() {
    #[cached(name = "blame.plain", skip(source), ttl = "1m")]
    fn plain(source: Result<u8, &'static str>) -> Result<u8, &'static str> {
        source
    }
    #[cached(name = "blame.careless", skip(source), ttl = "1m", stale_on_error = "1h")]
    fn careless(source: Result<u8, &'static str>) -> Result<u8, &'static str> {
        source
    }
    #[cached(skip(source), ttl = "1m", stale_on_error = "1h", stale_if = |error| *error == "down")]
    fn advised(source: Result<u8, &'static str>) -> Result<u8, &'static str> {
        source
    }
    let shelf = Shelf::new(100);
    let test = async |client: Client| {
        let answers = [Ok(7), Err("down"), Err("disabled")].map(|source| {
            shelf.wait(Duration::from_mins(2));
            let _ = (plain(source), careless(source));
            advised(source)
        });
        assert_eq!(answers, [Ok(7), Ok(7), Err("disabled")]);
        for function in ["blame.plain", "blame.careless"] {
            assert!(cure(&client, function).await.contains("a `stale_if` that accepts only"), "{function}");
        }
    };
    shelf.with(test).await;
}
