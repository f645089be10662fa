//! The machine of a measurement: its description, whether it is idle, and its CPU time.

use std::env::consts::{ARCH, OS};
use std::fs;
use std::process::Command;
use std::thread;
use std::time::Duration;

/// Figures are published only if the load average is below this.
const IDLE_LOAD: f64 = 1.0;

/// Linux updates the load average this often.
const LOAD_INTERVAL: Duration = Duration::from_secs(5);

/// Five minutes in all. The load of a build that has just ended takes one or two to fade.
const LOAD_CHECKS: u32 = 60;

/// Waits until other processes no longer influence the figures. A system without a load average does not
/// wait.
pub(crate) fn wait_until_idle() -> Result<(), String> {
    wait_for_low(load, || thread::sleep(LOAD_INTERVAL))
}

fn wait_for_low(mut load: impl FnMut() -> Option<f64>, mut pause: impl FnMut()) -> Result<(), String> {
    let mut checks = 0;
    while let Some(load) = load()
        && load >= IDLE_LOAD
    {
        if checks == LOAD_CHECKS {
            return Err(format!(
                "`--write` needs a load average below {IDLE_LOAD}, but after five minutes it is {load:.2}; stop \
                 the other programs, or measure without `--write`"
            ));
        }
        if checks == 0 {
            eprintln!("waiting for the load average of {load:.2} to fall below {IDLE_LOAD} …");
        }
        checks += 1;
        pause();
    }
    Ok(())
}

/// One sentence with processor, system, compiler, version, date and load average.
pub(crate) fn description() -> String {
    let cores = thread::available_parallelism().map_or(1, usize::from);
    format!(
        "{} with {cores} cores, {}, {}, HydraCache {}, {}{}.",
        cpu().unwrap_or_else(|| format!("a {ARCH} processor")),
        system().unwrap_or_else(|| OS.to_owned()),
        compiler().unwrap_or_else(|| "an unknown compiler".to_owned()),
        env!("CARGO_PKG_VERSION"),
        time::OffsetDateTime::now_utc().date(),
        load().map_or_else(String::new, |load| format!("; load average at start: {load:.2}")),
    )
}

/// The CPU time of this process so far. It is measured only on Unix.
pub(crate) fn cpu_nanos() -> f64 {
    cfg_select! {
        unix => {
            let time = rustix::time::clock_gettime(rustix::time::ClockId::ProcessCPUTime);
            crate::number::nanos(Duration::try_from(time).expect("CPU time is not negative"))
        }
        _ => f64::NAN,
    }
}

fn cpu() -> Option<String> {
    let about = fs::read_to_string("/proc/cpuinfo").ok()?;
    let (_, model) = about.lines().find_map(|line| line.strip_prefix("model name")?.split_once(':'))?;
    Some(model.trim().to_owned())
}

fn system() -> Option<String> {
    let about = fs::read_to_string("/etc/os-release").ok()?;
    let name = about.lines().find_map(|line| line.strip_prefix("PRETTY_NAME="))?;
    Some(name.trim_matches('"').to_owned())
}

fn compiler() -> Option<String> {
    let output = Command::new("rustc").arg("--version").output().ok()?;
    let version = String::from_utf8(output.stdout).ok()?;
    // Leave out the commit hash.
    Some(version.split(" (").next()?.trim().to_owned())
}

/// The load average: other processes on the machine influence the figures.
fn load() -> Option<f64> {
    let load = fs::read_to_string("/proc/loadavg").ok()?;
    load.split_ascii_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_busy_machine_gets_five_minutes_to_become_idle() {
        let waited = |loads: &[f64]| {
            let mut loads = loads.iter().copied().cycle();
            let mut time = Duration::ZERO;
            (wait_for_low(|| loads.next(), || time += LOAD_INTERVAL), time.as_secs())
        };
        assert_eq!(waited(&[]), (Ok(()), 0));
        assert_eq!(waited(&[4.4, 1.0, 0.99]), (Ok(()), 10));
        let (refusal, seconds) = waited(&[4.43]);
        assert!(refusal.unwrap_err().contains("it is 4.43"));
        assert_eq!(seconds, 300);
    }

    #[test]
    fn the_machine_is_described() {
        assert!(description().contains(" cores, "));
    }
}
