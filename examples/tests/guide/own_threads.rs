//! The recipe of the page on testing, for a server whose workers have their own threads.

use std::net::TcpListener;

use actix_web::dev::{Server, Service as _};
use actix_web::{App, HttpServer, web};
use hydracache::nested::tracked_sync;
use hydracache::prelude::*;

struct Database {
    cents: u64,
}

#[cached(skip(db))]
fn price(db: &Database, id: u64) -> u64 {
    db.cents + id
}

fn start(listener: TcpListener, db: web::Data<Database>) -> std::io::Result<Server> {
    let runtime = Runtime::current();
    let app = move || {
        let runtime = runtime.clone();
        App::new()
            .wrap_fn(move |request, next| runtime.scope(next.call(request)))
            .app_data(db.clone())
            .route("/price", web::get().to(show_price))
    };
    Ok(HttpServer::new(app).workers(2).listen(listener)?.run())
}

async fn show_price(db: web::Data<Database>) -> actix_web::Result<String> {
    Ok(web::block(tracked_sync(move || price(&db, 7))).await?.to_string())
}

/// A test with its own database and its own cache.
fn test_with(cents: u64) {
    actix_web::rt::System::new().block_on(async {
        let _cache = Runtime::isolated().enter();
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/price", listener.local_addr().unwrap());
        let server = start(listener, web::Data::new(Database { cents })).unwrap();
        let handle = server.handle();
        actix_web::rt::spawn(server);
        // Each new connection goes to the next worker.
        for _ in 0..4 {
            let client = reqwest::Client::builder().no_proxy().build().unwrap();
            let shown = client.get(&url).send().await.unwrap().text().await.unwrap();
            assert_eq!(shown, (cents + 7).to_string());
        }
        assert_eq!((price::stats().loads, price::stats().hits), (1, 3));
        handle.stop(false).await;
    });
}

#[test]
fn each_test_has_its_own_cache_in_all_threads_of_its_server() {
    let recipe = super::blocks(include_str!("../../../docs/guide/testing.md"), "rust,ignore")[1];
    assert!(include_str!("own_threads.rs").contains(recipe));
    test_with(100);
    test_with(200);
}
