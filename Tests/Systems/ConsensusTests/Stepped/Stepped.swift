import KeyValue
import ByteCoding
import ProtocolKit

@testable import Consensus

/// One node driven by hand, input by input, with a disk that remembers what was synced.
struct Stepped<Node: ProtocolNode> {
    /// A message that the node wants to have sent once a ticket is durable.
    struct Outgoing {
        let message: Node.Message
        let peer: NodeID
        let ticket: Ticket
    }

    var node: Node
    /// The effects of the last pass.
    var effects = Effects<Node>()
    /// The messages that haven't been delivered or dropped yet.
    var outbox: [Outgoing] = []
    /// All notices sent to clients.
    var notices: [(notice: Node.Response, connection: ConnectionID)] = []
    /// Parts of its snapshot that the node wants to read.
    var reads: [(transfer: UInt64, offset: UInt64, maximumBytes: Int)] = []
    var nanoseconds: UInt64
    /// How far the wall clock is ahead, in nanoseconds.
    var skew: Int64
    var disk: SteppedDisk
    private(set) var durable = Ticket.none
    let incarnation: UInt64
    private let make: () -> Node

    /// Starts a node from the given disk.
    init(
        incarnation: UInt64 = 1, disk: SteppedDisk = SteppedDisk(), isReplacement: Bool = false,
        at nanoseconds: UInt64 = .seconds(1), skew: Int64 = 0, make: @escaping () -> Node
    ) {
        self.nanoseconds = nanoseconds
        self.skew = skew
        self.incarnation = incarnation
        self.disk = disk
        self.make = make
        node = make()
        pass(.start(disk.recovery(incarnation: incarnation, isReplacement: isReplacement)))
    }

    /// The node restarted after a crash that loses its unsynced writes or its whole disk.
    func restarted(losingDisk: Bool = false) -> Stepped {
        var node = Stepped(
            incarnation: incarnation + 1, disk: losingDisk ? SteppedDisk() : disk.afterCrash,
            isReplacement: losingDisk, make: make)
        node.nanoseconds = nanoseconds
        return node
    }

    var now: Now { Now(monotonic: nanoseconds, wall: UInt64(Int64(nanoseconds) + skew)) }

    /// Handles inputs as one pass, keeping all their effects and dropping those of the previous pass.
    mutating func pass(_ inputs: Input<Node>...) { pass(inputs) }

    mutating func pass(_ inputs: [Input<Node>]) {
        effects.removeAll()
        for input in inputs { node.step(input, at: now, effects: &effects) }
        node.step(.passEnded, at: now, effects: &effects)
        disk.take(effects.list)
        for effect in effects.list {
            switch effect {
            case .send(let message, let peer, let ticket):
                outbox.append(Outgoing(message: message, peer: peer, ticket: ticket))
            case .notify(let notice, let connection, _): notices.append((notice, connection))
            case .readSnapshot(let transfer, let offset, let maximumBytes):
                reads.append((transfer, offset, maximumBytes))
            default: break
            }
        }
    }

    /// Everything written so far is durable.
    mutating func persist() {
        disk.sync()
        durable = effects.lastTicket
        pass(.persisted(through: durable))
    }

    /// Whether it has unsynced writes.
    var isUnsynced: Bool { durable < effects.lastTicket }

    /// Serves the node's next snapshot read, or returns false if no snapshot is stored.
    @discardableResult
    mutating func readSnapshot() -> Bool {
        let read = reads.removeFirst()
        guard let part = disk.part(offset: read.offset, maximumBytes: read.maximumBytes, transfer: read.transfer)
        else { return false }
        pass(.snapshotRead(part))
        return true
    }

    mutating func receive(_ message: Node.Message, from: UInt32) {
        pass(.message(message, from: NodeID(from)))
    }

    mutating func wait(_ duration: UInt64) { nanoseconds += duration }

    /// The last pass's messages to a node, with the tickets that they wait for.
    func sent(to peer: UInt32) -> [(message: Node.Message, after: Ticket)] {
        effects.list.compactMap { effect in
            guard case .send(let message, NodeID(peer), let ticket) = effect else { return nil }
            return (message, ticket)
        }
    }

    /// The last message of the last pass to a node.
    func said(to peer: UInt32) -> Node.Message? { sent(to: peer).last?.message }

    /// The records that the last pass wrote.
    var appended: [LogRecord] {
        effects.list.compactMap { if case .append(let record) = $0 { record } else { nil } }
    }

    /// The hard states that the last pass wrote.
    var hardStates: [Bytes] {
        effects.list.compactMap { if case .writeHardState(let state) = $0 { state } else { nil } }
    }

    /// The connections that the last pass ended.
    var disconnected: [ConnectionID] {
        effects.list.compactMap { if case .disconnect(let connection) = $0 { connection } else { nil } }
    }

    /// Why the last pass halted the node.
    var halts: [String] {
        effects.list.compactMap { if case .halt(let reason) = $0 { reason } else { nil } }
    }
}

extension Stepped where Node.Request == KeyValueRequest {
    static func request(_ command: KeyValueCommand, _ sequence: UInt64 = 0) -> Input<Node> {
        .request(KeyValueRequest(command), RequestToken(connection: ConnectionID(1), sequence: sequence))
    }

    mutating func request(_ command: KeyValueCommand, _ sequence: UInt64 = 0) {
        pass(Self.request(command, sequence))
    }
}

extension Stepped where Node.Response == KeyValueResponse {
    /// The last pass's answers to clients.
    var replies: [KeyValueResponse] {
        effects.list.compactMap { if case .reply(let response, _, _) = $0 { response } else { nil } }
    }
}
