//! Deliberate bugs that can be switched on, to prove that the tests notice them.
//!
//! Each switch breaks one rule of the engine, and a test suite must then fail. Without the feature
//! `planted-bugs` the switches are a constant `false` and cost nothing.

mod switches;

crate::__planted_bugs! {
    /// A rule of the engine that a test can break on purpose.
    for the process:
    /// A load commits although its key was written, or a newer value was stored, in the meantime.
    NoFence,
    /// A read does not check whether the tags of an entry were invalidated.
    NoStampCheck,
    /// The version of a tag that is used again has forgotten the tag's earlier invalidations.
    NoFloor,
    /// A reader of the log of changes takes any slot for the one that it wants.
    LogHasNoGaps,
    /// A check of many names counts for the changes that were logged while it ran.
    LogEndAfterCheck,
    /// A caller that joins a load checks its tags only up to the time it joined.
    JoinerChecksArrival,
    /// A fill ignores its token and stores the value as if it had just been read.
    FillWithoutToken,
    /// Expiring a key does not stop a running load of it from committing.
    ExpireDoesNotBump,
    /// Replaced values are dropped while the lock of their key is held.
    DropUnderLock,
    /// An invalidation is counted before the tag version is bumped. A reader in between keeps a stale entry
    /// as verified.
    MarkedBeforeVersion,
    /// A bulk call accepts from an older load that a row does not exist.
    OutdatedAbsence,
    /// Callers that wait for a load do not learn that another load of the key has stored a value.
    SilentConcurrentLoad,
    /// The store does not mark an entry that it replaces, so thread-local caches still return it.
    ReplacedEntryIsNotMarked,
    /// The store does not mark an entry that it removes or evicts.
    RemovedEntryIsNotMarked,
    /// Thread-local caches keep entries that the store has removed.
    HotCacheKeepsRemoved,
    /// A thread-local hit checks neither the time to live nor the refresh windows.
    HotCacheIgnoresTime,
    /// Functions with equal arguments share a slot in the thread-local cache.
    HotCacheIgnoresFunction,
    /// A read looks for its value before it checks the lease of the cluster.
    LookupBeforeLease,
    /// A call without a lease joins the loads of others.
    JoinWithoutLease,
    /// A call reads the number of invalidations before it checks the lease of the cluster.
    ArrivalBeforeLease,
    /// Copies of values in a second tier are used although their lease has expired.
    EndlessLease,
    /// `catch_up` keeps the copies whose changes the second tier does not report.
    CatchUpKeepsUnreported,
    /// The second tier is read although it has not accepted the latest invalidation of this process.
    TierReadBeforeInvalidation,
    /// A value of the second tier is used without a look at its markers.
    NoMarkerCheck,
    /// A value is stored in the second tier with the markers from after its load.
    MarkersAfterLoad,
    /// Tags that are only known from the value are stored without a look at their epochs.
    NoEpochCheck,
    /// A tag that the replaced record has listed counts as unchanged, whatever its marker is after the load.
    LikelyTagIsTrusted,
    /// The disk tier goes on with a table of markers that is no longer in its folder.
    DiskKeepsRemovedMarkers,
    /// A value is kept although its source may not have had the latest write.
    ProvisionalValueStays,
    /// A provisional value goes to the second tier.
    ProvisionalValueIsShared,
    /// A caller takes a provisional value from a load that it has joined after the lag.
    LateWaiterTakesProvisional,
    /// A thread-local hit does not ask whether a subscriber wants it.
    HotCacheIgnoresSubscribers,
    /// A call claims its key although a value was stored since its look-up.
    ClaimAfterWrite,
    /// A load asks whether it has a flight before it releases its claim. A caller that joins in between is
    /// never woken.
    FlightBeforeEnd,
    /// A thread-local hit of a typed view does not check whether the view was cleared.
    HotCacheIgnoresView,
    /// An invalidation takes its number while the entries with its tag are still valid.
    NumberBeforeVersion,
    /// The first fill of a key with a time zone is stored although a write came before it.
    ZonedFillMissesWrite,
    /// A write bumps the versions of nested calls before it changes the cache.
    RecordedBeforeChange,
    /// A call inside a loader takes its stamp after it has looked.
    StampAfterLook,
    /// Entries that depend on another cache are not checked again after a change there.
    OtherCachesNotTold,
    /// A thread-local hit inside a loader is not tracked.
    HotHitIsNotTracked,
    /// A waiter takes the value of an older load whose dependency is broken.
    WaiterIgnoresDependencies,
    /// A prefix replaces dependencies that are already broken.
    PrefixForgetsChanges,
    /// An entry is used without the leases of the other caches that it has read.
    OutlastsInnerLease,
    /// A value enters the second tier without the markers of what it was made of.
    RecordWithoutDependencies,
    /// A `refresh` or `#[cache_put]` shares its value although another write of the key has overlapped it.
    OverwriteIgnoresOthers,
    /// An erasure removes a record without comparing its markers.
    ErasureTakesNewerValue,
    /// The copy of a value from another process has no dependencies.
    CopyWithoutDependencies,
    /// The targets of one write are invalidated one after the other, and a load in between is stored.
    TargetsOneByOne,
    /// An extra load starts although the budget of its function is used up.
    EndlessBudget,
    /// A key joins a batch whose query has started.
    KeyJoinsStartedBatch,
    /// The loader around a call learns nothing of an outcome without a value.
    FailureWithoutRecord,
    /// A write of a key leaves the entry that a recursion has pinned.
    WriteLeavesPinned,
    /// A marker that another load has seen during this one counts as seen before it.
    MarkerSeenDuringLoad,
    /// The value of a write also survives the tags that another write invalidates at the same moment.
    ValueSurvivesOtherWrite,
    /// A caller that has joined a load more than a lease after its start does not wait for the second tier.
    LateWaiterIsNotChecked,
    /// A waiter is handed the outcome of a load that an invalidation had outdated before the call.
    WaiterFollowsEarlierLoad,
    /// Calls that wait for a turn do not learn that another load of the key has ended.
    SilentEndOfTurn,
    /// No waiter is woken to replace a cancelled load.
    HeirIsNotWoken,
    /// A running write hides nothing.
    NothingIsHidden,
    /// An entry that was verified before a write began stays a hit.
    HidingKeepsCheckpoint,
    /// A write stops hiding its targets before it has invalidated them.
    HidingClosesEarly,
    /// Only a write that fails or is cancelled does so.
    CancelledWriteShowsEarly,
    /// A value that was made of a hidden one is not hidden.
    OuterValueIsNotHidden,
    /// A call that has missed takes the hidden entry when it looks again.
    MissTakesHidden,
    /// A waiter takes the hidden value of a load that began before it.
    WaiterTakesHidden,
    /// A read returns an entry that a write has removed between the look-up and the check of the hidings.
    ShownAfterRemoval,
    /// A call that a write disturbs waits for the end of a load that it will refuse.
    DisturbedCallKeepsWaiting,
    /// The waiters of a load do not learn that a write reaches what it has read.
    NoLoadIsSpoiled,
    /// Late loads do not limit the loads that a write causes.
    GateNeverCloses,
    /// An ordinary miss loads although calls wait at the gate.
    MissOvertakesQueue,
    /// The time of a load in a full pool becomes the usual time.
    CrowdedLoadIsUsual,
    /// Calls keep waiting at the gate although no load ends.
    GateNeverGivesUp,
    /// A write hides its targets from the calls that were waiting before it began.
    LaterWriteHidesFromWaiter,
    /// A hiding that replaces another counts as that of a new write.
    ReplacedHidingIsNew,
    /// Calls inside different writes never wait for each other's load.
    WritesShareNoLoad,
    /// A call inside a write takes an answer that the load of another write has not stored.
    WriteTakesAnswerOfOtherWrite,
    /// A caller takes a value from a load that it has joined after the deadline of that value.
    LateWaiterIgnoresDeadline,
    /// The body of a write does not wait for its announcement.
    BodyBeforeAnnouncement,
    /// A long write does not renew its announcement.
    AnnouncementIsNotRenewed,
    /// The lease of an announcement ends before the commit of a dead writer may land.
    LeaseEndsBeforeCommit,
    /// An announcement closes before the invalidations of its write.
    ClosedBeforeInvalidation,
    /// A write in doubt is not announced until its repeat.
    WriteInDoubtIsClosed,
    /// The targets of a transaction are not announced.
    TransactionIsNotAnnounced,
    /// Nobody notices the end of the lease of an announcement.
    AnnouncementNeverExpires,
    /// A repair closes a write without publishing its invalidations.
    RepairOnlyCloses,
    /// A process uses the second tier before it has read the list of the open writes.
    TierIsUsedBeforeItsList,
    /// `catch_up` leaves the targets of the open writes of other processes.
    CatchUpIgnoresOpenWrites,
    /// After `catch_up`, a load takes what such a write has outdated from the second tier or an owner.
    FoundWriteIsForgotten,
    /// Each write with `within` puts off the pending targets.
    LaterWritePostpones,
    /// `drain` does not send the pending targets.
    DrainLeavesPending,
}
