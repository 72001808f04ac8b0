import ByteCoding
import ProtocolKit
import RESP
import Testing

@testable import Transactional
@testable import Transactions

/// A store's nodes without a network or a disk: messages arrive at once, and records are durable at once.
struct InstantCluster {
    private(set) var nodes: [StoreNode] = []
    private let make: (NodeID) -> StoreNode
    private var effects: [Effects<StoreNode>]
    private var logs: [[LogRecord]]
    /// The checkpoint that each node is writing, and its last complete one.
    private(set) var pieces: [Int: (mark: SnapshotMark, data: [Bytes])] = [:]
    private var checkpoints: [Int: (mark: SnapshotMark, data: Bytes)] = [:]
    private var now = UInt64.seconds(1)
    private var starts: UInt64 = 0
    private var sequence: UInt64 = 0
    private var answers: [UInt64: StoreResponse] = [:]

    init<System: StoreSystem>(_: System.Type, _ options: [(name: String, value: String)] = [], nodes count: Int = 1)
        throws
    {
        let (system, members) = (
            try System(options: VariantOptions(options), mutation: nil), (0..<UInt32(count)).map(NodeID.init)
        )
        make = { system.makeNode($0, members: members) }
        (nodes, effects, logs) = (members.map(make), members.map { _ in Effects() }, members.map { _ in [] })
        for node in 0..<count { restart(node) }
    }

    mutating func restart(_ node: Int) {
        starts += 1
        (nodes[node], effects[node]) = (make(NodeID(UInt32(node))), Effects())
        pieces[node] = nil
        step(node, .start(Recovery(incarnation: starts, seed: 1, snapshot: checkpoints[node], log: logs[node])))
    }

    mutating func step(_ node: Int, _ input: Input<StoreNode>) {
        let time = Now(monotonic: now, wall: now)
        nodes[node].step(input, at: time, effects: &effects[node])
        nodes[node].step(.persisted(through: effects[node].lastTicket), at: time, effects: &effects[node])
        let list = effects[node].list
        effects[node].removeAll()
        for case .append(let record) in list { logs[node].append(record) }
        for effect in list {
            switch effect {
            case .beginSnapshot(let mark): pieces[node] = (mark, [])
            case .writeSnapshot(let data): pieces[node]?.data.append(data)
            case .commitSnapshot:
                checkpoints[node] = pieces.removeValue(forKey: node).map { ($0, Bytes($1.flatMap(\.array))) }
            case .discardPrefix(let last): logs[node].removeAll { $0.index <= last }
            default: break
            }
        }
        for case .reply(let response, let token, _) in list { answers[token.sequence] = response }
        for case .send(let message, let peer, _) in list {
            step(Int(peer.rawValue), .message(message, from: NodeID(UInt32(node))))
        }
    }

    mutating func pass(milliseconds: UInt64) {
        now += .milliseconds(milliseconds)
        for node in nodes.indices { step(node, .timer(TimerID(1))) }
    }

    /// Sends a command, and returns the number under which its answer will be.
    mutating func send(_ text: String, to node: Int = 0, by client: UInt64 = 1) throws -> UInt64 {
        let request = try Array((text + "\r\n").utf8).withUnsafeBytes { region -> StoreRequest? in
            guard case .command(let command, _) = try RESPCommandParser().parse(region) else { return nil }
            return try StoreRequest(command)
        }
        sequence += 1
        step(node, .request(try #require(request), RequestToken(connection: ConnectionID(client), sequence: sequence)))
        return sequence
    }

    func answer(to request: UInt64) -> StoreResponse? { answers[request] }

    /// Sends commands, and returns the answer to the last; nil if it waits.
    @discardableResult
    mutating func ask(_ commands: String..., to node: Int = 0, by client: UInt64 = 1) throws -> StoreResponse? {
        var last: UInt64 = 0
        for command in commands { last = try send(command, to: node, by: client) }
        return answer(to: last)
    }

    mutating func timestamp(_ command: String = "BEGIN", by client: UInt64 = 1) throws -> UInt64 {
        guard case .timestamp(let id)? = try ask(command, by: client) else {
            throw CommandError.unsupported("no timestamp")
        }
        return id
    }

    var isIdle: Bool { nodes.allSatisfy(\.isIdle) }
}

extension StoreResponse {
    static func list(_ elements: Int64...) -> StoreResponse {
        .value(elements.reduce(StoredValue()) { $0.appending($1) })
    }
}
