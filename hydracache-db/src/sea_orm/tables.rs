//! The tables that a statement reads. SeaQuery does not show the parts of a statement, so they come from its
//! text.

/// The words that end the list of tables after a `FROM`.
const AFTER_TABLES: [&str; 11] =
    ["select", "where", "group", "having", "window", "order", "limit", "union", "intersect", "except", "for"];

/// The names after each `FROM` and `JOIN`, without their schemas. Some may be no tables, as in
/// `EXTRACT(YEAR FROM born)`. Their tags are never invalidated.
pub(super) fn tables_in(sql: &str) -> Vec<String> {
    let (mut tables, mut tokens) = (Vec::new(), Tokens(sql).peekable());
    // For each open parenthesis: whether a comma in it separates tables.
    let (mut in_list, mut expects_table) = (vec![false], false);
    while let Some(token) = tokens.next() {
        let is = |word: &str| matches!(token, Token::Word(found) if found.eq_ignore_ascii_case(word));
        let is_listing = in_list.last() == Some(&true);
        let was_expected = std::mem::take(&mut expects_table);
        match token {
            Token::Mark('(') => {
                in_list.push(was_expected);
                expects_table = was_expected;
            }
            Token::Mark(')') => _ = in_list.pop(),
            Token::Mark(',') => expects_table = is_listing,
            _ if is("from") || is("join") || AFTER_TABLES.into_iter().any(is) => {
                expects_table = is("from") || is("join");
                in_list.last_mut().into_iter().for_each(|in_list| *in_list = expects_table);
            }
            _ if was_expected
                && (is("only") || is("lateral") || tokens.next_if_eq(&Token::Mark('.')).is_some()) =>
            {
                expects_table = true;
            }
            Token::Word(name) if was_expected => tables.extend([name.to_owned(), name.to_lowercase()]),
            Token::Quoted(name, quote) if was_expected => {
                tables.push(name.replace(&String::from_iter([quote, quote]), &quote.to_string()));
            }
            _ => {}
        }
    }
    tables.sort_unstable();
    tables.dedup();
    tables
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Token<'a> {
    Word(&'a str),
    /// A name, and the quote that is doubled in it.
    Quoted(&'a str, char),
    Mark(char),
}

struct Tokens<'a>(&'a str);

impl<'a> Iterator for Tokens<'a> {
    type Item = Token<'a>;

    fn next(&mut self) -> Option<Token<'a>> {
        let text = self.0.trim_start();
        let first = text.chars().next()?;
        let is_of_word = |letter: char| letter.is_alphanumeric() || letter == '_';
        let (token, length) = if matches!(first, '"' | '`' | '\'') {
            let inside = quoted(&text[1..], first);
            let token = if first == '\'' { Token::Mark(first) } else { Token::Quoted(inside, first) };
            (token, (inside.len() + 2).min(text.len()))
        } else if is_of_word(first) {
            let length = text.find(|letter| !is_of_word(letter)).unwrap_or(text.len());
            (Token::Word(&text[..length]), length)
        } else {
            (Token::Mark(first), first.len_utf8())
        };
        self.0 = &text[length..];
        Some(token)
    }
}

/// The text before the first quote that is not doubled.
fn quoted(text: &str, quote: char) -> &str {
    let mut quotes = text.match_indices(quote).map(|(at, _)| at).peekable();
    while let Some(at) = quotes.next() {
        if quotes.next_if_eq(&(at + 1)).is_none() {
            return &text[..at];
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::tables_in;

    #[test]
    fn joins_lists_and_subqueries_are_found() {
        for (sql, expected) in [
            (r#"SELECT "a"."x", "y" FROM "a" WHERE "x" IN (1, 2) ORDER BY "x", "y""#, "a"),
            ("SELECT 1 FROM `a` AS `x` LEFT JOIN `shop`.`b` ON f(`x`, `y`), `c`", "a b c"),
            (r#"SELECT (SELECT 1, "x" FROM "b"), "y" FROM (SELECT "x", "y" FROM "a") AS "s", "c""#, "a b c"),
            (
                r#"SELECT 1 FROM "a" WHERE exists (select 1 from ONLY public.Orders o, b)"#,
                "Orders a b orders",
            ),
            (r#"SELECT 'it''s from x', "from" FROM "a""b" JOIN ("c" JOIN "é") ON 1"#, "a\"b c é"),
            (r#")) FROM "open"#, "open"),
        ] {
            assert_eq!(tables_in(sql).join(" "), expected, "{sql}");
        }
    }
}
