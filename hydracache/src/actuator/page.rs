//! The live page: static files that read the other routes.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Arc, LazyLock};

use axum::Router;
use axum::extract::Path;
use axum::http::header::{
    CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, ETAG, IF_NONE_MATCH, LOCATION,
};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::get;

use super::Shared;
use super::problem::Problem;

/// The page works under this policy: no inline code, and no request to another host.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; img-src 'self'; \
                      connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

struct File {
    path: &'static str,
    content: &'static [u8],
}

macro_rules! files {
    ($($path:literal,)*) => {
        &[$(File { path: $path, content: include_bytes!(concat!("page/", $path)) },)*]
    };
}

const FILES: &[File] = files![
    "index.html",
    "icon.svg",
    "app.css",
    "api.js",
    "app.js",
    "charts.js",
    "components.js",
    "dom.js",
    "format.js",
    "frame.js",
    "keys.js",
    "notices.js",
    "stream.js",
    "writes.js",
    "views/activity.js",
    "views/cluster.js",
    "views/explain.js",
    "views/function.js",
    "views/memoized.js",
    "views/memory.js",
    "views/audit.js",
    "views/overview.js",
    "views/recipe.js",
    "fonts/inter.woff2",
    "fonts/mono.woff2",
    "fonts/OFL.txt",
];

/// Changes with every change of a file, so that browsers do not mix files of two releases.
static TAG: LazyLock<String> = LazyLock::new(|| {
    let mut hasher = DefaultHasher::new();
    for file in FILES {
        file.content.hash(&mut hasher);
    }
    format!("\"{:016x}\"", hasher.finish())
});

pub(super) fn routes() -> Router<Arc<Shared>> {
    Router::new()
        .route("/ui", get(async || (StatusCode::PERMANENT_REDIRECT, [(LOCATION, "ui/")])))
        .route("/ui/", get(async |headers: HeaderMap| file("index.html", &headers)))
        .route("/ui/{*path}", get(async |Path(path): Path<String>, headers: HeaderMap| file(&path, &headers)))
}

fn file(path: &str, headers: &HeaderMap) -> Response {
    let Some(file) = FILES.iter().find(|file| file.path == path) else {
        return Problem::unknown_route(&format!("/ui/{path}")).into_response();
    };
    let common = [(ETAG, TAG.as_str()), (CACHE_CONTROL, "no-cache"), (CONTENT_SECURITY_POLICY, POLICY)];
    if headers.get(IF_NONE_MATCH).is_some_and(|known| known.as_bytes() == TAG.as_bytes()) {
        return (StatusCode::NOT_MODIFIED, common).into_response();
    }
    let content_type = match path.rsplit('.').next() {
        Some("html") => "text/html; charset=utf-8",
        Some("js") => "text/javascript; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("svg") => "image/svg+xml",
        Some("woff2") => "font/woff2",
        _ => "text/plain; charset=utf-8",
    };
    (common, [(CONTENT_TYPE, content_type)], file.content).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_page_is_small_and_complete() {
        let size: usize = FILES.iter().map(|file| file.content.len()).sum();
        assert!(size < 200 * 1024, "{size} bytes");
        let text = |file: &File| String::from_utf8_lossy(file.content).into_owned();
        for script in FILES
            .iter()
            .filter(|file| std::path::Path::new(file.path).extension().is_some_and(|kind| kind == "js"))
        {
            let folder = script.path.rsplit_once('/').map_or("", |(folder, _)| folder);
            for line in text(script).lines().filter(|line| line.contains(" from '")) {
                let imported = line.split('\'').nth(1).unwrap_or_default();
                let path = match imported.strip_prefix("../") {
                    Some(path) => path.to_owned(),
                    None if folder.is_empty() => imported.trim_start_matches("./").to_owned(),
                    None => format!("{folder}/{}", imported.trim_start_matches("./")),
                };
                assert!(FILES.iter().any(|file| file.path == path), "{} imports {imported}", script.path);
            }
        }
    }
}
