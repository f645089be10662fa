//! Bindings: the columns that must equal an argument of the function, one of its fields, or its result.
//!
//! A missing binding only makes a tag coarse, but a wrong one leaves a value stale. So whatever is not fully
//! understood has none.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

pub(crate) use super::id_types::{Id, Type, Wraps};
use crate::schema::{ColumnType, Schema};
use crate::source::{FunctionId, ItemPath};

/// The placeholder for what a function returns.
pub(crate) const RESULT: &str = "result";

/// The step in a path from a list to each of its elements, as in `lines.*.product`.
pub(crate) const ELEMENT: &str = "*";

/// The binding of each column that has one.
pub(crate) type Bindings = BTreeMap<String, Binding>;

/// The arguments of one call, beginning with the receiver.
pub(crate) type Arguments = Vec<Option<Value>>;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Binding {
    /// The function with the statement.
    pub(crate) function: FunctionId,
    /// The column equals one of these. There are several if the function runs the statement in several
    /// places, or inserts several rows.
    pub(crate) values: Rc<BTreeSet<Value>>,
    /// Whether two values that the database takes for equal also give the same tag.
    pub(crate) is_exact: bool,
    /// A tag by hand with another id is only listed. Right programs have such tags from a time when the check
    /// did not see this binding.
    pub(crate) is_lenient: bool,
    /// The row had this value when the function loaded it, which may be before another write.
    pub(crate) is_of_loaded_row: bool,
}

/// What a placeholder in a function's attribute can refer to.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Value {
    /// An argument or [`RESULT`], and then the fields and [`ELEMENT`]s.
    pub(crate) path: Vec<String>,
    pub(crate) of_type: Type,
    /// The position and the type of the argument. `None` for the result, and for a part of a pattern.
    pub(crate) argument: Option<(usize, Type)>,
    /// The module within which code can refer to the fields. Empty if they are public.
    pub(crate) visible_in: ItemPath,
    /// How the code has turned what is at the path into `of_type`.
    pub(crate) conversion: Option<Conversion>,
    /// The fields that the function changes, so that the attribute sees other values.
    pub(crate) changed: Vec<String>,
}

/// The expressions in a function's body that hold an argument, by their address. Spans would not do, because
/// all tokens from a macro's definition have the same one.
pub(crate) type Operands = foldhash::HashMap<*const syn::Expr, Operand>;

#[derive(Clone, Debug)]
pub(crate) struct Operand {
    pub(crate) value: Value,
    /// The type and the fields of an ORM's model, or of each model in a list.
    pub(crate) row: Option<Row>,
}

pub(crate) type Row = (ItemPath, Vec<(String, Value)>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Conversion {
    /// It leaves the tag's text as it is, as `u32 as i64` does.
    Lossless,
    /// It leaves the tag's text as it is, but the tag needs the `uuid` feature.
    UuidToText,
    /// A cast to this integer type, which may change the text. So the placeholder has it too.
    Cast(&'static str),
}

impl Binding {
    pub(crate) fn new(function: FunctionId, values: BTreeSet<Value>) -> Self {
        let values = values.into_iter().map(Value::unwrapped).collect();
        Self { function, values: Rc::new(values), is_exact: true, is_lenient: false, is_of_loaded_row: false }
    }

    /// For the bindings of an ORM, and for those of returned rows.
    pub(crate) fn lenient(mut self) -> Self {
        self.is_exact &= !self.values.iter().any(|value| value.of_type.is_opaque());
        Self { is_lenient: true, ..self }
    }

    /// The binding after the database has compared its values with this column.
    pub(crate) fn compared_with(mut self, schema: &Schema, table: &str, column: &str) -> Self {
        // The check reads no types from an ORM's migrations. But no column takes two `Uuid`s for equal.
        let is_of_orm = self.is_lenient && schema.tables.get(table).is_some_and(|own| !own.types.has(column));
        let is_exact = |of_type: &Type| {
            (is_of_orm && of_type.plain_id() == Some(Id::Uuid))
                || of_type.is_compared_exactly(schema, table, column)
        };
        self.is_exact &= self.values.iter().all(|value| is_exact(&value.of_type));
        self
    }

    /// The binding after an insert or an update has written its values to this column.
    pub(crate) fn stored_in(mut self, schema: &Schema, table: &str, column: &str) -> Self {
        let is_limited = schema
            .tables
            .get(table)
            .is_some_and(|table| table.types.of(column) == ColumnType::LimitedVarchar);
        if is_limited && self.has_text() && schema.manifests.name_postgres() {
            self.is_exact = false;
        }
        self.compared_with(schema, table, column)
    }

    /// The binding of an existing row, if an upsert has inserted this one and has the column as its target.
    pub(crate) fn in_conflict_with(mut self, schema: &Schema, table: &str, column: &str) -> Self {
        let is_loose = schema.tables.get(table).is_none_or(|table| table.in_loose_keys.contains(column));
        if is_loose && self.has_text() {
            self.is_exact = false;
        }
        self
    }

    /// For an insert. SQLite generates a key instead of `NULL`, and MySQL also instead of 0.
    pub(crate) fn may_be_replaced(&self, schema: &Schema, table: &str, column: &str) -> bool {
        let Some(table) = schema.tables.get(table) else { return true };
        let is_optional = self.values.iter().any(|value| matches!(value.of_type, Type::Optional(_)));
        let declared = table.types.of(column);
        // The check reads no types from an ORM's migrations.
        let may_be_automatic =
            self.is_lenient && declared == ColumnType::Other && !schema.manifests.compare_bytes();
        declared == ColumnType::AutoIncrement || (table.key == [column] && (is_optional || may_be_automatic))
    }

    fn has_text(&self) -> bool {
        self.values.iter().any(|value| value.of_type.id() == Some(Id::Text))
    }

    pub(crate) fn has_result(&self) -> bool {
        self.values.iter().any(Value::is_result)
    }
}

impl Value {
    /// What a function returns.
    pub(crate) fn result(of_type: Type) -> Self {
        Self {
            path: vec![RESULT.to_owned()],
            of_type,
            argument: None,
            visible_in: Vec::new(),
            conversion: None,
            changed: Vec::new(),
        }
    }

    /// The text between the braces, such as `user.id` or `id as i64`.
    pub(crate) fn placeholder(&self) -> String {
        match self.cast() {
            Some(target) => format!("{} as {target}", self.path.join(".")),
            None => self.path.join("."),
        }
    }

    pub(crate) fn cast(&self) -> Option<&'static str> {
        if let Some(Conversion::Cast(target)) = self.conversion { Some(target) } else { None }
    }

    /// This value after a further conversion. `None` if a placeholder cannot say both.
    pub(crate) fn converted(mut self, to: Type, conversion: Conversion) -> Option<Self> {
        // A placeholder cannot cast what is inside an `Option`, whose integers have no name.
        let can_be_cast = matches!(self.of_type, Type::Id(Id::Integer(Some(_)))) && self.cast().is_none();
        if matches!(conversion, Conversion::Cast(_)) && !can_be_cast {
            return None;
        }
        self.conversion = self.conversion.max(Some(conversion));
        self.of_type = to;
        Some(self)
    }

    /// Continues the path with the fields of another value, which is a part of this one.
    pub(crate) fn with_fields(mut self, fields: &[String], of: &Self) -> Self {
        self.path.extend_from_slice(fields);
        self.changed.clone_from(&of.changed);
        self.of_type = of.of_type.clone();
        self.conversion = self.conversion.max(of.conversion);
        self.restrict_to(&of.visible_in);
        self
    }

    /// What a caller with these arguments has for this value of its callee.
    pub(crate) fn passed_as(&self, arguments: &[Option<Self>]) -> Option<Self> {
        let (position, declared) = self.argument.as_ref()?;
        let outer = arguments.get(*position)?.clone()?;
        let is_same = outer.of_type.is_passed_as(declared);
        match (&self.path[1..], self.conversion) {
            ([], None) if is_same => Some(outer),
            ([], Some(conversion)) if is_same => outer.converted(self.of_type.clone(), conversion),
            ([], _) => Some(Self { of_type: Type::Other, ..outer }),
            (fields, _) if is_same && !outer.changed.contains(&fields[0]) => {
                Some(outer.with_fields(fields, self))
            }
            _ => None,
        }
    }

    pub(crate) fn restrict_to(&mut self, module: &[String]) {
        if module.len() > self.visible_in.len() {
            self.visible_in = module.to_vec();
        }
    }

    /// The field of a wrapper whose own tag may be spelled differently.
    fn unwrapped(mut self) -> Self {
        if let Type::Struct(_, Some(Wraps::InField { id, name, visible_in })) = self.of_type.clone() {
            self.path.push(name);
            self.of_type = Type::Id(id);
            self.conversion = Some(Conversion::Lossless);
            self.restrict_to(&visible_in);
        }
        self
    }

    pub(crate) fn is_result(&self) -> bool {
        self.path[0] == RESULT
    }

    /// Whether a read's key has it, or a struct around it whose path has at least `shortest` steps.
    pub(crate) fn is_in_key(&self, key_template: &str, shortest: usize) -> bool {
        let key = key_template.replace("r#", "");
        (shortest..=self.path.len()).any(|end| key.contains(&format!("{{{}}}", self.path[..end].join("."))))
    }

    pub(crate) fn is_in_list(&self) -> bool {
        self.path.iter().any(|step| step == ELEMENT)
    }

    /// Whether an attribute can have it as an id. An attribute has no nested loops, and skips a loop that
    /// mentions `result` if the function fails.
    pub(crate) fn is_id_for_attribute(&self) -> bool {
        let loops = self.path.iter().filter(|step| *step == ELEMENT).count();
        let is_reachable = loops == 0 || (loops == 1 && self.path.iter().all(|step| step != RESULT));
        is_reachable && self.of_type.id().is_some()
    }
}
