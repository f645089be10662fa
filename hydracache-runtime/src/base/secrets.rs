//! Masks the passwords and query values of URLs. Errors often quote a URL, reports need no login, and logs
//! are kept.

use std::fmt::Display;

const MASK: &str = "***";

/// An error, as the log may show it.
pub fn masked(error: &dyn Display) -> String {
    without_secrets(&error.to_string())
}

/// The text of an error, as reports may show it.
pub(crate) fn without_secrets(text: &str) -> String {
    let ends_url = |one: char| one.is_whitespace() || matches!(one, '"' | '`' | '<' | '>');
    let mut shown = String::new();
    // The two pieces before the current one.
    let mut before = ["", ""];
    for piece in text.split_inclusive(ends_url) {
        // Punctuation after a URL belongs to the sentence.
        let word = piece.trim_end_matches(|one| ends_url(one) || ")]',.:;\\".contains(one));
        shown += &match before {
            // `Debug` of `url::Url` prints the parts one by one.
            ["password: ", "Some(\""] => MASK.to_owned(),
            ["query: ", "Some(\""] => without_values(word),
            _ => without_query(&without_logins(word)),
        };
        shown += &piece[word.len()..];
        before = [before[1], piece];
    }
    shown
}

/// Masks the password or token of each URL in a word, which may be a list of URLs. The name of a user stays.
fn without_logins(word: &str) -> String {
    let mut parts = word.split("://");
    let start = parts.next().unwrap_or_default().to_owned();
    parts.fold(start, |shown, rest| match login_of(rest) {
        // A login without a colon is usually a token.
        Some(login) => {
            let user = login.find(':').map_or("", |colon| &login[..=colon]);
            format!("{shown}://{user}{MASK}{}", &rest[login.len()..])
        }
        None => format!("{shown}://{rest}"),
    })
}

/// What stands between the scheme and the `@`. `rest` is the text after `://`.
fn login_of(rest: &str) -> Option<&str> {
    let authority = rest.split(['/', '?', '#']).next()?;
    // A password that was not escaped may contain those characters. Then its start stands in place of a port.
    let is_cut = !authority.contains(['@', '['])
        && authority.split_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_err());
    let searched = if is_cut { rest } else { authority };
    // The password may contain an `@` too, so the last one ends the login.
    let (login, _) = searched.rsplit_once('@')?;
    Some(login)
}

/// Masks the values in the query or the fragment of a URL or a path.
fn without_query(word: &str) -> String {
    match word.split_once(['?', '#']) {
        Some((path, query)) if path.contains('/') && !query.is_empty() => {
            format!("{}{}", &word[..=path.len()], without_values(query))
        }
        // A space or a quote cuts a query into several words. This word may be a later one of them.
        _ => match word.split_once('&') {
            Some((start, rest)) if rest.contains('=') => format!("{start}&{}", without_values(rest)),
            _ => word.to_owned(),
        },
    }
}

fn without_values(query: &str) -> String {
    query.split('&').map(without_value).collect::<Vec<_>>().join("&")
}

/// Masks the value of `name=value`, or all of a text without a name.
fn without_value(pair: &str) -> String {
    // Base64 ends with `=`, and such a token must not be taken for a name.
    match pair.trim_end_matches('=').split_once('=') {
        Some((name, _)) => format!("{name}={MASK}"),
        None => MASK.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_secrets_are_masked() {
        for text in [
            "error for url (https://shop.test/v1?api_key=%&page=%): timed out",
            "`postgres://app:%@db:5432/shop` and redis://:%@[::1]:6379.",
            "nats://%@a,nats://ü:%@b",
            "https://shop.test/?q=% york&api_key=%",
            "GET /prices?% or https://shop.test/#token=%",
            r#"Url { password: Some("%"), path: "/", query: Some("key=%") }"#,
            "why? ada@shop.test has no https://shop.test:8080/@ada, a=b ://",
        ] {
            for secret in ["hunter2", "p@ß", "c2VjcmV0=="] {
                assert_eq!(without_secrets(&text.replace('%', secret)), text.replace('%', MASK));
            }
        }
        assert_eq!(without_secrets("mysql://app:a/b?c@db/shop"), "mysql://app:***@db/shop");
    }
}
