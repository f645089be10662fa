//! The HTTP routes. They are data: the files in `routes/` give each a scenario with parameters, or a view.

mod access;
mod log;
mod openapi;
mod page;
mod route;
mod runs;
mod views;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use anyhow::{Context as _, Result};
use axum::body::{Body, to_bytes};
use axum::extract::{Path, Query};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::routing::{MethodFilter, on};
use axum::{Json, Router, middleware};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::runtime::Handle;
use tokio::sync::Semaphore;

use crate::document::Mistake;
use crate::run::Stage;
use crate::servers::Servers;
use crate::settings::Settings;
use crate::world::Plan;
use log::Log;
use route::Route;

const ACTUATOR: &str = "/actuator/hydracache";

/// How many scenarios with worlds of their own run at a time. Others wait.
const WORLDS: usize = 8;

/// Enough to import a full event log.
const MAX_BODY_MIB: usize = 8;

struct App {
    settings: Settings,
    servers: Arc<Servers>,
    /// The caches and the source of the profile.
    main: Stage,
    routes: Vec<Route>,
    log: Mutex<Log>,
    worlds: Semaphore,
}

pub(crate) async fn serve(
    settings: Settings,
    servers: Arc<Servers>,
    until: impl Future<Output = ()>,
) -> Result<()> {
    let listener = TcpListener::bind(settings.bind).await;
    let listener = listener.with_context(|| format!("cannot listen on {}; change --bind", settings.bind))?;
    if !settings.bind.ip().is_loopback() && settings.token.is_none() {
        eprintln!("warning: anybody who reaches {} can run scenarios; set --token", settings.bind);
    }
    let plan = Plan {
        setup: settings.setup.clone(),
        is_real_time: true,
        sqlite_path: Some(settings.sqlite_path.clone()),
        servers: Arc::clone(&servers),
        outside: Handle::current(),
    };
    let app = Arc::new(App {
        log: Mutex::new(Log::open(settings.event_log_path.as_deref())?),
        main: Stage::start(plan).await?,
        routes: Route::all()?,
        worlds: Semaphore::new(WORLDS),
        settings,
        servers,
    });
    let router = router(&app)?;
    println!("The lab is open at http://{}/demo/ui", listener.local_addr()?);
    tokio::select! {
        served = axum::serve(listener, router) => served?,
        () = until => {}
    }
    app.main.world.clean_up().await
}

type Texts = BTreeMap<String, String>;

fn router(app: &Arc<App>) -> Result<Router> {
    let mut router = page::routes().merge(openapi::routes(&app.routes));
    for (at, route) in app.routes.iter().enumerate() {
        let app = Arc::clone(app);
        let handler = move |Path(path): Path<Texts>, Query(query): Query<Texts>, body: Body| async move {
            let route = &app.routes[at];
            let answer = async {
                let too_large = || format!("a request has at most {MAX_BODY_MIB} MiB; split this one");
                let body = to_bytes(body, MAX_BODY_MIB << 20).await.ok().with_context(too_large)?;
                app.answer(route, route.read(query.into_iter().chain(path), &body)?).await
            };
            respond(answer.await)
        };
        let method = if route.is_post() { MethodFilter::POST } else { MethodFilter::GET };
        router = router.route(route.path(), on(method, handler));
    }
    Ok(router
        .nest(ACTUATOR, app.main.world.node("main")?.actuator.clone())
        .fallback(async || refusal(StatusCode::NOT_FOUND, "there is no such route; /swagger-ui lists them"))
        .layer(middleware::from_fn_with_state(Arc::clone(app), access::guard)))
}

fn respond(answer: Result<Value>) -> Response {
    match answer {
        Ok(Value::String(text)) => text.into_response(),
        Ok(value) => Json(value).into_response(),
        Err(error) => {
            let line = error.downcast_ref::<Mistake>().map(|mistake| mistake.line);
            (StatusCode::BAD_REQUEST, Json(json!({ "error": format!("{error:#}"), "line": line })))
                .into_response()
        }
    }
}

fn refusal(status: StatusCode, error: &str) -> Response {
    (status, Json(json!({ "error": error }))).into_response()
}
