//! What entities, lists and writes cost on Redis, compared with hand-written `GET`, `SETEX` and `DEL`.

mod calls;
mod fleet;
mod replica;

use crate::redis_server::Server;
use crate::rounds::Effort;
use crate::table::Section;

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new("Entities, lists and writes on Redis");
    let Some(server) = Server::start() else {
        section.note("Not measured: there is no `redis-server` in `PATH`.");
        return section;
    };
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build().expect("the runtime starts");
    runtime.block_on(calls::measure(&server.url, effort, &mut section));
    runtime.block_on(fleet::measure(&server.url, effort, &mut section));
    section
}
