//! Two releases in one cluster. An owner is asked for a value as a second tier is.

use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};

/// A process of `shop/node.rs`.
struct Node {
    release: u64,
    child: Child,
    answers: BufReader<ChildStdout>,
}

impl Node {
    /// Also returns its address.
    fn start(release: u64, name: &str, folder: &Path, seed: &str, has_defaults: bool) -> (Self, String) {
        let program = if release == 1 { env!("CARGO_BIN_EXE_shop-1") } else { env!("CARGO_BIN_EXE_shop-2") };
        let mut command = Command::new(program);
        command.args(["node", name]).arg(folder.join(name)).arg(seed);
        command.envs(has_defaults.then_some(("SHOP_DEFAULTS", "1")));
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let answers = BufReader::new(child.stdout.take().unwrap());
        let mut node = Self { release, child, answers };
        let address = node.line();
        (node, address)
    }

    fn line(&mut self) -> String {
        let mut line = String::new();
        assert_ne!(self.answers.read_line(&mut line).unwrap(), 0, "the node has ended");
        line.trim().to_owned()
    }

    fn ask(&mut self, command: &str, id: u64) -> u64 {
        writeln!(self.child.stdin.as_mut().unwrap(), "{command} {id}").unwrap();
        self.line().parse().unwrap()
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        drop(self.child.kill());
        drop(self.child.wait());
    }
}

const KEYS: u64 = 30;

/// A node of release 1, and two of release 2.
fn cluster(folder: &Path, has_defaults: bool) -> Vec<Node> {
    let (first, seed) = Node::start(1, "a", folder, "", has_defaults);
    let others = ["b", "c"].map(|name| Node::start(2, name, folder, &seed, has_defaults).0);
    let mut nodes: Vec<_> = [first].into_iter().chain(others).collect();
    for node in &mut nodes {
        node.ask("settle", 0);
    }
    nodes
}

#[test]
fn an_owner_loads_only_for_its_own_build() {
    let folder = tempfile::tempdir().unwrap();
    let mut nodes = cluster(folder.path(), true);
    let loads_after_calls_of = |nodes: &mut [Node], caller: usize| {
        assert!((0..KEYS).all(|id| nodes[caller].ask("unchanged", id) == id));
        nodes.iter_mut().map(|node| node.ask("loads", 0)).collect::<Vec<_>>()
    };
    assert_eq!(loads_after_calls_of(&mut nodes, 0), [KEYS, 0, 0]);
    let loads = loads_after_calls_of(&mut nodes, 1);
    assert_eq!((loads[0], loads[1] + loads[2]), (KEYS, KEYS));
    assert_ne!(loads[2], 0, "an owner of the same build is asked");
}

#[test]
fn in_a_random_history_no_node_gets_a_value_of_the_other_release() {
    let folder = tempfile::tempdir().unwrap();
    let mut nodes = cluster(folder.path(), false);
    for node in &mut nodes {
        assert!((0..KEYS).all(|id| node.ask("unchanged", id) == id));
    }
    // A node whose lease lapses on a busy machine loads by itself, so the count need not be exactly `KEYS`.
    let loads: u64 = nodes.iter_mut().map(|node| node.ask("loads", 0)).sum();
    assert!(loads < 2 * KEYS, "{loads} loads: the releases do not share a body that both have");

    let mut random = fastrand::Rng::with_seed(4);
    for step in 0..200 {
        let node = &mut nodes[random.usize(..3)];
        let id = random.u64(..KEYS);
        let command = random.choice(["price", "price", "gross", "gross", "save"]).unwrap();
        let answer = node.ask(command, id);
        assert!(
            command == "save" || answer == node.release,
            "step {step}: `{command}({id})` has the other body"
        );
    }
}
