import ByteCoding
import ProtocolKit
import RESP

/// One node of a system with a scripted runtime: links, clients, timers and a disk. The fuzz input encodes the events.
///
/// As in a runtime, a peer's messages come only over a link that is up, a timer comes due only after it was set, and
/// the node's writes are durable when the pass ends. Peers and clients may send anything that can be decoded.
package struct ScriptedNode<System: ClusterSystem> {
    package typealias Node = System.Node

    private enum Tag: UInt8 {
        case message = 0
        case request, timer, linkUp, linkDown, clientGone, restart
    }

    private let system: System
    private let members: [NodeID]
    private var node: Node
    private var effects = Effects<Node>()
    private var durable = Ticket.none
    private var disk = ScriptedDisk()
    private var reads: [SnapshotPart] = []
    private var now = UInt64.seconds(1_000)
    private var timers: [(id: TimerID, deadline: UInt64)] = []
    private var isUp: [Bool]
    private var requestCount = UInt64(0)
    private var incarnation = UInt64(1)
    package private(set) var isHalted = false
    /// The answers to clients, in order.
    package private(set) var answers: [Bytes] = []

    /// The first node of a cluster of the system's usual size, not yet started.
    package init() {
        do {
            system = try System(options: VariantOptions(), mutation: nil)
        } catch {
            preconditionFailure("\(System.descriptor.name) doesn't take its own defaults: \(error)")
        }
        members = (0..<UInt32(System.descriptor.defaultNodes)).map { NodeID($0) }
        node = system.makeNode(members[0], members: members)
        isUp = members.map { _ in false }
    }

    /// Starts the node with what its disk holds.
    mutating func start(_ recovery: Recovery) throws(FuzzFailure) {
        disk = ScriptedDisk(recovery)
        try step(.start(recovery))
    }

    /// Starts the node with an empty disk and follows the script.
    ///
    /// - Returns: whether the whole script was understood.
    package mutating func run(_ script: UnsafeRawBufferPointer) throws(FuzzFailure) -> Bool {
        try start(Recovery(incarnation: 1, seed: 1))
        var reader = ByteReader(script)
        while !isHalted, reader.remaining > 0 {
            let input: Input<Node>?
            do {
                input = try next(&reader)
            } catch {
                return false
            }
            now += .milliseconds(1)
            if let input { try step(input) } else { try restart() }
        }
        return reader.remaining == 0
    }

    /// The next input; nil if the node is killed and started again.
    private mutating func next(_ reader: inout ByteReader) throws(WireError) -> Input<Node>? {
        let number = try reader.read(UInt8.self)
        guard let tag = Tag(rawValue: number) else { throw .unknownTag(what: "item", value: UInt64(number)) }
        if tag == .restart { return nil }
        if tag == .timer {
            let timer = TimerID(try reader.read())
            guard let place = timers.firstIndex(where: { $0.id == timer }) else { return .passEnded }
            now = max(now, timers.remove(at: place).deadline)
            return .timer(timer)
        }
        let from = Int(try reader.read(UInt8.self))
        if tag == .clientGone { return .clientGone(ConnectionID(UInt64(from))) }
        if tag == .request {
            let content = try reader.readBytes()
            return content.withUnsafeBytes { request($0, from: from) }
        }
        guard from > 0, from < members.count else { throw .unknownTag(what: "peer", value: UInt64(from)) }
        defer { isUp[from] = tag != .linkDown }
        switch tag {
        case .linkDown: return isUp[from] ? .linkDown(members[from]) : .passEnded
        case .linkUp: return isUp[from] ? .passEnded : .linkUp(members[from])
        default:
            let message = try Node.Message(decoding: try reader.readBytes())
            return isUp[from] ? .message(message, from: members[from]) : .linkUp(members[from])
        }
    }

    private mutating func request(_ region: UnsafeRawBufferPointer, from client: Int) -> Input<Node> {
        guard case .command(let command, _)? = unlessRefused({ try RESPCommandParser().parse(region) }),
            let request = unlessRefused({ try Node.Request(command) })
        else { return .passEnded }
        requestCount += 1
        return .request(request, RequestToken(connection: ConnectionID(UInt64(client)), sequence: requestCount))
    }

    private mutating func restart() throws(FuzzFailure) {
        incarnation += 1
        node = system.makeNode(members[0], members: members)
        effects = Effects()
        durable = .none
        reads = []
        timers = []
        isUp = members.map { _ in false }
        try step(.start(disk.recovery(incarnation: incarnation)))
    }

    /// Delivers one input and steps the node until it is idle.
    private mutating func step(_ input: Input<Node>) throws(FuzzFailure) {
        node.step(input, at: Now(monotonic: now, wall: 1_700_000_000_000_000_000 + now), effects: &effects)
        for _ in 0..<10_000 {
            node.step(.passEnded, at: Now(monotonic: now, wall: 1_700_000_000_000_000_000 + now), effects: &effects)
            try perform()
            let next: Input<Node>
            if effects.lastTicket > durable {
                durable = effects.lastTicket
                next = .persisted(through: durable)
            } else if !reads.isEmpty {
                next = .snapshotRead(reads.removeFirst())
            } else {
                return
            }
            guard !isHalted else { return }
            node.step(next, at: Now(monotonic: now, wall: 1_700_000_000_000_000_000 + now), effects: &effects)
        }
        throw FuzzFailure("the node doesn't come to rest after \(input)")
    }

    private mutating func perform() throws(FuzzFailure) {
        for effect in effects.list {
            switch effect {
            case .reply(let response, _, _): answers.append(FuzzTarget.bytes(of: response))
            case .setTimer(let timer, let deadline):
                timers.removeAll { $0.id == timer }
                timers.append((timer, deadline))
            case .cancelTimer(let timer): timers.removeAll { $0.id == timer }
            case .readSnapshot(let transfer, let offset, let maximumBytes):
                reads.append(try disk.read(transfer: transfer, offset: offset, maximumBytes: maximumBytes))
            case .halt: isHalted = true
            case .append(let record): try disk.append(record)
            case .truncateSuffix(let index): disk.log.removeAll { $0.index >= index }
            case .discardPrefix(let index): disk.discard(through: index)
            case .writeHardState(let state): disk.hardState = state
            case .beginSnapshot(let mark): disk.begun = (mark, [])
            case .writeSnapshot(let data): disk.begun?.data += data.array
            case .commitSnapshot: try disk.commitSnapshot()
            // A runtime drops messages to unknown peers, as after another node has named a leader that doesn't exist.
            case .send, .notify, .reach, .disconnect, .count: break
            }
        }
        effects.removeAll()
    }

    /// Appends an input to a script. Events that follow from the node's own actions aren't encoded.
    package static func spell(_ input: Input<Node>, into script: inout ByteWriter) {
        func item(_ tag: Tag, _ from: UInt64) {
            script.write(tag.rawValue)
            script.write(UInt8(truncatingIfNeeded: from))
        }
        switch input {
        case .start: script.write(Tag.restart.rawValue)
        case .message(let message, let peer):
            item(.message, UInt64(peer.rawValue))
            script.write(message.encoded())
        case .request(let request, let token):
            item(.request, token.connection.rawValue)
            var command = ByteWriter(capacity: 64)
            request.encode(into: &command)
            script.write(command.bytes())
        case .clientGone(let connection): item(.clientGone, connection.rawValue)
        case .timer(let timer):
            script.write(Tag.timer.rawValue)
            script.write(timer.rawValue)
        case .linkUp(let peer): item(.linkUp, UInt64(peer.rawValue))
        case .linkDown(let peer): item(.linkDown, UInt64(peer.rawValue))
        case .persisted, .snapshotRead, .passEnded: break
        }
    }
}
