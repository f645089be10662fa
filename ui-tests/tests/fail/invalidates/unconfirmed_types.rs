#[hydracache::invalidates(tags = ["users"], unconfirmed = "fail")]
async fn without_a_conversion() -> Result<(), String> {
    Ok(())
}

#[hydracache::invalidates(tags = ["users"], unconfirmed = "fail")]
fn without_a_result() {}

fn main() {}
