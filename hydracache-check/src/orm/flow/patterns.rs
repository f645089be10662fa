//! Patterns, variables and fields, and what they hold after a branch.

use syn::{Expr, Member, Pat};

use super::Flow;
use crate::orm::value::{ActiveModel, Equality, Operand, Origin, Value};
use crate::source::{name_of, words};

impl Flow<'_> {
    /// Forgets the variables that `read` binds.
    pub(super) fn scoped(&mut self, read: impl FnOnce(&mut Self) -> Value) -> Value {
        let outer = self.variables.len();
        let result = read(self);
        self.variables.truncate(outer);
        result
    }

    pub(super) fn bind(&mut self, pattern: &Pat, value: Value) {
        match pattern {
            Pat::Ident(name) if name.ident != "None" => {
                if let Some((_, inner)) = &name.subpat {
                    self.bind(inner, value.clone());
                }
                self.variables.push((name_of(&name.ident), value));
            }
            Pat::Type(typed) => {
                self.bind(&typed.pat, with_type(value, self.catalog.value_of_type(self.scope, &typed.ty)));
            }
            Pat::Reference(syn::PatReference { pat, .. }) | Pat::Paren(syn::PatParen { pat, .. }) => {
                self.bind(pat, value);
            }
            Pat::Guard(guarded) => {
                self.bind(&guarded.pat, value);
                self.value(&guarded.guard);
            }
            Pat::Or(or) => or.cases.iter().for_each(|case| self.bind(case, value.clone())),
            Pat::Slice(slice) => slice.elems.iter().for_each(|element| self.bind(element, value.clone())),
            Pat::Tuple(tuple) => {
                let parts = match value {
                    Value::Tuple(parts) if parts.len() == tuple.elems.len() => parts,
                    _ => vec![Value::Unknown; tuple.elems.len()],
                };
                tuple.elems.iter().zip(parts).for_each(|(element, part)| self.bind(element, part));
            }
            Pat::TupleStruct(wrapper) => self.bind_wrapper(wrapper, &value),
            Pat::Struct(record) => {
                let owner = self.matched_type(&words(&record.path), &value);
                for field in &record.fields {
                    let content = self.field(&owner, &field.member);
                    self.bind(&field.pat, content);
                }
            }
            _ => {}
        }
    }

    /// `Some(row)` and `Json(row)` hold the value itself. The program's own tuple structs have typed fields.
    fn bind_wrapper(&mut self, wrapper: &syn::PatTupleStruct, value: &Value) {
        let path = words(&wrapper.path);
        let owner = self.matched_type(&path, value);
        let is_variant =
            path == ["Err"] || path.iter().rev().skip(1).any(|word| word.starts_with(char::is_uppercase));
        for (at, element) in wrapper.elems.iter().enumerate() {
            let content = match owner {
                Value::Own(..) => self.field(&owner, &at.into()),
                _ if is_variant || wrapper.elems.len() > 1 => Value::Unknown,
                _ => value.clone(),
            };
            self.bind(element, content);
        }
    }

    /// The type that a pattern names. Only the value that it matches has the type arguments.
    fn matched_type(&self, path: &[String], value: &Value) -> Value {
        let named = self.catalog.value_of_name(self.scope, path);
        if matches!(named, Value::Own(..)) && named.has_type_of(value) { value.clone() } else { named }
    }

    pub(super) fn variable(&mut self, expr: &Expr) -> Option<Value> {
        let value = self.variables[self.position_of(expr)?].1.clone();
        Some(self.copy(value))
    }

    fn copy(&mut self, value: Value) -> Value {
        match value {
            Value::Query(id) => Value::Query(self.findings.fork(id)),
            Value::Tuple(parts) => Value::Tuple(parts.into_iter().map(|part| self.copy(part)).collect()),
            Value::Closure(result) => Value::Closure(Box::new(self.copy(*result))),
            other => other,
        }
    }

    /// Keeps the earlier value too, because the assignment may be conditional.
    pub(super) fn assign(&mut self, place: &Expr, value: Value) {
        match self.position_of(place) {
            Some(at) => self.variables[at].1 = self.either(self.variables[at].1.clone(), value),
            None => {
                let replaced = self.value(place);
                self.findings.escape(&replaced);
            }
        }
    }

    fn position_of(&self, expr: &Expr) -> Option<usize> {
        let Expr::Path(path) = expr else { return None };
        let name = name_of(path.path.get_ident()?);
        self.variables.iter().rposition(|(known, _)| *known == name)
    }

    pub(super) fn field(&mut self, owner: &Value, member: &Member) -> Value {
        match (owner, member) {
            (Value::Tuple(parts), Member::Unnamed(at)) => {
                parts.get(at.index as usize).cloned().unwrap_or_default()
            }
            (Value::Own(path, arguments), _) => match self.catalog.field_of(path, arguments, member) {
                Some(field) => field,
                // Another crate's wrapper counts as its content, so its `.0` is the value itself.
                None if *member == Member::from(0) => owner.clone(),
                None => self.catalog.content_of(owner).map_or(Value::Unknown, |own| self.field(own, member)),
            },
            (_, Member::Named(name)) => {
                self.orms.iter().find_map(|orm| orm.field(self, owner, &name_of(name))).unwrap_or_default()
            }
            _ => Value::Unknown,
        }
    }

    /// A value that covers two branches, or two elements of a list.
    pub(crate) fn either(&mut self, left: Value, right: Value) -> Value {
        match (left, right) {
            (left, right) if left == right => left,
            (Value::Nothing, only) | (only, Value::Nothing) => only,
            (Value::Text(left), Value::Text(right)) => Value::Text(left + " " + &right),
            (Value::Columns(left), Value::Columns(right)) => Value::Columns(union(left, right)),
            (Value::Equalities(left), Value::Equalities(right)) => {
                Value::Equalities(either_equalities(&left, &right))
            }
            (Value::Tuple(left), Value::Tuple(right)) => Value::Tuple(
                left.into_iter().zip(right).map(|(left, right)| self.either(left, right)).collect(),
            ),
            (Value::Query(left), Value::Query(right)) => {
                let both = self.findings.fork(left);
                let other = self.findings.consume(right);
                self.findings.queries[both].cover(other);
                Value::Query(both)
            }
            (Value::Active(left), Value::Active(right)) if left.table == right.table => {
                Value::Active(ActiveModel { origin: left.origin.max(right.origin), ..left })
            }
            (left @ Value::Own(..), right @ Value::Own(..)) => left.shared_with(&right),
            (Value::UnknownSql, _) | (_, Value::UnknownSql) => Value::UnknownSql,
            (left, right) if left.is_statement() && right.is_statement() => {
                Value::Built(self.findings.table_of(&left))
            }
            // Both branches have the same type, so one is enough to know it.
            (Value::Unknown, known) | (known, Value::Unknown) => match known {
                Value::Active(model) => Value::Active(ActiveModel { origin: Origin::Elsewhere, ..model }),
                Value::Model { .. } | Value::Own(..) | Value::Foreign(_) => known,
                _ => Value::Unknown,
            },
            _ => Value::Unknown,
        }
    }
}

/// Combines what is known about a value with its declared type.
pub(super) fn with_type(value: Value, declared: Value) -> Value {
    match (value, declared) {
        (Value::Active(known), Value::Active(declared)) if known.table == declared.table => {
            Value::Active(ActiveModel { origin: known.origin, ..declared })
        }
        (Value::Nothing, Value::Active(declared)) => {
            Value::Active(ActiveModel { origin: Origin::New, ..declared })
        }
        (value, Value::Unknown)
        | (value @ Value::Columns(_), Value::Columns(_))
        | (value @ (Value::Query(_) | Value::Write(_) | Value::UnknownSql), Value::Built(_))
        | (value @ (Value::Text(_) | Value::Route(_) | Value::Query(_)), Value::Foreign(_)) => value,
        (_, declared) => declared,
    }
}

fn union<T: PartialEq>(mut all: Vec<T>, more: Vec<T>) -> Vec<T> {
    for one in more {
        if !all.contains(&one) {
            all.push(one);
        }
    }
    all
}

/// An update may set the columns of both sides, but a filter can rely only on what they share.
fn either_equalities(left: &[Equality], right: &[Equality]) -> Vec<Equality> {
    let mut all = [left, right].concat();
    for equality in &mut all {
        if !left.contains(equality) || !right.contains(equality) {
            equality.operand = Operand::Other;
        }
    }
    union(Vec::new(), all)
}
