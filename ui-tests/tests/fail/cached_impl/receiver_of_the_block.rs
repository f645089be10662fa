mod calls_the_method {
    struct Api(u32);

    #[hydracache::cached_impl(receiver = (self.0, self.plan()))]
    impl Api {
        #[cached]
        fn plan(&self) -> u32 {
            self.0
        }
    }
}

mod uses_an_argument_that_the_method_lacks {
    struct Api(u32);

    #[hydracache::cached_impl(receiver = (self.0, user))]
    impl Api {
        #[cached]
        fn quota(&self, user: u32) -> u32 {
            user
        }

        #[cached]
        fn plan(&self) -> u32 {
            self.0
        }
    }
}

fn main() {}
