//! The command line: the list of tasks, and the parser of their arguments.

use std::fmt::Write as _;

use crate::suite::quick;
use crate::{
    build_time, comments, compatibility, dependencies, features, layers, licences, public_api, servers, soak,
    suite, upgrade,
};

/// The exit code for an unknown task or flag. A task that fails has another one.
pub(crate) const USAGE_ERROR: u8 = 2;

/// One subcommand.
pub(crate) struct Task {
    name: &'static str,
    summary: &'static str,
    details: &'static str,
    flags: &'static [Flag],
    pub(crate) run: fn(&Flags) -> anyhow::Result<()>,
}

/// A flag that a task accepts.
struct Flag {
    name: &'static str,
    details: fn() -> String,
}

/// The flags given on the command line.
#[derive(Default)]
pub(crate) struct Flags {
    given: Vec<&'static str>,
    operand: Option<String>,
}

impl Flags {
    fn has(&self, flag: &str) -> bool {
        self.given.contains(&flag)
    }
}

/// A valid command line.
pub(crate) enum Parsed {
    Help(String),
    Run(&'static Task, Flags),
}

const FIX: &str = "--fix";
const DEBUG: &str = "--debug";
const QUICK: &str = "--quick";
const RECORD: &str = "--record";
const SAMPLES: &str = "--samples";

/// Stands for an argument that names a commit.
const COMMIT: &str = "COMMIT";

/// Stands for an argument that is a number of minutes.
const MINUTES: &str = "MINUTES";

/// The details of all `keep-` tasks.
const KEEPER: &str = "The other tasks start this one for you. It starts the server, prints `ready` and \
                      the server's URL, and stops the server when its standard input ends. If the server \
                      does not start, it prints the reason instead.";

const TASKS: &[Task] = &[
    Task {
        name: "test",
        summary: "Runs the checks and all tests of the workspace",
        details: "Runs check-comments, check-dependencies, check-layers, check-licences and \
                  check-public-api. Then starts PostgreSQL, MariaDB and a browser and runs all tests \
                  (with cargo-nextest if it is installed), the models and the documentation tests. Stops \
                  at the first step that fails. After a success the last line is `N passed, 0 failed`.\n\n\
                  Missing servers are installed with apt-get, if the user is root or may use `sudo` \
                  without a password. To use running servers instead, set HYDRACACHE_TEST_POSTGRES, \
                  HYDRACACHE_TEST_MARIADB and HYDRACACHE_TEST_WEBDRIVER to their URLs.",
        flags: &[Flag { name: QUICK, details: quick::details }],
        run: |flags| if flags.has(QUICK) { suite::run_quick() } else { suite::run() },
    },
    Task {
        name: "soak",
        summary: "Runs the random and race tests for hours, and prints a table",
        details: "Runs the races, random histories, bus faults, models, simulations of the cluster, \
                  killed writers and connection cuts with far higher counts than `test`. A failure does not stop the others. The table \
                  at the end has a line for each group.\n\n\
                  To run a single group, set HYDRACACHE_SOAK_ONLY to a part of its name. To \
                  change a count, set its variable. This runs ten million simulations of the cluster that no \
                  earlier run has seen:\n\n  \
                  HYDRACACHE_SOAK_ONLY=cluster HYDRACACHE_SIMULATIONS=10000000 HYDRACACHE_SEED=1000001 \
                  cargo xtask soak",
        flags: &[],
        run: |_| soak::run(),
    },
    Task {
        name: "prove",
        summary: "Runs the staleness races for a given time, and writes RELIABILITY.md",
        details: "Runs the races of the engine, the databases, the second tier and the cluster in turn, and \
                  adds up the reads that they print. The page names a variable for the length of each run.",
        flags: &[
            Flag { name: MINUTES, details: || "how long to go on; each race runs at least once".to_owned() },
            Flag { name: DEBUG, details: || "uses the build of `test`, not a release build".to_owned() },
        ],
        run: |flags| crate::prove::run(flags.operand.as_deref(), flags.has(DEBUG)),
    },
    Task {
        name: "upgrade",
        summary: "Runs processes of an earlier release and of this code side by side",
        details: "Builds the program in ui-tests/compatibility with both. Three old processes share one outbox, one Redis \
                  or one cluster. They are replaced one by one while the others work, and one is rolled back. After each \
                  write, every process must return the new value. HYDRACACHE_UPGRADE_WRITES sets the writes in each \
                  stage (default 36).",
        flags: &[
            Flag {
                name: COMMIT,
                details: || "the earlier release; by default each one that changed a format".to_owned(),
            },
            Flag {
                name: SAMPLES,
                details: || "lets the release write its samples of stored formats instead".to_owned(),
            },
        ],
        run: |flags| upgrade::run(flags.operand.as_deref(), flags.has(SAMPLES)),
    },
    Task {
        name: "models",
        summary: "Runs the models of the engine in thousands of schedules",
        details: "Builds hydracache-runtime with `--cfg hydracache_shuttle` in target/models and runs \
                  its models. In this build, the model checker shuttle replaces locks and atomics and \
                  decides which thread runs next. A failure prints its schedule and how to replay it.\n\n\
                  Each model runs in 5,000 random schedules and 5,000 that follow priorities, always \
                  the same ones. Set HYDRACACHE_SCHEDULES to use another number, and new schedules in \
                  each run.",
        flags: &[],
        run: |_| suite::run_models(),
    },
    Task {
        name: "prepare",
        summary: "Installs the servers of the tests and compiles the models",
        details: "`test` does both by itself. They need no lock of the usual target folder, so CI runs this task beside \
                  the steps that leave a core idle.",
        flags: &[],
        run: |_| suite::prepare(),
    },
    Task {
        name: "servers",
        summary: "Starts the servers of the tests and keeps them running",
        details: "Starts the same servers as `test`, prints one `export` line for each, and runs until \
                  it is interrupted or its standard input ends. Then the servers stop and their data is \
                  deleted.\n\n\
                  In the background it needs a standard input that stays open: `sleep infinity | cargo \
                  xtask servers &`.",
        flags: &[],
        run: |_| servers::run(),
    },
    Task {
        name: "keep-postgres",
        summary: "Runs one PostgreSQL server for `servers` and `test`",
        details: KEEPER,
        flags: &[],
        run: |_| servers::keep_postgres(),
    },
    Task {
        name: "keep-mariadb",
        summary: "Runs one MariaDB server for `servers` and `test`",
        details: KEEPER,
        flags: &[],
        run: |_| servers::keep_mariadb(),
    },
    Task {
        name: "keep-mysql",
        summary: "Runs one MySQL server for `servers` and `test`",
        details: KEEPER,
        flags: &[],
        run: |_| servers::keep_mysql(),
    },
    Task {
        name: "keep-redis",
        summary: "Runs one Redis server for `servers` and `test`",
        details: KEEPER,
        flags: &[],
        run: |_| servers::keep_redis(),
    },
    Task {
        name: "keep-nats",
        summary: "Runs one NATS server for `servers` and `test`",
        details: KEEPER,
        flags: &[],
        run: |_| servers::keep_nats(),
    },
    Task {
        name: "keep-chromedriver",
        summary: "Runs one ChromeDriver for `servers` and `test`",
        details: KEEPER,
        flags: &[],
        run: |_| servers::keep_chromedriver(),
    },
    Task {
        name: "check-comments",
        summary: "Checks that comments are no wider than the code",
        details: "No line of a comment may exceed `max_width` of rustfmt.toml. Tables, headings, code \
                  blocks, lines with a single link or URL, and the programs of ui-tests are exempt.",
        flags: &[Flag { name: FIX, details: || "wraps the paragraphs that have a long line".to_owned() }],
        run: |flags| comments::check(flags.has(FIX)),
    },
    Task {
        name: "check-dependencies",
        summary: "Checks which crate depends on which",
        details: "Compares the manifests and the resolved dependency graphs with the rules of \
                  ARCHITECTURE.md, and lists every violation.",
        flags: &[],
        run: |_| dependencies::check(),
    },
    Task {
        name: "check-layers",
        summary: "Checks that modules import only from the layers below them",
        details: "Reads the source files of every published crate. A module may import from the layers \
                  below its own. Modules of one folder must not import each other in a circle. The \
                  layers are listed in xtask/src/layers/order.rs.",
        flags: &[],
        run: |_| layers::check(),
    },
    Task {
        name: "check-licences",
        summary: "Checks the licence of every package in the lockfile",
        details: "Every package needs a licence from the list of accepted ones. Crates in several \
                  incompatible versions are listed for information. Also runs cargo-deny if it is \
                  installed.",
        flags: &[],
        run: |_| licences::check(),
    },
    Task {
        name: "check-public-api",
        summary: "Keeps implementation crates out of the runtime's public signatures",
        details: "A public signature in hydracache-runtime must not name a type of a crate that is an \
                  implementation detail. The check searches the text of the source files.",
        flags: &[],
        run: |_| public_api::check(),
    },
    Task {
        name: "check-compatibility",
        summary: "Compares the public API with the released one",
        details: "Lists the public items of the five crates, with default and with all features. Each line in \
                  ui-tests/compatibility/api must still be there, and each new item must be recorded.",
        flags: &[
            Flag { name: COMMIT, details: || "compares with this commit instead of the lists".to_owned() },
            Flag {
                name: RECORD,
                details: || "adds new items to the lists, and never removes one".to_owned(),
            },
        ],
        run: |flags| match &flags.operand {
            Some(commit) => compatibility::check_against(commit),
            None => compatibility::check(flags.has(RECORD)),
        },
    },
    Task {
        name: "check-features",
        summary: "Builds every feature of every published crate alone",
        details: "Runs `cargo check` for each published crate without features, with the default \
                  features, and with each single feature.",
        flags: &[],
        run: |_| features::check(),
    },
    Task {
        name: "build-time",
        summary: "Measures the build time of annotated functions",
        details: "Writes two crates with 200 functions each into target/build-time: one with \
                  `#[cached]`, one with hand-written calls of `get_or_load`. Runs `cargo check` and \
                  `cargo build` on each three times, with compiled dependencies, and prints the medians, \
                  their ratio, and whether the ratio meets its aim.",
        flags: &[],
        run: |_| build_time::run(),
    },
];

/// Parses the arguments, without the name of the program. The error is a message for the user.
pub(crate) fn parse(arguments: &[String]) -> Result<Parsed, String> {
    let Some((name, rest)) = arguments.split_first() else {
        return Err(format!("no task given\n\n{}", overview()));
    };
    if is_help(name) {
        return Ok(Parsed::Help(overview()));
    }
    let Some(task) = TASKS.iter().find(|task| task.name == name) else {
        return Err(format!("there is no task `{name}`\n\n{}", overview()));
    };
    let mut flags = Flags::default();
    let takes_operand = task.flags.iter().any(|flag| [COMMIT, MINUTES].contains(&flag.name));
    for argument in rest {
        if is_help(argument) {
            return Ok(Parsed::Help(task_help(task)));
        }
        match task.flags.iter().find(|flag| flag.name == argument) {
            Some(flag) => flags.given.push(flag.name),
            None if takes_operand && flags.operand.is_none() && !argument.starts_with('-') => {
                flags.operand = Some(argument.clone());
            }
            None => return Err(format!("`{name}` has no flag `{argument}`\n\n{}", task_help(task))),
        }
    }
    Ok(Parsed::Run(task, flags))
}

fn is_help(argument: &str) -> bool {
    matches!(argument, "--help" | "-h" | "help")
}

fn overview() -> String {
    let mut text = String::from("Usage: cargo xtask <TASK>\n\nTasks:");
    for task in TASKS {
        // Writing into a `String` cannot fail.
        let _ = write!(text, "\n  {:<22}{}", task.name, task.summary);
    }
    text.push_str("\n\n`cargo xtask <TASK> --help` explains one task.");
    text
}

fn task_help(task: &Task) -> String {
    let mut usage = format!("cargo xtask {}", task.name);
    let mut details = task.details.to_owned();
    for flag in task.flags {
        let _ = write!(usage, " [{}]", flag.name);
        let _ = write!(details, "\n\n{}: {}", flag.name, (flag.details)());
    }
    format!("{}\n\nUsage: {usage}\n\n{details}", task.summary)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(arguments: &[&str]) -> Result<Parsed, String> {
        parse(&arguments.iter().map(ToString::to_string).collect::<Vec<_>>())
    }

    #[test]
    fn every_task_runs_and_explains_itself() {
        for task in TASKS {
            assert!(matches!(parsed(&[task.name]), Ok(Parsed::Run(found, _)) if found.name == task.name));
            assert!(
                matches!(parsed(&[task.name, "--help"]), Ok(Parsed::Help(text)) if text.contains(task.details))
            );
        }
    }

    #[test]
    fn help_lists_every_task() {
        let Ok(Parsed::Help(text)) = parsed(&["--help"]) else { panic!("--help is not an error") };
        assert!(TASKS.iter().all(|task| text.contains(task.name)));
    }

    #[test]
    fn a_task_receives_its_flags_and_explains_them() {
        assert!(matches!(parsed(&["test"]), Ok(Parsed::Run(_, flags)) if !flags.has(QUICK)));
        assert!(matches!(parsed(&["test", QUICK]), Ok(Parsed::Run(_, flags)) if flags.has(QUICK)));
        let Ok(Parsed::Help(text)) = parsed(&["test", QUICK, "--help"]) else {
            panic!("--help is not an error")
        };
        assert!(text.contains("cargo xtask test [--quick]\n") && text.contains("--quick: "), "{text}");
    }

    #[test]
    fn some_tasks_take_one_commit() {
        assert!(
            matches!(parsed(&["upgrade", "abc"]), Ok(Parsed::Run(_, flags)) if flags.operand.as_deref() == Some("abc"))
        );
        assert!(parsed(&["upgrade", "abc", "def"]).is_err() && parsed(&["test", "abc"]).is_err());
    }

    #[test]
    fn an_unknown_task_a_missing_one_and_an_unknown_flag_are_usage_errors() {
        assert!(matches!(parsed(&["tset"]), Err(message) if message.contains("no task `tset`")));
        assert!(matches!(parsed(&[]), Err(message) if message.contains("no task given")));
        for arguments in [["test", "--fast"], ["soak", QUICK]] {
            assert!(
                matches!(parsed(&arguments), Err(message) if message.contains(&format!("no flag `{}`", arguments[1])))
            );
        }
    }
}
