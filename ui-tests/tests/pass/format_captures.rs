//! Arguments that only a format string names.
use hydracache::prelude::*;

#[cached(name = "found", key = (format!("{kind}/"), format!("{id:03}"), width), tags = [format!("kind:{kind}")])]
fn found(kind: &str, id: u32, width: usize) -> u32 {
    id
}

#[cached(tags = |value| [format!("kind:{kind}"), format!("value:{value}")])]
fn length(kind: String) -> usize {
    kind.len()
}

#[invalidates(tags = [format!("kind:{result}")], new_row = false)]
fn save() -> String {
    "a".to_owned()
}

#[test]
fn runs() {
    crate::isolated(|| {
        assert_eq!(found::key("a", 1, 3).as_str(), "found@0:a/:001:3");
        assert_eq!((found("a", 1, 3), length("a".into()), length("bc".into())), (1, 1, 2));
        save();
        assert_eq!(
            (found::peek("a", 1, 3), length::peek("a".into()), length::peek("bc".into())),
            (None, None, Some(2))
        );
        Runtime::current().default_cache().invalidate_tag("value:2").fire();
        assert_eq!(length::peek("bc".into()), None);
    });
}
