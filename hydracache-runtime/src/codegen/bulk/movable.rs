//! A merged query that owns its arguments. If its caller is dropped, another caller of the batch goes on with
//! it.

use std::any::Any;

use super::forms::{BulkArgument, Form};
use super::plan::count_query;
use super::row_check::RowCheck;
use crate::base::platform::{MaybeSend, sendable};
use crate::codegen::probing::loader_probe::{InPlace, Outlives};
use crate::codegen::return_type::Returned;
use crate::functions::descriptors::call_site::CallSite;
use crate::load::batching::{MovableQuery, MovableSource, Reason};
use crate::load::bulk::Values;

/// For a function whose query borrows from its call.
pub fn stays<K>(_: &[K]) -> Option<MovableQuery> {
    None
}

impl Outlives {
    /// Starts the query of a batch, in a form that another caller can go on with. The query returns `None`
    /// for an error of the body.
    #[allow(clippy::unnecessary_wraps, reason = "as for `InPlace`")]
    pub fn query<R: Returned<Value: 'static> + 'static, Fut>(
        self,
        loader: impl FnOnce() -> Fut,
    ) -> Option<MovableQuery>
    where
        Fut: Future<Output = R::Output> + MaybeSend + 'static,
    {
        let query = loader();
        let query = async move { R::split(query.await).ok().map(|all| Box::new(all) as Box<dyn Any>) };
        Some(MovableQuery::new(Box::pin(sendable!(query))))
    }
}

impl InPlace {
    /// A query that is not `Send` stays in its call.
    pub fn query<R, Fut>(self, _: impl FnOnce() -> Fut) -> Option<MovableQuery> {
        None
    }
}

/// Starts the movable queries of one call, and reads their rows.
pub(super) struct Movable<'a, K, V, F, S> {
    pub(super) site: &'static CallSite,
    pub(super) reason: Reason,
    pub(super) form: &'a F,
    pub(super) check: &'a RowCheck<K, V>,
    pub(super) start: &'a S,
}

impl<K: BulkArgument, V, F, S> MovableSource<K, V> for Movable<'_, K, V, F, S>
where
    F: Form<K, V, All: 'static>,
    S: Fn(&[K]) -> Option<MovableQuery>,
{
    fn start(&self, keys: &[K]) -> Option<MovableQuery> {
        let query = (self.start)(keys)?;
        count_query(self.site, keys.len(), self.reason);
        Some(query)
    }

    fn rows(&self, returned: Box<dyn Any>) -> Option<Values<K, V>> {
        let all = *returned.downcast().ok()?;
        let rows = self.check.admit(self.form.split(all))?;
        Some(rows.into_iter().collect())
    }
}
