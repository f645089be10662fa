use hydracache::cached;

#[cached(skip(log))]
fn read(log: &mut Vec<u64>, id: u64) -> u64 {
    log.push(id);
    id
}

fn main() {}
