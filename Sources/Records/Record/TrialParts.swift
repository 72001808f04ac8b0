import Measurement

/// The outcomes of all operations that the schedule offered in the window: none is left out.
package struct ArrivalAccount: Sendable, Codable, Hashable {
    /// Operations whose intended start lies in the window.
    package var offered: UInt64 = 0
    /// Offered operations that succeeded.
    package var completed: UInt64 = 0
    /// Offered operations that got an error or lost their connection.
    package var failed: UInt64 = 0
    /// Offered operations that weren't answered in time.
    package var timedOut: UInt64 = 0
    /// Offered operations that were never sent because they waited too long for a slot.
    package var dropped: UInt64 = 0
    /// Offered operations still in flight when the drain ended.
    package var inFlightAtEnd: UInt64 = 0

    package init(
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

    /// Offered operations with no recorded outcome; 0 unless the generator has a bug.
    package var unaccounted: Int64 {
        Int64(clamping: offered) - Int64(clamping: completed &+ failed &+ timedOut &+ dropped &+ inFlightAtEnd)
    }

    package var isBalanced: Bool { unaccounted == 0 }

    /// The sum in words: `1,000 offered = 990 completed + 5 failed + ...`.
    package var sentence: String {
        let sum =
            "\(offered) offered = \(completed) completed + \(failed) failed + \(timedOut) timed out"
            + " + \(dropped) dropped + \(inFlightAtEnd) in flight at the end"
        return isBalanced ? sum : sum + " (\(unaccounted) unaccounted for: an error of the generator)"
    }
}

/// Delays against the schedule, split into those caused by the generator and by the system.
package struct GeneratorHealth: Sendable, Codable {
    /// How late the generator woke for an operation, a delay caused by the generator; nil for a closed loop.
    package var wakeLateness: LatencyHistogram?
    /// How long an operation waited for a free slot or socket, a delay caused by the system; nil for a closed loop.
    package var backPressureWait: LatencyHistogram?
    /// The share of the window that the busiest of the generator's loops spent on a processor, 0...1.
    package var busiestLoopShare: Double?
    /// How long the generator's process was stopped during the window, as by a signal; nil if the kernel doesn't report
    /// it.
    package var stoppedNanoseconds: UInt64?
}

/// The machine's resources that processes used over the window.
package struct ProcessCost: Sendable, Codable, Hashable {
    package var userNanoseconds: UInt64?
    package var systemNanoseconds: UInt64?
    /// Processor time in all, nanoseconds, from the scheduler's exact clock.
    package var processorNanoseconds: UInt64?
    /// The number of times a thread blocked.
    package var voluntarySwitches: UInt64?
    /// The number of times a thread was preempted.
    package var involuntarySwitches: UInt64?
    package var allocations: UInt64?
    package var allocatedBytes: UInt64?
    /// The peak resident memory; the maximum if there are several processes.
    package var peakResidentBytes: UInt64?

    package init() {}

    /// The difference between two readings of one process.
    package init(_ usage: ResourceUsage) {
        userNanoseconds = usage.userNanoseconds
        systemNanoseconds = usage.systemNanoseconds
        processorNanoseconds = usage.processorNanoseconds
        voluntarySwitches = usage.voluntarySwitches
        involuntarySwitches = usage.involuntarySwitches
        peakResidentBytes = usage.peakResidentBytes
    }

    /// Adds another process's costs, taking the larger peak. A field becomes nil if either value is unknown.
    package mutating func add(_ other: ProcessCost) {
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
    package var contextSwitches: UInt64? {
        Self.both(voluntarySwitches, involuntarySwitches, &+)
    }
}

/// Messages and bytes that the nodes sent and wrote over the window, all nodes together.
package struct TrafficCounters: Sendable, Codable, Hashable {
    package var messages: UInt64?
    /// Bytes of messages between nodes, frames included.
    package var messageBytes: UInt64?
    /// Requests that the nodes received from clients, retries included.
    package var requests: UInt64?
    package var clientBytes: UInt64?
    package var logWrites: UInt64?
    package var logBytes: UInt64?
    package var syncs: UInt64?

    package init(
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
package struct Validity: Sendable, Codable, Hashable {
    /// Reasons to distrust a trial, by the word that its note begins with.
    package enum Reason: String, Sendable, Codable, CaseIterable {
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

    package private(set) var isValid = true
    /// Reasons for invalidity and other caveats, each prefixed with a ``Reason``.
    package private(set) var notes: [String] = []

    /// Marks the trial as not valid for this reason.
    package mutating func refuse(_ reason: Reason, _ detail: String) {
        isValid = false
        note(reason, detail)
    }

    /// The notes that say that operations weren't served, or that servers or the generator didn't run throughout.
    package var gravest: [String] {
        let reasons: [Reason] = [.errors, .nothingCompleted, .serverLost, .stoodStill]
        return notes.filter { note in reasons.contains { note.hasPrefix("\($0.rawValue):") } }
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

    /// Adds a caveat that leaves the trial valid.
    package mutating func note(_ reason: Reason, _ detail: String) {
        notes.append("\(reason.rawValue): \(detail)")
    }
}
