mod unknown_value {
    #[hydracache::invalidates(tags = ["users"], unconfirmed = "error")]
    async fn save() -> Result<(), Box<dyn std::error::Error>> {
        Ok(())
    }
}

mod at_a_commit {
    #[hydracache::invalidates(tags = ["users"], at = commit(_tx), unconfirmed = "fail")]
    async fn save(_tx: &hydracache::writes::CommitList) -> Result<(), Box<dyn std::error::Error>> {
        Ok(())
    }
}

mod of_a_plain_value {
    #[hydracache::invalidates(tags = ["users"], returns = "plain", unconfirmed = "fail")]
    async fn save() -> Result<(), Box<dyn std::error::Error>> {
        Ok(())
    }
}

mod above_another_attribute {
    #[hydracache::invalidates(tags = ["users"], unconfirmed = "fail")]
    #[hydracache::invalidates(tags = ["users"], at = "after_ok")]
    async fn save() -> Result<(), Box<dyn std::error::Error>> {
        Ok(())
    }
}

mod with_within {
    #[hydracache::invalidates(tags = ["users"], within = "10s", unconfirmed = "fail")]
    async fn save() -> Result<(), Box<dyn std::error::Error>> {
        Ok(())
    }
}

fn main() {}
