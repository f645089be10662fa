//! The routes of the actuator in actix-web.

use std::fmt;
use std::sync::Arc;

use actix_web::dev::{AppService, HttpServiceFactory};
use actix_web::http::StatusCode;
use actix_web::{HttpMessage as _, HttpRequest, HttpResponse, web};
use axum::Router;
use axum::body::{Body, HttpBody as _};
use axum::extract::OriginalUri;
use axum::http::{Extensions, Request, Uri};
use axum::response::Response;
use tower_service::Service as _;

use super::HydraCacheActuator;
use super::limits::LONGEST_BODY;

/// The routes of the actuator as a service of actix-web. Needs the feature `actix-web`.
///
/// They run behind the middleware of the scope or application that they are added to. Create them once, and
/// give each worker a clone.
///
/// ```
/// use actix_web::{App, HttpServer, web};
/// use hydracache::actuator::HydraCacheActuator;
///
/// # let authentication = actix_web::middleware::DefaultHeaders::new;
/// let page = HydraCacheActuator::discover().show_keys().actix("/cache");
/// // The page is at `/admin/cache/ui`.
/// HttpServer::new(move || App::new().service(web::scope("/admin").wrap(authentication()).service(page.clone())));
/// ```
#[derive(Clone)]
#[must_use = "add it to your application with `service`"]
pub struct ActixRoutes {
    path: Arc<str>,
    routes: Router,
    extensions: Vec<fn(&HttpRequest, &mut Extensions)>,
}

impl HydraCacheActuator {
    /// As [`routes`](Self::routes), for actix-web. They are below `path`, such as `/actuator/hydracache`.
    pub fn actix(self, path: &str) -> ActixRoutes {
        ActixRoutes { path: path.trim_end_matches('/').into(), routes: self.routes(), extensions: Vec::new() }
    }
}

impl ActixRoutes {
    /// Shows a [`WriteAccess`](super::WriteAccess) the extension of this type that your middleware adds to a
    /// request, such as the account of its sender. By default it sees only the method, path and headers.
    ///
    /// ```
    /// use axum::http::request::Parts;
    /// use hydracache::actuator::{Denied, HydraCacheActuator};
    ///
    /// #[derive(Clone)]
    /// struct Account(String);
    ///
    /// let name = |request: &Parts| request.extensions.get().map(|Account(name)| name.clone()).ok_or(Denied::Unknown);
    /// let page = HydraCacheActuator::discover().writes(name).actix("/cache").extension::<Account>();
    /// ```
    pub fn extension<T: Clone + Send + Sync + 'static>(mut self) -> Self {
        self.extensions.push(|from, to| {
            if let Some(extension) = from.extensions().get::<T>() {
                to.insert(extension.clone());
            }
        });
        self
    }

    async fn answer(mut self, request: HttpRequest, body: web::Payload) -> actix_web::Result<HttpResponse> {
        // The routes refuse a longer body themselves.
        let body = body
            .to_bytes_limited(LONGEST_BODY)
            .await
            .unwrap_or_else(|_| Ok(vec![0; LONGEST_BODY + 1].into()))?;
        if request.match_info().unprocessed() == "/ui" {
            return Ok(redirect_to_page(&request));
        }
        let request = self.translate(&request, body.into()).map_err(actix_web::error::ErrorBadRequest)?;
        let Ok(response) = self.routes.call(request).await;
        translate_back(response).await
    }

    fn translate(&self, request: &HttpRequest, body: Body) -> axum::http::Result<Request<Body>> {
        // The rest of the path is taken as it was sent: actix-web has decoded a part of its copy.
        let segments = request.match_info().unprocessed().matches('/').count();
        let starts = request.uri().path().rmatch_indices('/').take(segments);
        let path = starts.last().map_or("/", |(at, _)| &request.uri().path()[at..]);
        let query = request.uri().query().map_or_default(|query| format!("?{query}"));
        let mut translated = Request::builder()
            .method(request.method().as_str())
            .uri(format!("{path}{query}"))
            .extension(OriginalUri(request.uri().to_string().parse::<Uri>()?));
        for (name, value) in request.headers() {
            translated = translated.header(name.as_str(), value.as_bytes());
        }
        let mut translated = translated.body(body)?;
        for copy in &self.extensions {
            copy(request, translated.extensions_mut());
        }
        Ok(translated)
    }
}

/// `NormalizePath` turns `ui/` into `ui`, so the browser may be at either, and only a whole path is right for
/// both.
fn redirect_to_page(request: &HttpRequest) -> HttpResponse {
    // With two slashes at its start, a path would name a host.
    let page = format!("/{}/index.html", request.uri().path().trim_start_matches(['/', '\\']));
    HttpResponse::TemporaryRedirect().insert_header(("location", page)).finish()
}

async fn translate_back(response: Response) -> actix_web::Result<HttpResponse> {
    let (head, body) = response.into_parts();
    let status = StatusCode::from_u16(head.status.as_u16()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let mut translated = HttpResponse::build(status);
    for (name, value) in &head.headers {
        translated.append_header((name.as_str(), value.as_bytes()));
    }
    if body.size_hint().exact().is_none() {
        // A stream of events. Middleware that compresses it would hold them back.
        return Ok(translated
            .insert_header(("content-encoding", "identity"))
            .streaming(body.into_data_stream()));
    }
    let body = axum::body::to_bytes(body, usize::MAX).await;
    Ok(translated.body(body.map_err(actix_web::error::ErrorInternalServerError)?))
}

impl HttpServiceFactory for ActixRoutes {
    fn register(self, config: &mut AppService) {
        let scope = web::scope(&self.path);
        let answer = move |request, body| self.clone().answer(request, body);
        scope.default_service(web::to(answer)).register(config);
    }
}

impl fmt::Debug for ActixRoutes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ActixRoutes").field("path", &self.path).finish_non_exhaustive()
    }
}
