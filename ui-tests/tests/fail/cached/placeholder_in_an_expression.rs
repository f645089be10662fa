#![allow(unused_variables)]

mod in_a_key {
    #[hydracache::cached(key = "page:{path}".to_owned())]
    fn page(path: &str) -> u8 {
        1
    }
}

mod in_a_nested_tuple {
    #[hydracache::cached(key = (("{shop}", 1), 2))]
    fn stock(shop: u8) -> u8 {
        shop
    }
}

mod in_a_branch {
    #[hydracache::cached(tags = [if shop > 0 { "shop:{shop}" } else { "all" }])]
    fn stock(shop: u8) -> u8 {
        shop
    }
}

mod in_a_closure {
    #[hydracache::cached(tags = |name| vec!["length:{name.len()}"])]
    fn name(id: u8) -> String {
        id.to_string()
    }
}

mod cast_in_a_closure {
    #[hydracache::cached(tags = |left| ["left:{left as i64}"])]
    fn stock(shop: u8) -> u8 {
        shop
    }
}

mod with_options_in_a_closure {
    #[hydracache::cached(tags = |_| ["shop:{shop:04}"])]
    fn stock(shop: u8) -> u8 {
        shop
    }
}

mod as_the_id_of_an_entity {
    #[hydracache::cached(tags = [hydracache::Tag::entity("shop", "{shop}")])]
    fn stock(shop: u8) -> u8 {
        shop
    }
}

mod in_a_block {
    struct Shop(u8);

    #[hydracache::cached_impl(receiver = self.0, tags = [String::from("shop:{self.0}")])]
    impl Shop {
        #[cached]
        fn stock(&self) -> u8 {
            1
        }
    }
}

mod in_a_write {
    #[hydracache::invalidates(tags = [hydracache::Tag::from("shop:{shop}")])]
    fn sell(shop: u8) {}
}

mod in_cacheable {
    async fn user(cache: hydracache::HydraCache, id: u8) {
        hydracache::cacheable_infallible!(cache = cache, key = "user:{id}", load = || async move { id });
    }
}

mod in_a_policy {
    fn policy(team: u8) {
        hydracache_db::query_cache_policy!(key = "users", tags = ["team:{team}"]);
    }
}

fn main() {}
