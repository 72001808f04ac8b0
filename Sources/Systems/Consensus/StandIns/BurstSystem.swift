import ByteCoding
import ProtocolKit
import RESP
import Verification

/// Wraps a key-value system so that its clients send bursts, which test that a connection keeps its order.
struct BurstSystem<Base: ClusterSystem>: ClusterSystem {
    typealias ProvidedService = BurstService

    let base: Base

    static var descriptor: SystemDescriptor { Base.descriptor }

    init(options: VariantOptions, mutation: String?) throws(OptionError) {
        base = try Base(options: options, mutation: mutation)
    }

    func check(nodes: Int) throws(OptionError) { try base.check(nodes: nodes) }
    func makeNode(_ id: NodeID, members: [NodeID]) -> Base.Node { base.makeNode(id, members: members) }
    func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64
    ) -> BurstClient<Base.Node> {
        BurstClient(number: number, members: members, server: preferred, timeout: timeoutNanoseconds)
    }
    func costs(nodes: Int) -> [OperationCost] { [] }
    func faultModel(nodes: Int) -> FaultModel { base.faultModel(nodes: nodes) }
    func roles(of node: NodeID, nodes: Int) -> [String] { base.roles(of: node, nodes: nodes) }
    var hasLeader: Bool { base.hasLeader }
    static func rareOptions(seed: UInt64) -> VariantOptions { Base.rareOptions(seed: seed) }
    static func replicaState(of node: Base.Node) -> ReplicaState? { Base.replicaState(of: node) }
    static var invariants: [InvariantCheck<Base.Node>] { Base.invariants }
}

/// Sends each burst to one server at once. It is sent again only if every command was refused.
struct BurstClient<Node: ProtocolNode>: ProtocolClient, Sendable {
    typealias Operation = BurstService.Burst
    typealias Result = [RESPValue]

    private struct Pending {
        let operation: OperationID
        let deadline: UInt64
        var server: NodeID
        var answers: [RESPValue?] = []
        /// Every command was refused, and the burst waits to be sent again.
        var isHeld = false
    }

    private let number: Int
    private let members: [NodeID]
    private let timeout: UInt64
    private var server: NodeID
    private var bursts = UInt64(0)
    private var pending: [(burst: UInt64, Pending)] = []

    init(number: Int, members: [NodeID], server: NodeID, timeout: UInt64) {
        self.number = number
        self.members = members
        self.server = server
        self.timeout = timeout
    }

    mutating func step(_ input: ClientInput<Self>, at now: Now, effects: inout ClientEffects<Self>) {
        switch input {
        case .start, .connected, .notice: break
        case .invoke(let operation, _):
            bursts += 1
            pending.append(
                (bursts, Pending(operation: operation, deadline: now.monotonic + timeout, server: server)))
            send(pending.count - 1, &effects)
        case .response(let response, let request, let node): take(response, request, from: node, now, &effects)
        case .unreachable(let lost):
            leave(lost)
            end(.failed(.unreachable), &effects) { $1.server == lost }
        case .disconnected(let lost):
            leave(lost)
            end(.indeterminate(.disconnected), &effects) { $1.server == lost }
        case .timer(let timer):
            guard let place = pending.firstIndex(where: { $0.burst == UInt64(timer.rawValue) }) else { return }
            if pending[place].1.isHeld, now.monotonic < pending[place].1.deadline { return send(place, &effects) }
            leave(pending[place].1.server)
            end(.indeterminate(.timedOut), &effects) { burst, _ in burst == UInt64(timer.rawValue) }
        }
    }

    private mutating func send(_ place: Int, _ effects: inout ClientEffects<Self>) {
        let burst = pending[place].burst
        let commands = Operation.commands("\(number)-\(burst)")
        for (place, command) in commands.enumerated() {
            effects.request(Self.request(command), id: RequestID(burst << 8 | UInt64(place)), to: server)
        }
        pending[place].1.server = server
        pending[place].1.answers = Array(repeating: nil, count: commands.count)
        pending[place].1.isHeld = false
        effects.setTimer(TimerID(UInt32(burst)), at: pending[place].1.deadline)
    }

    private static func request(_ words: [String]) -> Node.Request {
        var writer = ByteWriter()
        writer.writeArrayHeader(words.count)
        for word in words { writer.writeBulk(Bytes(word)) }
        let parser = RESPCommandParser()
        defer { withExtendedLifetime(parser) {} }
        guard case .command(let command, _)? = try? parser.parse(writer.readable),
            let request = try? Node.Request(command)
        else {
            preconditionFailure("\(words) is not a command of \(Node.self)")
        }
        return request
    }

    private mutating func take(
        _ response: Node.Response, _ request: RequestID, from node: NodeID, _ now: Now,
        _ effects: inout ClientEffects<Self>
    ) {
        guard let place = pending.firstIndex(where: { $0.burst == request.rawValue >> 8 }) else { return }
        var value = RESPValue.error("refused")
        switch response.refusal {
        case nil:
            var writer = ByteWriter()
            response.encode(into: &writer)
            if let parsed = try? RESPValue.parse(writer.readable) { value = parsed.value }
        case .redirect(let other): if server == node { server = other }
        default: leave(node)
        }
        pending[place].1.answers[Int(request.rawValue & 0xFF)] = value
        let answers = pending[place].1.answers.compactMap(\.self)
        guard answers.count == pending[place].1.answers.count else { return }
        if answers.allSatisfy({ if case .error = $0 { true } else { false } }) {
            pending[place].1.isHeld = true
            return effects.setTimer(TimerID(UInt32(pending[place].burst)), at: now.monotonic + .milliseconds(20))
        }
        end(.answered(answers), &effects) { burst, _ in burst == request.rawValue >> 8 }
    }

    private mutating func leave(_ lost: NodeID) {
        guard server == lost, let place = members.firstIndex(of: lost) else { return }
        server = members[(place + 1) % members.count]
    }

    private mutating func end(
        _ completion: Completion<Result>, _ effects: inout ClientEffects<Self>, _ isMeant: (UInt64, Pending) -> Bool
    ) {
        for place in pending.indices.reversed() where isMeant(pending[place].burst, pending[place].1) {
            let (burst, item) = pending.remove(at: place)
            effects.cancelTimer(TimerID(UInt32(burst)))
            effects.complete(item.operation, completion)
        }
    }
}
