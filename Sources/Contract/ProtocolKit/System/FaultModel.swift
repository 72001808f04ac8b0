/// The failures that an algorithm claims to tolerate. Simulations and real runs inject no others unless asked to.
public struct FaultModel: Sendable, Hashable {
    /// The algorithm's assumption about the links between nodes.
    public enum Links: String, Sendable, Hashable {
        /// Messages may be lost, duplicated and reordered.
        case lossy
        /// Every message arrives once, in the order of sending; one for a node that is down waits until it is up.
        case reliable
    }

    /// The assumption about clocks that safety depends on.
    public enum Clocks: String, Sendable, Hashable {
        /// No assumption: timeouts only determine when something is attempted.
        case any
        /// All clocks run at about the same rate, as leases require.
        case steady
        /// Wall clocks show about the same time.
        case synchronised
    }

    /// The assumption about delays that safety depends on.
    public enum Delays: String, Sendable, Hashable {
        /// No assumption: messages may be delayed and nodes paused for any length of time.
        case any
        /// A node that doesn't respond within a timeout has crashed.
        case bounded
    }

    /// The number of arbitrary nodes that may fail permanently or lose their disks.
    public var tolerated: Int
    /// Larger sets of nodes that may fail as well, such as nodes with few votes. Their subsets may fail too.
    public var largerSets: [Set<Int>]
    /// The assumption about links.
    public var links: Links
    /// The assumption about clocks.
    public var clocks: Clocks
    /// How long messages and steps take.
    public var delays: Delays
    /// Whether a node that has crashed can start again from its log. Otherwise it is down permanently.
    public var restarts: Bool
    /// Whether a node that lost its disk can restart with the same identity and ``Recovery/isReplacement`` set. It
    /// doesn't count towards quorums until it has caught up, and in some systems never again.
    public var replacesNodes: Bool
    /// Whether clients are a part of the algorithm, like lease holders: they crash, pause, and have clocks of their
    /// own.
    public var includesClients: Bool

    /// Creates a model.
    public init(
        tolerated: Int, largerSets: [Set<Int>] = [], links: Links = .lossy, clocks: Clocks = .any,
        delays: Delays = .any, restarts: Bool = true, replacesNodes: Bool = false, includesClients: Bool = false
    ) {
        self.tolerated = tolerated
        self.largerSets = largerSets
        self.links = links
        self.clocks = clocks
        self.delays = delays
        self.restarts = restarts
        self.replacesNodes = replacesNodes
        self.includesClients = includesClients
    }

    /// Whether the system stays safe and available without these nodes.
    public func tolerates(lossOf nodes: Set<Int>) -> Bool {
        nodes.count <= tolerated || largerSets.contains { nodes.isSubset(of: $0) }
    }

    /// The model's inconsistencies for a cluster of this size. A catalogue rejects a system that has any.
    public func flaws(nodes: Int) -> [String] {
        var flaws: [String] = []
        if tolerated < 0 || tolerated >= max(nodes, 1) {
            flaws.append("it says that \(tolerated) of \(nodes) nodes may fail")
        }
        if let wrong = largerSets.first(where: { $0.count >= nodes || !$0.allSatisfy((0..<nodes).contains) }) {
            flaws.append("it says that nodes \(wrong.sorted()) of \(nodes) may fail")
        }
        return flaws
    }
}
