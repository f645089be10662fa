//! The links and the headings of a Markdown page.

use pulldown_cmark::{BrokenLink, Event, LinkType, Options, Parser, Tag, TagEnd};

/// A link or an image.
pub(super) struct Link {
    /// Its position in the text, in bytes.
    pub(super) offset: usize,
    /// `None` if it refers to a definition that does not exist.
    pub(super) target: Option<String>,
}

/// The links of a page. Text in brackets counts if it looks like one of rustdoc's links to items.
pub(super) fn links(text: &str) -> Vec<Link> {
    let undefined = |link: BrokenLink<'_>| {
        let is_meant = link.link_type != LinkType::Shortcut
            || link.reference.starts_with('`')
            || link.reference.contains("::");
        is_meant.then(|| ("".into(), "".into()))
    };
    let events = Parser::new_with_broken_link_callback(text, Options::ENABLE_TABLES, Some(undefined));
    let links = events.into_offset_iter().filter_map(|(event, range)| match event {
        Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
            Some(Link { offset: range.start, target: (!dest_url.is_empty()).then(|| dest_url.to_string()) })
        }
        _ => None,
    });
    links.collect()
}

/// The anchors that a git host gives to the headings of a page.
pub(super) fn anchors(text: &str) -> Vec<String> {
    let (mut anchors, mut heading) = (Vec::new(), String::new());
    for event in Parser::new_ext(text, Options::ENABLE_TABLES) {
        match event {
            Event::Start(Tag::Heading { .. }) => heading.clear(),
            Event::Text(part) | Event::Code(part) => heading.push_str(&part),
            Event::End(TagEnd::Heading(_)) => anchors.push(unused_anchor(&heading, &anchors)),
            _ => {}
        }
    }
    anchors
}

/// A repeated heading gets a number.
fn unused_anchor(heading: &str, used: &[String]) -> String {
    let mut plain = heading.to_lowercase().replace(' ', "-");
    plain.retain(|c| c.is_alphanumeric() || c == '-' || c == '_');
    let (mut anchor, mut repeats) = (plain.clone(), 0);
    while used.contains(&anchor) {
        repeats += 1;
        anchor = format!("{plain}-{repeats}");
    }
    anchor
}
