import ByteCoding
import KeyValue
import ProtocolKit

@testable import Routing

/// The nodes of a system, with a network and disks that take no time.
struct InstantCluster<System: ClusterSystem> where System.Node.Response == KeyValueResponse {
    typealias Node = System.Node

    var nodes: [Node]
    /// The nodes that get no input.
    var down: Set<Int> = []
    /// The answers to requests, in order.
    private(set) var answers: [KeyValueResponse] = []
    private let system: System
    private var effects: [Effects<Node>]
    private var logs: [[LogRecord]]
    private var timers: [(node: Int, timer: TimerID, time: UInt64)] = []
    private var starts = UInt64(1)
    private var now = UInt64.seconds(1)

    init(_ options: String, nodes count: UInt32 = 6) throws {
        let system = try System(options: try Variant(parsing: "s[\(options)]").options, mutation: nil)
        let members = (0..<count).map { NodeID($0) }
        self.system = system
        nodes = members.map { system.makeNode($0, members: members) }
        effects = members.map { _ in Effects() }
        logs = members.map { _ in [] }
        give(nodes.indices.map { (.start(Recovery(incarnation: 1, seed: 1)), $0) })
    }

    /// Follows inputs until no message is left.
    private mutating func give(_ first: [(Input<Node>, Int)]) {
        var inputs = first[...]
        while let (input, node) = inputs.popFirst() {
            guard !down.contains(node) else { continue }
            nodes[node].step(input, at: Now(monotonic: now, wall: now), effects: &effects[node])
            for effect in effects[node].list {
                switch effect {
                case .send(let message, let peer, _):
                    inputs.append((.message(message, from: NodeID(UInt32(node))), peer.place))
                case .reply(let response, _, _): answers.append(response)
                case .append(let record):
                    logs[node].append(record)
                    inputs.append((.persisted(through: effects[node].lastTicket), node))
                case .setTimer(let timer, let time):
                    timers = timers.filter { ($0.node, $0.timer) != (node, timer) } + [(node, timer, time)]
                default: break
                }
            }
            effects[node].removeAll()
        }
    }

    /// Sends requests at the same time.
    mutating func send(_ requests: [(request: Node.Request, node: Int)]) {
        give(requests.map { (.request($0.request, RequestToken(connection: ConnectionID(1), sequence: 0)), $0.node) })
    }

    /// The answer to a request; nil if it needs time.
    @discardableResult
    mutating func ask(_ request: Node.Request, at node: Int = 0) -> KeyValueResponse? {
        answers = []
        send([(request, node)])
        return answers.last
    }

    /// Starts a node again, from its log or as a replacement without it. A replacement can't know how often it has
    /// started, and gets the first incarnation.
    mutating func restart(_ node: Int, losingData: Bool = false) {
        if losingData { logs[node] = [] }
        (starts, now) = (starts + 1, now + .milliseconds(1))
        down.remove(node)
        timers.removeAll { $0.node == node }
        nodes[node] = system.makeNode(NodeID(UInt32(node)), members: nodes.indices.map { NodeID(UInt32($0)) })
        var recovery = Recovery(incarnation: losingData ? 1 : starts, seed: 1, log: logs[node])
        recovery.isReplacement = losingData
        give([(.start(recovery), node)])
    }

    /// Lets time pass until no timer is left, or for at most this long.
    mutating func rest(for nanoseconds: UInt64 = .seconds(60)) {
        let end = now + nanoseconds
        while let place = timers.indices.min(by: { timers[$0].time < timers[$1].time }), timers[place].time <= end {
            let due = timers.remove(at: place)
            now = max(now, due.time)
            give([(.timer(due.timer), due.node)])
        }
    }

    func count(_ event: String) -> Int { Int(effects[0].ownCounts[event] ?? 0) }
}

typealias InstantStore = InstantCluster<ShardedStoreSystem>

extension InstantCluster where System == ShardedStoreSystem {
    mutating func fill(keys: Int) {
        let value = Bytes(Array(repeating: 1, count: 92))
        for key in 0..<keys { ask(.service(KeyValueRequest(.put(key: Bytes("key-\(1_000 + key)"), value: value)))) }
    }

    /// Each key with each node that holds it.
    var copies: Set<String> { Set(nodes.flatMap { node in node.state.table.items.map { "\($0.key) \(node.id)" } }) }
}
