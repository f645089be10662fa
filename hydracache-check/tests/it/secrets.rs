//! A value that a read keeps out of its key goes into no tag.

use crate::editing::Checkout;
use crate::project::{assert_cases, assert_contains, listed, program};

const TOKENS: &str = include_str!("programs/tokens.rs");
const VISITS: &str = include_str!("programs/visits.rs");
const MANIFEST: &str = "[package]\nname = \"app\"\n[dependencies]\nhydracache = { features = [\"uuid\"] }";

fn edited(edits: &str) -> Checkout {
    let text = edits.split_terminator("; ").fold(TOKENS.to_owned(), |text, edit| {
        let (old, new) = edit.split_once(" => ").expect("an edit");
        assert_contains(&text, old);
        text.replace(old, new)
    });
    Checkout::of("tokens", &text, &[("app/Cargo.toml", MANIFEST)])
}

#[test]
fn a_hashed_token_is_in_no_tag_of_any_function() {
    let cases = [
        "",
        "digest(token))] => digest(if token.len() > 7 { &token[7..] } else { token }))]",
        "&str => &[u8]; String => Vec<u8>; token text => token blob",
        "&str => Uuid; String => Uuid; token text => token uuid",
        "login(token: &str) => login(token: &Secret); bind(token).fetch_one => bind(token.expose()).fetch_one",
        "login(token: &str) => login(token: &Secret)",
        "bind(token).fetch_one => bind(\"s_\".to_owned() + token).fetch_one",
        r#"bind(token).fetch_one => bind("\\".to_owned() + token + "\"").fetch_one"#,
        r#"bind(token).fetch_one => bind(NAMES['"' as usize].to_owned() + token + NAMES['"' as usize]).fetch_one"#,
        r#"bind(token).fetch_one => bind("s".to_owned() /* 5" */ + token).fetch_one"#,
        r#"bind(token).fetch_one => bind("s".to_owned() /* 5" */ + token /* 6" */ + "s").fetch_one"#,
        "bind(token).fetch_one => bind(NAMES[token]).fetch_one",
        "bind(token).fetch_one => bind(PREFIX.to_string() + token).fetch_one",
        "login(token: &str) => login(header: &str); bind(token).fetch_one => bind(parsed).fetch_one",
        "login(token: &str) -> Result<(String, i64), ()> { => login(token: &Secret) -> Result<(String, i64), ()> { find(token.expose()) } \
            fn find(token: &str) -> Result<(String, i64), ()> {",
        "login(token: &str) -> Result<(String, i64), ()> { => login(token: &Secret) -> Result<(String, i64), ()> { find(token) } \
            fn find(token: &str) -> Result<(String, i64), ()> {",
    ];
    assert_cases(&cases.map(|edits| (edits, "logins.member logins.rows")), |edits| {
        let copy = edited(edits);
        copy.fix().unwrap_err();
        let text = copy.linked_text();
        let mut tags: Vec<_> = text.split('"').filter(|part| part.starts_with("logins.")).collect();
        tags.sort_unstable();
        tags.dedup();
        tags.join(" ")
    });
}

#[test]
fn a_constant_beside_a_hashed_key_is_no_secret() {
    let sums = [r#""svg+xml (\"+1)""#, r#"PREFIX.to_string() + "guest""#];
    let others = ["GUEST.parse::<Name>()?", "CONFIG.read().await.guest.clone()", "&GUEST[1..]"];
    for constant in ["\"guest\"", "GUEST", "Kind::Guest"].iter().chain(&sums).chain(&others) {
        let copy = edited(&format!("bind(token).fetch_one => bind({constant}).fetch_one"));
        copy.fix().unwrap_err();
        assert_contains(&copy.linked_text(), "logins.token:{token}");
    }
}

#[test]
fn the_user_of_a_session_is_no_secret() {
    const MEMBERS: &str = r#"const MEMBERS: &str = "create table members (id text primary key, name text)";
        fn name_of(id: &str) { query("select name from members where id = ?").bind(id).fetch_one() }
        fn rename(id: &str) { query("update members set name = 'a' where id = ?").bind(id).execute(); }"#;
    let cases = [
        ("token = ?\").bind(token)", "members.id"),
        ("token = ?\").bind(digest(token))", "members.id"),
        // Either value may be the secret.
        ("token = ?\").bind(parsed)", ""),
        ("member = ?\").bind(token)", ""),
    ];
    assert_cases(&cases, |filter| {
        let text = format!("{TOKENS}{MEMBERS}")
            .replace("member integer", "member text references members")
            .replace("member: i64", "member: &str")
            .replace("bind(member).fetch_all()", "bind(member).fetch_all().map(|_| name_of(member))")
            .replace(
                "token = ?\").bind(token).fetch_one()",
                &format!("{filter}.fetch_one().map(|row| name_of(&row.1))"),
            );
        let copy = Checkout::of("tokens", &text, &[]);
        copy.fix().unwrap_err();
        if copy.linked_text().contains("members.id:{id}") { "members.id" } else { "" }.to_owned()
    });
}

/// Which of a visit's token and its guest's id the fix mode writes into tags.
fn columns_in_tags(text: &str) -> String {
    let copy = Checkout::of("visits", text, &[]);
    copy.fix().expect_err("a run that fixes fails");
    let text = copy.linked_text();
    let in_tags = ["token", "id"].into_iter().filter(|column| text.contains(&format!("s.{column}:{{")));
    in_tags.collect::<Vec<_>>().join(" ")
}

fn visit_by(parameter: &str) -> String {
    format!("query_as(\"select token, guest from visits where token = ?\").bind({parameter}).fetch_one()")
}

#[test]
fn a_key_makes_secrets_only_of_what_it_may_hide() {
    let cases = [
        ("by_path token", "id"),
        ("with_constant hmac(PEPPER,token)", "id"),
        ("by_method token.len()", "id"),
        ("with_text token", "id"),
        ("with_shown_argument token", "id"),
        ("by_field &call.token", "id"),
        ("with_setting token", "id"),
        ("by_capture token", "id"),
        ("by_long_block token", "id"),
        ("readable token", "token id"),
        ("by_branch token", "token id"),
        ("in_braces token", "token id"),
        ("like_a_keyword r#type", "token id"),
        ("of_tenant token", "token id"),
        ("of_gate token", "token id"),
        // The guest's id may be hidden too.
        ("by_two_arguments token", ""),
        ("by_two_fields &call.token", ""),
        ("by_context TOKEN.get()", ""),
    ];
    assert_cases(&cases, |case| {
        let (read, parameter) = case.split_once(' ').expect("a read and its parameter");
        let body = format!("{}.map(|row| name_of(&row.1))", visit_by(parameter));
        columns_in_tags(&VISITS.replace(&format!("body(\"{read}\")"), &body))
    });
}

#[test]
fn a_key_that_is_tried_with_the_token_too_stays_a_secret() {
    let of_guest = "query_as(\"select name from guests where id = ?\").bind(token.expose()).fetch_one()";
    let body = format!("{}.or_else(|_| {of_guest})", visit_by("token.expose()"));
    assert_eq!(columns_in_tags(&VISITS.replace("body(\"with_text\")", &body)), "");
}

#[test]
fn a_constant_is_no_secret_for_a_similar_name_in_the_key() {
    assert_cases(&[("PEP", "token id"), ("PEPPER", "id")], |constant| {
        let text = VISITS.replace("body(\"with_constant\")", &visit_by(constant));
        columns_in_tags(&text.replace("body(\"of_tenant\")", &visit_by("token")))
    });
}

#[test]
fn the_user_of_a_cached_session_is_no_secret() {
    let text = VISITS
        .replace("body(\"with_text\")", &visit_by("token"))
        .replace("body(\"over_cached\")", "with_text(token).map(|row| name_of(&row.1))");
    assert_eq!(columns_in_tags(&text), "id");
}

#[test]
fn its_reason_is_the_key() {
    let reason =
        "in `login`, the key hides the value for `logins.token`, so no tag gets that possible secret";
    assert_eq!(edited("").explain().matches(reason).count(), 2);
}

#[test]
fn a_tag_that_has_the_token_is_surplus() {
    assert_contains(&listed(program("released/v0_1_29"), "surplus_tag"), "withdraw (`passes.code:{code}`)");
}

#[test]
fn a_key_that_shows_its_value_makes_no_secret() {
    assert_eq!(listed(program("released/readable_keys"), "surplus_tag"), "");
}

#[test]
fn what_a_key_is_computed_from_is_no_constant() {
    let cases = [("by_context_with_path TOKEN.get()", "id"), ("by_current_call Call::current().token", "id")];
    assert_cases(&cases, |case| {
        let (read, parameter) = case.split_once(' ').expect("a read and its parameter");
        let text = VISITS.replace(&format!("body(\"{read}\")"), &visit_by(parameter));
        columns_in_tags(&text.replace("body(\"of_tenant\")", &visit_by("token")))
    });
}
