import Measurement
import ProtocolKit
import Records

/// The generators' measurements. Counts and histograms are added, so the sum equals a single generator's record.
package struct LoadFigures: Sendable, Codable {
    /// The state that a block's recorder takes over from earlier blocks.
    package struct Continuation: Sendable, Codable {
        var windowNanoseconds: UInt64 = 0
        /// The time that a user took for one served operation.
        var pace: UInt64?

        package init(windowNanoseconds: UInt64 = 0, pace: UInt64? = nil) {
            (self.windowNanoseconds, self.pace) = (windowNanoseconds, pace)
        }
    }

    var names: [String]
    package var kinds: [LoadRecorder.Kind]
    package var account: ArrivalAccount
    /// By the numbers of the clients, from `firstClient`.
    var completedPerClient: [UInt64]
    var firstClient: Int
    var wakeLateness: LatencyHistogram
    var backPressureWait: LatencyHistogram
    package var continuation: Continuation
    var furtherAttempts: UInt64 = 0

    /// The windows of all turns and blocks so far, in nanoseconds.
    package var windowNanoseconds: UInt64 { continuation.windowNanoseconds }

    /// Adds the figures of another generator, or of earlier blocks. The window is the longer one.
    package mutating func add(_ other: LoadFigures) {
        for (place, kind) in other.kinds.enumerated() { kinds[place].add(kind) }
        account.add(other.account)
        furtherAttempts &+= other.furtherAttempts
        if other.firstClient < firstClient {
            completedPerClient.insert(contentsOf: repeatElement(0, count: firstClient - other.firstClient), at: 0)
            firstClient = other.firstClient
        }
        for (place, count) in zip((other.firstClient - firstClient)..., other.completedPerClient) {
            while completedPerClient.count <= place { completedPerClient.append(0) }
            completedPerClient[place] &+= count
        }
        wakeLateness.add(other.wakeLateness)
        backPressureWait.add(other.backPressureWait)
        continuation.windowNanoseconds = max(windowNanoseconds, other.windowNanoseconds)
        continuation.pace = continuation.pace ?? other.continuation.pace
    }

    /// The figures by kind; kinds that never occurred are left out.
    func operationRecords() -> [OperationRecord] {
        zip(names, kinds).compactMap { name, kind in
            let errors =
                (OperationError.allCases.map { NamedCount(name: $0.name, count: kind.errors[Int($0.rawValue)]) }
                + [
                    NamedCount(name: "dropped", count: kind.dropped),
                    NamedCount(name: "in_flight_at_end", count: kind.leftOver),
                ]).filter { $0.count > 0 }
            guard kind.completed > 0 || kind.completedInWindow > 0 || !errors.isEmpty || !kind.unserved.isEmpty
            else { return nil }
            var record = OperationRecord(
                kind: name, completed: kind.completed, completedInWindow: kind.completedInWindow, errors: errors,
                latency: kind.latency, service: kind.service, declined: kind.declined.isEmpty ? nil : kind.declined,
                unserved: kind.unserved.isEmpty ? nil : kind.unserved,
                effectiveSamples: EffectiveSample.sizes(of: kind.timeline))
            record.usefulInWindow = kind.completedInWindow - kind.declinedInWindow
            record.isFollowUp = kind.isFollowUp
            return record
        }
    }

    func timeline() -> Timeline {
        var sum = Timeline()
        for kind in kinds { sum.add(kind.isFollowUp ? kind.timeline.withoutLatencies : kind.timeline) }
        return sum
    }

    /// The operations that weren't answered and may have taken effect, apart from those that only read.
    package func inDoubt(besides readingKinds: [String]) -> UInt64 {
        zip(names, kinds).reduce(0) { $0 &+ (readingKinds.contains($1.0) ? 0 : $1.1.indeterminate &+ $1.1.leftOver) }
    }

    /// Puts the figures among those of a block.
    package func fill(_ measured: inout Measurements) {
        measured.windowNanoseconds = windowNanoseconds
        measured.arrivals = account
        if measured.plan.retry != nil { measured.furtherAttempts = furtherAttempts }
        measured.operations = operationRecords()
        measured.timeline = timeline()
        // The clients of a rank that was lost have completed nothing that is known.
        let before = [UInt64](repeating: 0, count: firstClient)
        let after = repeatElement(UInt64(0), count: measured.plan.clients - firstClient - completedPerClient.count)
        measured.completedPerClient = before + completedPerClient + after
        guard !measured.plan.isClosedLoop else { return }
        measured.generator.wakeLateness = wakeLateness.packed
        measured.generator.backPressureWait = backPressureWait.packed
    }
}

extension LoadRecorder.Kind {
    fileprivate mutating func add(_ other: Self) {
        for field in [\Self.completed, \.completedInWindow, \.declinedInWindow, \.dropped, \.leftOver, \.indeterminate]
        {
            self[keyPath: field] &+= other[keyPath: field]
        }
        for (place, count) in other.errors.enumerated() { errors[place] &+= count }
        for field in [\Self.latency, \.service, \.declined, \.unserved] {
            self[keyPath: field].add(other[keyPath: field])
        }
        timeline.add(other.timeline)
    }
}
