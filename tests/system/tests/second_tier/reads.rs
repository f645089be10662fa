//! Reads that do not load ask the tier.

use std::collections::HashMap;

use hydracache::{CacheOptions, cached};

use crate::support::{cache, load, on_both};

#[cached]
fn fit(seed: u64) -> u64 {
    seed + load().unwrap()
}

#[test]
fn they_agree_with_get() {
    on_both(async |shared| {
        shared
            .run(async {
                assert_eq!([1, 2, 3].map(fit), [2, 3, 4]);
                fit::invalidate(3).await.unwrap();
                cache().put("text:1", "one".to_owned(), CacheOptions::new()).await.unwrap();
                cache().typed::<u8>("bytes").put("1", 7, CacheOptions::new()).await.unwrap();
            })
            .await;
        assert_eq!(shared.run(async { [1, 3, 9].map(fit::find) }).await, [Some(2), None, None]);
        for (key, is_stored) in
            [(fit::key(2).as_str(), true), (fit::key(3).as_str(), false), ("text:1", true), ("text:2", false)]
        {
            assert_eq!(shared.run(async { cache().contains_key(key).await }).await, is_stored, "{key}");
        }
        let many = shared.run(async { cache().get_many::<_, u64>([1, 2, 3].map(fit::key)).await }).await;
        assert_eq!(many.unwrap(), HashMap::from([(fit::key(1), 2), (fit::key(2), 3)]));
        assert!(shared.run(async { cache().typed::<u8>("bytes").contains_key("1").await }).await);
        let many = shared.run(async { cache().typed::<u8>("bytes").get_many(["1", "2"]).await }).await;
        assert_eq!((many.unwrap(), shared.loads()), (HashMap::from([("1", 7)]), 3));
    });
}
