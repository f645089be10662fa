//! Bugs that tests can switch on, to prove that the simulator finds them.
//!
//! Each switch breaks one rule of the protocol (see [`core`](crate::core)) or one rule for the use of raft.
//! Without the feature `planted-bugs`, [`planted`] is a constant and costs nothing.

hydracache_runtime::__planted_bugs! {
    /// A bug that a test can switch on. The number is that of the broken rule.
    ///
    /// Some rules concern the cache instead of the protocol core. Their switches are read by the simulated
    /// cache.
    for the thread:
    /// Rule 1: a load that was running during an invalidation stores its value.
    InvalidationsIgnoreLoads,
    /// Rule 1: a process reports an entry as applied before it has invalidated.
    ReportBeforeInvalidation,
    /// Rule 1: a process that skips log entries keeps its cached values.
    SkippedEntriesAreIgnored,
    /// Rule 1: a process that starts from a checkpoint does not count the entries before it as applied.
    StartIgnoresCheckpoint,
    /// Rule 1: a process that skips log entries lets running loads store their values.
    FlushesIgnoreLoads,
    /// Rule 2: the cache answers without a lease.
    ReadsNeedNoLease,
    /// Rule 2: a read looks up its key first and checks the lease afterwards.
    LookUpBeforeLeaseCheck,
    /// Rule 2: a read without a lease joins a load that has already read the source.
    JoinsNeedNoLease,
    /// Rule 2: the lease is compared with a time that was read earlier.
    LeaseCheckUsesOldTime,
    /// Rule 3: a lease begins when its grant arrives instead of when it was requested.
    LeaseBeginsWithGrant,
    /// Rule 3: the leader waits only as long as a lease lasts, as if all clocks ran at the same speed.
    NoMarginForClockDrift,
    /// Rule 4: the leader grants a lease without asking a majority whether it still leads.
    LeaderDoesNotAskMajority,
    /// Rule 4: the answer to a question that the leader asked before a request counts for that request.
    EarlierAnswerCounts,
    /// Rule 4: the leader records the holder of a lease only when it grants the lease.
    HolderIsRecordedLate,
    /// Rule 4: a process gets a lease although it has not applied all final invalidations.
    HolderMayLag,
    /// Rule 4: a former leader keeps its table and goes on granting leases.
    FormerLeaderGrants,
    /// Rule 5: an invalidation is final before it is committed.
    FinalBeforeCommit,
    /// Rule 5: an invalidation is final before all holders of leases have applied it.
    FinalBeforeHolders,
    /// Rule 5: the leader forgets the leases of a removed member.
    RemovalEndsLeases,
    /// Rule 5: a process that replaces another one continues under its process id.
    ProcessIdIsReused,
    /// Rule 6: a new leader ignores the leases that its predecessor has granted.
    NewLeaderDoesNotWait,
    /// Rule 7: a peer answers from its cache without a lease.
    PeerNeedsNoLease,
    /// Rule 7: a peer answers although it has applied less than the asking process.
    PeerMayLag,
    /// Rule 7: the asking process does not count the entry that it is applying at the moment.
    PositionIgnoresRunningEntry,
    /// Rule 7: the asking process reads its position before it registers the load.
    PositionBeforeLoad,
    /// Rule 8: a client follows a member that has applied less than the client itself.
    ClientGoesBack,
    /// Rule 9: a voter answers before its disk has the answer.
    WritesAreNotSynced,
    /// Rule 9: a voter confirms entries that the previous process of this member has written, but not synced.
    OldWritesAreNotSynced,
    /// Raft: a voter forgets in a power failure that a change of members was committed.
    ChangeIsNotSaved,
    /// Raft: a leader that was removed goes on leading.
    RemovedLeaderStays,
    /// Raft: a change of members counts as settled before a majority knows it.
    ChangeSettlesTooEarly,
    /// Raft: the leader waits forever for the answer to a lost snapshot.
    LostSnapshotIsNotRepeated,
    /// Registry: a request to join counts again when its process has left or was replaced.
    RepeatedJoinCounts,
    /// Rule 10: after an outage, nodes get leases before the unconfirmed invalidations have arrived.
    OutageKeepsValues,
    /// Rule 11: the invalidations that a lost node has not delivered are never made up for.
    LostNodeKeepsValues,
}
