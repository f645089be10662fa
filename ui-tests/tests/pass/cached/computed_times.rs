//! Each duration can be an expression, a `ttl` closure can return a deadline, and `share_error` can be a
//! closure.

#![deny(warnings)]

use std::io;
use std::time::{Duration, Instant, SystemTime};

use hydracache::{LoadError, cached};

const MINUTE: Duration = Duration::from_mins(1);

#[derive(Clone, Copy, Default)]
struct Minutes(u64);

impl From<Minutes> for Duration {
    fn from(minutes: Minutes) -> Self {
        Duration::from_mins(minutes.0)
    }
}

#[cached(
    ttl = 10 * MINUTE, idle = minutes.into(), none = [MINUTE; 2].iter().sum(), errors = MINUTE,
    refresh_ahead = MINUTE, stale_while_revalidate = grace.unwrap_or_default(), stale_on_error = "1h",
    retry_after = if id == 0 { MINUTE } else { MINUTE / 2 }, soft_timeout = MINUTE / 60, load_timeout = MINUTE,
    wait_timeout = Default::default(), skip(minutes, grace),
)]
async fn with_all(id: u64, minutes: Minutes, grace: Option<Duration>) -> Result<Option<u64>, LoadError> {
    Ok(Some(id))
}

macro_rules! with_ttl {
    ($($name:ident: $value:ty = $made:expr, $closure:expr;)*) => {$(
        #[cached(ttl = $closure)]
        fn $name() -> $value {
            $made
        }
    )*};
}

with_ttl! {
    system_time: SystemTime = SystemTime::now() + MINUTE, |end| *end;
    instant: Option<Instant> = Some(Instant::now() + MINUTE), |end| *end;
    endless: u8 = 1, |_| None::<Instant>;
    summed: Vec<Duration> = vec![MINUTE], |parts| parts.iter().sum::<Duration>();
    converted: Option<Minutes> = Some(Minutes(1)), |life| life.map_or(Duration::MAX, Into::into);
}

/// The result of an auction that has ended is final. So no limit is meant here.
#[cached(ttl = |ends_at| ends_at.duration_since(SystemTime::now()).ok().unwrap_or(Duration::MAX))]
fn auction() -> SystemTime {
    SystemTime::now() - MINUTE
}

#[cached(ttl = |life| (*life).into().unwrap_or_default())]
fn generic<T: Into<Option<Duration>> + Copy + Default + Send + Sync + 'static>() -> T {
    T::default()
}

#[cached(errors = MINUTE, max_bytes = "1MiB")]
fn generic_error<E: Clone + Default + Send + Sync + 'static>() -> Result<u8, E> {
    Err(E::default())
}

macro_rules! with_copy {
    ($($name:ident: $copy:expr;)*) => {$(
        #[cached(errors = "1m", share_error = $copy)]
        fn $name() -> io::Result<u8> {
            Err(io::ErrorKind::NotFound.into())
        }
    )*};
}

fn copy(error: &io::Error) -> io::Error {
    error.kind().into()
}

with_copy! {
    by_closure: |error| error.kind().into();
    by_typed_closure: |error: &io::Error| io::Error::other(error.to_string());
    by_path: copy;
}

#[hydracache::test]
async fn runs() {
    assert_eq!(with_all(1, Minutes(1), None).await.unwrap(), Some(1));
    assert_eq!((system_time(), instant(), auction()), (system_time(), instant(), auction()));
    assert_eq!((endless(), summed(), converted().is_some()), (1, vec![MINUTE], true));
    assert_eq!((generic::<Option<Duration>>(), generic_error::<u8>()), (None, Err(0)));
    assert!(by_closure().is_err() && by_typed_closure().is_err() && by_path().is_err());
}
