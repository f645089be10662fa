//! Refuses a start with a login that can never work. Such a process would write without telling the others.

use std::time::Duration;

use futures_util::future::join_all;

use super::bus::LoginCheck;
use super::bus_worker::Link;
use crate::base::sync::block_on;
use crate::base::time::sleep::{first_of, system_sleep};
use crate::problem::Finding;

/// How long a start waits for the servers. One that has not answered by then counts as down, which allows
/// the start.
pub(crate) const LOGIN_TIMEOUT: Duration = Duration::from_secs(1);

/// One finding for each cache whose server refuses its login. All servers are asked at once.
pub(super) fn refused_logins<'a>(caches: impl Iterator<Item = (&'a str, &'a Link)>) -> Vec<Finding> {
    let checks = caches.filter_map(|(cache, link)| Some(refusal(cache, link.check_login()?)));
    block_on(join_all(checks)).into_iter().flatten().collect()
}

async fn refusal(cache: &str, check: LoginCheck) -> Option<Finding> {
    let reason = first_of(check, system_sleep(LOGIN_TIMEOUT)).await??;
    Some(
        reason
            .prefixed(format_args!("other processes would miss the writes of the cache `{cache}`, because ")),
    )
}
