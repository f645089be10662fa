#[derive(Clone, PartialEq, Eq, Hash, hydracache::KeySegment)]
struct Name(std::rc::Rc<str>);

#[hydracache::cached(bulk = names, batch)]
async fn f(names: &[Name]) -> std::collections::HashMap<Name, u8> {
    names.iter().map(|name| (name.clone(), 1)).collect()
}

fn main() {}
