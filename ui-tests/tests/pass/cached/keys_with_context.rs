//! A key that calls a function is written again in the background. That asks nothing more of the arguments.

#![deny(warnings)]

use std::borrow::Cow;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;

use hydracache::{cached, cached_impl};

struct NotClone(u64);

fn size<T: ?Sized>(value: &T) -> usize {
    size_of_val(value)
}

fn length(text: &'static str) -> usize {
    text.len()
}

#[cached(key = (size(&plain), size(&local), length(text)))]
async fn cannot_be_copied(plain: NotClone, local: Rc<u64>, text: &'static str) -> u64 {
    plain.0 + *local
}

#[cached(key = (size(a), b, format!("{c}")), handle = none)]
async fn patterns((a, b): (u8, u8), c: String) -> u8 {
    a + b
}

#[cached(key = (size(&owned), size(list)), ttl = "5m", refresh_ahead = "1m")]
fn generic<T: Send + 'static, const N: usize>(owned: T, list: &[u64]) -> usize {
    N
}

#[cached(key = size(&text))]
#[allow(elided_lifetimes_in_paths, mismatched_lifetime_syntaxes)]
fn hidden_lifetime(text: Cow<str>) -> Pin<Box<dyn Future<Output = usize> + '_>> {
    Box::pin(async move { text.len() })
}

#[derive(Clone)]
struct Repo(u64);

#[cached_impl]
impl Repo {
    #[cached(key = (size(self), self.0), ttl = "5m", refresh_ahead = "1m")]
    async fn borrowed(&self) -> u64 {
        self.0
    }

    #[cached(key = (size(self), self.0))]
    async fn shared(self: Arc<Self>) -> u64 {
        self.0
    }

    #[cached(key = (size(self), self.0), adopt = "clone")]
    async fn typed(self: &Arc<Self>) -> u64 {
        self.0
    }
}

#[hydracache::test]
async fn runs() {
    assert_eq!(cannot_be_copied(NotClone(1), Rc::new(2), "a").await, 3);
    assert_eq!((patterns((1, 2), String::new()).await, generic::<_, 4>(NotClone(1), &[])), (3, 4));
    assert_eq!(hidden_lifetime("abc".into()).await, 3);
    let repo = Arc::new(Repo(1));
    assert_eq!((repo.borrowed().await, repo.typed().await), (1, 1));
    assert_eq!(tokio::spawn(repo.shared()).await.unwrap(), 1);
}
