#![allow(bare_trait_objects)]

#[hydracache::memoize]
fn double(number: u8) -> u8 {
    let rule: &Fn(u8) -> u8 = &|it| it * 2;
    rule(number)
}

fn main() {
    double(1);
}
