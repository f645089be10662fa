//! The options of `#[hydracache(..)]` on the type itself.

use syn::ext::IdentExt;
use syn::parse::ParseStream;
use syn::{Expr, ExprArray, ExprLit, Ident, Lit, LitStr, Path, Token, Type};

use super::fields::{MISPLACED_UNTRACKED, MarkedField, MarkedFields};
use crate::diagnostics::Errors;
use crate::parsing::options::{Accepted, Given, OptionName};
use crate::parsing::shared_options::{NO_TAGS, read_crate};
use crate::parsing::values::{read, read_expression, read_name};

pub(super) const ACCEPTED: Accepted = Accepted {
    attribute: "#[hydracache(..)]",
    options: &[
        ("entity", "entity = \"user\""),
        ("collection", "collection = \"users\""),
        ("id", "id = i64"),
        ("tags", "tags = [\"region:{region}\"]"),
        ("table", "table = \"users\""),
        ("id_column", "id_column = \"id\""),
        ("ignore_case", "ignore_case"),
        ("crate", "crate = my_crate::hydracache"),
    ],
    repeatable: &[],
};

#[derive(Debug, Default)]
pub(super) struct Args {
    pub(super) entity: Option<LitStr>,
    pub(super) collection: Option<LitStr>,
    /// The type of an id that is not a field.
    pub(super) id: Option<Type>,
    pub(super) tags: Vec<LitStr>,
    pub(super) table: Option<LitStr>,
    pub(super) id_column: Option<LitStr>,
    pub(super) ignore_case: bool,
    /// The value of `crate`.
    pub(super) facade: Option<Path>,
    pub(super) given: Given,
}

impl Args {
    pub(super) fn read_option(&mut self, input: ParseStream<'_>, errors: &mut Errors) -> syn::Result<()> {
        refuse_options_of_fields(input)?;
        let option = self.given.read_name(&ACCEPTED, input, errors)?;
        if option.name == "id" && !input.peek(Token![=]) {
            let message = "on a type, `id` takes the type of the id, as in `id = i64`: to mark a field, put \
                           `#[hydracache(id)]` on the field";
            return Err(syn::Error::new(option.ident.span(), message));
        }
        if option.name == "ignore_case" {
            self.ignore_case = true;
            return option.read_flag(input);
        }
        option.read_equals(input)?;
        let string = || read_name(input, &option.takes("a string")).map(Some);
        match option.name {
            "entity" => self.entity = string()?,
            "collection" => self.collection = string()?,
            "id_column" => self.id_column = string()?,
            "table" => {
                self.table = string()?;
                check_table(self.table.as_ref())?;
            }
            "id" => self.id = Some(read(input, &option.takes("a type"))?),
            "tags" => self.tags = read_tags(&option, input, errors)?,
            _ => self.facade = Some(read_crate(&option, input)?),
        }
        Ok(())
    }

    /// The type of the id, from the type's own attribute or from the marked field.
    pub(super) fn id_type<'a>(&'a self, marked: &MarkedFields<'a>, errors: &mut Errors) -> Option<&'a Type> {
        if let (Some(_), Some(marked)) = (&self.id, &marked.id) {
            errors.on(&marked.mark, "this entity has two ids: remove this mark, or `id = ..` on the type");
        }
        self.id.as_ref().or_else(|| marked.id.as_ref().map(|marked| &marked.field.ty))
    }

    /// Checks that each column of the table is known, and given only once.
    pub(super) fn check_columns(&self, marked: &MarkedFields<'_>, errors: &mut Errors) {
        if let (Some(span), Some(_)) = (self.given.span_of("id_column"), &marked.id) {
            errors.at(
                span,
                "`id_column` is only for an id that is not a field: set the column on the field, as in \
                 `#[hydracache(id, column = \"user_id\")]`",
            );
        }
        if self.given.span_of("table").is_none() {
            return;
        }
        let marked = marked.id.iter().chain(&marked.tenant);
        for MarkedField { mark, .. } in marked.filter(|marked| marked.column().is_none()) {
            let message = format!(
                "a field without a name needs its column: add it, as in `#[hydracache({mark}, column = \"{mark}\")]`"
            );
            errors.on(mark, message);
        }
    }
}

fn refuse_options_of_fields(input: ParseStream<'_>) -> syn::Result<()> {
    let Ok(option) = input.fork().call(Ident::parse_any) else { return Ok(()) };
    let message = if option == "tenant" {
        "`tenant` marks a field: put `#[hydracache(tenant)]` on the field with the tenant"
    } else if option == "untracked" {
        MISPLACED_UNTRACKED
    } else if option == "column" {
        "`column` belongs on a field, as in `#[hydracache(id, column = \"user_id\")]`: for an id that is not a field, write \
         `id_column = \"user_id\"`"
    } else {
        return Ok(());
    };
    Err(syn::Error::new(option.span(), message))
}

fn read_tags(option: &OptionName, input: ParseStream<'_>, errors: &mut Errors) -> syn::Result<Vec<LitStr>> {
    let takes = option.takes("a list of strings");
    match read_expression(input, &takes)? {
        Expr::Array(list) if list.elems.is_empty() => Err(syn::Error::new_spanned(list, NO_TAGS)),
        Expr::Array(ExprArray { elems, .. }) => {
            let mut tags = Vec::new();
            for tag in elems {
                match tag {
                    Expr::Lit(ExprLit { lit: Lit::Str(tag), .. }) => tags.push(tag),
                    other => errors.on(other, &takes),
                }
            }
            Ok(tags)
        }
        other => Err(syn::Error::new_spanned(other, takes)),
    }
}

/// Checks the name of a table, which may have a schema in front.
fn check_table(table: Option<&LitStr>) -> syn::Result<()> {
    match table {
        Some(table) if table.value().split('.').any(|part| part.trim().is_empty()) => {
            let message = format!(
                "`{}` has an empty part: write a table, as in `table = \"users\"`, or a schema and a table, as in \
                 `table = \"app.users\"`",
                table.value()
            );
            Err(syn::Error::new(table.span(), message))
        }
        _ => Ok(()),
    }
}
