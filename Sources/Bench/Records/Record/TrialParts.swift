import Measurement

/// The outcomes of all operations that the schedule offered in the window: none is left out.
public struct ArrivalAccount: Sendable, Codable, Hashable {
    /// Operations whose intended start lies in the window.
    public var offered: UInt64 = 0
    /// Offered operations that succeeded.
    public var completed: UInt64 = 0
    /// Offered operations that got an error or lost their connection.
    public var failed: UInt64 = 0
    /// Offered operations that weren't answered in time.
    public var timedOut: UInt64 = 0
    /// Offered operations that were never sent because they waited too long for a slot.
    public var dropped: UInt64 = 0
    /// Offered operations still in flight when the drain ended.
    public var inFlightAtEnd: UInt64 = 0

    /// Creates an account.
    public init(
        offered: UInt64 = 0, completed: UInt64 = 0, failed: UInt64 = 0, timedOut: UInt64 = 0, dropped: UInt64 = 0,
        inFlightAtEnd: UInt64 = 0
    ) {
        self.offered = offered
        self.completed = completed
        self.failed = failed
        self.timedOut = timedOut
        self.dropped = dropped
        self.inFlightAtEnd = inFlightAtEnd
    }

    /// Adds the operations of another generator or block.
    package mutating func add(_ other: ArrivalAccount) {
        for field in [\Self.offered, \.completed, \.failed, \.timedOut, \.dropped, \.inFlightAtEnd] {
            self[keyPath: field] &+= other[keyPath: field]
        }
    }

    /// Offered operations with no recorded outcome; 0 unless the generator has a bug.
    public var unaccounted: Int64 {
        Int64(clamping: offered) - Int64(clamping: completed &+ failed &+ timedOut &+ dropped &+ inFlightAtEnd)
    }

    /// Whether every offered operation is accounted for.
    public var isBalanced: Bool { unaccounted == 0 }

    /// The sum in words: `1,000 offered = 990 completed + 5 failed + ...`.
    public var sentence: String {
        let sum =
            "\(offered) offered = \(completed) completed + \(failed) failed + \(timedOut) timed out"
            + " + \(dropped) dropped + \(inFlightAtEnd) in flight at the end"
        return isBalanced ? sum : sum + " (\(unaccounted) unaccounted for: an error of the generator)"
    }
}

/// Delays against the schedule, split into those caused by the generator and by the system.
public struct GeneratorHealth: Sendable, Codable {
    /// How late the generator woke for an operation, a delay caused by the generator; nil for a closed loop.
    public var wakeLateness: LatencyHistogram?
    /// How long an operation waited for a free slot or socket, a delay caused by the system; nil for a closed loop.
    public var backPressureWait: LatencyHistogram?
    /// The share of the window that the busiest of the generator's loops spent on a processor, 0...1.
    public var busiestLoopShare: Double?
    /// How long the generator's process was stopped during the window, as by a signal; nil if the kernel doesn't report
    /// it.
    package var stoppedNanoseconds: UInt64?
    /// How a system file's adapters limited the load; nil if they didn't.
    package var adapterLimit: String?

    /// Creates the figures of a generator.
    public init(
        wakeLateness: LatencyHistogram? = nil, backPressureWait: LatencyHistogram? = nil,
        busiestLoopShare: Double? = nil
    ) {
        self.wakeLateness = wakeLateness
        self.backPressureWait = backPressureWait
        self.busiestLoopShare = busiestLoopShare
    }
}

/// The machine's resources that processes used over the window.
public struct ProcessCost: Sendable, Codable, Hashable {
    /// Processor time in user mode.
    public var userNanoseconds: UInt64?
    /// Processor time in the kernel.
    public var systemNanoseconds: UInt64?
    /// Processor time in all, nanoseconds, from the scheduler's exact clock.
    public var processorNanoseconds: UInt64?
    /// The number of times a thread blocked.
    public var voluntarySwitches: UInt64?
    /// The number of times a thread was preempted.
    public var involuntarySwitches: UInt64?
    /// The number of allocations.
    public var allocations: UInt64?
    /// Bytes allocated.
    public var allocatedBytes: UInt64?
    /// The peak resident memory; the maximum if there are several processes.
    public var peakResidentBytes: UInt64?

    /// Creates a cost of which nothing is known.
    public init() {}

    /// The difference between two readings of one process.
    public init(_ usage: ResourceUsage, allocations counts: AllocationCounts? = nil) {
        allocations = counts?.allocations
        allocatedBytes = counts?.bytes
        userNanoseconds = usage.userNanoseconds
        systemNanoseconds = usage.systemNanoseconds
        processorNanoseconds = usage.processorNanoseconds
        voluntarySwitches = usage.voluntarySwitches
        involuntarySwitches = usage.involuntarySwitches
        peakResidentBytes = usage.peakResidentBytes
    }

    /// Adds another process's costs, taking the larger peak. A field becomes nil if either value is unknown.
    public mutating func add(_ other: ProcessCost) {
        func sum(_ field: WritableKeyPath<ProcessCost, UInt64?>) {
            self[keyPath: field] = Self.both(self[keyPath: field], other[keyPath: field], &+)
        }
        sum(\.userNanoseconds)
        sum(\.systemNanoseconds)
        sum(\.processorNanoseconds)
        sum(\.voluntarySwitches)
        sum(\.involuntarySwitches)
        sum(\.allocations)
        sum(\.allocatedBytes)
        peakResidentBytes = Self.both(peakResidentBytes, other.peakResidentBytes, max)
    }

    private static func both(_ a: UInt64?, _ b: UInt64?, _ join: (UInt64, UInt64) -> UInt64) -> UInt64? {
        guard let a, let b else { return nil }
        return join(a, b)
    }

    /// Voluntary and involuntary switches together; nil unless both are known.
    public var contextSwitches: UInt64? {
        Self.both(voluntarySwitches, involuntarySwitches, &+)
    }
}

/// Messages and bytes that the nodes sent and wrote over the window, all nodes together.
public struct TrafficCounters: Sendable, Codable, Hashable {
    /// Messages between nodes.
    public var messages: UInt64?
    /// Bytes of messages between nodes, frames included.
    public var messageBytes: UInt64?
    /// Requests that the nodes received from clients, retries included.
    package var requests: UInt64?
    /// Bytes to and from clients.
    public var clientBytes: UInt64?
    /// Writes to log files.
    public var logWrites: UInt64?
    /// Bytes written to log files.
    public var logBytes: UInt64?
    /// Syncs of log files.
    public var syncs: UInt64?
    /// Bytes that an outside program's processes made the kernel write to disks.
    package var diskBytes: UInt64?

    /// Creates counters; nil stands for unknown.
    public init(
        messages: UInt64? = nil, messageBytes: UInt64? = nil, requests: UInt64? = nil, clientBytes: UInt64? = nil,
        logWrites: UInt64? = nil, logBytes: UInt64? = nil, syncs: UInt64? = nil
    ) {
        self.messages = messages
        self.messageBytes = messageBytes
        self.requests = requests
        self.clientBytes = clientBytes
        self.logWrites = logWrites
        self.logBytes = logBytes
        self.syncs = syncs
    }
}

/// Whether a trial's figures may be relied upon, and why not.
public struct Validity: Sendable, Codable, Hashable {
    /// Reasons to distrust a trial, by the word that its note begins with.
    public enum Reason: String, Sendable, Codable, CaseIterable {
        /// The generator woke late or was CPU-bound, so the figures measure the generator.
        case generatorLimited = "generator-limited"
        /// A server exited or restarted without a planned fault.
        case serverLost = "server lost"
        /// A server or the generator was stopped for a part of the window though no fault was planned.
        case stoodStill = "stood still"
        case notSteady = "not steady"
        case noisyHost = "noisy host"
        /// Other programs may have used the processors, but the servers' own share isn't known. Only a caveat.
        case noiseUnchecked = "noise unchecked"
        /// A planned fault didn't happen, so the figures aren't those of the plan.
        case faultMissed = "fault missed"
        case debugBuild = "debug build"
        /// There are too few samples for percentiles or the steadiness test.
        case tooFewSamples = "too few samples"
        case unbalanced = "unbalanced"
        /// Some values were outside the histogram's range.
        case rejectedSamples = "rejected samples"
        case interrupted
        case errors
        case nothingCompleted = "nothing completed"
    }

    /// Whether the figures may be relied upon.
    public private(set) var isValid = true
    /// Reasons for invalidity and other caveats, each prefixed with a ``Reason``.
    public private(set) var notes: [String] = []

    /// Creates the validity of a trial without any objection.
    public init() {}

    /// Marks the trial as not valid for this reason.
    public mutating func refuse(_ reason: Reason, _ detail: String) {
        isValid = false
        note(reason, detail)
    }

    /// The notes that say that operations weren't served, or that servers or the generator didn't run throughout.
    package var gravest: [String] { notes(on: [.errors, .nothingCompleted, .serverLost, .stoodStill]) }

    /// The notes that say that the trial didn't test what was planned. Other notes put only its figures in doubt.
    package var gapsInEvidence: [String] {
        notes(on: [.errors, .nothingCompleted, .serverLost, .faultMissed, .interrupted, .unbalanced])
    }

    private func notes(on reasons: [Reason]) -> [String] {
        notes.filter { note in reasons.contains { note.hasPrefix("\($0.rawValue):") } }
    }

    /// The reasons why the trial is invalid, if any. `tooFewSamples` is listed only if there is no other.
    package var refusals: [Reason] {
        if isValid { return [] }
        let found = notes.compactMap { note in Reason.allCases.first { note.hasPrefix("\($0.rawValue):") } }
        let others = found.filter { $0 != .tooFewSamples && $0 != .noiseUnchecked }
        if !others.isEmpty { return others }
        return [found.isEmpty ? .unbalanced : .tooFewSamples]
    }

    /// Whether there is a note with this reason, be it a caveat or a refusal.
    package func has(_ reason: Reason) -> Bool { notes.contains { $0.hasPrefix("\(reason.rawValue):") } }

    /// Adds the marks of earlier blocks.
    mutating func add(earlier: Validity) {
        isValid = isValid && earlier.isValid
        notes = (earlier.notes + notes).uniqued()
    }

    /// Adds a caveat that leaves the trial valid.
    public mutating func note(_ reason: Reason, _ detail: String) {
        notes.append("\(reason.rawValue): \(detail)")
    }
}
