//! Which argument an expression or a variable holds.

use syn::{Expr, FnArg, Member, Pat, Receiver, ReceiverKind, UnOp};

use super::conversions;
use super::declared_types::{EXTRACTORS, element_of};
use crate::model::bindings::{RESULT, Type, Value};
use crate::rust::scope::Scope;
use crate::source::{
    arguments_of, called_path, is_written_out, last_word, name_of, ungrouped, without_iterators, words,
    wrapped_in,
};

/// The variables in a pattern that hold an argument.
pub(in crate::rust) type Held = Vec<(String, Value)>;

impl Scope<'_> {
    /// Gives the declared parameters their values.
    pub(in crate::rust) fn hold_arguments(&mut self) {
        let mut held = Held::new();
        for (position, parameter) in self.function.inputs().enumerate() {
            held.extend(self.held_by_parameter(position, parameter).unwrap_or_default());
        }
        // In an attribute, this name means the returned value.
        held.retain(|(name, _)| name != RESULT);
        self.hold(held, 0);
    }

    fn held_by_parameter(&self, position: usize, parameter: &FnArg) -> Option<Held> {
        let (pattern, written) = match parameter {
            // `async_trait` moves such a pattern into the body before our attribute sees it.
            FnArg::Typed(typed) if !matches!(*typed.pat, Pat::Ident(_)) && self.is_in_async_trait() => {
                return None;
            }
            FnArg::Typed(typed) => (Some(&*typed.pat), &*typed.ty),
            FnArg::Receiver(receiver) if receiver.mutability.is_none() && is_shared_or_moved(receiver) => {
                (None, self.function.self_type.as_ref()?)
            }
            FnArg::Receiver(_) => return None,
        };
        let of_type = self.type_of(self.function.module, written)?;
        let argument = Some((position, of_type.clone()));
        let whole = Value { path: Vec::new(), argument, ..Value::result(of_type) };
        let mut held = match pattern {
            Some(pattern) => self.held_in(pattern, whole),
            None => vec![("self".to_owned(), whole)],
        };
        // An attribute refers to the variables in a pattern, and not to the whole argument.
        for (name, value) in &mut held {
            if !matches!(pattern, None | Some(Pat::Ident(_))) {
                value.argument = None;
            }
            value.path = vec![name.clone()];
            value.visible_in.clear();
        }
        Some(held)
    }

    fn is_in_async_trait(&self) -> bool {
        self.function.is_async() && self.index.source.has_attribute(self.function, "async_trait")
    }

    /// What the variables in the pattern will hold if it matches this expression.
    pub(in crate::rust) fn held_by(&self, pattern: &Pat, expr: &Expr) -> Held {
        match (pattern, expr) {
            (Pat::Type(typed), _) => self.held_by(&typed.pat, expr),
            (Pat::Tuple(patterns), Expr::Tuple(parts)) if !has_rest(&patterns.elems) => {
                let pairs = patterns.elems.iter().zip(&parts.elems);
                pairs.flat_map(|(pattern, part)| self.held_by(pattern, part)).collect()
            }
            _ => self.value_of(expr).map_or_default(|value| self.held_in(pattern, value)),
        }
    }

    /// What the variables of a `for` loop hold, if it goes through an argument.
    pub(in crate::rust) fn held_in_loop(&self, pattern: &Pat, elements: &Expr) -> Held {
        if let (Expr::MethodCall(call), Pat::Tuple(pair)) = (elements, pattern)
            && call.method == "enumerate"
            && pair.elems.len() == 2
        {
            return self.held_in_loop(&pair.elems[1], &call.receiver);
        }
        let element = self.value_of(without_iterators(elements)).and_then(element_of);
        element.map_or_default(|element| self.held_in(pattern, element))
    }

    fn held_in(&self, pattern: &Pat, value: Value) -> Held {
        match (pattern, &value.of_type) {
            (Pat::Ident(variable), _) if variable.mutability.is_none() && is_written_out(&variable.ident) => {
                vec![(name_of(&variable.ident), value)]
            }
            (Pat::Ident(variable), _) if is_written_out(&variable.ident) => Vec::from_iter(
                self.partly_held(variable, value).map(|value| (name_of(&variable.ident), value)),
            ),
            (
                Pat::Guard(syn::PatGuard { pat: inner, .. })
                | Pat::Paren(syn::PatParen { pat: inner, .. })
                | Pat::Reference(syn::PatReference { pat: inner, .. }),
                _,
            ) => self.held_in(inner, value),
            (Pat::TupleStruct(some), Type::Optional(id)) if some.elems.len() == 1 => {
                self.held_in(&some.elems[0], Value { of_type: Type::Id(*id), ..value })
            }
            // Only the pattern of a parameter has an empty path.
            (Pat::TupleStruct(wrapper), Type::Extractor(inner))
                if value.path.is_empty()
                    && wrapper.elems.len() == 1
                    && EXTRACTORS.contains(&&*last_word(&wrapper.path)) =>
            {
                self.held_in(&wrapper.elems[0], Value { of_type: (**inner).clone(), ..value })
            }
            (
                Pat::Tuple(syn::PatTuple { elems, .. }) | Pat::TupleStruct(syn::PatTupleStruct { elems, .. }),
                _,
            ) if !has_rest(elems) => {
                let parts = elems.iter().enumerate();
                parts.flat_map(|(at, part)| self.held_in_field(part, &value, &Member::from(at))).collect()
            }
            (Pat::Struct(syn::PatStruct { fields, .. }), _) => {
                fields.iter().flat_map(|part| self.held_in_field(&part.pat, &value, &part.member)).collect()
            }
            _ => Held::new(),
        }
    }

    fn held_in_field(&self, pattern: &Pat, outer: &Value, member: &Member) -> Held {
        self.field_of(outer.clone(), member).map_or_default(|field| self.held_in(pattern, field))
    }

    /// Gives values to the variables that were declared from the index `first` on.
    pub(in crate::rust) fn hold(&mut self, held: Held, first: usize) {
        for (name, value) in held {
            if let Some(variable) = self.variables[first..].iter_mut().rfind(|variable| variable.name == name)
            {
                variable.value = Some(value);
            }
        }
    }

    pub(in crate::rust) fn value_of(&self, expr: &Expr) -> Option<Value> {
        let expr = ungrouped(expr);
        match expr {
            Expr::Reference(syn::ExprReference { expr: inner, mutability: None, .. })
            | Expr::Unary(syn::ExprUnary { expr: inner, op: UnOp::Deref(_), .. }) => self.value_of(inner),
            Expr::Path(path) if !self.is_opaque => {
                let value = self.variable(expr)?.value.as_ref()?;
                is_written_out(path.path.get_ident()?).then(|| value.clone())
            }
            Expr::Field(field) => self.field_of(self.value_of(&field.base)?, &field.member),
            Expr::MethodCall(call) if call.args.is_empty() => {
                conversions::after_method(self.value_of(&call.receiver)?, &name_of(&call.method))
            }
            Expr::Cast(cast) => {
                conversions::cast(self.value_of(&cast.expr)?, self.type_of(self.function.module, &cast.ty)?)
            }
            _ => match &words(called_path(expr)?)[..] {
                [target, method] if method == "from" => {
                    conversions::from(self.value_of(arguments_of(expr).first()?)?, target)
                }
                _ => self.value_of(wrapped_in(expr, "Some")?).filter(|value| value.of_type.id().is_some()),
            },
        }
    }
}

pub(super) fn is_shared_or_moved(receiver: &Receiver) -> bool {
    matches!(receiver.kind, ReceiverKind::Value | ReceiverKind::Reference(_, _, None))
}

pub(super) fn has_rest<'p>(patterns: impl IntoIterator<Item = &'p Pat>) -> bool {
    patterns.into_iter().any(|pattern| matches!(pattern, Pat::Rest(_)))
}
