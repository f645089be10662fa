//! The source location of an annotated item, with the same methods on every descriptor.

/// Adds methods that return the source location from `self.facts`.
macro_rules! source_location {
    ($what:literal, $mark:literal) => {
        #[doc = concat!("The package that contains the ", $what, ".")]
        pub fn package(&self) -> &'static str {
            self.facts.package
        }

        #[doc = concat!("The module that contains the ", $what, ".")]
        pub fn module(&self) -> &'static str {
            self.facts.module
        }

        /// The source file.
        pub fn file(&self) -> &'static str {
            self.facts.file
        }

        #[doc = concat!("The line of the ", $mark, ".")]
        pub fn line(&self) -> u32 {
            self.facts.line
        }
    };
}

pub(crate) use source_location;
