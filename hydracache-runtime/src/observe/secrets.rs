//! Masks the passwords and query values of URLs. Errors often quote a URL, and reports need no login.

const MASK: &str = "***";

/// The text of an error, as reports may show it.
pub(crate) fn without_secrets(text: &str) -> String {
    let ends_url = |one: char| one.is_whitespace() || matches!(one, '"' | '`' | '<' | '>');
    let (mut shown, mut before) = (String::new(), ["", ""]);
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

/// A word may be a list of URLs.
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

/// What stands between the scheme and the `@`.
fn login_of(rest: &str) -> Option<&str> {
    let authority = rest.split(['/', '?', '#']).next()?;
    // A password that was not escaped may contain those characters. Then its start stands in place of a port.
    let is_cut = !authority.contains(['@', '['])
        && authority.split_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_err());
    Some(if is_cut { rest } else { authority }.rsplit_once('@')?.0)
}

fn without_query(word: &str) -> String {
    match word.split_once(['?', '#']) {
        Some((path, query)) if path.contains('/') && !query.is_empty() => {
            format!("{}{}", &word[..=path.len()], without_values(query))
        }
        // The rest of a query that has a space or a quote.
        _ => match word.split_once('&') {
            Some((start, rest)) if rest.contains('=') => format!("{start}&{}", without_values(rest)),
            _ => word.to_owned(),
        },
    }
}

fn without_values(query: &str) -> String {
    let masked = |pair: &str| match pair.trim_end_matches('=').split_once('=') {
        Some((name, _)) => format!("{name}={MASK}"),
        None => MASK.to_owned(),
    };
    query.split('&').map(masked).collect::<Vec<_>>().join("&")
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
