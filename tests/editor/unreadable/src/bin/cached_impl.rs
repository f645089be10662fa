#![allow(bare_trait_objects)]

#[derive(Clone)]
struct Digits<const COUNT: u8>;

struct Numbers;

#[hydracache::cached_impl(tags = ["numbers"])]
impl Numbers {
    // These braces do not end the method.
    #[hydracache::cached(receiver = skip)]
    fn digits(&self) -> Digits<{ 1 + 1 }> {
        Digits
    }

    #[hydracache::cached(receiver = skip)]
    fn double(&self, number: u8) -> u8 {
        let rule: &Fn(u8) -> u8 = &|it| it * 2;
        rule(number)
    }
}

fn main() {
    Numbers.digits();
    Numbers.double(1);
}
