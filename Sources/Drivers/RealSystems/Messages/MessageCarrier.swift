import ByteCoding
import KeyValue
import LoopbackRuntime
import Measurement
import ProtocolKit
import SystemFiles

/// Carries one client's requests as Maelstrom's messages, to nodes or to adapters.
final class MessageCarrier: Connection, Carrier {
    private struct Awaited {
        let work: Pending
        let verb: SystemFile.Verb
        let isRead: Bool
        let node: Int
        let lane: AdapterBacklog.Lane
        let then: (Reply) -> Void
    }

    var transcript: Transcript?
    private let servers: DescribedServers
    private let network: MessageNetwork
    private let choice: NodeChoice
    private let isOfLoad: Bool
    /// The client's own adapter, which stands in for that of one node.
    private let ownAdapter: (place: Int, node: Int)?
    /// Whether keys and values are small numbers, as Maelstrom's own are.
    private let isNumeric: Bool
    private let backlog: Guarded<AdapterBacklog>?
    private var channel: Channel?
    /// The start of each request, up to the node's number.
    private var head = Bytes()
    private var searched = 0
    private var latestNode = 0
    private var lastID: Int64 = 0
    private var awaited: [Int64: Awaited] = [:]
    /// The requests that have timed out, and whose answers may still come.
    private var overdue: [Int64: (Message) -> Void] = [:]

    init(_ seat: Seat, of servers: DescribedServers, on network: MessageNetwork, _ choice: NodeChoice, isOfLoad: Bool) {
        (self.servers, self.network, self.choice, self.isOfLoad) = (servers, network, choice, isOfLoad)
        isNumeric = servers.system.isMaelstrom
        backlog = servers.adapters.value?.backlog
        let place = isOfLoad ? servers.adapters.value?.place(ofClient: seat.number) : nil
        ownAdapter = place.map { ($0, $0 % servers.endpoints.count) }
        // It reaches all nodes, so a partition doesn't end it.
        super.init(seat, server: Links.client)
        seat.add(self)
    }

    override func open() throws(Failure) {
        do {
            let (socket, client) = try network.connect(as: isOfLoad ? seat.number : nil)
            let channel = try Channel(fd: socket, loop: seat.hub.loop)
            channel.onReadable = { self.read() }
            (self.channel, head) = (channel, Bytes("{\"src\":\"c\(client)\",\"dest\":\"n"))
        } catch {
            throw .notDone(.unreachable, "\(error)")
        }
    }

    override func flush() { channel?.flush() }

    override func release() {
        channel?.close()
        channel?.onReadable = {}
        (channel, awaited) = (nil, [:])
    }

    // MARK: Requests

    func send(_ request: Request, _ work: Pending, then: @escaping (Reply) -> Void) {
        guard !work.isOver, isOpen else { return }
        guard let node = node(for: request) else { return work.fail(NodeChoice.cutOff) }
        let place = request.holder ?? (ownAdapter?.node == node ? ownAdapter?.place ?? node : node)
        let starts = request.holder.flatMap { servers.adapters.value?.holders?.starts(at: $0) } ?? 0
        let lane = AdapterBacklog.Lane(adapter: place, isRead: request.isRead, starts: starts)
        guard admits(to: lane) else {
            if request.holder == nil { choice.leave(node, forRead: request.isRead, wasSilent: true) }
            return work.fail(.notDone(.unreachable, "the adapter hasn't answered earlier requests"))
        }
        if !isNumeric { work.adapter = node }
        do { if channel == nil { try open() } } catch { return work.fail(error) }
        guard let channel else { return }
        lastID += 1
        let (id, isRead, start) = (lastID, request.isRead, channel.outbound.count)
        channel.outbound.write(raw: head)
        channel.outbound.write(decimal: place)
        channel.outbound.write(literal: "\",\"body\":{\"type\":")
        write(request, into: &channel.outbound)
        channel.outbound.write(literal: ",\"msg_id\":")
        channel.outbound.write(decimal: Int(id))
        channel.outbound.write(literal: "}}\n")
        transcript?.sent(
            String(decoding: channel.outbound.readable.dropFirst(start).dropLast(), as: UTF8.self), to: node)
        flushLater()
        awaited[id] = Awaited(work: work, verb: request.verb, isRead: isRead, node: node, lane: lane, then: then)
        work.mayHaveEffect = true
        let isForHolder = request.holder != nil
        work.giveBack = { [self, unowned work] in
            giveUp(id, at: node, isRead: isRead, stays: isForHolder || work.staysWithNode)
        }
    }

    private func admits(to lane: AdapterBacklog.Lane) -> Bool {
        var isAdmitted = true
        backlog?.update { isAdmitted = $0.admits(to: lane, at: MonotonicClock.now()) }
        return isAdmitted
    }

    /// A client's own adapter is on its side of every partition.
    private func node(for request: Request) -> Int? {
        if let holder = request.holder { return holder % servers.endpoints.count }
        if let wanted = request.adapter, wanted == ownAdapter?.node || !seat.isCut(from: wanted) { return wanted }
        return choice.node(forRead: request.isRead) ?? ownAdapter?.node
    }

    private func giveUp(_ id: Int64, at node: Int, isRead: Bool, stays: Bool) {
        let silent = awaited.removeValue(forKey: id)
        if !stays { choice.leave(node, forRead: isRead, wasSilent: silent != nil) }
        guard let silent else { return }
        seat.hub.note("(no answer in time)", of: node)
        guard !isNumeric else { return }
        backlog?.update { $0.noteTimeout(in: silent.lane, at: MonotonicClock.now()) }
        overdue[id] = {
            [unowned self, verb = silent.verb, lane = silent.lane, undo = silent.work.onLateEffect] message in
            backlog?.update { $0.noteAnswer(in: lane, isLate: true, isSuccess: false) }
            if case .success(.done(let answer)) = reply(in: message, to: verb) { undo?(answer, node) }
        }
        if isOfLoad { servers.evidence.unanswered.add(1, ordering: .relaxed) }
    }

    private func write(_ request: Request, into output: inout ByteWriter) {
        func text(_ field: StaticString, _ bytes: Bytes, behind prefix: Bytes = Bytes()) {
            output.write(literal: field)
            output.write(UInt8(ascii: "\""))
            output.write(jsonEscaped: prefix)
            output.write(jsonEscaped: bytes)
            output.write(UInt8(ascii: "\""))
        }
        func number(_ field: StaticString, _ number: Int) {
            output.write(literal: field)
            output.write(decimal: number)
        }
        func key(_ start: StaticString) {
            isNumeric
                ? number(start, servers.number(ofKey: request.name)) : text(start, request.name, behind: servers.prefix)
        }
        func value(_ field: StaticString, _ bytes: Bytes) {
            isNumeric ? number(field, Int(servers.values.number(ofValue: bytes))) : text(field, bytes)
        }
        switch request.verb {
        case .get: key("\"read\",\"key\":")
        case .delete: key("\"delete\",\"key\":")
        case .put:
            key("\"write\",\"key\":")
            value(",\"value\":", request.value)
        case .cas:
            key("\"cas\",\"key\":")
            value(",\"from\":", request.expected)
            value(",\"to\":", request.value)
        case .create:
            key("\"cas\",\"key\":")
            value(",\"from\":null,\"create_if_not_exists\":true,\"to\":", request.value)
        case .acquire:
            text("\"acquire\",\"lock\":", request.name, behind: servers.prefix)
            text(",\"owner\":", request.owner)
            number(",\"lease_ms\":", request.leaseMilliseconds)
        case .release:
            text("\"release\",\"lock\":", request.name, behind: servers.prefix)
            text(",\"owner\":", request.owner)
            if !request.token.isEmpty { output.write(raw: Bytes(",\"token\":".utf8 + request.token.array)) }
        case .open, .transfer, .balances, .audit:
            output.write(raw: Bytes("\"\(request.verb.rawValue)\""))
            output.write(raw: request.value)
        case .txn:
            output.write(literal: "\"txn\",\"txn\":")
            output.write(raw: request.value)
        }
    }

    // MARK: Answers

    private func read() {
        guard let channel else { return }
        let input = channel.inbound.readable
        let passed = Message.forEachLine(in: input, searched: searched) { line in
            if let message = Message(line) { take(message) }
            return isOpen
        }
        channel.inbound.consume(passed)
        searched = input.count - passed
    }

    private func take(_ message: Message) {
        guard let id = message.repliesTo?.integer, let request = awaited.removeValue(forKey: id) else {
            return takeUnawaited(message)
        }
        latestNode = request.node
        transcript?.received(MessageNetwork.quoted(message.body.raw))
        switch reply(in: message, to: request.verb) {
        case .failure(let failure):
            backlog?.update { $0.noteAnswer(in: request.lane, isLate: false, isSuccess: false) }
            if failure.error == .noLeader { noteFollower(of: request) }
            reject(request.work, failure)
        case .success(let reply):
            request.work.giveBack = nil
            backlog?.update { $0.noteAnswer(in: request.lane, isLate: false, isSuccess: true) }
            // A node may forward a request, so that another node answers.
            let sender = Actor(message.source)?.member ?? (isNumeric ? -1 : request.node)
            request.work.destination = sender >= 0 ? .node(sender % servers.endpoints.count) : .unknown
            if request.work.destination != .node(request.node) { noteFollower(of: request) }
            choice.noteReply(of: request.node, toRead: request.isRead)
            request.then(reply)
        }
    }

    private func noteFollower(of request: Awaited) {
        if !request.isRead { seat.hub.answerSource.followers.insert(request.node) }
    }

    func reject(_ work: Pending, _ failure: Failure) {
        seat.hub.note(failure.text, of: latestNode)
        work.fail(failure)
    }

    /// A node may answer twice, since its requests may be forwarded. An adapter that does so has mixed its requests up.
    private func takeUnawaited(_ message: Message) {
        guard !isNumeric else { return }
        let id = message.repliesTo?.integer ?? 0
        if let takeLate = overdue.removeValue(forKey: id) {
            if isOfLoad { servers.evidence.unanswered.subtract(1, ordering: .relaxed) }
            return takeLate(message)
        }
        let fault =
            (1...max(1, lastID)).contains(id)
            ? "answered a request twice" : "sent an answer without the request's msg_id as in_reply_to"
        network.expel(
            max(0, Actor(message.source)?.member ?? 0), because: "\(fault): \(MessageNetwork.quoted(message.body.raw))")
    }

    private func reply(in message: Message, to verb: SystemFile.Verb) -> Result<Reply, Failure> {
        let type = message.type?.inner ?? message.body.raw
        if type.spells("error") { return Self.reply(toError: message.body, of: verb) }
        let expected: StaticString =
            switch verb {
            case .get: "read_ok"
            case .put: "write_ok"
            case .delete: "delete_ok"
            case .cas, .create: "cas_ok"
            case .acquire: "acquire_ok"
            case .release: "release_ok"
            case .txn: "txn_ok"
            case .open: "open_ok"
            case .transfer: "transfer_ok"
            case .balances: "balances_ok"
            case .audit: "audit_ok"
            }
        guard type.spells(expected) else {
            return .failure(.malformed("an answer has neither the type \(expected) nor error"))
        }
        switch verb {
        case .get:
            guard let value = message.value else { return .failure(.malformed("read_ok has no value")) }
            if value.isNull { return .success(.missing) }
            let own = isNumeric ? value.integer.flatMap { servers.values.value(ofNumber: UInt64(clamping: $0)) } : nil
            return .success(.done(own ?? value.text))
        case .acquire: return .success(.done(message.body["token"].map { Bytes(copying: $0.raw) } ?? Bytes()))
        case .txn: return .success(.done(message.body["txn"].map { Bytes(copying: $0.raw) } ?? Bytes()))
        case .balances, .audit: return .success(.done(Bytes(copying: message.body.raw)))
        default: return .success(.done(Bytes()))
        }
    }

    private static func reply(toError body: JSONValue, of verb: SystemFile.Verb) -> Result<Reply, Failure> {
        let code = body["code"]?.integer
        let words = {
            "error \(code.map { "\($0)" } ?? "without a code")"
                + (body["text"].map { ": " + MessageNetwork.quoted($0.inner) } ?? "")
        }
        switch code.flatMap(MessageError.init) {
        case .keyDoesNotExist: return .success(.missing)
        case .keyAlreadyExists, .preconditionFailed: return .success(.conflict)
        // These don't say that a key has another value.
        case .abort, .transactionConflict:
            if verb == .transfer { return .success(.aborted) }
            return verb == .txn ? .success(.conflict) : .failure(.notDone(.overloaded, words()))
        case .nodeNotFound: return .failure(.notDone(.unreachable, words()))
        case .temporarilyUnavailable: return .failure(.notDone(.noLeader, words()))
        case .notSupported, .malformedRequest: return .failure(.notDone(.rejected, words()))
        case nil: return .failure(.unknown(code == 0 ? .timedOut : .rejected, words()))
        }
    }
}
