//! `result` and loops in tags, on each kind of function.

use std::sync::Arc;

use hydracache::{Cached, KeySegment, cached, cached_impl};

#[derive(Clone)]
struct Row {
    id: u64,
    parent: Option<u32>,
}

type Query<T> = Result<T, String>;

#[cached(for row in result.iter() { tags = ["row:{row.id as i64}", "row:{row.parent as i32}"] })]
fn behind_an_alias(id: &str) -> Query<Option<Arc<Vec<Row>>>> {
    let id = id.parse().map_err(|_| "not a number")?;
    Ok(Some(Arc::new(vec![Row { id, parent: None }])))
}

#[cached(tags = ["row:{result.id}"], handle = none)]
fn with_source(id: u64) -> Cached<Option<Row>> {
    Cached::from(Some(Row { id, parent: None }))
}

#[cached(for (id, _) in result { tags = ["row:{id}"] }, for id in &ids { tags = ["asked:{id}"] })]
fn generic<T: KeySegment + Clone + Send + Sync + 'static>(ids: Vec<T>) -> Vec<(T, bool)> {
    ids.into_iter().map(|id| (id, true)).collect()
}

#[cached(for kind in kinds.iter() { tags = ["{kind}:{result}:{type as u8}"] })]
fn over_an_argument(kinds: &[String], r#type: u64) -> usize {
    kinds.len()
}

macro_rules! tagged {
    ($of_result:literal, $of_row:literal) => {
        #[cached(tags = [$of_result], for row in result.iter() { tags = [$of_row] })]
        fn from_a_macro(id: u64) -> Vec<u64> {
            vec![id]
        }
    };
}
tagged!("count:{id}:{result.len()}", "row:{row as i64}");

#[async_trait::async_trait]
trait Rows {
    async fn all(&self) -> Query<Vec<Row>>;
}

struct Table;

#[cached_impl(receiver = skip)]
#[async_trait::async_trait]
impl Rows for Table {
    #[cached(for row in result.iter() { tags = ["row:{row.id}"] })]
    async fn all(&self) -> Query<Vec<Row>> {
        Ok(Vec::new())
    }
}

#[hydracache::test]
async fn each_form_runs() {
    assert!(behind_an_alias("1").is_ok());
    assert!(with_source(1).value.is_some());
    assert_eq!(generic(vec![1]), [(1, true)]);
    assert_eq!(over_an_argument(&["row".to_owned()], 1), 1);
    assert_eq!(from_a_macro(1), [1]);
    assert!(Table.all().await.is_ok());
}
