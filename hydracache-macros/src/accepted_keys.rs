//! Draws signatures and options from a seed, and keeps those that `#[cached]` accepts in a golden file.
//! `hydracache/tests/it/drawn_keys.rs` runs that file, and finds two calls that wrongly share an entry.
//!
//! Nothing here knows which attribute is right. One that the macro accepts by mistake changes the file, and
//! then fails that test.

use fastrand::Rng;

use crate::golden::compare_text;

const DRAWS: usize = 700;

/// A parameter, how a test passes it, and its inputs: the name for `skip`, and how the body reads it.
struct Parameter {
    declared: &'static str,
    passed: &'static str,
    inputs: &'static [(&'static str, &'static str)],
}

const PARAMETERS: [Parameter; 5] = [
    Parameter { declared: "id: u32", passed: "a", inputs: &[("id", "id")] },
    Parameter { declared: "user: &Row", passed: "&Row { id: b }", inputs: &[("user", "user.id")] },
    Parameter { declared: "_page: u32", passed: "c", inputs: &[("_page", "_page")] },
    Parameter { declared: "step: fn(u32) -> u32", passed: "step(c)", inputs: &[("step", "step(0)")] },
    Parameter {
        declared: "(db, row): (u32, u32)",
        passed: "(d, b)",
        inputs: &[("db", "db"), ("row", "row")],
    },
];

/// Parts of a key. Many only look as if they used an input.
const PARTS: [&str; 23] = [
    "id",
    "\"item:{id}\"",
    "Row { id }",
    "{ let id = id + 1; id }",
    "format!(\"{id:05}\")",
    "user.id",
    "\"{user.id}\"",
    "_page",
    "step(0)",
    "row",
    "\"{db}{row}\"",
    "self.id",
    "\"{self.id}\"",
    "\"id\"",
    "Row { id: 7 }",
    "id::LAST",
    "[7].map(|id| id)",
    "match 7 { row => row }",
    "Row { id: 7 }.id",
    "\"{id}\".len()",
    "(\"{id}\", 7)",
    "format!(\"{db}{row}\")",
    "format!(\"{}{}\", user.id, id)",
];

const RECEIVERS: [&str; 5] =
    ["skip", "self.id", "(self.id, id)", "format!(\"{}{id}\", self.id)", "(self.id, \"{id}\")"];

/// One function. All are methods, since those can have each mistake of a free function too.
struct Case {
    parameters: Vec<&'static Parameter>,
    of_block: Option<&'static str>,
    receiver: Option<&'static str>,
    key: Vec<&'static str>,
    skipped: Vec<&'static str>,
}

impl Case {
    fn draw(random: &mut Rng) -> Self {
        let parameters: Vec<_> = PARAMETERS.iter().filter(|_| random.u8(..5) < 2).collect();
        let names = parameters.iter().flat_map(|parameter| parameter.inputs).map(|(name, _)| *name);
        let names: Vec<_> = names.collect();
        // The macro cannot know that a name is undefined.
        let is_defined = |code: &&str| {
            let code: proc_macro2::TokenStream = code.parse().unwrap();
            let reads = crate::parsing::variables::Reads::of([&syn::parse2(code).unwrap()]);
            let mut all = PARAMETERS.iter().flat_map(|parameter| parameter.inputs);
            all.all(|(name, _)| names.contains(name) || !reads.has_variable(name))
        };
        let mut receiver = || random.choice(RECEIVERS).filter(is_defined).filter(|_| random.u8(..3) == 0);
        let (of_block, receiver) = (receiver(), receiver());
        let parts: Vec<_> = PARTS.into_iter().filter(is_defined).collect();
        let key: Vec<_> = (0..random.usize(..4)).filter_map(|_| random.choice(&parts).copied()).collect();
        // A function pointer cannot be part of the default key.
        let must_skip = |name: &str| name == "step" && key.is_empty();
        let skipped = names.iter().copied().filter(|name| must_skip(name) || random.u8(..4) == 0).collect();
        Self { parameters, of_block, receiver, key, skipped }
    }

    fn attribute_of_block(&self) -> String {
        self.of_block.map_or_default(|receiver| format!("receiver = {receiver}"))
    }

    /// The inputs that the attributes do not skip, as the body reads them.
    fn result(&self) -> String {
        let inputs = self.parameters.iter().flat_map(|parameter| parameter.inputs);
        let arguments = inputs.filter(|(name, _)| !self.skipped.contains(name)).map(|(_, read)| *read);
        let instance = (self.receiver.or(self.of_block) != Some("skip")).then_some("self.id");
        format!("vec![{}]", arguments.chain(instance).collect::<Vec<_>>().join(", "))
    }

    fn block(&self) -> String {
        let mut options = Vec::new();
        options.extend(self.receiver.map(|receiver| format!("receiver = {receiver}")));
        options.extend((!self.key.is_empty()).then(|| format!("key = ({},)", self.key.join(", "))));
        options.extend((!self.skipped.is_empty()).then(|| format!("skip({})", self.skipped.join(", "))));
        let declared: Vec<_> = self.parameters.iter().map(|parameter| parameter.declared).collect();
        let function = format!("(&self, {}) -> Vec<u32> {{ {} }}", declared.join(", "), self.result());
        format!(
            "impl Repo {{\n    #[cached({})]\n    fn cached{function}\n    fn plain{function}\n}}",
            options.join(", ")
        )
    }

    fn is_accepted(&self) -> bool {
        let attribute = self.attribute_of_block().parse().unwrap();
        !crate::cached_impl::expand(attribute, self.block().parse().unwrap())
            .to_string()
            .contains("compile_error")
    }

    /// A call of the macro `case!` of the test.
    fn code(&self, number: usize) -> String {
        let passed: Vec<_> = self.parameters.iter().map(|parameter| parameter.passed).collect();
        let (attribute, block, passed) = (self.attribute_of_block(), self.block(), passed.join(", "));
        format!("case! {{ case_{number} |a, b, c, d| ({passed}) #[cached_impl({attribute})] {block} }}\n")
    }
}

#[test]
fn golden_keys_that_are_accepted() {
    let mut random = Rng::with_seed(7);
    let cases = (0..DRAWS).map(|number| (number, Case::draw(&mut random)));
    // Most accepted functions are plain ones, and each costs build time.
    let cases = cases.filter(|(number, case)| case.parameters.len() > usize::from(number % 4 != 0));
    let (accepted, refused): (Vec<_>, Vec<_>) = cases.partition(|(_, case)| case.is_accepted());
    assert!(accepted.len() > 50 && refused.len() > 50, "{} and {}", accepted.len(), refused.len());
    compare_text(
        "accepted_keys",
        &accepted.iter().map(|(number, case)| case.code(*number)).collect::<String>(),
    );
}
