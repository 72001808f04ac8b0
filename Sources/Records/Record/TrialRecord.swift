import Measurement
import ProtocolKit
import Statistics
import Verification

/// Everything that is known of one trial: the plan, the machine, the measurements and the verdicts.
///
/// Reports, gates and comparisons are pure functions of records. A value that was not measured is nil, never 0.
package struct TrialRecord: Sendable, Codable {
    /// The schema version, which is checked first when reading.
    package static let currentSchema = "coordbench.trial/1"

    package var schema = TrialRecord.currentSchema
    /// The version of the program that ran the trial.
    package var programVersion: String
    /// When the trial began, by the wall clock.
    package var started: WallTime
    package var plan: PlannedTrial
    /// The version reported by an external server; nil for our own systems.
    package var subjectVersion: String?
    package var host: HostFacts?
    /// The machine's lower bounds for round trips, syncs and other basic steps.
    package var floor: MachineFloor?
    /// The paper's cost of one operation of each kind; empty if it claims none.
    package var costs: [OperationCost] = []
    /// The actual length of the measured window.
    package var windowNanoseconds: UInt64
    /// The blocks that the window consists of; nil if the trial ran by itself.
    package var blocks: BlockRecord?
    /// The outcomes of all operations that were offered in the window.
    package var arrivals = ArrivalAccount()
    /// One entry for each kind of operation of the load, in the service's order.
    package var operations: [OperationRecord] = []
    /// All kinds together over time, from the window's start.
    package var timeline: Timeline?
    /// Whether throughput was stable over the window.
    package var steadiness: Steadiness?
    package var generator = GeneratorHealth()
    /// Completed operations by client (or thread) number; empty without competition.
    package var completedPerClient: [UInt64] = []
    /// How evenly ``completedPerClient`` is spread; nil if there are no clients to compare.
    package var fairness: Fairness?
    /// The resources that all servers together used over the window.
    package var server = ProcessCost()
    /// The resources that the load generator used over the window.
    package var generatorCost = ProcessCost()
    /// The activity of the whole machine over the window.
    package var hostActivity: HostActivity?
    /// Messages, syncs and so on over the window, all nodes together.
    package var counters = TrafficCounters()
    /// Counts of protocol events such as elections, redirects and retries, sorted by name. A killed node contributes
    /// only the counts since its last start.
    package var events: [NamedCount] = []
    /// The injected faults, in order.
    package var faults: [FaultRecord] = []
    /// Unplanned events of servers; nil if there were none.
    package var incidents: [IncidentRecord]?
    /// The availability between faults on each side; empty in a trial without faults.
    package var availability: [AvailabilityRecord] = []
    /// The consistency that clients saw, whatever was promised; nil in a trial without faults.
    package var consistency: ConsistencyEvidence?
    /// The system's promise to its clients in a few words; nil if it isn't known.
    package var promise: String?
    package var verdicts: [JudgedProperty] = []
    package var validity = Validity()
    /// Figures that only some families have, sorted by name; ``setExtra(_:_:)`` adds them.
    package private(set) var extras: [NamedValue] = []
    /// Whether the trial was interrupted, as by Ctrl-C, so that the record holds partial results.
    package var isInterrupted = false
    /// Anything else that a reader should know, a sentence each.
    package var warnings: [String] = []

    /// Creates a record without measurements.
    package init(plan: PlannedTrial, programVersion: String, started: WallTime, windowNanoseconds: UInt64) {
        self.plan = plan
        self.programVersion = programVersion
        self.started = started
        self.windowNanoseconds = windowNanoseconds
    }

    /// The number of occurrences of a protocol event.
    package func count(of event: ProtocolEvent) -> UInt64 {
        events.first { $0.name == "\(event)" }?.count ?? 0
    }

    /// A family's own figure; nil if it was not measured.
    package func extra(_ name: String) -> Double? {
        extras.first { $0.name == name }?.value
    }

    /// Adds or replaces a family's own figure and keeps the list sorted. A nil is left out, and so is a number that is
    /// not finite, with a warning.
    package mutating func setExtra(_ name: String, _ value: Double?) {
        extras.removeAll { $0.name == name }
        guard let value else { return }
        guard value.isFinite else {
            warnings.append("\(name) came out as \(value) and was left out")
            return
        }
        let place = extras.firstIndex { $0.name > name } ?? extras.endIndex
        extras.insert(NamedValue(name: name, value: value), at: place)
    }

    /// Sets ``completedPerClient`` and the ``fairness`` that follows from it.
    package mutating func setCompletedPerClient(_ completed: [UInt64]) {
        completedPerClient = completed
        fairness = Fairness(completed.map { Double($0) })
    }
}

package struct NamedCount: Sendable, Codable, Hashable {
    package var name: String
    package var count: UInt64
    package init(name: String, count: UInt64) {
        self.name = name
        self.count = count
    }

    /// The entries of a dictionary, sorted by name.
    package static func sorted(_ counts: [String: UInt64]) -> [NamedCount] {
        counts.map { NamedCount(name: $0.key, count: $0.value) }.sorted { $0.name < $1.name }
    }
}

/// A figure with a name that carries its unit.
package struct NamedValue: Sendable, Codable, Hashable {
    package var name: String
    package var value: Double
}
