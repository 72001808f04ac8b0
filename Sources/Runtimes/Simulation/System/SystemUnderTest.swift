import ByteCoding
import ProtocolKit
import Verification
import Workload

/// The part of a simulated run that knows a system's types: its nodes, clients, operations, judge and invariants. It
/// turns the ``Engine``'s bytes into values, and back, as the real runtimes do.
///
/// Its steps are compiled for each pair of client and service, so code that needs no types belongs in the engine.
@usableFromInline
final class SystemUnderTest<Client: ProtocolClient, ProvidedService: Service>
where ProvidedService.Operation == Client.Operation, ProvidedService.Result == Client.Result {
    @usableFromInline typealias Node = Client.Node

    @usableFromInline
    struct Activity {
        @usableFromInline var source: ProvidedService.Source
        /// The operation under way.
        @usableFromInline var operation: ProvidedService.Operation?
        /// The operation that must follow the last one.
        @usableFromInline var followUp: ProvidedService.Operation?

        @inlinable
        init(_ source: ProvidedService.Source) { self.source = source }
    }

    @usableFromInline let options: SimulationOptions
    @usableFromInline let world: FaultWorld
    @usableFromInline let servers: NodesUnderTest<Node>
    /// Creates an unstarted client, attached to the node that the system assigns to it.
    @usableFromInline let makeClient: (_ number: Int) -> Client
    private let replicaState: (Int) -> ReplicaState?
    /// The source of operations that are never sent.
    private var droppedSource: ProvidedService.Source?
    @exclusivity(unchecked) @usableFromInline var clients: OwnedArray<Client>
    @exclusivity(unchecked) @usableFromInline var clientEffects = ClientEffects<Client>()
    @exclusivity(unchecked) @usableFromInline var malformedAnswers = 0
    @exclusivity(unchecked) @usableFromInline var users: [Activity]
    @exclusivity(unchecked) @usableFromInline var judge: ProvidedService.Judge
    @usableFromInline let prologue: [ProvidedService.Operation]
    @exclusivity(unchecked) @usableFromInline var epilogue: [ProvidedService.Operation]
    @exclusivity(unchecked) @usableFromInline var writer = ByteWriter(capacity: 4096)

    var nodes: NodeStore<Node> { servers.nodes }

    @inlinable
    convenience init<System: ClusterSystem>(_ system: System, options: SimulationOptions)
    where System.Client == Client, System.ProvidedService == ProvidedService {
        self.init(system, options: options, invariants: System.invariants)
    }

    /// - Parameter invariants: listed by the caller, which knows the types that they are compiled for.
    @usableFromInline @inline(never) @_semantics("optimize.no.crossmodule")
    init<System: ClusterSystem>(_ system: System, options: SimulationOptions, invariants: [InvariantCheck<Node>])
    where System.Client == Client, System.ProvidedService == ProvidedService {
        self.options = options
        world = FaultWorld(system, nodes: options.nodes, durability: options.durability)
        servers = NodesUnderTest(options: options, invariants: invariants, makeNode: system.makeNode)
        replicaState = { [servers] in System.replicaState(of: servers.nodes[$0]) }
        let (workload, members) = (options.seededWorkload, options.members)
        makeClient = { number in
            let seat = System.seat(ofClient: number, nodes: members.count).map { Int($0.rawValue) }
            return system.makeClient(
                number: number, members: members,
                preferred: members[seat ?? options.preferredNode ?? number % members.count],
                timeoutNanoseconds: options.operationTimeoutNanoseconds)
        }
        clients = OwnedArray((0..<options.clients).map(makeClient))
        let total = options.clients * options.usersPerClient
        users = (0..<total).map { user in
            var own = options.workloadsOfClients.dropFirst(user / options.usersPerClient).first ?? workload
            own.seed = workload.seed
            return Activity(ProvidedService.Source(user: user, users: total, options: own))
        }
        judge = ProvidedService.Judge(options: workload, promise: system.promise)
        prologue = ProvidedService.Source.prologue(options: workload)
        epilogue = ProvidedService.Source.epilogue(options: workload)
    }

    /// The engine that runs the system. The steps are closures that are formed here, where the types are known, and so
    /// compiled for this system. A method that is called through a protocol or a base class would be the unspecialised one,
    /// which takes several times as long.
    @inlinable @inline(never)
    func engine() -> Engine {
        Engine(
            options: options, world: world, system: self,
            stepNode: { [servers] engine, node, event, cause in servers.step(node, event, cause: cause, in: engine) },
            stepClient: { engine, client, event, cause in self.step(client: client, event, cause: cause, in: engine) })
    }
}

/// The type-erased interface for the engine's infrequent calls into the system.
@usableFromInline
protocol AnySystemUnderTest: AnyObject {
    /// Number of operations to be done before the load.
    var prologueCount: Int { get }
    /// Number of operations to be done after the load.
    var epilogueCount: Int { get }
    /// Adds the users' final reads to those operations.
    func addFinalReads()
    /// Draws the kind of an operation that no user sends.
    func drawKind() -> Int
    /// Discards the state of a crashed node.
    func stopNode(_ node: Int)
    /// Makes a node report the crash points that it reaches.
    func await(pointAt node: Int)
    /// The status that a running node reports.
    func status(of node: Int) -> NodeStatus
    /// The state that a running node reports.
    func replicaState(of node: Int) -> ReplicaState?
    /// Completes a user's operation as indeterminate.
    func abandon(operationOf user: Int, _ error: OperationError, in engine: Engine)
    /// Whether an invariant has a goal for the end of the run.
    var hasGoals: Bool { get }
    /// How far each of these goals has been reached.
    var restingStates: [(name: String, state: RestingState)] { get }
    func verdicts(budgetNanoseconds: UInt64) -> [JudgedProperty]
    func consistency(knowing verdicts: [JudgedProperty], budgetNanoseconds: UInt64) -> ConsistencyEvidence?
    /// Figures that the judge takes from the history.
    var figures: [(name: String, value: Double)] { get }
    func describe(message: Bytes) -> String
    /// The operation that a user has under way, in words.
    func describe(operationOf user: Int) -> String
}

extension SystemUnderTest: AnySystemUnderTest {
    @usableFromInline var prologueCount: Int { prologue.count }
    @usableFromInline var epilogueCount: Int { epilogue.count }

    @usableFromInline
    func addFinalReads() { epilogue += ProvidedService.Source.finalReads(of: users.lazy.map { $0.source }) }

    @usableFromInline
    func drawKind() -> Int {
        var source = droppedSource.take() ?? users[0].source
        defer { droppedSource = source }
        return ProvidedService.kind(of: source.next())
    }

    @usableFromInline
    func stopNode(_ node: Int) {
        nodes.stop(node)
        servers.effects[node] = Effects()
    }

    @usableFromInline
    func await(pointAt node: Int) { servers.effects[node].isAwaitedAtPoints = true }

    @usableFromInline
    func status(of node: Int) -> NodeStatus { nodes[node].status }

    @usableFromInline
    func replicaState(of node: Int) -> ReplicaState? { replicaState(node) }

    @usableFromInline
    func abandon(operationOf user: Int, _ error: OperationError, in engine: Engine) {
        complete(user, .indeterminate(error), cause: Cause(), in: engine)
    }

    @usableFromInline
    func verdicts(budgetNanoseconds: UInt64) -> [JudgedProperty] {
        var verdicts = judge.verdicts(budgetNanoseconds: budgetNanoseconds)
        if verdicts.contains(where: { $0.verdict.isViolated }) { verdicts = naming.applied(to: verdicts) }
        guard let doubt = doubt(aboutMalformedAnswers: malformedAnswers) else { return verdicts }
        for place in verdicts.indices where verdicts[place].verdict.isCorrect {
            verdicts[place].verdict = .unknown(reason: doubt)
        }
        return verdicts
    }

    private var naming: ClientNaming { ClientNaming(of: judge, .consecutive(usersPerClient: options.usersPerClient)) }

    private var goals: [InvariantCheck<Node>] {
        guard let invariants = servers.invariants else { return [] }
        return sequence(first: invariants) { $0.rest }.map { $0.first }.filter { $0.atRest != nil }
    }

    @usableFromInline var hasGoals: Bool { !goals.isEmpty }

    @usableFromInline var restingStates: [(name: String, state: RestingState)] {
        goals.map { ($0.name, $0.atRest?(nodes.states) ?? .reached) }
    }

    @usableFromInline
    func consistency(knowing verdicts: [JudgedProperty], budgetNanoseconds: UInt64) -> ConsistencyEvidence? {
        judge.consistency(knowing: verdicts, budgetNanoseconds: budgetNanoseconds).map { naming.applied(to: $0) }
    }

    @usableFromInline var figures: [(name: String, value: Double)] { judge.figures }

    @usableFromInline
    func describe(message: Bytes) -> String {
        (try? Node.Message(decoding: message)).map(ShortText.of) ?? "\(message.count) bytes"
    }

    @usableFromInline
    func describe(operationOf user: Int) -> String { users[user].operation.map { "\($0)" } ?? "nothing" }
}
