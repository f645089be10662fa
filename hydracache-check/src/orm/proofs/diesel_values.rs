//! What Diesel's `values` and `set` take, and the key of a model that is an argument.

use syn::{Expr, Field, ItemStruct, Member};

use super::{Columns, Given, Prover};
use crate::model::bindings::Type;
use crate::orm::catalog::settings;
use crate::orm::value::TableId;
use crate::orm::{diesel, sea};
use crate::source::{name_of, name_of_member, words};

/// With these, the column may get another value than the field's, or none.
const CONVERSIONS: [&str; 4] = ["embed", "serialize_as", "skip_insertion", "skip_update"];

/// A struct, and what each field has.
type Fields<'a> = (&'a ItemStruct, Vec<(String, Given<'a>)>);

impl<'a> Prover<'a> {
    /// What an expression gives to each column. `derive` is `Insertable` or `AsChangeset`.
    pub(super) fn assignments(&self, expr: &'a Expr, table: TableId, derive: &str) -> Option<Columns<'a>> {
        if let Some(fields) = self.fields_of_argument(expr) {
            return self.columns_of_struct(fields, table, derive);
        }
        let chain = self.chain(expr)?;
        if chain.variables.iter().any(|&mention| self.variables.get(mention).is_mutable) {
            return None;
        }
        match (chain.start, &chain.links[..]) {
            (Expr::Tuple(parts), []) => {
                let mut all = Columns::new();
                for part in &parts.elems {
                    for (column, given) in self.assignments(part, table, derive)? {
                        assign(&mut all, column, given);
                    }
                }
                Some(all)
            }
            (Expr::Struct(literal), []) => {
                let declared = self.catalog.value_of_name(self.flow.scope, &words(&literal.path));
                let (_, item) = self.catalog.struct_with(&declared, &[derive])?;
                let named = literal.fields.iter().filter(|field| matches!(field.member, Member::Named(_)));
                let fields = named.map(|field| (name_of_member(&field.member), self.given(&field.expr)));
                self.columns_of_struct((item, fields.collect()), table, derive)
            }
            (start, [link]) if link.name == "eq" => {
                let given = self.equality(start, link).map_or(Given::Unknown, |(_, given)| given);
                Some(Columns::from([(self.column(start, &link.seen.receiver)?.name, given)]))
            }
            _ => None,
        }
    }

    /// `flow` takes a list for its elements, so only the syntax or an argument's type can tell.
    pub(super) fn is_one_row(&self, values: &'a Expr) -> bool {
        match self.operand(values) {
            Some(operand) => matches!(operand.value.of_type, Type::Struct(..)),
            None => self.chain(values).is_some_and(|chain| match &chain.links[..] {
                [] => matches!(chain.start, Expr::Struct(_) | Expr::Tuple(_)),
                [link] => link.name == "eq",
                _ => false,
            }),
        }
    }

    fn fields_of_argument(&self, expr: &Expr) -> Option<Fields<'a>> {
        let (path, fields) = self.operand(expr)?.row.as_ref()?;
        let fields = fields.iter().map(|(name, value)| (name.clone(), Given::Argument(value.clone())));
        Some((self.catalog.struct_at(path)?.1, fields.collect()))
    }

    fn columns_of_struct(&self, row: Fields<'a>, table: TableId, derive: &str) -> Option<Columns<'a>> {
        let (item, fields) = row;
        if !settings::has(&item.attrs, derive) {
            return None;
        }
        let known = &self.catalog.tables[table];
        let mut columns = Columns::new();
        for (name, given) in fields {
            let field = field_named(item, &name)?;
            let Some(column) = diesel::column_of(known, field) else { continue };
            // Diesel skips a `None`: an update keeps the column, and an insert takes its default.
            let may_be_skipped = matches!(&given, Given::Argument(value) if matches!(value.of_type, Type::Optional(_)))
                && (derive != "Insertable" || self.schema.may_have_default(&known.name, column));
            let is_plain =
                !may_be_skipped && !CONVERSIONS.iter().any(|name| settings::has(&field.attrs, name));
            assign(&mut columns, column.to_owned(), if is_plain { given } else { Given::Unknown });
        }
        Some(columns)
    }

    /// The parts of the primary key of a single model, of either ORM.
    pub(super) fn key_of_argument(&self, expr: &Expr) -> Option<Vec<Given<'a>>> {
        let operand = self.operand(expr)?;
        let Type::Struct(path, ..) = &operand.value.of_type else { return None };
        let (item, fields) = self.fields_of_argument(expr)?;
        let find = |is_meant: &dyn Fn(&str) -> bool| {
            fields.iter().find(|(name, _)| is_meant(name)).map_or(Given::Unknown, |(_, given)| given.clone())
        };
        if let Some(table) = self.catalog.type_at(path)?.entity() {
            let key = self.catalog.tables[table].key.iter();
            let parts = key.map(|key| find(&|name| sea::sql_name(self.catalog, table, name) == key));
            return Some(parts.collect());
        }
        let key = diesel::key_of_struct(item).into_iter().map(|key| {
            find(&|name| field_named(item, name).and_then(diesel::rust_name).as_ref() == Some(&key))
        });
        settings::has(&item.attrs, "Identifiable").then(|| key.collect())
    }
}

/// The databases disagree about a column that is assigned twice.
pub(super) fn assign<'a>(columns: &mut Columns<'a>, column: String, given: Given<'a>) {
    columns.entry(column).and_modify(|earlier| *earlier = Given::Unknown).or_insert(given);
}

fn field_named<'s>(item: &'s ItemStruct, name: &str) -> Option<&'s Field> {
    item.fields.iter().find(|field| field.ident.as_ref().is_some_and(|own| name_of(own) == name))
}
