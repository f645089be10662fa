//! What Kubernetes does with the pods of a manifest: addresses, variables, volumes, DNS, probes, signals and
//! restarts.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::process::{Child, Command};
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};
use std::time::{Duration, Instant};
use std::{fs, thread};

use tempfile::TempDir;
use yaml_rust2::{Yaml, YamlLoader};

use crate::load::{Load, request};

/// The time between two probes. Shorter than in the manifests, which makes rolling restarts more hurried.
const PROBE_EVERY: Duration = Duration::from_millis(200);

struct Pod {
    name: String,
    address: SocketAddr,
    process: Child,
    is_ready: bool,
    is_deleted: bool,
    /// When the liveness probe has last succeeded.
    alive_at: Option<Instant>,
}

impl Pod {
    fn signal(&self, signal: &str) {
        Command::new("kill").args(["-s", signal, &self.process.id().to_string()]).status().unwrap();
    }
}

impl Drop for Pod {
    fn drop(&mut self) {
        self.process.kill().unwrap();
        self.process.wait().unwrap();
    }
}

pub(crate) struct Pods {
    running: Vec<Pod>,
    pub(crate) spec: Yaml,
    /// The headless service.
    service: Yaml,
    folder: TempDir,
    pub(crate) load: Arc<Load>,
    /// How often a container was restarted.
    pub(crate) restarts: u32,
    /// Variables beside those of the manifest.
    pub(crate) variables: Vec<(&'static str, &'static str)>,
}

fn manifest(name: &str) -> Vec<Yaml> {
    YamlLoader::load_from_str(&fs::read_to_string(format!("kubernetes/{name}.yaml")).unwrap()).unwrap()
}

impl Pods {
    pub(crate) fn of(workload: &str) -> Self {
        let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        let mut compile = Command::new("cc");
        compile.args(["-shared", "-fPIC", "tests/kubernetes/dns.c", "-o"]).arg(folder.path().join("dns.so"));
        assert!(compile.status().unwrap().success());
        let service = manifest("common")
            .into_iter()
            .find(|one| one["spec"]["clusterIP"].as_str() == Some("None"))
            .unwrap();
        Self {
            running: Vec::new(),
            spec: manifest(workload)[0]["spec"].clone(),
            service,
            folder,
            load: Load::start(),
            restarts: 0,
            variables: Vec::new(),
        }
    }

    fn container(&self) -> &Yaml {
        &self.spec["template"]["spec"]["containers"][0]
    }

    /// Starts pods with these numbers, each with a new address.
    pub(crate) fn create(&mut self, numbers: impl IntoIterator<Item = u32>) {
        static HOST: AtomicU8 = AtomicU8::new(2);
        let [.., high, low] = std::process::id().to_be_bytes();
        let port = self.container()["ports"][0]["containerPort"].as_i64().unwrap().try_into().unwrap();
        for name in numbers.into_iter().map(name) {
            let address = (Ipv4Addr::new(127, high, low, HOST.fetch_add(1, Ordering::SeqCst)), port).into();
            let process = self.spawn(&name, address);
            self.running.push(Pod {
                name,
                address,
                process,
                is_ready: false,
                is_deleted: false,
                alive_at: None,
            });
        }
    }

    fn spawn(&self, pod: &str, address: SocketAddr) -> Child {
        let (mut command, volume) = (Command::new(env!("CARGO_BIN_EXE_kubernetes")), self.volume(pod));
        fs::create_dir_all(&volume).unwrap();
        let mount = self.container()["volumeMounts"][0]["mountPath"].as_str();
        for variable in self.container()["env"].as_vec().unwrap() {
            let value =
                match (variable["value"].as_str(), variable["valueFrom"]["fieldRef"]["fieldPath"].as_str()) {
                    (Some(value), _) => {
                        mount.map_or(value.to_owned(), |mount| value.replace(mount, volume.to_str().unwrap()))
                    }
                    (_, Some("metadata.name")) => pod.to_owned(),
                    (_, Some("status.podIP")) => address.ip().to_string(),
                    _ => "the token in the secret".to_owned(),
                };
            command.env(variable["name"].as_str().unwrap(), value);
        }
        command
            .envs(self.variables.iter().copied())
            .env("LD_PRELOAD", self.folder.path().join("dns.so"))
            .env("DNS_FOLDER", self.folder.path())
            .spawn()
            .unwrap()
    }

    fn volume(&self, pod: &str) -> PathBuf {
        self.folder.path().join(pod)
    }

    pub(crate) fn delete_volumes(&self, numbers: impl IntoIterator<Item = u32>) {
        numbers.into_iter().for_each(|number| fs::remove_dir_all(self.volume(&name(number))).unwrap());
    }

    /// Takes pods out of the service, and sends them a signal. Does not wait for them to exit.
    pub(crate) fn delete(&mut self, numbers: impl IntoIterator<Item = u32>, signal: &str) {
        for name in numbers.into_iter().map(name) {
            let pod = self.running.iter_mut().find(|pod| pod.name == name).unwrap();
            self.load.endpoints.lock().unwrap().retain(|address| *address != pod.address);
            (pod.is_deleted, pod.is_ready) = (true, false);
            pod.signal(signal);
        }
    }

    pub(crate) fn until_ready(&mut self) {
        self.until("the pods are ready", 100, |pods| {
            pods.running.iter().all(|pod| pod.is_ready || pod.is_deleted)
        });
    }

    pub(crate) fn until_gone(&mut self) {
        self.until("the pods end in their grace period", 25, |pods| {
            !pods.running.iter().any(|pod| pod.is_deleted)
        });
    }

    /// Waits until each pod has confirmed invalidations, and checks that no read was stale.
    pub(crate) fn settle(&mut self) {
        self.until_gone();
        self.until_ready();
        let enough = self.load.confirmed.load(Ordering::SeqCst) + 6;
        self.until("invalidations are confirmed", 60, |pods| {
            pods.load.confirmed.load(Ordering::SeqCst) >= enough
        });
        assert_eq!(self.load.stale.load(Ordering::SeqCst), 0);
    }

    /// What the actuator of each pod answers.
    pub(crate) fn actuators(&self, route: &str) -> Vec<String> {
        let ports = self.container()["ports"].as_vec().unwrap();
        let port =
            &ports.iter().find(|port| port["name"].as_str() == Some("actuator")).unwrap()["containerPort"];
        let (port, path) =
            (u16::try_from(port.as_i64().unwrap()).unwrap(), format!("/actuator/hydracache/{route}"));
        let ask = |pod: &Pod| {
            assert_eq!(request("GET", pod.address, &path), None, "the public port shows keys");
            request("GET", (pod.address.ip(), port).into(), &path).unwrap_or_default()
        };
        self.running.iter().map(ask).collect()
    }

    pub(crate) fn until(&mut self, what: &str, seconds: u64, holds: impl Fn(&Self) -> bool) {
        let (begin, limit) = (Instant::now(), crate::speed::limit(Duration::from_secs(seconds)));
        while !holds(self) {
            assert!(begin.elapsed() < limit, "{what}: {:#?}", self.actuators("cluster"));
            thread::sleep(PROBE_EVERY);
            self.running = std::mem::take(&mut self.running)
                .into_iter()
                .filter_map(|pod| self.look_after(pod))
                .collect();
            self.publish();
        }
        println!("{what}: after {:.1?}", begin.elapsed());
    }

    /// `None` when the pod is gone.
    fn look_after(&mut self, mut pod: Pod) -> Option<Pod> {
        let has_ended = pod.process.try_wait().unwrap().is_some();
        if pod.is_deleted {
            return (!has_ended).then_some(pod);
        }
        if has_ended {
            (pod.process, pod.alive_at) = (self.spawn(&pod.name, pod.address), None);
            self.restarts += 1;
        }
        let (address, liveness) = (pod.address, &self.container()["livenessProbe"]);
        let passes =
            |probe: &Yaml| request("GET", address, probe["httpGet"]["path"].as_str().unwrap()).is_some();
        let timeout =
            liveness["periodSeconds"].as_i64().unwrap() * liveness["failureThreshold"].as_i64().unwrap();
        pod.is_ready = passes(&self.container()["readinessProbe"]);
        if passes(liveness) {
            pod.alive_at = Some(Instant::now());
        } else if pod.alive_at.take_if(|at| at.elapsed().as_secs() >= timeout.unsigned_abs()).is_some() {
            pod.signal("TERM");
        }
        Some(pod)
    }

    /// Updates the endpoints of both services.
    fn publish(&self) {
        *self.load.endpoints.lock().unwrap() =
            self.running.iter().filter(|pod| pod.is_ready).map(|pod| pod.address).collect();
        let has_all = self.service["spec"]["publishNotReadyAddresses"].as_bool() == Some(true);
        let named =
            self.running.iter().filter(|pod| has_all || pod.is_ready).map(|pod| pod.address.ip().to_string());
        let new = self.folder.path().join("new");
        fs::write(&new, named.collect::<Vec<_>>().join(" ")).unwrap();
        fs::rename(new, self.folder.path().join(self.service["metadata"]["name"].as_str().unwrap())).unwrap();
    }
}

fn name(number: u32) -> String {
    format!("orders-{number}")
}
