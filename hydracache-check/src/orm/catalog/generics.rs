//! The fields and methods of a generic type, such as a program's own `Checked<T>`, for given type arguments.

use syn::{Member, ReturnType, Type};

use super::type_values::type_arguments;
use super::{Catalog, Scope};
use crate::orm::value::Value;
use crate::source::{Function, last_word, name_of};

impl Catalog<'_> {
    pub(crate) fn field_of(&self, path: &[String], arguments: &[Value], member: &Member) -> Option<Value> {
        let (module, item) = self.struct_at(path)?;
        let (field, _) = item.fields.iter().zip(item.fields.members()).find(|(_, own)| own == member)?;
        let names = item.generics.type_params().map(|parameter| name_of(&parameter.ident));
        let known: Vec<_> = names.zip(arguments).collect();
        Some(self.value_of_type(Scope::of_struct(module, item).with_arguments(&known), &field.ty))
    }

    /// The result of a method in a block such as `impl<T> Checked<T>`.
    pub(crate) fn result_for(&self, method: &Function, arguments: &[Value]) -> Option<Value> {
        let Some(Type::Path(own)) = &method.self_type else { return None };
        let ReturnType::Type(_, result) = &method.signature.as_ref()?.output else { return None };
        let mut known = Vec::new();
        for (written, argument) in type_arguments(&own.path).into_iter().zip(arguments) {
            if let Type::Path(parameter) = written {
                known.push((last_word(&parameter.path), argument));
            }
        }
        Some(self.value_of_type(Scope::of_function(method).with_arguments(&known), result))
    }

    /// What a wrapper with one type argument and a `Deref` stands for.
    pub(crate) fn content_of<'v>(&self, wrapper: &'v Value) -> Option<&'v Value> {
        let Value::Own(path, arguments) = wrapper else { return None };
        let [content] = &arguments[..] else { return None };
        let (_, item) = self.struct_at(path)?;
        let is_written = self.functions_named("deref").is_some_and(|all| !all.of(wrapper).is_empty());
        let has_deref = is_written || super::settings::has(&item.attrs, "Deref");
        // With other fields, `deref` may return one of those.
        (has_deref && item.fields.len() == 1).then_some(content)
    }
}
