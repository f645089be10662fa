//! A public module passes the lints for missing documentation and unused code.

#![forbid(unsafe_code)]
#![deny(warnings, missing_docs, unused, unreachable_pub, clippy::pedantic)]

pub mod api {
    //! Functions that the program does not call.

    use hydracache::cached;

    /// Formats the arguments.
    ///
    /// # Errors
    ///
    /// Never.
    #[cached(key = "{id}", tags = ["all"], version = 2, skip(region))]
    pub async fn uncalled(id: u64, region: &str) -> Result<String, std::fmt::Error> {
        Ok(format!("{id}{region}"))
    }
}

#[test]
fn runs() {
    crate::isolated(|| {
        assert_eq!(api::uncalled::key(5).as_str(), "pass%3A%3Alibrary_style%3A%3Aapi%3A%3Auncalled@2:5");
    });
}
