//! Three servers that share the slots of a cluster.

use tempfile::TempDir;

use crate::server::{Server, free_port};

pub(crate) struct Cluster {
    pub(crate) nodes: Vec<Server>,
    ids: Vec<String>,
}

/// The text of an answer.
fn text(answer: &str) -> &str {
    answer.trim_end().rsplit("\r\n").next().unwrap().trim_start_matches(':')
}

impl Cluster {
    pub(crate) fn start() -> Option<Self> {
        Self::with(|_, _| Vec::new())
    }

    /// `prepare` gets the number and the folder of a node, and returns extra arguments.
    pub(crate) fn with(prepare: impl Fn(usize, &TempDir) -> Vec<String>) -> Option<Self> {
        let (mut nodes, mut ports) = (Vec::new(), Vec::new());
        for number in 0..3 {
            let (folder, port) = (tempfile::tempdir().unwrap(), free_port().to_string());
            let further = prepare(number, &folder);
            let mut arguments = vec!["--cluster-enabled", "yes", "--cluster-port", &port];
            arguments.extend(further.iter().map(String::as_str));
            nodes.push(Server::with(folder, &arguments)?);
            ports.push(port);
        }
        let slots = [("0", "5460"), ("5461", "10922"), ("10923", "16383")];
        for (number, (node, (first, last))) in nodes.iter().zip(slots).enumerate() {
            node.command(&["CLUSTER", "SET-CONFIG-EPOCH", &(number + 1).to_string()]);
            node.command(&["CLUSTER", "ADDSLOTSRANGE", first, last]);
            nodes[0].command(&["CLUSTER", "MEET", "127.0.0.1", &node.port.to_string(), &ports[number]]);
        }
        for node in &nodes {
            node.until(&["CLUSTER", "INFO"], "cluster_known_nodes:3");
            node.until(&["CLUSTER", "INFO"], "cluster_state:ok");
        }
        let id = |node: &Server| text(&node.command(&["CLUSTER", "MYID"])).to_owned();
        Some(Self { ids: nodes.iter().map(id).collect(), nodes })
    }

    /// The node that has the names with this prefix at first, and their slot.
    pub(crate) fn home(&self, prefix: &str) -> (usize, String) {
        let slot = text(&self.nodes[0].command(&["CLUSTER", "KEYSLOT", &format!("{{{prefix}}}")])).to_owned();
        let number: usize = slot.parse().unwrap();
        (usize::from(number > 5460) + usize::from(number > 10922), slot)
    }

    /// Begins to move the names with this prefix to another node.
    pub(crate) fn migrate(&self, prefix: &str) -> Migration<'_> {
        let (from, slot) = self.home(prefix);
        let to = (from + 1) % 3;
        self.nodes[to].command(&["CLUSTER", "SETSLOT", &slot, "IMPORTING", &self.ids[from]]);
        self.nodes[from].command(&["CLUSTER", "SETSLOT", &slot, "MIGRATING", &self.ids[to]]);
        Migration { cluster: self, slot, from, to }
    }
}

pub(crate) struct Migration<'a> {
    cluster: &'a Cluster,
    slot: String,
    from: usize,
    to: usize,
}

impl Migration<'_> {
    /// Moves some names. Returns whether there were any.
    pub(crate) fn step(&self, count: usize) -> bool {
        let (source, port) = (&self.cluster.nodes[self.from], self.cluster.nodes[self.to].port.to_string());
        let names = source.command(&["CLUSTER", "GETKEYSINSLOT", &self.slot, &count.to_string()]);
        let names: Vec<&str> = names.split("\r\n").filter(|name| name.starts_with('{')).collect();
        source.command(&[&["MIGRATE", "127.0.0.1", &port, "", "0", "5000", "KEYS"], &names[..]].concat());
        !names.is_empty()
    }

    pub(crate) fn finish(self) {
        while self.step(100) {}
        let Cluster { nodes, ids } = self.cluster;
        for node in [self.to, self.from, (self.from + 2) % 3] {
            assert_eq!(
                nodes[node].command(&["CLUSTER", "SETSLOT", &self.slot, "NODE", &ids[self.to]]),
                "+OK\r\n"
            );
        }
    }
}
