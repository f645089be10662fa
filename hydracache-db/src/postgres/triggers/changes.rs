//! The SQL that finds what a statement has changed.

use super::Triggers;
use super::text::{identifier, literal};

impl Triggers {
    /// Stores the values of the changed rows in the variable `into`, up to one above the limit. `truncate`
    /// leaves it null. `value_in` writes the value of a row in `old_rows` or `new_rows`, which is made of
    /// `columns`.
    ///
    /// Most statements change one row, which needs no search for duplicates.
    pub(super) fn collect<'a>(
        &self,
        into: &str,
        columns: impl IntoIterator<Item = &'a str>,
        value_in: impl Fn(&str) -> String,
    ) -> String {
        let limit = u64::from(self.limit) + 1;
        // The collation of the column may equate ids that have different keys.
        let value_in = |rows: &str| format!("{} collate \"C\"", value_in(rows));
        let have_columns = require_columns(columns);
        let [old, new] = ["old_rows", "new_rows"]
            .map(|rows| format!("select {} from {rows} where {have_columns}", value_in(rows)));
        let updated = if self.ignored.is_empty() {
            format!("{old} union all {new}")
        } else {
            self.updated_elsewhere(value_in, &have_columns)
        };
        let branch = |(operation, rows): (&str, &str)| {
            format!(
                "        if tg_op = '{operation}' then
            {into} := array({rows} limit 3);
            if cardinality({into}) = 3 then {into} := array(select distinct * from ({rows}) changed limit {limit}); end if;
        end if;
"
            )
        };
        [("UPDATE", &*updated), ("INSERT", &new), ("DELETE", &old)].map(branch).concat()
            + &format!("        if {into}[1] = {into}[2] then {into} := {into}[1:1]; end if;\n")
    }

    /// Selects the old and the new value of each row that differs in a column that is not ignored.
    ///
    /// Rows are paired by their position. If PostgreSQL listed them in different orders, more pairs would
    /// differ, but no change would be lost. A full join is never a nested loop, which matters because the
    /// plan for one row is kept for a million. `*=` compares bytes, so it needs no operator of a column's
    /// type.
    fn updated_elsewhere(&self, value_in: impl Fn(&str) -> String, have_columns: &str) -> String {
        let [old, new] = ["old_rows", "new_rows"].map(|rows| {
            let rest = self.without_ignored(rows);
            format!(
                "select row_number() over () as nth, {} as value, {rest} as rest from {rows} where {have_columns}",
                value_in(rows)
            )
        });
        format!(
            "select unnest(array[earlier.value, later.value]) from ({old}) earlier full join ({new}) later using (nth) \
             where (earlier.rest *= later.rest) is not true"
        )
    }

    /// A whole row with null in its ignored columns. So a column that is added later counts too.
    ///
    /// The row itself is null if such a column has been given a domain. The constraints of the domain could
    /// refuse null, and would run with the rights of the function.
    fn without_ignored(&self, rows: &str) -> String {
        let is_no_domain = |column: &String| {
            let value = format!("{rows}.{}", identifier(column));
            format!("pg_typeof({value}) = pg_typeof(coalesce({value}, null))")
        };
        let conditions: Vec<_> = self.ignored.iter().map(is_no_domain).collect();
        let nulls: Vec<_> = self.ignored.iter().map(|column| format!("{}, null", literal(column))).collect();
        format!(
            "case when {} then jsonb_populate_record({rows}.*, jsonb_object(array[{}])) end",
            conditions.join(" and "),
            nulls.join(", ")
        )
    }
}

/// A condition that the planner removes, but that fails to parse if one of the columns is gone.
///
/// A qualified name need not fail: without a column `count`, `new_rows.count` means `count(new_rows)`, and
/// the number of rows would end up in the tag.
fn require_columns<'a>(columns: impl IntoIterator<Item = &'a str>) -> String {
    let mut alternatives = vec!["true".to_owned()];
    alternatives.extend(columns.into_iter().map(|column| format!("{} is null", identifier(column))));
    alternatives.join(" or ")
}
