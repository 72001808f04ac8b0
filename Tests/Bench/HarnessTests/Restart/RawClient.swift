import ByteCoding
import ProtocolKit
import RESP

/// A client's session with a replicated state machine, and the last commands that it has sent in it.
struct RawSession: Sendable {
    private(set) var id: Int64?
    private var commands: [[Bytes]] = []

    mutating func open(_ answer: RESPValue) {
        if case .integer(let id) = answer { self.id = id }
    }

    /// The words to be sent for an action; nil if it sends nothing.
    mutating func words(for action: RawOperation.Action) -> [Bytes]? {
        switch action {
        case .command(let words): return words
        case .inSession(let words):
            guard let id else { return words }
            let sequence = commands.count + 1
            // The last answers are kept, so that their commands can be sent again.
            let acknowledged = max(1, sequence - 2 * RandomCommands.repeats)
            commands.append(["SESSION", "\(id)", "\(sequence)", "\(acknowledged)"].map { Bytes($0) } + words)
            return commands.last
        case .repeated(let number):
            return commands.count > number ? commands[commands.count - 1 - number] : ["GET", ""]
        case .pause, .restart: return nil
        }
    }
}

/// A client that sends commands as they are and hands on the answers. It follows redirects and waits for a leader.
struct RawClient<Node: ProtocolNode>: ProtocolClient, Sendable {
    typealias Operation = RawOperation
    typealias Result = RESPValue

    private struct Pending: Sendable {
        var operation: OperationID
        var action: RawOperation
        var words: [Bytes]
        var server: NodeID
    }

    private let members: [NodeID]
    private var server: NodeID
    private var session = RawSession()
    private var pending: [UInt64: Pending] = [:]
    private var paused: [UInt64: OperationID] = [:]
    private var number = UInt64(0)

    init(members: [NodeID], preferred: NodeID) {
        self.members = members
        server = preferred
    }

    mutating func step(_ input: ClientInput<Self>, at now: Now, effects: inout ClientEffects<Self>) {
        switch input {
        case .start, .connected, .notice: break
        case .invoke(let operation, let action):
            guard let words = session.words(for: action.action) else {
                number += 1
                paused[number] = operation
                let nanoseconds = if case .pause(let time) = action.action { time } else { UInt64.milliseconds(1) }
                return effects.setTimer(TimerID(UInt32(number)), at: now.monotonic + nanoseconds)
            }
            send(Pending(operation: operation, action: action, words: words, server: server), &effects)
        case .response(let response, let id, let node): answer(response, id.rawValue, node, now, &effects)
        case .disconnected(let node): lost(node, mayHaveArrived: true, now, &effects)
        case .unreachable(let node): lost(node, mayHaveArrived: false, now, &effects)
        case .timer(let timer):
            let number = UInt64(timer.rawValue)
            if let operation = paused.removeValue(forKey: number) {
                effects.complete(operation, .answered(.null))
            } else if var waiting = pending.removeValue(forKey: number) {
                waiting.server = server
                send(waiting, &effects)
            }
        }
    }

    private mutating func send(_ next: Pending, _ effects: inout ClientEffects<Self>) {
        number += 1
        pending[number] = next
        effects.request(Self.request(next.words), id: RequestID(number), to: next.server)
    }

    private mutating func retry(_ operation: Pending, _ now: Now, _ effects: inout ClientEffects<Self>) {
        number += 1
        pending[number] = operation
        effects.setTimer(TimerID(UInt32(number)), at: now.monotonic + .milliseconds(10))
    }

    private mutating func answer(
        _ response: Node.Response, _ id: UInt64, _ node: NodeID, _ now: Now, _ effects: inout ClientEffects<Self>
    ) {
        guard let asked = pending.removeValue(forKey: id) else { return }
        switch response.refusal {
        case nil:
            let answer = Self.value(response)
            if asked.action.isToBeRepeated(after: answer) { return retry(asked, now, &effects) }
            if asked.words == ["SESSION.OPEN"] { session.open(answer) }
            effects.complete(asked.operation, .answered(answer))
        case .redirect(let leader):
            server = leader
            retry(asked, now, &effects)
        case .noLeader, .overloaded:
            server = members[(Int(node.rawValue) + 1) % members.count]
            retry(asked, now, &effects)
        case .sessionExpired: effects.complete(asked.operation, .answered(.error("SESSIONEXPIRED")))
        case .rejected(let reason): effects.complete(asked.operation, .answered(.error(Bytes(reason))))
        }
    }

    /// Commands that were in flight at a node are sent again if that is safe.
    private mutating func lost(
        _ node: NodeID, mayHaveArrived: Bool, _ now: Now, _ effects: inout ClientEffects<Self>
    ) {
        if server == node { server = members[(Int(node.rawValue) + 1) % members.count] }
        for id in pending.keys.sorted() where pending[id]?.server == node {
            guard let asked = pending.removeValue(forKey: id) else { continue }
            if !mayHaveArrived || asked.action.reading > 0 {
                retry(asked, now, &effects)
            } else {
                effects.complete(asked.operation, .indeterminate(.disconnected))
            }
        }
    }

    private static func request(_ words: [Bytes]) -> Node.Request {
        var writer = ByteWriter()
        writer.writeArrayHeader(words.count)
        for word in words { writer.writeBulk(word) }
        defer { writer.removeAll() }
        do {
            guard case .command(let command, _) = try RESPCommandParser().parse(writer.readable) else {
                preconditionFailure("\(words) is no command")
            }
            return try Node.Request(command)
        } catch {
            preconditionFailure("\(words): \(error)")
        }
    }

    private static func value(_ response: Node.Response) -> RESPValue {
        var writer = ByteWriter()
        response.encode(into: &writer)
        defer { writer.removeAll() }
        guard let (value, _) = try? RESPValue.parse(writer.readable) else { preconditionFailure("no answer") }
        return value
    }
}
