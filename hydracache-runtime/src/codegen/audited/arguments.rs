//! What generated code tells the audit about the arguments of a call that missed, or that is checked.
//!
//! The macro does not know their types, so method resolution selects what each can do. The first trait of a
//! pair is implemented for the probe, and the fallback for a reference to it.

use std::any::Any;
use std::borrow::Borrow;
use std::fmt::Debug;
use std::marker::PhantomData;

use crate::audit::{Arguments, Fingerprint, KeptArguments, Repeating, Rerun};

/// One owned copy.
type Copied = Box<dyn Any + Send + Sync>;

/// The arguments of a call in a cache with an audit.
#[derive(Debug)]
pub struct AuditedCall {
    pub(in crate::codegen) arguments: Arguments,
    /// Whether the audit may repeat the call after a write, and so wants copies of the arguments.
    pub(in crate::codegen) keeps: bool,
}

impl AuditedCall {
    /// Adds an argument of which the key has only a part.
    pub fn partly_in_key(&mut self, name: &'static str, fingerprint: Option<Fingerprint>) {
        self.arguments.outside_key.push((name, fingerprint));
    }

    /// Adds an argument that is not in the key. Without a fingerprint it is a source, such as a pool.
    pub fn left_out(&mut self, name: &'static str, fingerprint: Option<Fingerprint>) {
        if fingerprint.is_some() {
            self.partly_in_key(name, fingerprint);
        }
    }

    /// The place for the arguments of a blocking function, if the audit may repeat the call.
    pub fn keep_blocking(&mut self, call: fn(&KeptArguments) -> Option<()>) -> Option<Copies<'_>> {
        self.keep_for(Rerun::Blocking(call))
    }

    /// As [`keep_blocking`](Self::keep_blocking), for an async function.
    pub fn keep(&mut self, call: fn(&KeptArguments) -> Repeating<'_>) -> Option<Copies<'_>> {
        self.keep_for(Rerun::Awaited(call))
    }

    fn keep_for(&mut self, rerun: Rerun) -> Option<Copies<'_>> {
        if !self.keeps {
            return None;
        }
        self.arguments.kept = Some((Vec::new(), rerun));
        Some(Copies(&mut self.arguments))
    }
}

/// The copies of the arguments of a call. None is kept if one argument has no copy.
#[derive(Debug)]
pub struct Copies<'a>(&'a mut Arguments);

impl Copies<'_> {
    /// Adds the next argument.
    pub fn add(&mut self, copy: Option<Copied>) {
        match (self.0.kept.as_mut(), copy) {
            (Some((all, _)), Some(copy)) => all.push(copy),
            _ => {
                self.0.kept = None;
                self.0.is_not_cloneable = true;
            }
        }
    }
}

/// Asks for the fingerprint of an argument.
#[derive(Debug)]
pub struct Printed<'a, T: ?Sized>(pub &'a T);

/// Selected for arguments with `Debug`.
pub trait CanPrint {
    /// The fingerprint.
    fn __fingerprint(&self) -> Option<Fingerprint>;
}

impl<T: Debug + ?Sized> CanPrint for Printed<'_, T> {
    fn __fingerprint(&self) -> Option<Fingerprint> {
        Some(Fingerprint::of(&self.0))
    }
}

/// Selected for those that also have `PartialEq`, which pools and clients lack.
pub trait IsData {
    /// The fingerprint.
    fn __fingerprint_of_data(&self) -> Option<Fingerprint>;
}

impl<T: Debug + PartialEq + ?Sized> IsData for Printed<'_, T> {
    fn __fingerprint_of_data(&self) -> Option<Fingerprint> {
        self.__fingerprint()
    }
}

/// Selected for all other arguments.
pub trait CannotPrint {
    /// None.
    fn __fingerprint(&self) -> Option<Fingerprint> {
        None
    }

    /// None.
    fn __fingerprint_of_data(&self) -> Option<Fingerprint> {
        None
    }
}

impl<T: ?Sized> CannotPrint for &Printed<'_, T> {}

/// Asks for a copy of an argument of the type `T`. `F` is `fn(&T)`.
///
/// Method resolution ignores lifetimes, so `T: 'static` cannot be asked directly. But a `T` with a hidden
/// lifetime, such as `Cow<str>`, makes `F` a type with two bound lifetimes, which is no `OfOneType`.
#[derive(Debug)]
pub struct Keeping<F>(pub PhantomData<F>);

/// The probe behind the reference that method resolution starts from.
pub const fn keeping<'a, F>() -> &'a Keeping<F> {
    &Keeping(PhantomData)
}

/// `fn(&T)` for a `T` without an elided lifetime.
pub trait OfOneType {
    /// The `T`.
    type Argument: ToOwned<Owned: Send + Sync + 'static> + ?Sized + 'static;
}

impl<T: ToOwned<Owned: Send + Sync + 'static> + ?Sized + 'static> OfOneType for fn(&T) {
    type Argument = T;
}

/// Selected for arguments that have an owned form.
pub trait CanKeep<F: OfOneType> {
    /// An owned copy.
    fn __keep(&self, argument: &F::Argument) -> Option<Copied> {
        Some(Box::new(argument.to_owned()))
    }

    /// The argument for a function that takes a reference.
    fn __lend<'a>(&self, kept: &'a KeptArguments, at: usize) -> Option<&'a F::Argument> {
        kept.get(at)?.downcast_ref::<<F::Argument as ToOwned>::Owned>().map(Borrow::borrow)
    }

    /// The argument for a function that takes it by value.
    fn __give<T: 'static>(&self, kept: &KeptArguments, at: usize) -> Option<T> {
        // The call may be repeated after each write, so it gets a copy of the kept argument.
        let copy = self.__keep(self.__lend(kept, at)?)?;
        copy.downcast().ok().map(|copy| *copy)
    }
}

impl<F: OfOneType> CanKeep<F> for Keeping<F> {}

/// Selected for all other arguments.
pub trait CannotKeep {
    /// None.
    fn __keep<T: ?Sized>(&self, _: &T) -> Option<Copied> {
        None
    }

    /// None.
    fn __lend<'a, T: ?Sized>(&self, _: &'a KeptArguments, _: usize) -> Option<&'a T> {
        None
    }

    /// None.
    fn __give<T>(&self, _: &KeptArguments, _: usize) -> Option<T> {
        None
    }
}

impl<F> CannotKeep for &Keeping<F> {}

/// Drops the result of a repeated call.
#[allow(clippy::unnecessary_wraps, reason = "the last expression of a closure that uses `?`")]
pub fn repeated<T>(_: T) -> Option<()> {
    Some(())
}

/// Awaits a repeated call, and drops its result. The async block stands here and not in generated code, so
/// that the compiler checks it once.
#[allow(clippy::unnecessary_wraps, reason = "the last expression of a function that uses `?`")]
pub fn repeating<'a>(call: impl Future + 'a) -> Repeating<'a> {
    Some(Box::pin(async { repeated(call.await) }))
}
