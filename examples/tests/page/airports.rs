//! The page of the example service `airports`.

use std::process::Command;

use test_fixtures::browser::Browser;

/// The service with traffic, on a free port.
pub(crate) fn command() -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_airports"));
    command.args(["--traffic", "--port", "0"]);
    command
}

/// Runs a test with the page, unless there is no browser.
pub(crate) async fn test(test: impl AsyncFnOnce(&Browser)) {
    test_with(&[], test).await;
}

/// Runs a test with the page, and with environment variables for the service.
pub(crate) async fn test_with(variables: &[(&str, &str)], test: impl AsyncFnOnce(&Browser)) {
    let mut service = command();
    service.envs(variables.iter().copied());
    Browser::test_of(service, test).await;
}
