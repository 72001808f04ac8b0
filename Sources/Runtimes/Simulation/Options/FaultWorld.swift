import ProtocolKit

/// The faults that a system of a given size is expected to tolerate.
///
/// This is the only place that maps a `FaultModel` to faults. Random faults stay within the model, and each excluded
/// kind has a stated reason.
public struct FaultWorld: Sendable, Hashable {
    /// Number of nodes.
    public let nodes: Int
    /// The faults that the system claims to tolerate.
    public let model: FaultModel
    /// The durability of acknowledged writes.
    public let durability: Durability
    /// Where in its algorithm a node can be killed.
    public let crashPoints: [CrashPoint]
    /// The roles by which a script can name nodes.
    @usableFromInline var roles = ClusterRoles(fixed: [], hasLeader: false)
    /// Whether a link is made when its first message is sent.
    @usableFromInline var linksOnDemand = false

    /// The faults that a system of the given size tolerates.
    public init<System: ClusterSystem>(_ system: System, nodes: Int, durability: Durability) {
        self.init(
            system.faultModel(nodes: nodes), nodes: nodes, durability: durability, crashPoints: System.crashPoints)
        roles = ClusterRoles(of: system, nodes: nodes)
        linksOnDemand = System.linksOnDemand
    }

    /// The faults that a model allows.
    public init(_ model: FaultModel, nodes: Int, durability: Durability, crashPoints: [CrashPoint] = []) {
        self.nodes = nodes
        self.model = model
        self.durability = durability
        self.crashPoints = crashPoints
    }

    var losesAllInCrash: Bool { durability == .memory }

    /// Whether a node that has lost its disk can be started again.
    var canReplace: Bool { model.replacesNodes && model.tolerated > 0 }

    /// Whether the system is expected to tolerate a kind of fault.
    public func allows(_ kind: FaultRates.Kind) -> Bool { objection(to: kind) == nil }

    /// The reason why a kind of fault is excluded; nil if it is allowed.
    public func objection(to kind: FaultRates.Kind) -> String? {
        let hasDisk = durability != .memory
        let needsDisk = hasDisk ? nil : "nothing is on disk with durability memory"
        let needsRestart = model.restarts ? nil : "a node that has crashed can't start again"
        let needsPatience = model.delays == .any ? nil : "message and processing delays are assumed to be bounded"
        switch kind {
        case .crash:
            if !model.restarts { return model.tolerated > 0 ? nil : "no node may crash" }
            return hasDisk || canReplace ? nil : "a crashed node has forgotten everything with durability memory"
        case .blackout: return needsRestart ?? needsDisk
        case .tornWrite, .syncError: return needsRestart ?? (durability == .synced ? nil : "nothing is synced")
        case .diskFull: return needsRestart ?? needsDisk
        case .bitFlip, .misdirectedWrite:
            return needsRestart ?? needsDisk ?? (model.tolerated > 0 ? nil : "no node may lose its disk")
        case .wipe: return canReplace ? nil : "no node can be replaced"
        case .oneWay, .slowLink, .clog: return nodes > 1 ? needsPatience : "there is one node"
        case .clockJump: return model.clocks == .any ? nil : "clocks are assumed to be \(model.clocks)"
        case .pause, .partition, .slowDisk: return needsPatience
        case .disconnect: return nil
        case .membership: return roles.roster == nil ? "the members don't change" : nil
        case .crashPoint: return crashPoints.isEmpty ? "the algorithm has no crash points" : objection(to: .crash)
        case .clientCrash, .clientPause: return needsClients
        case .clientClockJump: return needsClients ?? objection(to: .clockJump)
        }
    }

    private var needsClients: String? { model.includesClients ? nil : "clients don't take part in the algorithm" }

    /// The reason why message loss, duplication and reordering are excluded; nil if they are allowed.
    public var objectionToMishaps: String? { model.links == .lossy ? nil : "links are assumed to be reliable" }

    /// Options without the faults that the system isn't expected to tolerate.
    func bounded(_ options: SimulationOptions) -> SimulationOptions {
        var bounded = options
        if model.links == .reliable {
            (bounded.network.loss, bounded.network.duplication, bounded.network.reordering) = (0, 0, 0)
            // A full queue would break a connection.
            bounded.network.capacityBytesPerSecond = 0
        }
        if model.clocks == .synchronised {
            bounded.clocks.skewNanoseconds = min(bounded.clocks.skewNanoseconds, .milliseconds(10))
        }
        return bounded
    }
}
