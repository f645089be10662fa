//! Follows a binding up through helpers, to the function that has the attribute.

use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;

use super::Program;
use super::graph::possible_callers;
use crate::model::bindings::{Binding, Conversion, Id, Value};
use crate::model::effects::Effects;
use crate::source::{FunctionId, Source, reachable};

type Values = Rc<BTreeSet<Value>>;

/// For each function that may lead to one statement, its callees that do so too.
type Routes = HashMap<FunctionId, Vec<FunctionId>>;

/// The function with a statement, the values there, and the function that is asked for them.
type Question = (FunctionId, Values, FunctionId, Needs);

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Needs {
    /// A write must return its result whenever it has committed.
    FinalResult,
    AnyResult,
}

pub(super) struct Calls {
    /// For each function, all that call it, pass it as a value, or have a call that may mean it.
    users: Vec<Vec<FunctionId>>,
    routes: RefCell<HashMap<FunctionId, Rc<Routes>>>,
    known: RefCell<HashMap<Question, Option<Values>>>,
}

impl Calls {
    pub(super) fn of(source: &Source, effects: &[Effects]) -> Self {
        let mut users = possible_callers(source, effects);
        for (user, own) in effects.iter().enumerate() {
            own.callees_and_passed().for_each(|used| users[used].push(user));
        }
        Self { users, routes: RefCell::default(), known: RefCell::default() }
    }

    fn routes_to(&self, holder: FunctionId) -> Rc<Routes> {
        let mut all = self.routes.borrow_mut();
        let routes = all.entry(holder).or_insert_with(|| {
            let mut routes = Routes::new();
            reachable([holder], |used| {
                self.users[used].iter().for_each(|&user| routes.entry(user).or_default().push(used));
                self.users[used].iter().copied()
            });
            Rc::new(routes)
        });
        Rc::clone(routes)
    }
}

impl Program<'_> {
    /// The values of these bindings in `function`, if all are known and fit into an exact tag.
    pub(crate) fn ids_in(&self, function: FunctionId, bindings: &[&Binding]) -> Option<BTreeSet<Value>> {
        let mut ids = BTreeSet::new();
        for binding in bindings {
            let values = self.values_in(function, binding)?;
            let has_uuid = values.iter().any(|value| value.conversion == Some(Conversion::UuidToText));
            let lacks_feature = has_uuid && !self.schema.manifests.enable_uuid();
            let is_hidden = self.effects[function].hides_result && values.iter().any(Value::is_result);
            let are_ids = values.iter().all(Value::is_id_for_attribute);
            if !binding.is_exact || lacks_feature || is_hidden || !are_ids {
                return None;
            }
            ids.extend(values.iter().cloned());
        }
        Some(ids)
    }

    /// Each value that the binding has while `function` runs, as an attribute of `function` would refer to
    /// it. `None` if one of them is unknown there.
    pub(crate) fn values_in(&self, function: FunctionId, binding: &Binding) -> Option<Values> {
        self.follow(function, binding, Needs::FinalResult)
    }

    /// The one value of the binding that a read returns for each of its rows, if that can be in a tag.
    pub(crate) fn row_key_in(&self, read: FunctionId, binding: &Binding) -> Option<Value> {
        let values = self.follow(read, binding, Needs::AnyResult)?;
        let (Some(key), 1) = (values.first(), values.len()) else { return None };
        let lacks_feature = key.of_type.id()? == Id::Uuid && !self.schema.manifests.enable_uuid();
        (binding.is_exact && !lacks_feature && !self.effects[read].hides_result).then(|| key.clone())
    }

    fn follow(&self, function: FunctionId, binding: &Binding, needs: Needs) -> Option<Values> {
        let question = (binding.function, Rc::clone(&binding.values), function, needs);
        if let Some(answer) = self.calls.known.borrow().get(&question) {
            return answer.clone();
        }
        // A recursive call finds this answer, because it may pass any value.
        self.calls.known.borrow_mut().insert(question.clone(), None);
        let answer = self.collect_values(function, binding, needs);
        self.calls.known.borrow_mut().insert(question, answer.clone());
        answer
    }

    fn collect_values(&self, function: FunctionId, binding: &Binding, needs: Needs) -> Option<Values> {
        let module = &self.source.modules[self.source.functions[function].module].path;
        let is_visible = |value: &Value| module.starts_with(&value.visible_in);
        let mut values = BTreeSet::new();
        if function == binding.function {
            values.extend(binding.values.iter().cloned());
        }
        let effects = &self.effects[function];
        for &callee in self.calls.routes_to(binding.function).get(&function).into_iter().flatten() {
            let called = &self.source.functions[callee];
            let as_method = (called.name.clone(), called.arity_as_method().unwrap_or_default());
            if effects.passed.contains(&callee) || effects.ambiguous.contains(&as_method) {
                return None;
            }
            for inner in &*self.follow(callee, binding, needs)? {
                if !is_visible(inner) {
                    return None;
                }
                if inner.is_result() {
                    if needs == Needs::FinalResult && !effects.outcome.as_ref()?.is_final {
                        return None;
                    }
                    values.insert(returned_as(inner, effects, callee)?);
                    continue;
                }
                for arguments in effects.calls.get(&callee)? {
                    values.insert(inner.passed_as(arguments)?);
                }
            }
        }
        (!values.is_empty() && values.iter().all(is_visible)).then(|| Rc::new(values))
    }
}

/// What a function returns for a part of its callee's result.
fn returned_as(inner: &Value, effects: &Effects, callee: FunctionId) -> Option<Value> {
    let outcome = effects.outcome.as_ref()?;
    // The rows of a second call are not in the result.
    let is_only_call =
        effects.only_callees.get(&outcome.at) == Some(&callee) && effects.calls.get(&callee)?.len() == 1;
    if is_only_call { outcome.pass_on(inner) } else { None }
}
