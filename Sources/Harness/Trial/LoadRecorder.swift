import Measurement
import ProtocolKit
import Records

enum Ending {
    case answered
    /// The reply says that the operation had no effect, as when a transaction aborts.
    case declined
    case failed(OperationError)
    case indeterminate(OperationError)
}

extension Completion {
    @inline(__always)
    var ending: Ending {
        switch self {
        case .answered: .answered
        case .failed(let error): .failed(error)
        case .indeterminate(let error): .indeterminate(error)
        }
    }
}

/// Records a trial's figures while it runs, without allocating once it is warm.
struct LoadRecorder {
    struct Kind {
        var completed: UInt64 = 0
        var completedInWindow: UInt64 = 0
        var errors = ContiguousArray<UInt64>(repeating: 0, count: OperationError.allCases.count)
        var latency = LatencyHistogram()
        var service = LatencyHistogram()
        /// The part of ``latency`` that was declined.
        var declined = LatencyHistogram()
        var timeline = Timeline()
        /// Operations that were never sent, and those that were still in flight when the drain ended.
        var dropped: UInt64 = 0
        var leftOver: UInt64 = 0
        var unserved = UnservedOperations()
    }

    private let names: [String]
    var kinds: ContiguousArray<Kind>
    var account = ArrivalAccount()
    var completedPerClient: [UInt64]
    var wakeLateness = LatencyHistogram()
    var backPressureWait = LatencyHistogram()
    /// Operations that users of a closed loop didn't start while they waited for operations that were never served.
    var missing = MissingOperations()
    /// Successes inside the windows of earlier turns.
    private var servedBefore: UInt64 = 0
    /// Availability between faults; nil in a trial without faults.
    var availability: AvailabilityLedger?
    var windowStart = UInt64.max
    var windowEnd = UInt64.max
    /// Whether operations that end now belong to the current turn. False once the turn's unfinished operations have
    /// been counted.
    private var isOpen = true
    /// The total length of earlier turns' windows.
    private var nanosecondsBefore: UInt64 = 0

    /// The windows of all turns together, in nanoseconds.
    var windowNanoseconds: UInt64 { nanosecondsBefore &+ (windowEnd &- windowStart) }

    mutating func beginWindow(at start: UInt64, nanoseconds: UInt64) {
        nanosecondsBefore = windowNanoseconds
        availability?.begin(at: start)
        windowStart = start
        windowEnd = start + nanoseconds
        isOpen = true
        for kind in kinds.indices { kinds[kind].unserved.beginWindow(nanoseconds: nanoseconds) }
    }

    /// All operations of the turn are accounted for; one that ends later doesn't count.
    mutating func closeAccounts() {
        isOpen = false
        let length = windowEnd &- min(windowStart, windowEnd)
        let served = kinds.reduce(UInt64(0)) { $0 &+ $1.completedInWindow }
        var missing = missing
        missing.take(windowNanoseconds: length, served: served &- servedBefore) { count, kind, start in
            kinds[kind].unserved.add(count, startedAfter: start &- windowStart, givenUpAfter: length)
        }
        self.missing = missing
        servedBefore = served
        for kind in kinds.indices { kinds[kind].unserved.endWindow(after: length) }
    }

    init(clients: Int, kinds names: [String]) {
        completedPerClient = Array(repeating: 0, count: clients)
        self.names = names
        kinds = ContiguousArray(repeating: Kind(), count: names.count)
    }

    /// The measured time elapsed at `time`, excluding the gaps between turns.
    func sinceStart(_ time: UInt64) -> UInt64 { nanosecondsBefore &+ (time &- windowStart) }

    /// Whether an intended start lies in the window.
    func isCounted(_ intended: UInt64) -> Bool {
        isOpen && intended >= windowStart && intended < windowEnd
    }

    @inline(__always)
    mutating func ended(
        kind: Int, client: Int, ending: Ending, intended: UInt64, sent: UInt64, received: UInt64
    ) {
        availability?.ended(kind: kind, client: client, ending: ending, sent: sent, received: received)
        let isInWindow = received >= windowStart && received < windowEnd
        let isCounted = isCounted(intended)
        switch ending {
        case .answered, .declined:
            if isInWindow {
                kinds[kind].completedInWindow &+= 1
                completedPerClient[client] &+= 1
                kinds[kind].timeline.recordCompletion(
                    atNanoseconds: sinceStart(received), latencyNanoseconds: received &- intended)
            }
            guard isCounted else { return }
            kinds[kind].completed &+= 1
            account.completed &+= 1
            kinds[kind].latency.record(received &- intended)
            if case .declined = ending { kinds[kind].declined.record(received &- intended) }
            kinds[kind].service.record(received &- sent)
        case .failed(let error), .indeterminate(let error):
            if isInWindow { kinds[kind].timeline.recordError(atNanoseconds: sinceStart(received)) }
            guard isCounted else { return waited(kind: kind, since: intended, until: received) }
            kinds[kind].errors[Int(error.rawValue)] &+= 1
            if error == .timedOut { account.timedOut &+= 1 } else { account.failed &+= 1 }
            notServed(kind: kind, intended: intended, at: received)
        }
    }

    /// Records an arrival that is never sent, because no user was free for it.
    mutating func dropped(kind: Int, intended: UInt64, at now: UInt64) {
        guard isCounted(intended) else { return }
        account.dropped &+= 1
        kinds[kind].dropped &+= 1
        notServed(kind: kind, intended: intended, at: now)
    }

    /// Records an operation that is still in flight when the drain ends.
    mutating func leftOver(kind: Int, intended: UInt64, at now: UInt64) {
        guard isCounted(intended) else { return waited(kind: kind, since: intended, until: now) }
        account.inFlightAtEnd &+= 1
        kinds[kind].leftOver &+= 1
        notServed(kind: kind, intended: intended, at: now)
    }

    /// Records that an operation started before the window blocked its user during the window.
    private mutating func waited(kind: Int, since intended: UInt64, until end: UInt64) {
        guard isOpen, intended < windowStart else { return }
        missing.add(kind: kind, from: windowStart, to: min(end, windowEnd), isCounted: false)
    }

    private mutating func notServed(kind: Int, intended: UInt64, at now: UInt64) {
        kinds[kind].unserved.add(
            startedAfter: intended &- windowStart, givenUpAfter: now >= windowEnd ? now &- windowStart : nil)
        missing.add(kind: kind, from: intended, to: min(now, windowEnd), isCounted: true)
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
            guard kind.completed > 0 || kind.completedInWindow > 0 || !errors.isEmpty || !kind.unserved.latency.isEmpty
            else { return nil }
            return OperationRecord(
                kind: name, completed: kind.completed, completedInWindow: kind.completedInWindow, errors: errors,
                latency: kind.latency, service: kind.service, declined: kind.declined.isEmpty ? nil : kind.declined,
                unserved: kind.unserved.latency.isEmpty ? nil : kind.unserved.latency,
                effectiveSamples: EffectiveSample.sizes(of: kind.timeline))
        }
    }

    func timeline() -> Timeline {
        var sum = Timeline()
        for kind in kinds { sum.add(kind.timeline) }
        return sum
    }
}
