//! Without the `sharing` feature, no function has `loader`.

use crate::functions::runtime::Runtime;
use crate::problem::Finding;

pub(super) fn missing_instances(_: &Runtime) -> impl Iterator<Item = Finding> {
    std::iter::empty()
}

pub(super) fn serve_peers(_: &Runtime) {}
