//! An audit that checks nothing must not look like one that passed, and a `context` that saves nothing must
//! not go unnoticed. Each case runs this program again, because the warnings bypass the test harness.

use std::env;
use std::rc::Rc;

use hydracache_memoize::__memoize::{Declaration, Site};
use hydracache_memoize::memoize;

const IS_CHILD: &str = "MEMOIZE_IS_CHILD";

/// The warnings of a test, when it runs alone with one variable.
fn warnings_of(test: &str, variable: &str, value: &str) -> Vec<String> {
    let output = test_tools::child::this_program()
        .arg(format!("warnings::{test}"))
        .env(variable, value)
        .env(IS_CHILD, "1")
        .output()
        .expect("the test program starts");
    assert!(String::from_utf8_lossy(&output.stdout).contains("ok. 1 passed"), "{output:?}");
    String::from_utf8_lossy(&output.stderr).lines().map(str::to_owned).collect()
}

fn is_child() -> bool {
    env::var_os(IS_CHILD).is_some()
}

#[test]
fn a_misspelled_value_is_reported_once() {
    #[memoize(audit = false)]
    fn one() -> u8 {
        1
    }
    #[memoize(audit = false)]
    fn two() -> u8 {
        2
    }
    if is_child() {
        return assert_eq!(one() + two(), 3);
    }
    for (variable, right, wrong, fix) in [
        ("HYDRACACHE_AUDIT", ["", "Off", "dry run", "'test'", "0,5 %"], ["tset", "1", "true"], "use `test`"),
        ("HYDRACACHE_ENABLED", ["", "True", "false", "0\r", "\"no\""], ["flase", "ture", "2"], "use `true`"),
    ] {
        for value in right {
            assert_eq!(warnings_of("a_misspelled", variable, value), [""; 0], "{value}");
        }
        for value in wrong {
            let warnings = warnings_of("a_misspelled", variable, value);
            assert_eq!(warnings.len(), 1, "{value}: {warnings:?}");
            assert!(warnings[0].contains(variable) && warnings[0].contains(fix), "{warnings:?}");
        }
    }
}

#[test]
#[cfg(debug_assertions)]
fn results_that_cannot_be_compared_are_reported_once() {
    #[derive(Clone)]
    struct Opaque;
    #[derive(Clone, PartialEq)]
    struct OnlyEq;
    #[derive(Clone, Debug)]
    struct OnlyDebug;

    macro_rules! call_thrice {
        ($name:ident, $value:ident, $audit:tt) => {
            #[memoize(audit = $audit)]
            fn $name() -> $value {
                $value
            }
            let _ = [$name(), $name(), $name()];
        };
    }
    if is_child() {
        call_thrice!(opaque, Opaque, true);
        call_thrice!(exempt, Opaque, false);
        call_thrice!(only_eq, OnlyEq, true);
        call_thrice!(only_debug, OnlyDebug, true);
        return;
    }
    assert_eq!(warnings_of("results_that", "HYDRACACHE_AUDIT", "off"), [""; 0]);
    let warnings = warnings_of("results_that", "HYDRACACHE_AUDIT", "test");
    assert_eq!(warnings.len(), 1, "{warnings:?}");
    assert!(warnings[0].contains("`it::warnings::opaque` is not audited"), "{warnings:?}");
}

#[test]
fn a_build_without_the_audit_is_reported_once() {
    // What the attribute declares without `debug-assertions`.
    static SITE: Site = Site::new(Declaration {
        name: || "optimised",
        package: "it",
        module: module_path!(),
        file: file!(),
        line: line!(),
        max_capacity: None,
        lacks_audit: true,
    });
    if is_child() {
        return assert_eq!([SITE.is_enabled(), SITE.is_enabled()], [true; 2]);
    }
    assert_eq!(warnings_of("a_build_without", "HYDRACACHE_AUDIT", "1%"), [""; 0]);
    let warnings = warnings_of("a_build_without", "HYDRACACHE_AUDIT", "test");
    assert_eq!(warnings.len(), 1, "{warnings:?}");
    assert!(warnings[0].contains("`optimised` is not audited: build it with"), "{warnings:?}");
}

#[test]
fn a_context_that_changes_at_each_level_is_reported_once_for_each_function() {
    macro_rules! sum {
        ($name:ident, $numbers:ident => $rest:expr) => {
            #[memoize(context($numbers))]
            fn $name($numbers: &[u32]) -> u32 {
                $numbers.first().map_or(0, |first| first + $name($rest))
            }
            assert_eq!([$name(&[1; 100]), $name(&[2; 100])], [100, 200]);
        };
    }
    if is_child() {
        sum!(passes_on, numbers => &numbers[1..]);
        sum!(copies, numbers => &Vec::from(&numbers[1..]));
        sum!(boxes, numbers => &Box::<[u32]>::from(&numbers[1..]));
        return;
    }
    // The off switch does not apply to a function with a `context`.
    let warnings = warnings_of("a_context_that", "HYDRACACHE_ENABLED", "false");
    assert_eq!(warnings.len(), 2, "{warnings:?}");
    assert!(warnings[0].contains("::copies` gets another `context` at each level"), "{warnings:?}");
    assert!(warnings[1].contains("::boxes` gets another `context` at each level"), "{warnings:?}");
}

/// An expression whose operands are all the same node.
struct Node(Vec<Rc<Node>>);

fn shared_operands(levels: usize) -> Rc<Node> {
    (1..levels).fold(Rc::new(Node(Vec::new())), |below, _| Rc::new(Node(vec![below; 3])))
}

#[test]
fn a_context_for_each_shared_node_is_reported_and_the_root_fixes_it() {
    #[memoize(context(node))]
    fn height(node: &Node) -> u32 {
        1 + node.0.iter().map(|operand| height(operand)).max().unwrap_or(0)
    }
    #[memoize(context(tree))]
    fn height_in(tree: &[Vec<usize>], node: usize) -> u32 {
        1 + tree[node].iter().map(|operand| height_in(tree, *operand)).max().unwrap_or(0)
    }
    if is_child() {
        let tree: Vec<_> =
            (0..60).map(|level| if level == 0 { vec![] } else { vec![level - 1; 3] }).collect();
        return assert_eq!([height(&shared_operands(9)), height_in(&tree, 59)], [9, 60]);
    }
    let warnings = warnings_of("a_context_for_each_shared", "HYDRACACHE_AUDIT", "off");
    assert_eq!(warnings.len(), 1, "{warnings:?}");
    assert!(warnings[0].contains("::height` gets another") && warnings[0].contains("root"), "{warnings:?}");
}

#[test]
fn many_contexts_that_reuse_results_are_not_reported() {
    /// Each node has a recursion of its own, before those of its operands.
    #[memoize(context(node))]
    fn steps(node: &Node, left: u32) -> u32 {
        if left == 0 {
            node.0.iter().map(|operand| steps(operand, 1)).sum()
        } else {
            1 + steps(node, left - 1)
        }
    }
    /// It changes its context once, and not at each level.
    #[memoize(context(text))]
    fn length(text: &str) -> usize {
        if text.starts_with(char::is_uppercase) { length(&text.to_lowercase()) } else { text.len() }
    }
    #[memoize(context(word))]
    fn repeated(word: &str) -> usize {
        (0..2_000).map(|_| length(&word.to_uppercase())).sum()
    }
    if is_child() {
        return assert_eq!((steps(&shared_operands(8), 1), repeated("a")), (3_280, 2_000));
    }
    assert_eq!(warnings_of("many_contexts", "HYDRACACHE_AUDIT", "off"), [""; 0]);
}

#[test]
fn many_leaves_in_a_row_are_not_reported() {
    #[memoize(context(node))]
    fn size(node: &Node) -> u32 {
        1 + node.0.iter().map(|child| size(child)).sum::<u32>()
    }
    if is_child() {
        let leaves = (0..1_500).map(|_| Rc::new(Node(Vec::new()))).collect();
        return assert_eq!(size(&Node(vec![Rc::new(Node(leaves))])), 1_502);
    }
    assert_eq!(warnings_of("many_leaves", "HYDRACACHE_AUDIT", "off"), [""; 0]);
}

#[test]
fn a_reused_table_resets_the_count_like_a_new_one() {
    /// One walk stays below the limit, and two exceed it.
    #[memoize(context(node))]
    fn visits(node: &Node, walks: u32) -> u32 {
        let once = 1 + node.0.iter().map(|child| visits(child, 1)).sum::<u32>();
        if walks == 1 { once } else { once + visits(node, walks - 1) }
    }
    if is_child() {
        let parent_of_a_leaf = Rc::new(Node(vec![Rc::new(Node(Vec::new()))]));
        let root = Node(vec![Rc::new(Node(vec![parent_of_a_leaf; 375]))]);
        return assert_eq!([2, 2, 2].map(|walks| visits(&root, walks)), [1_504; 3]);
    }
    assert_eq!(warnings_of("a_reused_table", "HYDRACACHE_AUDIT", "off"), [""; 0]);
}
