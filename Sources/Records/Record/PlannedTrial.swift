import ProtocolKit
import Workload

/// One trial as planned: one subject under one load, once. A plan is a list of these, and a trial record has the
/// results of one.
package struct PlannedTrial: Sendable, Hashable, Codable {
    package enum Subject: String, Sendable, Hashable, Codable {
        case cluster
        case threads
        case function
        case external
    }

    package enum Isolation: String, Sendable, Hashable, Codable, CaseIterable {
        case processes
        /// All nodes run in the generator's process, each with an event loop of its own.
        case shared
    }

    package enum Arrival: Sendable, Hashable, Codable {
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
    package struct TraceReference: Sendable, Hashable, Codable {
        package var path: String
        package var arrivals: Int
        /// Its mean rate as it is replayed, operations a second; 0 if all arrivals come at once.
        package var perSecond: Double
        /// Whether the trace is rescaled to a requested rate.
        package var isScaled: Bool
        /// `ArrivalTrace.fingerprint` of the file's contents.
        package var fingerprint: UInt64

        package init(path: String, arrivals: Int, perSecond: Double, isScaled: Bool, fingerprint: UInt64) {
            self.path = path
            self.arrivals = arrivals
            self.perSecond = perSecond
            self.isScaled = isScaled
            self.fingerprint = fingerprint
        }
    }

    /// The position in the plan, from 1.
    package var number = 1
    /// Which repetition of the same settings it is, from 1.
    package var repetition = 1
    /// A heading to group rows under in reports.
    package var group = ""
    /// The system and its options, as `Variant` reads them.
    package var variant: String
    package var subject: Subject
    package var family: SystemDescriptor.Family
    /// Number of nodes (cluster) or threads' peers; for functions the number of placed nodes.
    package var nodes: Int
    package var isolation = Isolation.processes
    package var durability = Durability.memory
    /// True if external servers don't report ``durability``, or differ in it; otherwise nil.
    package var isDurabilityUnknown: Bool?
    package var arrival = Arrival.closed(thinkNanoseconds: 0)
    /// How an open loop's rate moves over the window.
    package var shape = RateShape.steady
    /// The distribution of a closed loop's think time, or nil if it is constant.
    package var thinkLaw: ThinkTime?
    /// The groups that a closed loop's clients come in; nil if all are alike.
    package var population: [UserGroup]?
    /// The search that the trial is a step of; nil outside of one.
    package var search: SaturationRequest?
    /// Number of client connections, or of threads.
    package var clients = TrialDefaults.clients
    /// The maximum number of operations in flight per client.
    package var inFlight = TrialDefaults.inFlight
    package var workload: WorkloadOptions
    /// Time before the window, excluded from all figures, in nanoseconds.
    package var warmUpNanoseconds = TrialDefaults.warmUpNanoseconds
    package var windowNanoseconds = TrialDefaults.windowNanoseconds
    /// The number of operations after which the trial ends early, if set.
    package var requests: Int?
    /// Time after which an operation counts as timed out, in nanoseconds.
    package var timeoutNanoseconds = TrialDefaults.timeoutNanoseconds
    /// Whether the history is recorded and checked.
    package var isJudged = true
    /// The seed of all random choices in the trial.
    package var seed: UInt64 = 1
    /// Faults during the window, by time.
    package var faults: [TimedFault] = []
    /// Addresses (`host:port`) of servers that already run; empty to start a cluster.
    package var connect: [String] = []
    /// The position in a paired comparison, if any.
    package var pairing: PairedPlace?

    /// Creates a trial with defaults for all other settings.
    package init(
        variant: String, subject: Subject, family: SystemDescriptor.Family, nodes: Int, workload: WorkloadOptions
    ) {
        self.variant = variant
        self.subject = subject
        self.family = family
        self.nodes = nodes
        self.workload = workload
    }

    /// The pause between a user's operations; none in an open loop.
    package var think: ThinkTime {
        guard case .closed(let nanoseconds) = arrival else { return .constant(0) }
        return thinkLaw ?? .constant(nanoseconds)
    }

    /// The same trial at another rate; a closed loop or a trace has none to change.
    package func offering(perSecond rate: Double) -> PlannedTrial {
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
