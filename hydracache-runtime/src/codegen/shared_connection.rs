//! Arguments that are not `&mut`, and may be a pool or a transaction.

use std::any::type_name;

use super::connection::connection_types::ConnectionType;
use super::connection::transaction::TransactionState;
use super::reads::locate::report_undecided;
use crate::functions::descriptors::call_site::CallSite;
use crate::key::variant_of;

/// An argument. A method call on two references takes the first [`AskShared`] that applies.
#[derive(Debug)]
pub struct Shared<'a, C: ?Sized>(pub &'a C);

/// Asks an argument whether it is a transaction.
pub trait AskShared {
    /// `is_connection`: its bounds say that it is a connection.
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
    match (size_of_val(connection) == size_of::<Pool>(), size_of_val(connection) == size_of::<Transaction>())
    {
        (true, false) => TransactionState::Closed,
        (false, true) => TransactionState::Transaction.of_connection(connection),
        _ => TransactionState::Undecided(std::any::type_name_of_val(connection)),
    }
}

/// `variant` is that of the value, if its type is an enum.
fn state(name: &'static str, variant: Option<u64>, is_connection: bool) -> TransactionState {
    let option = type_name::<Option<u8>>();
    let option = &option[..option.len() - "u8>".len()];
    let variant_in = |path: &str| variant.filter(|_| name.starts_with(path));
    match ConnectionType::of(name) {
        _ if variant_in(option) == Some(0) => TransactionState::NoConnection,
        ConnectionType::Pool => TransactionState::Closed,
        ConnectionType::Transaction => TransactionState::Transaction,
        ConnectionType::PoolOrTransaction => match variant_in("sea_orm") {
            Some(0) => TransactionState::Closed,
            Some(_) => TransactionState::Transaction,
            None => TransactionState::Undecided(name),
        },
        ConnectionType::Other if !is_connection => TransactionState::NoConnection,
        _ => TransactionState::Undecided(name),
    }
}

impl TransactionState {
    /// Whether a call of the function may use the cache. Warns once if the argument cannot tell.
    #[inline]
    pub fn may_cache(&self, site: &'static CallSite) -> bool {
        if let Self::Undecided(name) = self {
            report_undecided(site, name);
        }
        self.is_closed()
    }
}
