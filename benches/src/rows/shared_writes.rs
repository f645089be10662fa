//! Writes of a hit to memory that another thread writes too. They limit how hits grow with many cores.
//!
//! valgrind traces each write of a child process, so the result does not depend on the cores of this machine.

use std::collections::{HashMap, HashSet};
use std::env;
use std::io::{self, BufRead as _, BufReader};
use std::process::{Command, Stdio};
use std::sync::{Barrier, Mutex};

use super::instructions::{CHILD, has_valgrind};
use crate::contestant::Contestant;
use crate::contestants::{self, ours};
use crate::number::as_f64;
use crate::rounds::Effort;
use crate::table::Section;
use crate::workload::SMALL_SET;

/// Before the name of a contestant: the child runs it on two threads.
pub(super) const TRACED: &str = "traced: ";

/// The child makes this system call before and after the hits of each thread. Unlike printing, it lets no
/// other thread run.
const MARK: &str = "sys_getppid";

const CACHE_LINE: u64 = 64;
const HITS: u64 = 2_000;

pub(crate) fn measure(_: Effort) -> Section {
    let mut section = Section::new("Writes that threads share");
    if !has_valgrind() {
        section.note("`valgrind` is not installed, so writes were not traced.");
        return section;
    }
    section.note(
        "Two threads read the same 1,000 entries, one after the other. A write is shared if the other thread has written \
         to the same 64 bytes.",
    );
    section.table(&["", "shared writes per hit"]);
    for name in [ours::ASYNC, ours::GET, contestants::QUICK_CACHE_HIT] {
        let per_hit = trace(name).map(|shared| format!("{:.3}", as_f64(shared) / as_f64(HITS)));
        section.line(vec![name.to_owned(), per_hit.unwrap_or_else(|error| error.to_string())]);
    }
    section
}

fn trace(name: &str) -> io::Result<u64> {
    let mut child = Command::new("valgrind")
        .args([
            "--tool=lackey",
            "--trace-mem=yes",
            "--trace-sched=yes",
            "--trace-syscalls=yes",
            "--basic-counts=no",
        ])
        .arg(env::current_exe()?)
        .args([format!("--{CHILD}"), format!("{TRACED}{name}"), HITS.to_string()])
        .stderr(Stdio::piped())
        .spawn()?;
    let trace = BufReader::new(child.stderr.take().expect("it is piped"));
    let shared = shared_writes(trace.lines().map_while(Result::ok));
    child.wait()?;
    shared.ok_or_else(|| io::Error::other("the trace lacks the hits of a thread"))
}

/// The writes of the second thread to lines that the first one has written.
fn shared_writes(trace: impl Iterator<Item = String>) -> Option<u64> {
    let (mut first, mut second, mut marks) = (HashSet::new(), HashMap::<u64, u64>::new(), 0);
    // Between two marks, the sweeper and the thread that waits for its turn run too.
    let (mut running, mut reader) = (None, None);
    for text in trace {
        running = resumed_thread(&text).or(running);
        if text.contains(MARK) {
            marks += 1;
            reader = running;
        }
        match (marks, written_line(&text).filter(|_| running == reader)) {
            (1, Some(line)) => drop(first.insert(line)),
            (3, Some(line)) => *second.entry(line).or_default() += 1,
            _ => {}
        }
    }
    (marks == 4).then(|| first.iter().filter_map(|line| second.get(line)).sum())
}

fn resumed_thread(text: &str) -> Option<u32> {
    let (_, event) = text.split_once("SCHED[")?;
    event.split_once("]:  acquired lock")?.0.parse().ok()
}

fn written_line(text: &str) -> Option<u64> {
    let (address, _size) = text.strip_prefix(" S ").or_else(|| text.strip_prefix(" M "))?.split_once(',')?;
    Some(u64::from_str_radix(address, 16).ok()? / CACHE_LINE)
}

pub(super) fn run_on_two_threads(contestant: &Contestant, hits: u64) {
    let (turn, both) = (Mutex::new(()), Barrier::new(2));
    let run = || {
        contestant.run(6 * SMALL_SET);
        both.wait();
        let turn = turn.lock();
        mark();
        contestant.run(hits);
        mark();
        drop(turn);
        // A thread that exited would leave its memory to the other.
        both.wait();
    };
    std::thread::scope(|scope| {
        scope.spawn(run);
        scope.spawn(run);
    });
}

fn mark() {
    #[cfg(unix)]
    std::hint::black_box(std::os::unix::process::parent_id());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_writes_of_both_threads_to_one_line_count() {
        let count = |trace: &str| shared_writes(trace.split(';').map(|line| line.replace("mark", MARK)));
        assert_eq!(
            count("mark; S 40,8; L 80,8;mark; S c0,8;mark; M 78,8; L 40,8; S 80,8; S c0,8;mark"),
            Some(1)
        );
        assert_eq!(count("mark; S 40,8;mark"), None);
        assert_eq!(count("mark;SCHED[3]:  acquired lock; S 40,8;mark;mark; S 40,8;mark"), Some(0));
    }
}
