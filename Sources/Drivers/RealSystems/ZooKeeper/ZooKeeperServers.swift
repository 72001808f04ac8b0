import ByteCoding
import Deployments
import Measurement
import ProtocolKit
import Records

/// The servers of a ZooKeeper ensemble. The load's nodes lie under one root node.
///
/// Java's client can't list more children than fit into `jute.maxbuffer`, which is 1 MiB. So a name that ends with a number
/// from 10,000 on lies in a folder: `k1234567` in `d123`.
final class ZooKeeperServers: ServerGroup {
    let endpoints: [Endpoint]
    let notes = ServerNotes()
    let writes = AcknowledgedWrites()
    /// `user:password` for the digest scheme.
    let login: String?
    let chroot: String
    let root: String
    private let rootBytes: [UInt8]
    private let prefixBytes: Int

    /// - Parameter chroot: the node under which the load's root lies, without a first slash.
    init(_ endpoints: [Endpoint], _ plan: PlannedTrial, chroot: String = "", login: String? = nil) {
        let prefix = plan.workload.keyPrefix ?? ""
        (self.endpoints, self.login, prefixBytes) = (endpoints, login, prefix.utf8.count)
        (self.chroot, root) = (chroot, Self.node(of: prefix, under: chroot))
        rootBytes = Array("\(root)/".utf8)
    }

    /// The root node of a prefix.
    static func node(of prefix: String, under chroot: String) -> String {
        "/" + "\(chroot)/\(prefix)".split(separator: "/").joined(separator: "/")
    }

    func path(_ name: String) -> Bytes { path(name.utf8) }

    /// The node of a key that begins with the load's prefix.
    func path(ofKey key: Bytes) -> Bytes { key.withUnsafeBytes { path($0.dropFirst(prefixBytes)) } }

    private func path(_ name: some BidirectionalCollection<UInt8>) -> Bytes {
        let digits = name.reversed().prefix { (0x30...0x39).contains($0) }.count
        var path = rootBytes
        if digits > 4 {
            path.append(UInt8(ascii: "d"))
            path += name.suffix(digits).dropLast(4)
            path.append(UInt8(ascii: "/"))
        }
        path += name
        return Bytes(path)
    }

    /// Creates a node of the load, and its folder if that is missing. It never creates the root, which may have been removed.
    func create(
        _ path: Bytes, holding value: Bytes = Bytes(), on connection: ZooKeeperConnection, _ work: Pending,
        then: @escaping ZooKeeperConnection.Answer<(path: Bytes, stat: JuteReader.Stat)>
    ) {
        connection.create(path, holding: value, work) { [rootBytes] result in
            guard case .failure(.noNode) = result, let end = path.array.lastIndex(of: UInt8(ascii: "/")),
                end > rootBytes.count
            else { return then(result) }
            connection.create(path[0..<end], work) { _ in connection.create(path, holding: value, work, then: then) }
        }
    }

    func route(
        _ seat: Seat, to servers: [Int], _ memory: ZooKeeperMemory = .init(),
        session: ZooKeeperConnection.Session = .init()
    ) -> Route<ZooKeeperConnection> {
        Route(seat, servers: servers) { ZooKeeperConnection(seat, server: $0, of: self, memory, session: session) }
    }

    func status(of member: Int, _ seat: Seat, _ call: Call<MemberStatus>) {
        Route(seat, servers: [member]) { [endpoints] in FourLetterWord(seat, server: $0, at: endpoints[$0], call) }
            .use(call) { _ in }
    }

    /// Runs requests on a new session, and closes it.
    private func ask<Value: Sendable>(
        _ member: Int, _ control: Control, within limit: UInt64 = .seconds(10),
        _ body: @escaping @Sendable (ZooKeeperConnection, Pending, _ done: @escaping (Value) -> Void) -> Void
    ) throws -> Value {
        try control.ask(member, within: limit) { seat, call in
            self.route(seat, to: [member]).use(call) { connection in
                body(connection, call) { value in
                    connection.request(.closeSession, { _ in }, call, read: { _ in }, then: { _ in call.answer(value) })
                }
            }
        }
    }

    func prepare(_ control: Control) throws {
        let path = Bytes(root)
        let hasParent = try ask(0, control) { connection, work, done in
            connection.create(path, work) { if case .failure(.noNode) = $0 { done(false) } else { done(true) } }
        }
        guard hasParent else { throw DeploymentError("ZooKeeper lacks the parent of \(root); create it first") }
        for member in endpoints.indices.dropFirst() {
            let isThere = try ask(member, control) { connection, work, done in
                connection.sync(path, work)
                connection.get(path, work) { done((try? $0.get()) != nil) }
            }
            guard isThere else {
                throw DeploymentError(
                    "\(endpoints[0].address) and \(endpoints[member].address) are servers of different ensembles")
            }
        }
    }

    var findings: [JudgedProperty] { writes.property.map { [$0] } ?? [] }

    /// Writes, reads and locks through every server, so that the JVM compiles its hot code.
    func warmUp(nanoseconds: UInt64, _ control: Control) throws {
        let end = MonotonicClock.now() + nanoseconds
        let members = (0..<4).flatMap { _ in endpoints.indices }
        let outcomes: [Result<Void, Failure>] = control.askEach(members, within: nanoseconds + .seconds(30)) {
            [self] member, seat, call in
            route(seat, to: [member]).use(call) { connection in
                var busy = 16
                for _ in 0..<busy {
                    self.exercise(connection, call, until: { MonotonicClock.now() >= end || control.isCancelled() }) {
                        busy -= 1
                        if busy == 0 { call.answer(()) }
                    }
                }
            }
        }
        for (member, outcome) in zip(members, outcomes) { try control.explained(outcome, of: member) }
    }

    private func exercise(
        _ connection: ZooKeeperConnection, _ work: Pending, until isOver: @escaping () -> Bool,
        then: @escaping () -> Void
    ) {
        guard !isOver() else { return then() }
        let value = Bytes([UInt8](repeating: 0x2E, count: 256))
        connection.create(path("warm-up-"), isInQueue: true, work) { [self] node in
            guard let path = try? node.get().path else { return then() }
            connection.get(path, watching: true, work) { _ in }
            for _ in 0..<2 {
                connection.set(path, value, work) { _ in }
                connection.get(path, work) { _ in }
            }
            connection.children(of: path, work) { _ in }
            connection.delete(path, work) { [self] _ in exercise(connection, work, until: isOver, then: then) }
        }
    }
}

/// Asks a server `srvr`, which by default is the only command of four letters that it answers.
private final class FourLetterWord: StreamConnection {
    private let call: Call<MemberStatus>

    init(_ seat: Seat, server: Int, at endpoint: Endpoint, _ call: Call<MemberStatus>) {
        self.call = call
        super.init(seat, server: server, at: endpoint)
    }

    override var protocolName: String { "ZooKeeper's protocol" }

    override func begin() { write { $0.write(literal: "srvr\r\n") } }

    override func receive(_ input: UnsafeRawBufferPointer) throws(Failure) -> Int {
        let text = String(decoding: input.prefix(4_096), as: UTF8.self)
        if text.hasPrefix("This ZooKeeper") { throw .notDone(.noLeader, "it isn't serving, since it has no quorum") }
        if text.hasPrefix("srvr is not") {
            call.answer(MemberStatus())
            return input.count
        }
        guard zip(input, "Zookeeper version".utf8).allSatisfy({ $0 == $1 }) else {
            throw .malformed("no answer to srvr")
        }
        func value(_ name: String) -> Substring? {
            text.split(separator: "\n").first { $0.hasPrefix(name) }?.dropFirst(name.count)
        }
        guard value("Node count: ") != nil, let version = value("Zookeeper version: ") else { return 0 }
        let leads = ["leader", "standalone"].contains(value("Mode: ") ?? "")
        // A follower doesn't name its leader. The upper half of a transaction's ID is the epoch.
        call.answer(
            MemberStatus(
                version: "zookeeper \(version.prefix { $0.isNumber || $0 == "." })", identity: leads ? "leader" : "",
                leader: "leader", epoch: (value("Zxid: 0x").flatMap { UInt64($0, radix: 16) } ?? 0) >> 32))
        return input.count
    }
}
