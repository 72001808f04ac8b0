import ProtocolKit
import Workload

/// The machine that a node runs on.
///
/// One thread runs an engine and its hosts sequentially, so exclusivity checks are disabled. They took a third of the
/// run time.
@usableFromInline
final class Host {
    @exclusivity(unchecked) @usableFromInline var disk: SimulatedDisk
    @exclusivity(unchecked) @usableFromInline var timers = TimerTable()
    @exclusivity(unchecked) var clock = SimulatedClock()
    @exclusivity(unchecked) var inbox: [Arrival] = []
    @exclusivity(unchecked) var inboxHead = 0
    /// The numbers of all connections that clients have ever made to the node.
    @exclusivity(unchecked) var connections: [Int] = []
    @exclusivity(unchecked) var held: [Held] = []
    /// Persisting effects so far in this incarnation, and how many of them are durable.
    @exclusivity(unchecked) @usableFromInline var ticketsIssued = UInt64(0)
    @exclusivity(unchecked) var ticketsDurable = UInt64(0)
    /// The cause of the writes that wait for the next sync, and of those in the current one.
    @exclusivity(unchecked) var waitingCause = Cause()
    @exclusivity(unchecked) var syncingCause = Cause()
    @exclusivity(unchecked) var isUp = false
    @exclusivity(unchecked) var isStarting = false
    @exclusivity(unchecked) var isPaused = false
    @exclusivity(unchecked) var isPassScheduled = false
    /// Snapshot reads that wait for a snapshot to be synced.
    @exclusivity(unchecked) @usableFromInline var waitingReads:
        [(transfer: UInt64, offset: UInt64, maximumBytes: Int)] = []
    /// Why the node stops itself at the end of its step.
    @exclusivity(unchecked) @usableFromInline var haltReason: String?
    /// A sync ended while the node was paused.
    @exclusivity(unchecked) var hasUnannouncedSync = false
    @exclusivity(unchecked) var incarnation = UInt64(0)
    @exclusivity(unchecked) var syncFactor = UInt64(1)
    /// The fault to inject during the next sync.
    @exclusivity(unchecked) var strikeAtNextSync: Strike?
    /// A crash deferred until there are unsynced writes.
    @exclusivity(unchecked) var crashAtNextSync: Fault?
    /// The crash point at which to kill the node; `strikeAtPoint` holds the matching restart.
    @exclusivity(unchecked) var awaitedPoint: String?
    @exclusivity(unchecked) var strikeAtPoint: Strike?
    /// The next sync fails.
    @exclusivity(unchecked) var failsNextSync = false
    @exclusivity(unchecked) var isDiskFull = false
    /// Whether the node can never restart, because its disk is damaged or the system is crash-stop.
    @exclusivity(unchecked) var isLost = false
    /// Whether the node lost its disk and has stored nothing since.
    @exclusivity(unchecked) var isReplaced = false {
        didSet { if isReplaced { wasReplaced = true } }
    }
    @exclusivity(unchecked) var wasReplaced = false

    @exclusivity(unchecked) var measured = MeasuredHost()
    /// The random durations of syncs, passes and starts.
    @exclusivity(unchecked) var diskRandom: SeededGenerator
    @exclusivity(unchecked) var passRandom: SeededGenerator
    @exclusivity(unchecked) var startRandom: SeededGenerator

    init(node: Int, random: SeededGenerator) {
        disk = SimulatedDisk(node: node)
        diskRandom = random.split(1)
        passRandom = random.split(2)
        startRandom = random.split(3)
    }

    /// Forgets everything but the disk and the clock.
    func reset() {
        timers = TimerTable()
        inbox.removeAll(keepingCapacity: true)
        inboxHead = 0
        held.removeAll(keepingCapacity: true)
        ticketsIssued = 0
        ticketsDurable = 0
        waitingCause = Cause()
        syncingCause = Cause()
        isPaused = false
        haltReason = nil
        strikeAtNextSync = nil
        crashAtNextSync = nil
        awaitedPoint = nil
        strikeAtPoint = nil
        failsNextSync = false
        isPassScheduled = false
        waitingReads.removeAll()
        hasUnannouncedSync = false
        measured = MeasuredHost()
    }
}
