//! Arguments that are not `&mut`, and may be a pool or a transaction.

use std::any::type_name;

use super::connection::connection_types::ConnectionType;
use super::connection::transaction::TransactionState;
use super::connection::undecided::{Undecided, report_pipelined_read};
use super::reads::warnings::report_connection;
use crate::functions::descriptors::call_site::CallSite;
use crate::key::variant_of;

/// An argument. A method call on two references takes the first [`AskShared`] that applies.
#[derive(Debug)]
pub struct Shared<'a, C: ?Sized>(pub &'a C);

/// Asks an argument whether it is a transaction.
pub trait AskShared {
    /// The state of the argument. `is_connection` is true if its bounds say that it is a connection.
    fn __state(&self, is_connection: bool) -> TransactionState;
}

impl<C> AskShared for &Shared<'_, C> {
    #[inline]
    fn __state(&self, is_connection: bool) -> TransactionState {
        state(type_name::<C>(), Some(variant_of(self.0)), is_connection).of_connection(self.0)
    }
}

impl<C: ?Sized> AskShared for Shared<'_, C> {
    #[inline]
    fn __state(&self, is_connection: bool) -> TransactionState {
        state(type_name::<C>(), None, is_connection).of_connection(self.0)
    }
}

/// The state of a `dyn ConnectionTrait` of SeaORM 1. The trait has no method that tells, but the two types
/// that implement it differ in size.
pub fn state_by_size<Pool, Transaction>(connection: &(impl ?Sized + Sync)) -> TransactionState {
    let has_size_of_pool = size_of_val(connection) == size_of::<Pool>();
    let has_size_of_transaction = size_of_val(connection) == size_of::<Transaction>();
    match (has_size_of_pool, has_size_of_transaction) {
        (true, false) => TransactionState::Closed,
        (false, true) => TransactionState::Transaction.of_connection(connection),
        _ => TransactionState::Undecided(Undecided::Generic(std::any::type_name_of_val(connection))),
    }
}

/// The state of an argument whose type has this `name`. `variant` is the number of the variant of its value.
/// That number means something only for an enum, and an unsized type has none.
fn state(name: &'static str, variant: Option<u64>, is_connection: bool) -> TransactionState {
    // The path of `Option` is up to the compiler, so it is cut from a known name.
    let option = type_name::<Option<u8>>();
    let option = &option[..option.len() - "u8>".len()];
    let is_none = variant == Some(0) && name.starts_with(option);
    match ConnectionType::of(name) {
        _ if is_none => TransactionState::NoConnection,
        ConnectionType::Pool => TransactionState::Closed,
        ConnectionType::Restricted => TransactionState::Restricted(name),
        ConnectionType::Transaction => TransactionState::Transaction,
        ConnectionType::PoolOrTransaction => match variant {
            // Behind a pointer or in an `Option`, the variant is not that of the enum of SeaORM.
            Some(variant) if name.starts_with("sea_orm") => {
                let is_pool = variant == 0;
                if is_pool { TransactionState::Closed } else { TransactionState::Transaction }
            }
            _ => TransactionState::Undecided(Undecided::Generic(name)),
        },
        ConnectionType::Other if !is_connection => TransactionState::NoConnection,
        _ => TransactionState::Undecided(Undecided::Generic(name)),
    }
}

impl TransactionState {
    /// Whether a call of the function may use the cache. Warns once if the argument cannot tell, or checks
    /// permissions.
    #[inline]
    pub fn may_cache(&self, site: &'static CallSite) -> bool {
        match self {
            Self::Undecided(Undecided::Generic(name)) | Self::Restricted(name) => {
                report_connection(site, name);
            }
            Self::Undecided(Undecided::Pipelined) => report_pipelined_read(site),
            _ => {}
        }
        self.is_closed()
    }
}
