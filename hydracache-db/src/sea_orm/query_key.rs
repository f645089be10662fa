//! The cache key of a SQL statement.

use ::sea_orm::{Statement, Value};
use sha2::{Digest, Sha256};

/// Which rows are requested.
#[derive(Debug, Clone, Copy)]
pub(super) enum Shape {
    First,
    All,
}

/// The key for the result of a statement. Two keys are equal only if the SQL text, the values, the shape and
/// the type of the rows are.
///
/// The values may come from an attacker, who must not be able to find two queries with the same key. So the
/// key is a cryptographic digest, and each part is preceded by its length.
pub(super) fn key_of(table: &str, statement: &Statement, shape: Shape, row: &str) -> String {
    let mut digest = Sha256::new();
    let mut part = |bytes: &[u8]| {
        digest.update((bytes.len() as u64).to_le_bytes());
        digest.update(bytes);
    };
    part(format!("{:?} {shape:?}", statement.db_backend).as_bytes());
    part(row.as_bytes());
    part(statement.sql.as_bytes());
    for value in statement.values.iter().flat_map(|values| &values.0) {
        match value {
            // Strings and bytes can be long, so they are hashed without a copy.
            Value::String(Some(text)) => {
                part(b"String");
                part(text.as_bytes());
            }
            Value::Bytes(Some(bytes)) => {
                part(b"Bytes");
                part(bytes);
            }
            // The debug output contains the variant and the exact value, such as the scale of a decimal: a
            // database may distinguish `1.0` and `1.00`, although they are equal.
            other => {
                part(b"other");
                part(format!("{other:?}").as_bytes());
            }
        }
    }
    format!("{table}:select:{}", hex::encode(digest.finalize()))
}

#[cfg(test)]
mod tests {
    use ::sea_orm::DbBackend;

    use super::*;

    fn key(sql: &str, values: Vec<Value>) -> String {
        let statement = Statement::from_sql_and_values(DbBackend::Sqlite, sql, values);
        key_of("t", &statement, Shape::All, "row")
    }

    #[test]
    fn different_statements_have_different_keys() {
        let keys = [
            key("a", vec![]),
            key("b", vec![]),
            key("a", vec!["x".into()]),
            key("a", vec!["x".into(), "y".into()]),
            key("a", vec!["xy".into(), "".into()]),
            key("a", vec!["x\", \"y".into()]),
            key("a", vec![b"x".to_vec().into()]),
            key("a", vec!['x'.into()]),
            key("a", vec![1_i32.into()]),
            key("a", vec![1_i64.into()]),
            key("a", vec![1_f64.into()]),
            key("a", vec![0_f64.into()]),
            key("a", vec![(-0_f64).into()]),
            key("a", vec![Value::Int(None)]),
            key("a", vec![Value::String(None)]),
            key("a", vec!["Int(None)".into()]),
        ];
        for (at, key) in keys.iter().enumerate() {
            assert!(!keys[..at].contains(key), "{at}");
        }
        assert_eq!(key("a", vec!["x".into()]), key("a", vec!["x".into()]));
    }

    #[test]
    fn the_key_depends_on_shape_row_type_and_database() {
        let statement = |backend| Statement::from_sql_and_values(backend, "a", []);
        let of = |backend, shape, row| key_of("t", &statement(backend), shape, row);
        let one = of(DbBackend::Sqlite, Shape::First, "row");
        assert_ne!(one, of(DbBackend::Sqlite, Shape::All, "row"));
        assert_ne!(one, of(DbBackend::MySql, Shape::First, "row"));
        assert_ne!(one, of(DbBackend::Sqlite, Shape::First, "other"));
        assert_eq!(one.len(), "t:select:".len() + 64);
    }
}
