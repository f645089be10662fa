//! A syntax error in a body is one error, as without the attributes. The handle stays.

#[hydracache::cached]
fn net(id: u64) -> u64 {
    let price = id * 10
    let fee = 1;
    price + fee
}

#[hydracache::invalidates(net(id))]
fn set(id: u64) -> u64 {
    let price = id * 10
    let fee = 1;
    price + fee
}

fn main() {
    set(net(1));
}
