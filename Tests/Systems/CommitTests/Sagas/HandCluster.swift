import ByteCoding
import ProtocolKit

@testable import Banking
@testable import Commit

/// A small cluster for long-lived transactions in which the test controls message delivery. Writes are durable
/// immediately.
final class HandCluster<System: ClusterSystem> where System.Node: LongLivedNode {
    typealias Node = System.Node

    private let system: System
    private let members: [NodeID]
    private var nodes: [Node]
    private var effects: [Effects<Node>]
    private var logs: [[LogRecord]]
    private var snapshots: [(mark: SnapshotMark, data: Bytes)?]
    private var begun: (mark: SnapshotMark, data: [UInt8])?
    private var incarnations: [UInt64]
    private var now = UInt64.seconds(1)
    private var requests = UInt64(0)
    /// Messages on their way, oldest first.
    private(set) var messages: [(content: LongLivedMessage, from: Int, to: Int)] = []
    /// Answers to clients, by the number of the request.
    private(set) var answers: [UInt64: BankResponse] = [:]
    /// The events that nodes have counted.
    private(set) var counts: [ProtocolEvent: UInt64] = [:]
    /// Why a node has stopped itself.
    private(set) var halts: [String] = []

    init(_ options: [(String, String)] = [], mutation: String? = nil, nodes count: Int = 4) throws {
        let system = try System(options: VariantOptions(options), mutation: mutation)
        let members = (0..<UInt32(count)).map(NodeID.init)
        (self.system, self.members) = (system, members)
        effects = Array(repeating: Effects(), count: count)
        logs = Array(repeating: [], count: count)
        snapshots = Array(repeating: nil, count: count)
        incarnations = Array(repeating: 0, count: count)
        nodes = members.map { system.makeNode($0, members: members) }
        for node in nodes.indices { start(node) }
        ask(.open(first: 0, count: 12, balance: 1_000))
        settle()
    }

    // MARK: - Nodes

    private func start(_ node: Int) {
        incarnations[node] += 1
        nodes[node] = system.makeNode(members[node], members: members)
        effects[node] = Effects()
        step(
            node, .start(Recovery(incarnation: incarnations[node], seed: 1, snapshot: snapshots[node], log: logs[node]))
        )
        for other in nodes.indices where other != node && incarnations[other] > 0 {
            step(node, .linkUp(members[other]))
            step(other, .linkUp(members[node]))
        }
    }

    /// Kills a node and starts it again. Messages from it and to it are lost.
    func restart(_ node: Int) {
        messages.removeAll { $0.from == node || $0.to == node }
        for other in nodes.indices where other != node { step(other, .linkDown(members[node])) }
        start(node)
    }

    /// Puts a record into a node's log, to be found at its next start.
    func forge(_ record: LogRecord, at node: Int) { logs[node].append(record) }

    private func step(_ node: Int, _ input: Input<Node>) {
        nodes[node].step(input, at: Now(monotonic: now, wall: now), effects: &effects[node])
        guard carryOut(node) else { return }
        nodes[node].step(
            .persisted(through: effects[node].lastTicket), at: Now(monotonic: now, wall: now), effects: &effects[node])
        _ = carryOut(node)
    }

    /// Returns whether something was written.
    private func carryOut(_ node: Int) -> Bool {
        var hasWritten = false
        for effect in effects[node].list {
            switch effect {
            case .send(let message, let peer, _): messages.append((message, node, Int(peer.rawValue)))
            case .reply(let response, let token, _): answers[token.sequence] = response
            case .append(let record):
                logs[node].append(record)
                hasWritten = true
            case .discardPrefix(let index): logs[node].removeAll { $0.index <= index }
            case .beginSnapshot(let mark): begun = (mark, [])
            case .writeSnapshot(let data): begun?.data += data.array
            case .commitSnapshot: snapshots[node] = begun.map { ($0.mark, Bytes($0.data)) }
            case .count(let event, let times): counts[event, default: 0] += times
            case .halt(let reason): halts.append(reason)
            default: break
            }
        }
        effects[node].removeAll()
        return hasWritten
    }

    // MARK: - Clients

    /// Sends a request to a node.
    ///
    /// - Returns: its number among ``answers``.
    @discardableResult
    func ask(_ request: LongLivedRequest, at node: Int = 0) -> UInt64 {
        requests += 1
        step(node, .request(request, RequestToken(connection: ConnectionID(1), sequence: requests)))
        return requests
    }

    @discardableResult
    func ask(_ operation: BankOperation) -> UInt64 { ask(.bank(BankRequest(operation))) }

    /// The answer to a request, once no message is on its way.
    func answer(to request: LongLivedRequest, at node: Int = 0) -> BankResponse? {
        let number = ask(request, at: node)
        settle()
        return answers[number]
    }

    func answer(to operation: BankOperation) -> BankResponse? { answer(to: .bank(BankRequest(operation))) }

    /// The balances of all twelve accounts at rest.
    var balances: [Int64]? { answer(to: .balances(first: 0, count: 12))?.values }

    // MARK: - Messages and time

    /// Delivers the oldest message; returns false if there is none.
    func deliver() -> Bool {
        guard !messages.isEmpty else { return false }
        let message = messages.removeFirst()
        step(message.to, .message(message.content, from: members[message.from]))
        return true
    }

    /// Sends a message that a node had sent before.
    func send(_ message: (content: LongLivedMessage, from: Int, to: Int)) { messages.append(message) }

    /// Loses all messages that are on their way.
    func loseMessages() { messages = [] }

    /// Lets time pass, and triggers the nodes' timers.
    func wait(milliseconds: UInt64) {
        now += .milliseconds(milliseconds)
        for node in nodes.indices { step(node, .timer(.tick)) }
    }

    /// Delivers messages and lets time pass until nothing more happens. Nodes ask again within two seconds.
    func settle() {
        var idle = 0
        while idle < 5 {
            idle += 1
            while deliver() { idle = 0 }
            wait(milliseconds: 500)
        }
    }
}
