//! The files of the page. It takes its style and its components from the live page of the actuator.

use axum::Router;
use axum::http::header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use axum::response::Redirect;
use axum::routing::get;

/// Links carry other people's text, so the page runs no inline code and reaches no other host.
const POLICY: &str = "default-src 'self'; base-uri 'none'; frame-ancestors 'none'";

pub(super) const CLIENT: &str = include_str!("../page/client.js");

const FILES: [(&str, &str, &str); 9] = [
    ("", "html", include_str!("../page/index.html")),
    ("/lab.css", "css", include_str!("../page/lab.css")),
    ("/app.js", "javascript", include_str!("../page/app.js")),
    ("/client.js", "javascript", CLIENT),
    ("/editor.js", "javascript", include_str!("../page/editor.js")),
    ("/link.js", "javascript", include_str!("../page/link.js")),
    ("/parts.js", "javascript", include_str!("../page/parts.js")),
    ("/picture.js", "javascript", include_str!("../page/picture.js")),
    ("/views.js", "javascript", include_str!("../page/views.js")),
];

pub(super) fn routes() -> Router {
    let to_page = get(Redirect::temporary("/demo/ui"));
    let router = Router::new().route("/", to_page.clone()).route("/demo/ui/", to_page);
    FILES.into_iter().fold(router, |router, (path, kind, content)| {
        let kind = [(CONTENT_TYPE, format!("text/{kind}; charset=utf-8"))];
        let file = (kind, [(CACHE_CONTROL, "no-cache"), (CONTENT_SECURITY_POLICY, POLICY)], content);
        router.route(&format!("/demo/ui{path}"), get(file))
    })
}
