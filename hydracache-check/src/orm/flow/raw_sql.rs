//! SQL strings that the program hands to an ORM.

use super::Flow;
use crate::orm::value::Value;

const UNKNOWN_SQL: &str = "its SQL is not in the source";

impl Flow<'_> {
    /// A whole statement. The rules for strings have already read it, if it is in the source.
    pub(crate) fn raw_statement(&self, sql: &Value) -> Value {
        let is_read =
            matches!(sql, Value::Text(_) | Value::Constant) || sql.is_statement() || self.has_sql_strings;
        if is_read { Value::Built(None) } else { Value::UnknownSql }
    }

    /// A part of a query, as in Diesel's `sql(..)` and SeaORM's `Expr::cust(..)`.
    pub(crate) fn fragment(&mut self, sql: &Value) -> Value {
        // A column in a string has no table, so it may belong to any in the function.
        self.findings.has_unknown_columns = true;
        self.findings.has_fragment = true;
        let Value::Text(text) = sql else {
            self.findings.unknown_read("an SQL fragment");
            return Value::Expression;
        };
        let text = text.to_lowercase();
        let words = text.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
        // Only a subquery can add a table.
        let in_subquery = words.clone().skip_while(|word| *word != "from");
        let tables = in_subquery.filter(|word| self.schema.knows(word));
        self.findings.fragment_tables.extend(tables.map(str::to_owned));
        self.findings.fragment_words.extend(words.map(str::to_owned));
        Value::Expression
    }

    /// Runs a statement for its effect.
    pub(crate) fn execute(&mut self, statement: &Value, method: &str) {
        match statement {
            Value::Write(id) => self.findings.writes[*id].is_run = true,
            Value::Built(_) => {}
            // The check cannot tell a migration from a script that runs while values are cached.
            Value::UnknownSql => {
                self.findings.unknown_write(&format!("{UNKNOWN_SQL}, which is safe to allow for migrations"));
            }
            // That includes a query: another crate's method may have turned it into a write.
            _ => self.findings.unknown_write(&format!("the statement that `{method}` runs is unknown")),
        }
    }

    /// Runs a statement for its rows, and returns them.
    pub(crate) fn fetch(&mut self, statement: &Value, method: &str) -> Value {
        match statement {
            Value::Query(id) => return self.findings.queries[*id].row.clone(),
            Value::Write(id) => {
                self.execute(statement, method);
                if let Some(row) = &self.findings.writes[*id].row {
                    return row.clone();
                }
            }
            Value::Built(_) => {}
            Value::UnknownSql => self.findings.unknown_read(UNKNOWN_SQL),
            _ => self.findings.unknown_read(&format!("the query that `{method}` runs is unknown")),
        }
        self.catalog.row_of(self.findings.table_of(statement))
    }
}
