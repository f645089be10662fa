//! An open connection to the server that accepts writes.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use redis::aio::MultiplexedConnection;
use redis::{AsyncConnectionConfig, Cmd, Pipeline, Value};
use tokio::runtime::Handle;
use tokio::sync::{Notify, OnceCell};
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::RedisServer;
use super::answers::is_refused;
use super::identity::Identity;
use super::node::{Node, Opened, SERVER_TIMEOUT};

pub(crate) struct Link {
    server: RedisServer,
    node: Node,
    connection: MultiplexedConnection,
    _task: JoinSet<()>,
    /// Notified when the connection closes, or leads to the wrong server.
    pub(crate) lost: Arc<Notify>,
    /// A command has found the connection closed.
    is_broken: AtomicBool,
    /// The server has answered that another node of the cluster owns the slot.
    has_lost_slot: AtomicBool,
    /// Whether the server can report changes on this connection.
    pub(crate) has_resp3: bool,
    takes_info: bool,
    identity: Mutex<Identity>,
    /// The node to which the cluster moves the slot.
    target: OnceCell<Box<Link>>,
    /// Callers may have no runtime in which a connection can be opened.
    runtime: Handle,
}

impl Link {
    pub(super) async fn new(
        server: RedisServer,
        node: Node,
        Opened { connection, task, has_resp3, takes_info }: Opened,
        lost: Arc<Notify>,
    ) -> Result<Self, String> {
        let identity = Mutex::new(if takes_info {
            Identity::of(connection.clone()).await?
        } else {
            Identity::unknown()
        });
        Ok(Self {
            server,
            node,
            connection,
            _task: task,
            lost,
            is_broken: AtomicBool::new(false),
            has_lost_slot: AtomicBool::new(false),
            has_resp3,
            takes_info,
            identity,
            target: OnceCell::new(),
            runtime: Handle::current(),
        })
    }

    pub(crate) fn identity(&self) -> Identity {
        *self.identity.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// `false` behind a proxy that knows only commands with keys.
    pub(crate) fn takes_info(&self) -> bool {
        self.takes_info
    }

    /// Whether a command has failed because of the connection. Then [`lost`](Self::lost) is notified.
    pub(crate) fn is_broken(&self) -> bool {
        self.is_broken.load(Ordering::Relaxed)
    }

    /// Whether the server has referred a command to a new owner of the slot. Then [`lost`](Self::lost) is
    /// notified.
    pub(crate) fn has_lost_slot(&self) -> bool {
        self.has_lost_slot.load(Ordering::Relaxed)
    }

    /// Asks for the identity again. A living primary takes a new one when its first replica attaches, and
    /// some time after the last one has left. Fails if the connection now leads to another server.
    pub(crate) async fn identify(&self) -> Result<(), String> {
        if !self.takes_info {
            return Ok(());
        }
        let identity = self.identity().again(self.connection.clone()).await?;
        *self.identity.lock().unwrap_or_else(PoisonError::into_inner) = identity;
        Ok(())
    }

    /// Sends the commands in one piece. The answers may contain errors of single commands.
    pub(crate) async fn send(&self, pipeline: &Pipeline) -> Result<Vec<Value>, String> {
        let sent = self.connection.clone().send_packed_commands(pipeline, 0, pipeline.len()).await;
        let answers = match sent {
            Ok(answers) => answers,
            Err(error) => {
                self.is_broken.store(true, Ordering::Relaxed);
                // With RESP2, the client does not report the loss by itself.
                self.lost.notify_one();
                return Err(format!("the connection to Redis has failed: {error}"));
            }
        };
        if answers.iter().any(|answer| is_refused(answer, "MOVED")) {
            self.has_lost_slot.store(true, Ordering::Relaxed);
            self.lost.notify_one();
        }
        Ok(answers)
    }

    /// Sends a command with one key to the node that has the key, also while its slot moves. Returns the
    /// answer, which may be an error, and the identity of the data of that node.
    pub(crate) async fn ask(&self, command: Cmd) -> Result<(Value, u128), String> {
        let mut answers = self.ask_each(Pipeline::new().add_command(command)).await?;
        answers.pop().ok_or_else(|| "Redis has not answered".to_owned())
    }

    /// As [`ask`](Self::ask), for many commands in two round trips. Those whose keys have moved run after all
    /// others.
    pub(crate) async fn ask_each(&self, commands: &Pipeline) -> Result<Vec<(Value, u128)>, String> {
        let (here, data) = (self.send(commands).await?, self.identity().data);
        let mut answers: Vec<_> = here.into_iter().map(|answer| (answer, data)).collect();
        let moved: Vec<_> = commands
            .cmd_iter()
            .zip(&mut answers)
            .filter(|(_, (answer, _))| is_refused(answer, "ASK"))
            .collect();
        let Some((_, (Value::ServerError(refusal), _))) = moved.first() else { return Ok(answers) };
        let address = refusal.details().and_then(|details| details.rsplit(' ').next()).unwrap_or_default();
        let address = address.to_owned();
        let at_target = |problem| format!("the slot moves to {address}: {problem}");
        let target =
            self.target.get_or_try_init(|| self.open_target(address.clone())).await.map_err(at_target)?;
        let mut asking = Pipeline::new();
        for (command, _) in &moved {
            asking.cmd("ASKING").add_command(Cmd::clone(command));
        }
        let there = target.send(&asking).await.map_err(at_target)?;
        for ((_, refusal), answer) in moved.into_iter().zip(there.into_iter().skip(1).step_by(2)) {
            *refusal = (answer, target.identity().data);
        }
        Ok(answers)
    }

    async fn open_target(&self, address: String) -> Result<Box<Self>, String> {
        let (server, from, connection) = (self.server.clone(), self.node.clone(), self.connection.clone());
        let opened = self.runtime.spawn(async move {
            let from = server.credentials.log_in_at(&from.info).await?;
            let node = server.referred(from, connection, &address).await?;
            let config = |_: &Arc<Notify>| AsyncConnectionConfig::new().set_response_timeout(None);
            let connecting = timeout(SERVER_TIMEOUT, server.connect(&node, &config));
            let (opened, lost) = connecting.await.map_err(|_| "it does not answer".to_owned())??;
            Self::new(server, node, opened, lost).await.map(Box::new)
        });
        opened.await.map_err(|error| error.to_string())?
    }
}
