//! Conditional parameters, unsized types, `#[async_trait]` with a borrowed argument, and forbidden lints.
#![forbid(unused_variables)]
use hydracache::prelude::*;
use strict::{pattern, write};

#[cached(name = "total", skip(trace))]
fn total(
    cents: u64,
    #[cfg(not(any()))] tip: u64,
    #[cfg(any())] discount: Unknown,
    #[cfg(any())] trace: &str,
) -> u64 {
    cents + tip
}

#[forbid(unreachable_code)]
mod strict {
    use hydracache::prelude::*;

    #[cached(key = "{first}", skip(_second))]
    pub fn pattern((first, _second): (u32, u32)) -> u32 {
        first
    }

    #[invalidates(pattern((id, 0)))]
    pub async fn write(id: u32) -> Result<u32, String> {
        Ok(id)
    }
}

#[cached(ttl = "5m", stale_on_error = "1h", soft_timeout = "100ms", adopt = "clone")]
async fn generic<T: hydracache::KeySegment + Clone + Send + Sync + 'static>(id: T) -> Result<u64, String> {
    drop(id);
    Ok(1)
}

#[cached(skip(value))]
async fn size<'a, 'b: 'a, T>(value: &'a &'b T, id: u32) -> usize
where
    T: ?Sized + 'b,
{
    size_of_val(*value)
}

#[async_trait::async_trait]
trait Rates {
    async fn rate(&self, to: &str) -> usize;
}

struct Bank;

#[cached_impl]
#[async_trait::async_trait]
impl Rates for Bank {
    #[cached(receiver = skip)]
    async fn rate(&self, to: &str) -> usize {
        to.len()
    }
}

#[hydracache::test]
async fn runs() {
    assert_eq!((total(1, 2), total::key(1, 2).as_str()), (3, "total@0:1:2"));
    assert_eq!((pattern((1, 2)), write(1).await, pattern::peek((1, 2))), (1, Ok(1), None));
    assert_eq!(generic(7).await, Ok(1));
    assert_eq!((size(&"abc", 1).await, Bank.rate("EUR").await), (3, 3));
    assert_eq!(Bank::rate_cache().fetch(&Bank, "EUR").await.source, hydracache::Source::Hit);
}
