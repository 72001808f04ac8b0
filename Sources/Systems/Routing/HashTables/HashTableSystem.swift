import KeyValue
import ProtocolKit
import Verification
import Workload

/// The options of a hash table and of its overlay.
struct TableOptions<Routes: Overlay>: SystemOptions {
    /// The overlay of a node that knows no member.
    let routes: Routes
    let replicas: Int
    let spares: Int
    let maintenanceNanoseconds: UInt64
    let republishNanoseconds: UInt64
    let timeoutNanoseconds: UInt64
    /// The mean length of a member's life; 0 if members stay.
    let sessionNanoseconds: UInt64
    let fault: TableFault?

    init(_ options: inout OptionReader) {
        routes = Routes(&options)
        replicas = options.integer("replicas", 1...32, default: 3, "members that hold a key")
        spares = options.integer(
            "spares", 0...10_000, default: 0, "the last nodes, which aren't members until they join")
        maintenanceNanoseconds = options.timeout(
            "maintenance-ms", 1...3_600_000, default: 1_000, "interval of a member's rounds of maintenance")
        republishNanoseconds = options.timeout(
            "republish-ms", 1...86_400_000, default: 5_000, "time after which a key is stored on its replicas again")
        timeoutNanoseconds = options.timeout(
            "timeout-ms", 1...60_000, default: 250, "time after which a silent member is taken for dead")
        sessionNanoseconds = options.milliseconds(
            "session-ms", 0...86_400_000, default: 0,
            "churn: mean time until a member fails and a new one joins in its place; 0: never")
        fault = options.plantedFault()
        if replicas > routes.mostCopies {
            options.refuse(
                .invalidValue(
                    option: "replicas", value: "\(replicas)",
                    valid: "1...\(routes.mostCopies), the members that a lookup finds"))
        }
    }

    func switchboard(of me: Contact, nodes: Int, random: SeededGenerator) -> Switchboard {
        Switchboard(me: me, nodes: nodes, copies: replicas, timeout: timeoutNanoseconds, random: random)
    }
}

/// The planted faults of all hash tables.
enum TableFault: String, PlantedFault {
    case neverRepublish = "never-republish: a key is stored again on the members that have become its replicas"
}

/// The catalogue entry of a distributed hash table.
public struct HashTableSystem<Routes: Overlay>: ClusterSystem {
    /// A member or a spare.
    public typealias Node = TableNode<Routes>
    /// A client of any member.
    public typealias Client = KeyValueClient<Node>
    public typealias ProvidedService = TableService

    private let options: TableOptions<Routes>

    public static var descriptor: SystemDescriptor {
        SystemDescriptor(
            name: Routes.facts.name, family: .placement, summary: Routes.facts.summary, source: Routes.facts.source,
            options: TableOptions<Routes>.self, defaultNodes: 16, nodeRange: 1...65_535
        ).noting(SystemNotes.hashTable.adding(notesOf: Routes.self))
    }

    public init(options: VariantOptions, mutation: String? = nil) throws(OptionError) {
        self.options = try TableOptions(options, mutation: mutation, for: Self.descriptor)
    }

    private var fewestMembers: Int { max(options.replicas, options.routes.fewestMembers) }

    /// Checks that there are enough first members.
    public func check(nodes: Int) throws(OptionError) {
        guard nodes - options.spares < fewestMembers else { return }
        let spares = options.spares > 0 ? " besides the spares" : ""
        throw .unsuitable("these options need at least \(fewestMembers) nodes\(spares)", system: Routes.facts.name)
    }

    /// The last nodes are spares. Each node takes the orders about itself.
    public func roster(nodes: Int) -> Roster? {
        var roster = Roster(members: 0..<max(1, nodes - options.spares), of: nodes, fewest: fewestMembers)
        roster.churnTimer = Node.session
        return roster
    }

    /// `member` or `spare`, by what the node is at first.
    public func role(of node: NodeID, nodes: Int) -> String? {
        node.place < nodes - options.spares ? "member" : "spare"
    }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> Node {
        TableNode(id: id, nodes: members.count, options: options)
    }

    /// Creates a client that hasn't started yet. Every member coordinates, so the clients are spread over them.
    public func makeClient(number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64) -> Client {
        KeyValueClient(
            members: members, preferred: members[number % members.count], timeoutNanoseconds: timeoutNanoseconds)
    }

    /// A read may miss a write while members change, and a key is lost with its last replica.
    public var promise: ConsistencyModel { .eventual }
    public static var operationKinds: [String] { ["get", "put"] }
    /// A member talks to few others.
    public static var linksOnDemand: Bool { true }
    /// Values and routing tables are soft state.
    public static var usesDisk: Bool { false }

    /// The costs where they are the same for every key: if all members are replicas, and a lookup asks them all at once.
    public func costs(nodes: Int) -> [OperationCost] {
        guard options.spares == 0, nodes > 1, nodes <= options.replicas,
            let lookup = options.routes.fixedLookupMessages(members: nodes)
        else { return [] }
        return Self.operationKinds.map {
            OperationCost(kind: $0, messageDelays: 6, messages: lookup + 2 * (nodes - 1), syncDelays: 0, syncs: 0)
        }
    }

    /// The overlay's model.
    public func faultModel(nodes: Int) -> FaultModel { options.routes.faultModel(nodes: nodes) }

    /// Maintenance that keeps up with the simulator's faults, and the faults that expose each planted fault.
    public static func circumstances(for mutation: String?) -> Circumstances {
        switch TableFault(named: mutation) {
        case .neverRepublish: ["keys 100", "workload get=99,put=1", "membership every 500ms"]
        case nil: Routes.circumstances(for: mutation)
        }
    }

    /// The overlay's invariants, and the place of the values at rest.
    public static var invariants: [InvariantCheck<Node>] {
        Routes.invariants + [InvariantCheck(resting: ValuesAtHome<Routes>())]
    }
}
