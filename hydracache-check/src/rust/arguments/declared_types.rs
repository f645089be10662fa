//! What kind of id a type is.

use syn::{GenericArgument, Item, ItemStruct, Member, PathArguments, Visibility};

use crate::model::bindings::{ELEMENT, Id, Type, Value, Wraps};
use crate::model::id_types::is_lossless;
use crate::rust::scope::Scope;
use crate::source::options::options;
use crate::source::{ItemPath, ModuleId, last_word, name_of_member, words};

/// Aliases and wrappers can refer to each other in a cycle, in code that is not compiled.
const MAX_NESTED_TYPES: usize = 8;

pub(super) const EXTRACTORS: [&str; 4] = ["Form", "Json", "Path", "Query"];

impl<'a> Scope<'a> {
    /// `None` if the value may change behind a `&mut`.
    pub(super) fn type_of(&self, module: ModuleId, written: &syn::Type) -> Option<Type> {
        self.nested_type(module, written, 0)
    }

    fn nested_type(&self, module: ModuleId, written: &syn::Type, depth: usize) -> Option<Type> {
        let nested = |inner| self.nested_type(module, inner, depth + 1);
        match written {
            _ if depth > MAX_NESTED_TYPES => Some(Type::Other),
            syn::Type::Reference(reference) if reference.mutability.is_some() => None,
            syn::Type::Reference(syn::TypeReference { elem, .. })
            | syn::Type::Paren(syn::TypeParen { elem, .. })
            | syn::Type::Group(syn::TypeGroup { elem, .. }) => nested(elem),
            syn::Type::Slice(syn::TypeSlice { elem, .. }) | syn::Type::Array(syn::TypeArray { elem, .. }) => {
                Some(list_of(elem, nested(elem)))
            }
            syn::Type::Tuple(tuple) => tuple.elems.iter().map(nested).collect::<Option<_>>().map(Type::Tuple),
            syn::Type::Path(named) if named.qself.is_none() => self.named_type(module, &named.path, depth),
            _ => Some(Type::Other),
        }
    }

    fn named_type(&self, module: ModuleId, path: &syn::Path, depth: usize) -> Option<Type> {
        let name = last_word(path);
        let inner = |written| self.nested_type(module, written, depth + 1);
        if let Some(integer) = Id::integer(&name) {
            return Some(Type::Id(integer));
        }
        match (&*name, first_argument(path)) {
            ("str" | "String", _) => return Some(Type::Id(Id::Text)),
            ("Vec", Some(element)) => return Some(list_of(element, inner(element))),
            // A placeholder cannot cast another crate's `Arc`. A lossless `as i64` is not written into the
            // tag.
            ("Arc" | "Box" | "Cow" | "Rc", Some(pointee)) => {
                return Some(match inner(pointee)? {
                    own @ Type::Id(Id::Integer(Some(name))) if is_lossless(name, "i64") => own,
                    Type::Id(id) => Type::Id(id.unnamed()),
                    other => other,
                });
            }
            // For other types, `Some` may add a mark to the tag.
            ("Option", Some(some)) => {
                return Some(match inner(some)? {
                    Type::Id(id) if id != Id::Bytes => Type::Optional(id.unnamed()),
                    _ => Type::Other,
                });
            }
            ("Self", _) if module == self.function.module => return inner(self.function.self_type.as_ref()?),
            _ => {}
        }
        match (self.declaration(module, path), first_argument(path)) {
            (Some((_, module, Item::Type(alias))), None) => self.nested_type(module, &alias.ty, depth + 1),
            (Some((path, module, Item::Struct(declared))), _) => {
                Some(Type::Struct(path, self.wrapped_id(module, declared, depth)))
            }
            (None, None) if name == "Uuid" => Some(Type::Id(Id::Uuid)),
            (None, Some(element)) if name == "BTreeSet" || name == "HashSet" => {
                Some(Type::List(Box::new(inner(element)?)))
            }
            (None, Some(extracted)) if EXTRACTORS.contains(&&*name) => {
                Some(Type::Extractor(Box::new(inner(extracted)?)))
            }
            _ => Some(Type::Other),
        }
    }

    /// The program's own type with this path.
    pub(super) fn declaration(
        &self,
        module: ModuleId,
        path: &syn::Path,
    ) -> Option<(ItemPath, ModuleId, &'a Item)> {
        self.index.source.resolve(module, &words(path)).into_iter().find_map(|path| {
            let &(module, item) = self.index.types.get(&path)?;
            Some((path, module, item))
        })
    }

    /// A `KeySegment` by hand may give two equal ids different tags, so only the derive counts.
    fn wrapped_id(&self, module: ModuleId, declared: &ItemStruct, depth: usize) -> Option<Wraps> {
        let (1, Some(field)) = (declared.fields.len(), declared.fields.iter().next()) else { return None };
        let Type::Id(id) = self.nested_type(module, &field.ty, depth + 1)? else { return None };
        match (derives(declared, "KeySegment"), is_transparent(declared)) {
            (true, true) => Some(Wraps::Transparent(id)),
            (true, false) => Some(Wraps::Opaque(id)),
            (false, true) => Some(Wraps::InField {
                id,
                name: name_of_member(&declared.fields.members().next()?),
                visible_in: visible_in(&field.vis, &self.index.source.modules[module].path).to_vec(),
            }),
            (false, false) => None,
        }
    }

    pub(super) fn struct_of(&self, of_type: &Type) -> Option<(ModuleId, &'a ItemStruct)> {
        let Type::Struct(path, _) = of_type else { return None };
        match self.index.types.get(path)? {
            (module, Item::Struct(declared)) => Some((*module, declared)),
            _ => None,
        }
    }

    /// Each field of a struct or a tuple, by its name or position.
    pub(super) fn fields_of(&self, value: &Value) -> Vec<(String, Value)> {
        let members: Vec<_> = match (&value.of_type, self.struct_of(&value.of_type)) {
            (Type::Tuple(elements), _) => (0..elements.len()).map(Member::from).collect(),
            (_, Some((_, declared))) => declared.fields.members().collect(),
            (_, None) => Vec::new(),
        };
        let named = |member| Some((name_of_member(member), self.field_of(value.clone(), member)?));
        members.iter().filter_map(named).collect()
    }

    pub(super) fn field_of(&self, mut value: Value, member: &Member) -> Option<Value> {
        if std::mem::take(&mut value.changed).contains(&name_of_member(member)) {
            return None;
        }
        if let (Type::Tuple(elements), Member::Unnamed(position)) = (&value.of_type, member) {
            value.of_type = elements.get(position.index as usize)?.clone();
        } else {
            let (module, declared) = self.struct_of(&value.of_type)?;
            let mut fields = declared.fields.iter().zip(declared.fields.members());
            let (field, _) = fields.find(|(_, own)| own == member)?;
            value.of_type = self.type_of(module, &field.ty)?;
            value.restrict_to(visible_in(&field.vis, &self.index.source.modules[module].path));
        }
        value.path.push(name_of_member(member));
        Some(value)
    }
}

/// Each element, if the value is a list.
pub(super) fn element_of(mut list: Value) -> Option<Value> {
    let Type::List(element) = list.of_type else { return None };
    list.path.push(ELEMENT.to_owned());
    Some(Value { of_type: *element, ..list })
}

/// Whether a driver's derive passes the only field to the database as it is.
fn is_transparent(declared: &ItemStruct) -> bool {
    let options_of = |driver: &str| -> Vec<_> {
        declared.attrs.iter().filter(|own| own.path().is_ident(driver)).flat_map(options).collect()
    };
    let says_so = |driver| options_of(driver).iter().any(|option| option[0].to_string() == "transparent");
    (derives(declared, "Type") && says_so("sqlx"))
        || (derives(declared, "ToSql") && says_so("postgres"))
        || (derives(declared, "DeriveValueType") && options_of("sea_orm").is_empty())
        || derives(declared, "DieselNewType")
}

pub(super) fn first_argument(path: &syn::Path) -> Option<&syn::Type> {
    let PathArguments::AngleBracketed(list) = &path.segments.last()?.arguments else { return None };
    list.args.iter().find_map(|argument| match argument {
        GenericArgument::Type(first) => Some(first),
        _ => None,
    })
}

pub(super) fn derives(declared: &ItemStruct, name: &str) -> bool {
    let lists = declared.attrs.iter().filter_map(|attribute| attribute.meta.require_list().ok());
    let mut tokens = lists.filter(|list| list.path.is_ident("derive")).flat_map(|list| list.tokens.clone());
    tokens.any(|token| matches!(token, proc_macro2::TokenTree::Ident(derived) if derived == name))
}

fn list_of(written: &syn::Type, element: Option<Type>) -> Type {
    match (written, element) {
        (syn::Type::Path(named), _) if named.path.is_ident("u8") => Type::Id(Id::Bytes),
        (_, Some(element)) => Type::List(Box::new(element)),
        (_, None) => Type::Other,
    }
}

/// The module within which code can refer to a field. Empty if all code can.
fn visible_in<'m>(visibility: &Visibility, module: &'m [String]) -> &'m [String] {
    match visibility {
        Visibility::Public(_) => &[],
        Visibility::Restricted(to) if to.path.is_ident("crate") => &module[..1],
        Visibility::Restricted(to) if to.path.is_ident("super") => &module[..module.len() - 1],
        _ => module,
    }
}
