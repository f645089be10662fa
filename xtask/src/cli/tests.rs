use super::*;

fn parsed(line: &str) -> Result<Task, clap::Error> {
    Ok(CommandLine::try_parse_from(["xtask"].into_iter().chain(line.split_whitespace()))?.task)
}

#[test]
fn a_task_receives_its_flags_and_its_operand() {
    assert_eq!(parsed("test").unwrap(), Task::Test { quick: false });
    assert_eq!(parsed("test --quick").unwrap(), Task::Test { quick: true });
    let upgrade = Task::Upgrade { commit: Some("abc".to_owned()), samples: true };
    assert_eq!(parsed("upgrade --samples abc").unwrap(), upgrade);
}

/// Scripts start keepers by these names.
#[test]
fn each_keeper_is_a_task() {
    for server in ["postgres", "mariadb", "mysql", "redis", "nats", "chromedriver"] {
        parsed(&format!("keep {server}")).unwrap();
    }
}

#[test]
fn the_help_of_the_quick_tests_says_what_they_leave_out() {
    let help = parsed("test --help").unwrap_err();
    assert!(help.exit_code() == 0 && help.to_string().contains("Leaves out"), "{help}");
}

#[test]
fn a_usage_error_has_another_exit_code_than_a_failed_task() {
    for line in [
        "",
        "tset",
        "test --fast",
        "test abc",
        "soak --quick",
        "soak all",
        "soak --times 0",
        "upgrade abc def",
        "check-compatibility --quick --record",
        "workloads abc --record",
    ] {
        assert_eq!(parsed(line).unwrap_err().exit_code(), 2, "{line}");
    }
}

#[test]
fn only_the_flag_allows_sudo() {
    let installs = |line: &str| CommandLine::try_parse_from(line.split(' ')).unwrap().install;
    assert!(!installs("xtask test"));
    assert!(installs("xtask test --install"));
    assert!(installs("xtask soak platforms --install"));
}
