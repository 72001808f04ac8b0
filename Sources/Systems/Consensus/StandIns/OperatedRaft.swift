import KeyValue
import ProtocolKit
import Verification
import Workload

/// Raft with an operator that requests random membership changes and leadership transfers under load.
///
/// The option `operator-ms` is the mean interval in milliseconds.
struct OperatedRaft: ClusterSystem {
    typealias ProvidedService = KeyValueService

    private static let option = "operator-ms"
    private let base: RaftSystem
    private let interval: Double

    static var descriptor: SystemDescriptor { RaftSystem.descriptor }

    init(options: VariantOptions, mutation: String?) throws(OptionError) {
        interval = options[Self.option].flatMap(Double.init) ?? 0
        base = try RaftSystem(
            options: VariantOptions(options.values.filter { $0.name != Self.option }), mutation: mutation)
    }

    func makeNode(_ id: NodeID, members: [NodeID]) -> RaftSystem.Node { base.makeNode(id, members: members) }
    func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64
    ) -> OperatorClient {
        let user = base.makeClient(
            number: number, members: members, preferred: preferred, timeoutNanoseconds: timeoutNanoseconds)
        return OperatorClient(user: user, members: members, interval: number == 0 ? interval : 0)
    }
    func costs(nodes: Int) -> [OperationCost] { base.costs(nodes: nodes) }
    var hasLeader: Bool { true }
    /// A change leaves three voters at least.
    func faultModel(nodes: Int) -> FaultModel {
        var model = base.faultModel(nodes: nodes)
        if interval > 0 { model.tolerated = min(model.tolerated, 1) }
        return model
    }
    static func rareOptions(seed: UInt64) -> VariantOptions { RaftSystem.rareOptions(seed: seed) }
    static func replicaState(of node: RaftSystem.Node) -> ReplicaState? { RaftSystem.replicaState(of: node) }
    static var invariants: [InvariantCheck<RaftSystem.Node>] { RaftSystem.invariants }
}

/// A client of the key-value store that also asks for changes of the cluster.
struct OperatorClient: ProtocolClient, Sendable {
    typealias Node = RaftSystem.Node
    typealias Operation = KeyValueCommand
    typealias Result = KeyValueResponse

    /// The minimum number of voters, so that a lost disk never holds the only copy.
    private static let fewestVoters = 3
    private static let timer = TimerID(.max)
    /// The first of the operator's requests; the user's have lower numbers, or the highest.
    private static let first = UInt64(1) << 62

    private var user: RaftSystem.Client
    private let members: [NodeID]
    private let interval: Double
    private var random = SeededGenerator(seed: 0)
    private var leader: NodeID
    private var count = UInt64(0)
    private var isTimerSet = false

    init(user: RaftSystem.Client, members: [NodeID], interval: Double) {
        self.user = user
        self.members = members
        self.interval = interval
        leader = members[0]
    }

    mutating func step(_ input: ClientInput<Self>, at now: Now, effects: inout ClientEffects<Self>) {
        switch input {
        case .start(let seed):
            random = SeededGenerator(seed: seed)
            pass(.start(seed: seed), at: now, &effects)
        case .invoke(let id, let operation):
            // Only client activity starts the timer, so that an idle cluster settles.
            if interval > 0, !isTimerSet {
                isTimerSet = true
                let pause = random.exponential(mean: interval * 1_000_000)
                effects.setTimer(Self.timer, at: now.monotonic + 1 + UInt64(pause))
            }
            pass(.invoke(id, operation), at: now, &effects)
        case .timer(Self.timer):
            isTimerSet = false
            count += 1
            effects.request(.administration(randomChange()), id: RequestID(Self.first + count), to: leader)
        case .response(let response, let request, _) where request.rawValue / Self.first == 1:
            if case .redirect(let other)? = response.refusal { leader = other }
            if response.refusal == .noLeader { leader = members[random.below(members.count)] }
        case .response(let response, let request, let node):
            pass(.response(response, to: request, from: node), at: now, &effects)
        case .notice(let notice, let node): pass(.notice(notice, from: node), at: now, &effects)
        case .connected(let node): pass(.connected(node), at: now, &effects)
        case .unreachable(let node): pass(.unreachable(node), at: now, &effects)
        case .disconnected(let node): pass(.disconnected(node), at: now, &effects)
        case .timer(let timer): pass(.timer(timer), at: now, &effects)
        }
    }

    private mutating func pass(
        _ input: ClientInput<RaftSystem.Client>, at now: Now, _ effects: inout ClientEffects<Self>
    ) {
        var wanted = ClientEffects<RaftSystem.Client>()
        user.step(input, at: now, effects: &wanted)
        for effect in wanted.list {
            switch effect {
            case .request(let request, let id, let server): effects.request(request, id: id, to: server)
            case .complete(let operation, let completion): effects.complete(operation, completion)
            case .setTimer(let timer, let deadline): effects.setTimer(timer, at: deadline)
            case .cancelTimer(let timer): effects.cancelTimer(timer)
            }
        }
    }

    /// A random change, which the leader rejects if it is invalid.
    private mutating func randomChange() -> RaftAdministration {
        let node = members[random.below(members.count)]
        switch random.below(10) {
        case 0..<3: return .transfer(node)
        case 3..<5: return .addLearner(node)
        case 5..<7: return .promote(node)
        default:
            var nodes = members
            random.shuffle(&nodes)
            let floor = min(Self.fewestVoters, nodes.count)
            return .setVoters(Array(nodes.prefix(floor + random.below(nodes.count - floor + 1))))
        }
    }
}
