//! Transactions that a layer shares with a handler, and commits after it.

use crate::placement::places;
use crate::project::{Project, assert_cases, assert_contains, failures, program};

fn places_of(code: &str) -> String {
    let code = code.replace("QUERY", r#"sqlx::query("delete from boats")"#);
    places(&code.replace("SQL", r#""delete from boats""#))
}

#[test]
fn a_handler_that_queries_an_unknown_argument_is_refused() {
    let cases = [
        "async fn f(work: layer::Work) { QUERY.execute(&work).await; }",
        "async fn f(Extension(work): Extension<Arc<layer::Work>>) { QUERY.execute(work.as_ref()).await; }",
        "async fn f(work: layer::Work) { let mut db = work.lock().await; QUERY.execute(&mut *db).await; }",
        "async fn f(work: layer::Work) { QUERY.execute(&mut *work.0.lock().await).await; }",
        "async fn f(work: layer::Work) { work.execute(SQL, &[]).await; }",
        "async fn f(work: layer::Work) { work.execute(Statement::from_string(Sqlite, SQL)).await; }",
        "async fn f(work: layer::Work) { let query = QUERY;\n query.bind(1).execute(&work).await; }",
        r#"use sea_orm::*;
        mod boat { #[derive(DeriveEntityModel)] #[sea_orm(table_name = "boats")] pub struct Model { pub id: i64 } }
        async fn f(State(app): State<App>, work: layer::Work) { boat::Entity::delete_many()
            .exec(&*work).await; }"#,
        "async fn f(work: layer::Work) { QUERY.execute(&mut *work.connection().await).await; }",
        "async fn f(work: layer::Work) { if let Some(db) = work.lock().await.as_mut() { QUERY.execute(&mut **db).await; } }",
        "async fn f(work: layer::Work) { match work.open() { Some(db) => QUERY.execute(db).await, None => {} } }",
        "struct Boats { work: layer::Work } impl Boats { async fn clear(&self) { QUERY.execute(&self.work).await; } }
        async fn f(work: layer::Work) { let boats = Boats { work }; boats.clear().await; }",
        "async fn f(work: layer::Work) { QUERY.map(|row| 1).fetch_one(&work).await; }",
        "struct Boats(layer::Work); impl Boats { fn new(work: layer::Work) -> Self { Self(work) } async fn clear(&self) { QUERY.execute(&self.0).await; } }
        async fn f(work: layer::Work) { Boats::new(work).clear().await; }",
        "struct Own(layer::Work); async fn f(own: Own) { own.0.execute_unprepared(SQL).await; }",
        "async fn inner(id: i64, db: &impl GenericClient) { db.execute(SQL, &[]).await; }
        async fn f(work: layer::Work) { inner(1, &*work).await; }",
        "async fn inner(db: &impl ConnectionTrait) { QUERY.execute(db).await; }
        async fn between(db: &layer::Work) { inner(db).await; }
        async fn f(work: layer::Work) { between(&work).await; } fn routes() { post(f); }",
        "struct Boats; impl Boats { async fn clear(&self, db: &layer::Work) { QUERY.execute(db).await; } }
        async fn f(State(boats): State<Boats>, work: layer::Work) { boats.clear(&work).await; }",
    ];
    assert_cases(&cases.map(|code| (code, "f?")), places_of);
}

#[test]
fn a_route_that_calls_its_handler_in_a_closure_is_refused() {
    let routes = ["|work| f(work)", "|work| async move { f(work).await.into_response() }"];
    assert_cases(&routes.map(|route| (route, "f?")), |route| {
        let handler = "async fn f(work: layer::Work) { QUERY.execute(&work).await; }";
        places_of(&format!("{handler} fn routes() {{ post({route}); }}"))
    });
}

#[test]
fn a_function_that_fetches_a_transaction_is_refused() {
    let cases = [
        "async fn f(depot: &mut Depot) { let db = depot.obtain::<DatabaseTransaction>()?; QUERY.execute(db).await; }",
        "async fn f(context: &Context<'_>) { let db: &Arc<DatabaseTransaction> = context.data()?; QUERY.execute(db).await; }",
        "struct Work(Mutex<Transaction<'static, Pg>>);
        async fn f(request: HttpRequest) { QUERY.execute(request.extensions().get::<Work>()?.lock()).await; }",
        "fn current(depot: &Depot) -> Arc<DatabaseTransaction> { depot.obtain().cloned().unwrap() }
        async fn f(depot: &Depot) { QUERY.execute(&*current(depot)).await; }",
        "type Shared = Arc<Mutex<Transaction<'static, Pg>>>; task_local! { static WORK: Shared; }
        async fn f() { QUERY.execute(WORK.get().lock()).await; }",
        "async fn f(request: Request) { QUERY.execute(request.extract::<Tx>().await?).await; }",
        "tokio::task_local! { static USER: i64; pub static WORK: Arc<DatabaseTransaction>; }
        async fn f() { QUERY.execute(&*WORK.get()).await; }",
        "async fn inner(db: &impl ConnectionTrait) { QUERY.execute(db).await; }
        async fn f(depot: &Depot) { inner(depot.obtain::<DatabaseTransaction>()?).await; }",
    ];
    assert_cases(&cases.map(|code| (code, "f?")), places_of);
}

#[test]
fn another_call_on_an_unknown_argument_is_no_query() {
    let calls = [
        "other.query_string()",
        r#"other.query("page")"#,
        "files.delete(&other.avatar).await",
        "command.exec_async(other).await",
        "other.execute(request).await",
        "bus.execute(other).await",
        "let bus = if fast { near } else { far }; bus.execute(other).await",
        "let paid: &bitcoin::Transaction = pending.get(&other).unwrap()",
    ];
    assert_cases(&calls.map(|call| (call, "f")), |call| {
        places_of(&format!("async fn f(db: PgPool, other: Other) {{ QUERY.execute(&db).await;\n {call}; }}"))
    });
}

#[test]
fn the_refusal_has_a_way_out_for_a_pool() {
    let code = r#"async fn f(db: common::Db) { query("delete from boats").execute(&db).await; }"#;
    assert_contains(
        &failures(program("boats").directory(Project::with_code(code).path())),
        "the connection of `f` may be a transaction that a layer commits later [no_safe_place]\n  \
        fix: if it is not a transaction, add `#[hydracache::invalidates(tags = [\"boats.rows\"])]` to `f`.",
    );
}

#[test]
fn a_handler_with_a_pool_gets_the_attribute() {
    let cases = [
        "async fn f(Extension(db): Extension<PgPool>) { QUERY.execute(&db).await; }",
        "type Db = Pool<Pg>; struct App { db: Db } async fn f(app: Extension<App>) { QUERY.execute(&app.db).await; }",
        "async fn f(State(context): State<loco_rs::AppContext>) { QUERY.execute(&context.db).await; }",
        "async fn f(db: web::Data<common::Db>) { QUERY.execute(db.as_ref()).await; }",
        "type Pool = Arc<sqlx::Pool<Pg>>; async fn f(db: Pool) { QUERY.execute(&*db).await; }",
        "async fn f(db: deadpool_postgres::Object) { db.execute(SQL, &[]).await; }",
        "async fn f(app: AppHandle) { QUERY.execute(app.state::<PgPool>()).await; }",
        "async fn f(db: &PgPool) { QUERY.execute(db).await; } async fn handler(context: AppContext) { f(&context.db).await; }",
        "trait Boats { async fn clear(&self); } struct Sql(PgPool); impl Boats for Sql { async fn clear(&self) { f(&self.0).await; } }
        async fn f(db: &PgPool) { QUERY.execute(db).await; } async fn handler(boats: Extension<Arc<dyn Boats>>) { boats.clear().await; }",
        "fn f(path: PathBuf) { let db = Connection::open(&path)?; db.execute(SQL, []); }",
        "async fn f(config: Config) { let db = PgPool::connect(&config.url).await?; QUERY.execute(&db).await; }",
        "struct Db(Connection); impl Db { fn new(app: &AppHandle) -> Self { open(app) } }
        fn f(app: AppHandle) { Db::new(&app).0.execute(SQL, []); }",
        "async fn f(context: AppContext) { QUERY.execute(&context.db).await; } fn main() { spawn(async move { f(context).await }); }",
        "async fn f(request: HttpRequest) { let db: &Data<PgPool> = request.app_data()?; QUERY.execute(db.get_ref()).await; }",
        "impl Databases for AppHandle { fn db(&self) -> &PgPool { find(self) } } async fn f(app: AppHandle) { QUERY.execute(app.db()).await; }",
        "async fn f(db: PgPool, user: User) { match user.role { Some(db) => log(db), None => {} } QUERY.execute(&db).await; }",
        "struct Db(Mutex<Connection>); fn f(app: AppHandle) { let db: State<Db> = app.state(); db.0.lock().execute(SQL, []); }",
        "struct Config; impl Config { fn db(&self) -> Connection { open(self) } } fn f(config: Config) { config.db().execute(SQL, []); }",
        "async fn f(options: SqliteConnectOptions) { QUERY.execute(options.connect().await?).await; }",
        "async fn f(options: Opts) { Conn::new(options).await?.exec_drop(SQL, ()).await; }",
        "async fn f(context: AppContext, id: i64) { QUERY.execute(&context.db).await; }
        async fn all(context: &AppContext) { join_all(ids.map(|id| f(context.clone(), id))).await; }",
        "async fn f(db: &common::Db) { QUERY.execute(db).await; }",
        "async fn f(db: Arc<Client>) { db.execute(SQL, &[]).await; }",
        "fn f(db: Arc<Mutex<Connection>>) { db.lock().unwrap().execute(SQL, []); }",
        "async fn f(db: PgPool, key: String, Json(form): Json<Key>) { QUERY.execute(&db).await;\n files.delete(&key).await; files.insert(&form).await; }",
        "struct Mails; impl Mails { async fn save(&self, to: &User) {} }
        async fn f(db: PgPool, user: User, mails: Mails) { QUERY.execute(&db).await;\n mails.save(&user).await; seen.insert(user); }",
        "async fn f(db: common::Db) { QUERY.execute(&db).await; } async fn main() { f(connect()).await; }",
        "async fn f(work: layer::Work) { QUERY.execute(&work).await; work.commit().await; }",
        "async fn f(context: &Context<'_>) { QUERY.execute(context.data::<PgPool>()?).await; }",
        "async fn f(db: PgPool) { let paid: stripe::Transaction = http.get(url).json().await?; QUERY.execute(&db).await; }",
        "async fn paid() -> stripe::Transaction { http.get(url).json().await } async fn f(db: PgPool) { paid().await; QUERY.execute(&db).await; }",
        "struct Transaction; async fn f(db: PgPool) { payments.get::<Transaction>(); QUERY.execute(&db).await; }",
    ];
    assert_cases(&cases.map(|code| (code, "f")), places_of);
}
