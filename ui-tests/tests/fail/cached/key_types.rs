mod format_forgets_an_argument {
    #[hydracache::cached(key = format!("{id}"))]
    fn user(tenant: u64, id: u64) -> u64 {
        tenant + id
    }
}

mod key_expression_names_no_argument {
    use hydracache::cached;

    struct Repo {
        tenant: u64,
    }

    impl Repo {
        #[cached(name = "f", key = (self.tenant, uid))]
        fn f(&self, id: u64) -> u64 {
            self.tenant + id
        }
    }
}

fn main() {}
