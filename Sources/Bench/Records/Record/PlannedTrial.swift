import ProtocolKit
import Workload

/// One trial as planned: one subject under one load, once. A plan is a list of these, and a trial record has the
/// results of one.
public struct PlannedTrial: Sendable, Hashable, Codable {
    /// The kind of a system, which decides how it is measured.
    public enum Subject: String, Sendable, Hashable, Codable {
        case cluster
        case threads
        case function
        case external
    }

    /// How a cluster's nodes run.
    public enum Isolation: String, Sendable, Hashable, Codable, CaseIterable {
        case processes
        /// All nodes run in the generator's process, each with an event loop of its own.
        case shared
    }

    /// How operations arrive.
    public enum Arrival: Sendable, Hashable, Codable {
        /// Each user starts an operation a think time after the previous one ends. With ``PlannedTrial/thinkLaw``, the
        /// value is the mean.
        case closed(thinkNanoseconds: UInt64)
        /// Operations start at regular intervals, at a total rate of `perSecond`.
        case constant(perSecond: Double)
        /// Operations start at random, independent times, at a mean total rate of `perSecond`.
        case poisson(perSecond: Double)
        /// Bursts of `size` operations start at regular intervals, at a total rate of `perSecond`.
        case burst(size: Int, perSecond: Double)
        /// Operations start when they did in a recorded trace.
        case trace(TraceReference)
    }

    /// The path of an arrival trace, and its properties when the trial was planned.
    public struct TraceReference: Sendable, Hashable, Codable {
        /// The file.
        public var path: String
        /// The number of arrivals in the file.
        public var arrivals: Int
        /// Its mean rate as it is replayed, operations a second; 0 if all arrivals come at once.
        public var perSecond: Double
        /// Whether the trace is rescaled to a requested rate.
        public var isScaled: Bool
        /// `ArrivalTrace.fingerprint` of the file's contents.
        public var fingerprint: UInt64

        /// Creates a reference.
        public init(path: String, arrivals: Int, perSecond: Double, isScaled: Bool, fingerprint: UInt64) {
            self.path = path
            self.arrivals = arrivals
            self.perSecond = perSecond
            self.isScaled = isScaled
            self.fingerprint = fingerprint
        }
    }

    /// The position in the plan, from 1.
    public var number = 1
    /// Which repetition of the same settings it is, from 1.
    public var repetition = 1
    /// A heading to group rows under in reports.
    public var group = ""
    /// The system and its options, as `Variant` reads them.
    public var variant: String {
        get { parsedVariant.text }
        set { parsedVariant = Parsed(newValue) }
    }
    private var parsedVariant: Parsed<Variant>
    /// The system file or Maelstrom node, as a command names it; nil for a system of the catalogue.
    package var systemFile: String?
    /// The kind of system.
    public var subject: Subject
    /// The system's family.
    public var family: SystemDescriptor.Family
    /// Number of nodes (cluster) or threads' peers; for functions the number of placed nodes.
    public var nodes: Int
    /// How the nodes run.
    public var isolation = Isolation.processes
    /// How durable the nodes' logs are.
    public var durability = Durability.memory
    /// True if external servers or a system file don't state ``durability``, or servers differ in it; otherwise nil.
    package var isDurabilityUnknown: Bool?
    /// The settings that its service ignores, if they aren't the usual ones for its operations.
    var ignoredSettings: [String]?
    var service = Annotation<ServiceProfile>()
    var question = Annotation<String>()
    var answer = Annotation<String>()
    /// How operations arrive.
    public var arrival = Arrival.closed(thinkNanoseconds: 0)
    /// How an open loop's rate moves over the window.
    public var shape = RateShape.steady
    /// The distribution of a closed loop's think time, or nil if it is constant.
    public var thinkLaw: ThinkTime?
    /// The groups that a closed loop's clients come in; nil if all are alike.
    public var population: [UserGroup]?
    /// The search that the trial is a step of; nil outside of one.
    public var search: SaturationRequest?
    /// Number of client connections, or of threads.
    public var clients = TrialDefaults.clients
    /// The maximum number of operations in flight per client.
    public var inFlight = TrialDefaults.inFlight
    /// The number of generator loops in each process that makes load; nil for one.
    package var threads: Int?
    /// The ranks that the trial runs on; nil for a trial in a single process.
    package var ranks: RankPlacement?
    /// The operations, keys and values of the load.
    public var workload: WorkloadOptions
    /// Time before the window, excluded from all figures, in nanoseconds.
    public var warmUpNanoseconds = TrialDefaults.warmUpNanoseconds
    /// The length of the measured window.
    public var windowNanoseconds = TrialDefaults.windowNanoseconds
    /// The number of operations after which the trial ends early, if set.
    public var requests: Int?
    /// Time after which an operation counts as timed out, in nanoseconds.
    public var timeoutNanoseconds = TrialDefaults.timeoutNanoseconds
    /// Whether the history is recorded and checked.
    public var isJudged = true
    /// The seed of all random choices in the trial.
    public var seed: UInt64 = 1
    /// Faults during the window, by time.
    public var faults: [TimedFault] = []
    /// What is staked before a fault besides the kinds of the mix; nil for nothing.
    package var extraWrites: [ExtraWrite]?
    /// The user's command that says whether the servers can take the drill again; nil if it mustn't be repeated.
    package var drillCheck: String?
    /// What shows that the user's commands have struck; nil for the clients.
    package var drillEvidence: DrillEvidence?
    /// Whether it repeats another trial's faults while the load holds no lock. Such a plan isn't stored.
    package var isQuietRepeat = false
    /// Whether further users keep taking locks in such a repeat.
    package var hasBusyHolders = false
    /// Nil unless the kills of such a repeat are aimed.
    package var crashSeries: CrashSeries?
    /// True for a trial in virtual time; nil on sockets.
    package var isSimulated: Bool?
    /// The parts of the trial's surroundings; each is nil if it adds nothing.
    package var roundTripNanoseconds: UInt64?
    package var jitterNanoseconds: UInt64?
    package var linkBytesPerSecond: UInt64?
    package var regions: RegionTable?
    package var syncLatency: SyncLatency?
    package var diskBytesPerSecond: UInt64?
    package var capacity: NodeCapacity?
    /// The pace that the system is given, in milliseconds; nil if it keeps its defaults or its options name a pace.
    package var paceMilliseconds: Int?
    /// The users' response to an operation that wasn't served; nil if they give it up.
    package var retry: RetryRule?
    /// Addresses (`host:port`) of servers that already run; empty to start a cluster.
    public var connect: [String] = []
    /// The position in a paired comparison, if any.
    public var pairing: PairedPlace?

    /// The system and its options as a value; nil if ``variant`` is malformed.
    package var system: Variant? { parsedVariant.value }

    private enum CodingKeys: String, CodingKey {
        case parsedVariant = "variant"
        case number, repetition, group, systemFile, subject, family, nodes, isolation, durability
        case isDurabilityUnknown, ignoredSettings, service, question, answer, arrival, shape, thinkLaw, population
        case search, clients, inFlight, threads, ranks, workload, warmUpNanoseconds, windowNanoseconds, requests
        case timeoutNanoseconds, isJudged, seed, faults, isSimulated, roundTripNanoseconds, jitterNanoseconds
        case linkBytesPerSecond, regions, syncLatency, diskBytesPerSecond, capacity, paceMilliseconds, retry
        case connect, pairing, extraWrites, drillCheck, drillEvidence
    }

    /// Creates a trial with defaults for all other settings.
    public init(
        variant: String, subject: Subject, family: SystemDescriptor.Family, nodes: Int, workload: WorkloadOptions
    ) {
        parsedVariant = Parsed(variant)
        self.subject = subject
        self.family = family
        self.nodes = nodes
        self.workload = workload
    }

    /// The number of generator loops in all processes.
    package var generators: Int { (threads ?? 1) * (ranks?.load.count ?? 1) }

    /// The pause between a user's operations; none in an open loop.
    public var think: ThinkTime {
        guard case .closed(let nanoseconds) = arrival else { return .constant(0) }
        return thinkLaw ?? .constant(nanoseconds)
    }

    /// The same trial at another rate; a closed loop or a trace has none to change.
    public func offering(perSecond rate: Double) -> PlannedTrial {
        var trial = self
        switch arrival {
        case .constant: trial.arrival = .constant(perSecond: rate)
        case .poisson: trial.arrival = .poisson(perSecond: rate)
        case .burst(let size, _): trial.arrival = .burst(size: size, perSecond: rate)
        case .closed, .trace: break
        }
        return trial
    }
}
