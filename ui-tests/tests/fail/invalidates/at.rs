mod at_is_a_commit_alone {
    use hydracache::writes::CommitList;
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(id), at = commit)]
    async fn save_user(tx: &CommitList, id: u64) -> Result<String, String> {
        Ok(format!("{id} of {}", tx.len()))
    }
}

mod at_is_a_commit_as_a_text {
    use hydracache::writes::CommitList;
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(id), at = "commit")]
    async fn save_user(tx: &CommitList, id: u64) -> Result<String, String> {
        Ok(format!("{id} of {}", tx.len()))
    }
}

mod at_is_a_commit_of_no_expression {
    use hydracache::writes::CommitList;
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(id), at = commit(tx tx))]
    async fn save_user(tx: &CommitList, id: u64) -> Result<String, String> {
        Ok(format!("{id} of {}", tx.len()))
    }
}

mod at_is_a_commit_of_nothing {
    use hydracache::writes::CommitList;
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(id), at = commit())]
    async fn save_user(tx: &CommitList, id: u64) -> Result<String, String> {
        Ok(format!("{id} of {}", tx.len()))
    }
}

mod at_is_a_commit_of_the_outcome {
    use hydracache::writes::CommitList;
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(id), at = commit(result.tx))]
    async fn save_user(tx: &CommitList, id: u64) -> Result<String, String> {
        Ok(format!("{id} of {}", tx.len()))
    }
}

mod at_is_a_commit_of_two {
    use hydracache::writes::CommitList;
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(id), at = commit(tx, tx))]
    async fn save_user(tx: &CommitList, id: u64) -> Result<String, String> {
        Ok(format!("{id} of {}", tx.len()))
    }
}

mod at_is_a_commit_with_its_argument_as_a_text {
    use hydracache::writes::CommitList;
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(id), at = "commit(tx)")]
    async fn save_user(tx: &CommitList, id: u64) -> Result<String, String> {
        Ok(format!("{id} of {}", tx.len()))
    }
}

mod at_is_an_unknown_word {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(id), at = "after")]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod at_is_no_text {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(id), at = before)]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod before_the_body {
    use hydracache::invalidates;

    #[invalidates(tags = ["user:{id}"], at = "before")]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod transaction_without_at {
    use hydracache::{cached, invalidates};

    struct Transaction<'a>(&'a str);

    #[cached]
    async fn get_user(id: u64) -> u64 {
        id
    }

    #[invalidates(get_user(id))]
    async fn save_user(tx: &mut Transaction<'_>, id: u64) {
        let _ = (tx, id);
    }
}

fn main() {}
