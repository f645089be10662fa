mod format_with_several_values {
    #[hydracache_memoize::memoize(key = format!("{row}{column}"))]
    fn cell(row: u32, column: u32) -> u32 {
        100 * row + column
    }
}

mod name_that_the_key_binds {
    #[hydracache_memoize::memoize(key = rows.iter().map(|row| row + 1).sum::<u32>())]
    fn cell(rows: &[u32], row: usize) -> u32 {
        rows[row]
    }
}

fn main() {}
