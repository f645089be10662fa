//! Internals: the protocol of the cluster: when may a process answer from its cache?
//!
//! **After `invalidate` has returned successfully on any node, no node returns an older value to a read that
//! begins afterwards.** That holds with lost and delayed messages, crashes, pauses, and clocks that drift by
//! up to [`MAX_CLOCK_DRIFT_PERCENT`].
//!
//! Invalidations are entries of one raft log, so every process applies them in the same order, and a
//! *position* is the index of an entry. A process may use its cache only while it has a *lease* from the
//! leader. An invalidation is *final* when every process that may have a lease has applied it. Then
//! `invalidate` returns.
//!
//! # How to use it
//!
//! [`Member`] and [`Client`] are state machines without a clock, threads or I/O. Their methods are the
//! events; each call may produce commands. One thread calls them and executes the commands.
//!
//! | event | when |
//! |---|---|
//! | `tick` | every 100 ms |
//! | `receive` | a message has arrived |
//! | `invalidate` | the application has invalidated something |
//! | `join`, `set_ready`, `leave` | the process has a cache now, can answer other nodes, wants to stop |
//! | `release` | the process is about to stop |
//! | `change_members`, `transfer_leadership` | an operator, or discovery, asks for it (members only) |
//! | `add_member`, `unreachable` | discovery has found a member; a connection is broken (clients only) |
//!
//! | [`Command`] | what to do |
//! |---|---|
//! | `Save` | write to the disk (members only) |
//! | `Send` | give a message to the transport; [`Message::encode`] returns its bytes |
//! | `Apply` | invalidate in the local cache |
//! | `SetLease` | tell readers until when they may use the cache |
//! | `SetMembers` | connect to these members |
//! | `SetRegistry` | choose the owners of keys among these nodes |
//! | `MembersSettled` | switch off members that were removed (leader only) |
//! | `Confirm`, `NotConfirmed` | wake the caller of `invalidate` |
//! | `Stop` | stop the process: its disk has lost entries |
//!
//! Readers on other threads share a [`ReadGate`] with that thread. It says whether a read may use the cache,
//! and whether a peer may answer a load.
//!
//! # Rules
//!
//! For each rule, a scenario in `tests/simulation/scenarios` finds a stale read when the rule is switched
//! off.
//!
//! **1. Apply, then report.** A process executes an invalidation, also for loads that are running, before it
//! reports the position. If it skips entries, also by starting from a checkpoint, it invalidates everything.
//! *Why:* the report allows the leader to confirm the invalidation, and from then on nobody may see the old
//! value.
//!
//! | without | scenario |
//! |---|---|
//! | `InvalidationsIgnoreLoads` | `load_overtaken_by_invalidation` |
//! | `ReportBeforeInvalidation` | `read_after_report` |
//! | `SkippedEntriesAreIgnored` | `value_cached_before_skipped_entries` |
//! | `StartIgnoresCheckpoint` | `load_after_a_restart` |
//! | `FlushesIgnoreLoads` | `load_overtaken_by_skipped_entries` |
//!
//! **2. A look-up needs a live lease.** A read checks the lease after it has begun and before it looks up its
//! key, with the time of that moment. To join a running load is a look-up. *Why:* a process that is cut off
//! or paused misses invalidations, and only the expiry of its lease stops it.
//!
//! | without | scenario |
//! |---|---|
//! | `ReadsNeedNoLease` | `read_of_a_node_that_is_cut_off` |
//! | `LookUpBeforeLeaseCheck` | `lease_renewed_during_a_read` |
//! | `JoinsNeedNoLease` | `load_joined_without_a_lease` |
//! | `LeaseCheckUsesOldTime` | `read_right_after_a_pause` |
//!
//! **3. A lease lasts [`LEASE`] from the moment at which its holder sent the request.** The leader counts
//! [`LEASE_OVER`] from the moment at which the request arrived. *Why:* then the lease expires for its holder
//! before it does for the leader, however slow the answer is and however the two clocks drift.
//!
//! | without | scenario |
//! |---|---|
//! | `LeaseBeginsWithGrant` | `slow_grant` |
//! | `NoMarginForClockDrift` | `clocks_that_drift` |
//!
//! **4. To grant a lease, the leader** records the holder, then asks a majority whether it still leads
//! (raft's ReadIndex), and grants the lease when the holder has applied everything that was committed before
//! the question. *Why:* a former leader must not grant leases, and a new holder must know everything that
//! became final without it.
//!
//! | without | scenario |
//! |---|---|
//! | `LeaderDoesNotAskMajority` | `request_to_a_former_leader` |
//! | `EarlierAnswerCounts` | `answer_to_an_earlier_question` |
//! | `HolderIsRecordedLate` | `write_during_a_lease_request` |
//! | `HolderMayLag` | `request_of_a_node_that_is_behind` |
//! | `FormerLeaderGrants` | `client_of_a_former_leader` |
//!
//! **5. An invalidation is final when** it is committed and every recorded holder has applied it. A holder is
//! forgotten only [`LEASE_OVER`] after its last request, or when it releases its lease. *Why:* nothing else
//! proves that it has stopped using its cache. A removed member may be paused, and so may a process that was
//! replaced.
//!
//! | without | scenario |
//! |---|---|
//! | `FinalBeforeCommit` | `leader_dies_before_the_commit` |
//! | `FinalBeforeHolders` | `holder_that_hears_nothing` |
//! | `RemovalEndsLeases` | `removed_member_wakes_up` |
//! | `ProcessIdIsReused` | `replaced_client_wakes_up` |
//!
//! **6. A new leader finalises nothing until [`LEASE_OVER`] after its election.** *Why:* it does not know the
//! leases that its predecessor has granted.
//!
//! | without | scenario |
//! |---|---|
//! | `NewLeaderDoesNotWait` | `lease_of_a_dead_leader` |
//!
//! **7. A load at a peer names a position.** The asking process registers the load and then reads its
//! position, including an entry that it is applying. The peer uses its cache only with a live lease, and if
//! it has applied that position. *Why:* otherwise the asking process stores a value that it has already
//! invalidated, and keeps it.
//!
//! | without | scenario |
//! |---|---|
//! | `PeerNeedsNoLease` | `peer_without_a_lease` |
//! | `PeerMayLag` | `peer_that_is_behind` |
//! | `PositionIgnoresRunningEntry` | `load_while_an_entry_is_applied` |
//! | `PositionBeforeLoad` | `invalidation_before_the_load_is_registered` |
//!
//! **8. A client is a holder like any other,** although it gets the log from a member. It never goes back to
//! an earlier position. *Why:* the leader counts on the position that the client has reported.
//!
//! | without | scenario |
//! |---|---|
//! | `ClientGoesBack` | `client_changes_to_a_member_that_is_behind` |
//!
//! **9. Voters keep their votes and their log on disk,** and sync before they answer. A member that has lost
//! its disk gets a new id. *Why:* otherwise a committed invalidation can vanish, and another entry takes its
//! position.
//!
//! | without | scenario |
//! |---|---|
//! | `WritesAreNotSynced` | `power_failure_after_the_commit` |
//! | `OldWritesAreNotSynced` | `power_failure_after_a_crash` |
//!
//! **10. After an outage, all caches are flushed before the first lease.** The leader first waits until every
//! node knows of it, for at most [`LEASE_OVER`]. *Why:* without a leader, writes return unconfirmed. Their
//! invalidations may arrive later than the leases of the other nodes.
//!
//! | without | scenario |
//! |---|---|
//! | `OutageKeepsValues` | `writes_without_a_majority` |
//!
//! **11. All caches are flushed after a node was evicted or replaced without having left,** at most once a
//! minute. *Why:* it may have been cut off, and its unconfirmed invalidations end with its process.
//!
//! | without | scenario |
//! |---|---|
//! | `LostNodeKeepsValues` | `restart_of_a_writer_that_is_cut_off` |
//!
//! Raft leaves some duties to its user. Without them the cluster stops for good:
//!
//! | without | scenario |
//! |---|---|
//! | `ChangeIsNotSaved` | `power_failure_after_a_removal` |
//! | `RemovedLeaderStays` | `removed_member_is_elected` |
//! | `ChangeSettlesTooEarly` | `removed_member_is_switched_off` |
//! | `LostSnapshotIsNotRepeated` | `lost_snapshot` |
//!
//! The registry says who owns keys. Without its rule a node that works could lose its place:
//!
//! | without | scenario |
//! |---|---|
//! | `RepeatedJoinCounts` | `late_join_of_a_replaced_process` |
//!
//! # What it does not cover
//!
//! - A process that dies after it has written to the source and before it has sent the invalidation. Use an
//!   outbox.
//! - An unconfirmed write of a process that is cut off while the others have a majority. They return the old
//!   value until that process is back, or until the flush of rule 11.
//! - Sources that return old data, such as a replica that lags.
//! - Clocks that drift more, and virtual machines that continue from an old snapshot.
//! - A majority of voters that lose their disks. The cluster then needs a new id, and all its processes a
//!   restart.
//!
//! Without a majority, nobody answers from a cache and nothing is confirmed. All reads go to the source.

mod client;
mod command;
mod failure_detector;
mod followers;
mod invalidations;
mod lease;
mod lease_table;
mod lost_nodes;
mod member;
mod message;
mod publisher;
mod read_gate;
mod recovery;
mod registration;
mod timing;

pub use crate::registry::ProcessId;
pub use client::Client;
pub use command::Command;
pub use invalidations::Invalidations;
pub use member::{Member, MemberConfig};
pub use message::{Message, Peer};
pub use read_gate::ReadGate;
pub use timing::{CONFIRM_WITHIN, EVICT_AFTER, LEASE, LEASE_OVER, MAX_CLOCK_DRIFT_PERCENT, TICK};
