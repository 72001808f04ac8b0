import Measurement
import ProtocolKit
import Statistics
import Verification

/// Everything that is known of one trial: the plan, the machine, the measurements and the verdicts.
///
/// Reports, gates and comparisons are pure functions of records. A value that was not measured is nil, never 0.
public struct TrialRecord: Sendable, Codable {
    /// The schema version, which is checked first when reading.
    public static let currentSchema = "coordbench.trial/1"

    /// The file format that the record was written in.
    public var schema = TrialRecord.currentSchema
    /// The version of the program that ran the trial.
    public var programVersion: String
    /// When the trial began, by the wall clock.
    public var started: WallTime
    /// The trial's settings.
    public var plan: PlannedTrial
    /// The version reported by an external server; nil for our own systems.
    public var subjectVersion: String?
    /// The settings of an outside program's servers that bear on the figures.
    package var serverSettings: [String]?
    /// The entry of ``serverSettings`` for servers that were started with TLS.
    package static let tlsSetting = "mutual TLS"
    /// The machine and build.
    public var host: HostFacts?
    /// The ranks of a trial under MPI; nil for one in a single process.
    package var ranks: [RankRecord]?
    /// The machine's lower bounds for round trips, syncs and other basic steps.
    public var floor: MachineFloor?
    /// The paper's cost of one operation of each kind; empty if it claims none.
    public var costs: [OperationCost] = []
    /// The actual length of the measured window.
    public var windowNanoseconds: UInt64
    /// The blocks that the window consists of; nil if the trial ran by itself.
    package var blocks: BlockRecord?
    /// The outcomes of all operations that were offered in the window.
    public var arrivals = ArrivalAccount()
    /// The retries and hedges of the offered operations; nil in a trial without a rule for them.
    package var furtherAttempts: UInt64?
    /// One entry for each kind of operation of the load, in the service's order.
    public var operations: [OperationRecord] = []
    /// All kinds together over time, from the window's start.
    public var timeline: Timeline?
    /// Whether throughput was stable over the window.
    public var steadiness: Steadiness?
    /// How well the generator kept its schedule.
    public var generator = GeneratorHealth()
    /// Completed operations by client (or thread) number; empty without competition.
    public var completedPerClient: [UInt64] = []
    /// How evenly ``completedPerClient`` is spread; nil if there are no clients to compare.
    public var fairness: Fairness?
    /// The resources that all servers together used over the window.
    public var server = ProcessCost()
    /// The resources that the load generator used over the window.
    public var generatorCost = ProcessCost()
    /// The activity of the whole machine over the window.
    public var hostActivity: HostActivity?
    /// The machine's speed at a fixed piece of work, in each tenth of each block.
    package var hostSpeeds: [Double]?
    /// Messages, syncs and so on over the window, all nodes together.
    public var counters = TrafficCounters()
    /// Counts of protocol events such as elections, redirects and retries, sorted by name. A killed node contributes
    /// only the counts since its last start.
    public var events: [NamedCount] = []
    /// The injected faults, in order.
    public var faults: [FaultRecord] = []
    /// The faults after the window: further losses of power, or repeats while the load rests; nil if there were none.
    package var laterFaults: [FaultRecord]?
    /// Unplanned events of servers; nil if there were none.
    package var incidents: [IncidentRecord]?
    /// Outages and changes of leader besides the faults; nil if the trial didn't look for them.
    package var disruptions: DisruptionRecord?
    /// The errors that servers answered with, and why connections failed; nil if there were none.
    package var serverErrors: [ServerErrorRecord]?
    /// The availability between faults on each side; empty in a trial without faults.
    public var availability: [AvailabilityRecord] = []
    /// The consistency that clients saw, whatever was promised; nil in a trial without faults.
    public var consistency: ConsistencyEvidence?
    /// The system's promise to its clients in a few words; nil if it isn't known.
    package var promise: String?
    /// How a trial with a violation went beyond what its system assumes; nil if it didn't.
    package var breach: String?
    /// A verdict for each property that was checked.
    public var verdicts: [JudgedProperty] = []
    /// The messages of Maelstrom nodes around a violation; nil without one.
    package var messages: [TraceEvent]?
    /// Nil unless the trial has shown a defect, and its material was kept.
    package var evidence: EvidenceRecord?
    /// Whether the figures may be relied upon.
    public var validity = Validity()
    /// Figures that only some families have, sorted by name; ``setExtra(_:_:)`` adds them.
    public private(set) var extras: [NamedValue] = []
    /// Whether the trial was interrupted, as by Ctrl-C, so that the record holds partial results.
    public var isInterrupted = false
    /// Anything else that a reader should know, a sentence each.
    public var warnings: [String] = []

    /// Creates a record without measurements.
    public init(plan: PlannedTrial, programVersion: String, started: WallTime, windowNanoseconds: UInt64) {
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
    public func extra(_ name: String) -> Double? {
        extras.first { $0.name == name }?.value
    }

    /// Adds or replaces a family's own figure and keeps the list sorted. A nil is left out, and so is a number that is
    /// not finite, with a warning.
    public mutating func setExtra(_ name: String, _ value: Double?) {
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
    public mutating func setCompletedPerClient(_ completed: [UInt64]) {
        completedPerClient = completed
        fairness = Fairness(completed.map { Double($0) })
    }
}

/// A count with its name.
public struct NamedCount: Sendable, Codable, Hashable {
    /// The name of the counted event.
    public var name: String
    /// The number of occurrences.
    public var count: UInt64
    /// Creates a count.
    public init(name: String, count: UInt64) {
        self.name = name
        self.count = count
    }

    /// The entries of a dictionary, sorted by name.
    public static func sorted(_ counts: [String: UInt64]) -> [NamedCount] {
        counts.map { NamedCount(name: $0.key, count: $0.value) }.sorted { $0.name < $1.name }
    }
}

/// A figure with a name that carries its unit.
public struct NamedValue: Sendable, Codable, Hashable {
    /// The name, with its unit.
    public var name: String
    /// The figure.
    public var value: Double

    /// Creates a figure.
    public init(name: String, value: Double) {
        self.name = name
        self.value = value
    }
}
