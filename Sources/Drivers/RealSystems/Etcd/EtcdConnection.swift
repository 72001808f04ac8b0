import ByteCoding
import ProtocolKit

/// A connection to a member of etcd. Methods and field numbers are those of `api/etcdserverpb/rpc.proto`.
final class EtcdConnection: GRPCConnection {
    private let servers: EtcdServers
    private var watchStream: GRPCStream?
    /// The watches that the server has created, by its IDs.
    private var watches: [UInt64: EtcdWatch] = [:]
    /// The watches that it hasn't created yet. It has been asked for the first.
    private var uncreated: [EtcdWatch] = []

    init(_ seat: Seat, server: Int, of servers: EtcdServers) {
        self.servers = servers
        super.init(seat, server: server, at: servers.endpoints[server])
    }

    override func didGreet() {
        guard let (user, password) = servers.login else { return becomeReady() }
        if let token = servers.token.value { return logIn(token) }
        let request = ProtobufWriter {
            $0.write(1, Bytes(user))
            $0.write(2, Bytes(password))
        }
        let stream = GRPCStream(nil) { [self] status, response in
            if status.message.contains("authentication is not enabled") { return becomeReady() }
            // A learner gives no token, and gets no load.
            if noteLearner(status) { return becomeReady() }
            guard status.code == 0, let token = response.flatMap(ProtobufMessage.init)?.bytes(2).text else {
                return end(.notDone(.rejected, "it refuses the login: \(Self.failure(status).text)"))
            }
            servers.token.set(token)
            logIn(token)
        }
        start(stream, method: "/etcdserverpb.Auth/Authenticate", request.bytes)
    }

    private func logIn(_ token: String) {
        addField("token", token)
        becomeReady()
    }

    /// Makes a call with one response.
    ///
    /// - Parameter ifDenied: runs in place of a failure if the user lacks the right.
    func call(
        _ method: StaticString, _ request: ProtobufWriter, _ work: Pending, ifDenied: (() -> Void)? = nil,
        then: @escaping (ProtobufMessage) -> Void
    ) {
        let stream = GRPCStream(work) { [self] in take($0, $1, for: work, ifDenied: ifDenied, then: then) }
        start(stream, method: method, request.bytes)
    }

    /// Sends one message on a stream, and ends the stream after the first response.
    ///
    /// etcd's gRPC proxy drops its response if the client ends the stream earlier.
    func callOnStream(
        _ method: StaticString, _ request: ProtobufWriter, _ work: Pending, then: @escaping (ProtobufMessage) -> Void
    ) {
        weak var unanswered: GRPCStream?
        let stream = GRPCStream(
            work,
            onMessage: { [self] response in
                guard let stream = unanswered else { return }
                unanswered = nil
                finishSending(on: stream)
                take(GRPCStream.Status(code: 0), response, for: work, then: then)
            },
            onEnd: { [self] status, _ in if unanswered != nil { take(status, nil, for: work, then: then) } })
        unanswered = stream
        start(stream, method: method, request.bytes)
    }

    private func take(
        _ status: GRPCStream.Status, _ response: Bytes?, for work: Pending, ifDenied: (() -> Void)? = nil,
        then: (ProtobufMessage) -> Void
    ) {
        guard !work.isOver else { return }
        if status.code == 0, let message = response.flatMap(ProtobufMessage.init) { return then(message) }
        if let ifDenied, status.code == 7 || servers.learners.value.contains(server) { return ifDenied() }
        let failure = Self.failure(status)
        let hasExpired = status.code == 16 || failure.text.contains("revision of auth store is old")
        guard hasExpired || noteLearner(status) else { return refuse(work, failure) }
        // The next connection logs in again, or goes to another member.
        if hasExpired { servers.token.set(nil) }
        refuse(work, .notDone(.unreachable, failure.text))
        close()
    }

    /// Returns whether the member has refused a call because it is a learner, and tells the servers if so.
    private func noteLearner(_ status: GRPCStream.Status) -> Bool {
        guard status.message.contains("rpc not supported for learner") else { return false }
        servers.learners.update { $0.insert(server) }
        return true
    }

    /// Classes an error by `api/v3rpc/rpctypes/error.go`. Only errors that are raised before a proposal are not done.
    static func failure(_ status: GRPCStream.Status) -> Failure {
        let text = status.message
        switch status.code {
        case nil where status.httpStatus.isEmpty: return .unknown(.disconnected, "the server reset the call")
        case nil where status.httpStatus.hasPrefix("5"):
            return .unknown(.disconnected, "HTTP status \(status.httpStatus), as from a proxy that has lost its server")
        case nil, 0:
            return .malformed("it doesn't speak etcd's gRPC: HTTP status \(status.httpStatus) without an answer")
        case 3 where text.contains("user name is empty"):
            return .notDone(
                .rejected, "it wants a login; set ETCDCTL_USER to user:password, or put them in the address")
        case 7: return .notDone(.rejected, "\(text); choose a --key-prefix that the user may read and write")
        case 3, 16: return .notDone(.rejected, text)
        case 5: return .notDone(.sessionExpired, text)
        case 8 where text.contains("too many requests"): return .notDone(.overloaded, text)
        case 8 where text.contains("larger than max"): return .notDone(.rejected, text)
        // "database space exceeded" has the same code, and the write that crosses the quota is applied.
        case 8: return .unknown(.overloaded, text)
        case 12: return .notDone(.rejected, "it doesn't serve etcd's API: \(text)")
        default: return .unknown(status.code == 4 || text.contains("timed out") ? .timedOut : .noLeader, text)
        }
    }

    // MARK: Watches

    /// Begins a watch, whose work fails if the watch ends.
    ///
    /// As in the Go client, the server chooses the ID and is asked for one watch at a time. etcd's gRPC proxy ignores
    /// IDs that clients choose, and may confirm watches in any order.
    func begin(_ watch: EtcdWatch) {
        uncreated.append(watch)
        if uncreated.count == 1 { askForNextWatch() }
    }

    func cancel(_ watch: EtcdWatch) {
        watch.isCancelled = true
        guard let id = watch.id, watches.removeValue(forKey: id) != nil else { return }
        sendToWatchStream(2) { $0.write(1, id) }
    }

    private func askForNextWatch() {
        uncreated.removeAll { $0.isCancelled }
        guard let watch = uncreated.first else { return }
        sendToWatchStream(1) {
            $0.write(1, watch.key)
            $0.write(3, watch.revision)
        }
    }

    private func sendToWatchStream(_ field: UInt8, _ fields: (inout ProtobufWriter) -> Void) {
        let request = ProtobufWriter { $0.write(field, message: fields) }.bytes
        if let watchStream { return send(request, on: watchStream) }
        let stream = GRPCStream(
            nil, onMessage: { [self] in take(watchResponse: $0) },
            onEnd: { [self] status, _ in end(Self.failure(status)) })
        watchStream = stream
        start(stream, method: "/etcdserverpb.Watch/Watch", request)
    }

    private func take(watchResponse bytes: Bytes) {
        guard let response = ProtobufMessage(bytes) else { return end(.malformed("a watch's event can't be read")) }
        let id = response.number(2)
        let (isCreated, isCancelled) = (response.number(3) != 0, response.number(4) != 0)
        let compacted = min(response.number(5), 1 << 62)
        var failure: Failure { .unknown(.rejected, "the server cancelled a watch: \(response.bytes(6))") }
        // A watch that is refused has the ID -1.
        if isCancelled, id == .max { return end(failure) }
        if isCreated, !uncreated.isEmpty {
            let watch = uncreated.removeFirst()
            (watch.id, watches[id]) = (id, watch)
            if watch.isCancelled { cancel(watch) }
            askForNextWatch()
        }
        guard let watch = watches[id] else { return }
        guard !isCancelled, compacted == 0 else {
            cancel(watch)
            // A compaction that has left the watch's revision excuses no gap.
            guard compacted > watch.revision, let goOn = watch.onCompaction else { return refuse(watch.work, failure) }
            seat.hub.note("a watch's revision has been compacted", of: server)
            return goOn(compacted)
        }
        for event in response.list(11).compactMap(ProtobufMessage.init) {
            guard !watch.isCancelled, !watch.work.isOver, let pair = event.message(2) else { return }
            let revision = min(pair.number(3), 1 << 62)
            watch.revision = max(watch.revision, revision + 1)
            watch.onEvent(
                EtcdWatch.Event(
                    isDeletion: event.number(1) == 1, key: pair.bytes(1), revision: revision, value: pair.bytes(5)))
        }
    }

    override func takeUnanswered() -> [Pending] {
        defer { (watches, uncreated, watchStream) = ([:], [], nil) }
        return super.takeUnanswered() + (watches.values + uncreated).filter { !$0.isCancelled }.map(\.work)
    }
}
