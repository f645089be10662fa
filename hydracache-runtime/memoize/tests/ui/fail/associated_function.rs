use hydracache_memoize::memoize;

struct Font;

impl Font {
    #[memoize]
    fn default_size() -> u8 { 12 }
}

fn main() {}
