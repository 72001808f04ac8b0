import ByteCoding
import Harness
import Measurement
import ProtocolKit
import Records
import Synchronization
import UserText

/// The members of an etcd cluster.
///
/// Every write stays in etcd's history until a compaction, and a full quota stops all writers. So the load may use half
/// of a running cluster's free quota, and ends there.
final class EtcdServers: ServerGroup {
    private static let usualQuota = 2 << 30

    let endpoints: [Endpoint]
    let notes = ServerNotes()
    let prefix: String
    let login: (user: String, password: String)?
    /// The token of the login, which all clients share because hashing the password is slow.
    let token = Guarded<String?>(nil)
    let learners = Guarded<Set<Int>>([])
    private let isShared: Bool
    /// The number of processes that share the room.
    private let writers: Int
    /// The bytes that the load may still add to the history.
    private let room = Atomic(Int.max)
    private let sizeBefore = Guarded<Int?>(nil)

    init(_ endpoints: [Endpoint], _ plan: PlannedTrial, login: (user: String, password: String)?) {
        (self.endpoints, self.login) = (endpoints, login)
        writers = plan.ranks?.load.count ?? 1
        (prefix, isShared) = (plan.workload.keyPrefix ?? "", !plan.connect.isEmpty)
    }

    func route(_ seat: Seat, to servers: [Int]) -> Route<EtcdConnection> {
        Route(seat, servers: servers) { EtcdConnection(seat, server: $0, of: self) }
    }

    /// Counts a write against the quota, and returns whether it may be sent. Pages are at least half full.
    func spend(_ bytes: Int) -> Bool { room.subtract(2 * (bytes + 64), ordering: .relaxed).newValue >= 0 }

    /// The end of the range of all keys that begin with a text.
    static func end(ofPrefix text: String) -> Bytes {
        var bytes = Array(text.utf8)
        bytes[bytes.count - 1] += 1
        return Bytes(bytes)
    }

    private struct Health {
        var status = MemberStatus()
        var size: Int?
        var alarms = ""
    }

    private func health(of member: Int, _ seat: Seat, _ work: Pending, then: @escaping (Health) -> Void) {
        route(seat, to: [member]).use(work) { connection in
            connection.call("/etcdserverpb.Maintenance/Status", ProtobufWriter(), work, ifDenied: { then(Health()) }) {
                let (header, leader) = ($0.message(1), $0.number(4))
                let status = MemberStatus(
                    version: "etcd \($0.bytes(2))", identity: "\(header?.number(2) ?? 0)",
                    leader: leader == 0 ? nil : "\(leader)", epoch: $0.number(6))
                then(
                    Health(
                        status: status, size: Int(clamping: $0.number(3)),
                        alarms: $0.list(8).map(\.text).joined(separator: " ")))
            }
        }
    }

    private func health(of member: Int, _ control: Control) throws -> Health {
        try control.ask(member) { seat, call in self.health(of: member, seat, call, then: call.answer) }
    }

    func status(of member: Int, _ seat: Seat, _ call: Call<MemberStatus>) {
        health(of: member, seat, call) { call.answer($0.status) }
    }

    func prepare(_ control: Control) throws {
        try join(control)
        let clusters = try voters.map { try deleteKeys(through: $0, control) }
        if let other = clusters.firstIndex(where: { $0 != clusters[0] }) {
            throw DeploymentError(
                "\(endpoints[voters[0]].address) and \(endpoints[voters[other]].address) are members of different clusters"
            )
        }
    }

    func join(_ control: Control) throws {
        guard isShared else { return }
        try findLearners(control)
        try checkQuota(control)
    }

    private func checkQuota(_ control: Control) throws {
        let all = try endpoints.indices.map { try health(of: $0, control) }
        let (size, quota) = (all.compactMap(\.size).max(), quota(control))
        let limit = quota ?? Self.usualQuota
        sizeBefore.value = all[0].size
        if size == nil { notes.add("the database's size isn't shown to this user, and was taken to be 0") }
        if quota == nil { notes.add("the quota isn't shown at /metrics, and was taken to be 2 GiB") }
        guard !all.contains(where: { $0.alarms.contains("NOSPACE") }), size ?? 0 < limit / 10 * 9 else {
            throw DeploymentError(
                "etcd's database has \(Quantity.describe(bytes: Double(size ?? 0))), and its quota of "
                    + "\(Quantity.describe(bytes: Double(limit))) is full or nearly so; make room with 'etcdctl "
                    + "compact', 'etcdctl defrag' and 'etcdctl alarm disarm'")
        }
        room.store((limit - (size ?? 0)) / 2 / writers, ordering: .relaxed)
    }

    /// The smallest quota that a member shows among its metrics.
    private func quota(_ control: Control) -> Int? {
        let pages: [Result<Bytes, Failure>] = control.askEach(Array(endpoints.indices), within: .seconds(3)) {
            [endpoints] member, seat, call in
            Route(seat, servers: [member]) { HTTPConnection(seat, server: $0, at: endpoints[$0]) }.use(call) {
                $0.request({ $0.write(literal: "GET /metrics") }, call) { call.answer($0.body) }
            }
        }
        return pages.compactMap { page in
            let line = (try? page.get())?.text.split(separator: "\n").first {
                $0.hasPrefix("etcd_server_quota_backend_bytes ")
            }
            return line?.split(separator: " ").last.flatMap { Double($0) }.flatMap { Int(exactly: $0) }
        }.filter { $0 > 0 }.min()
    }

    /// Deletes the load's keys, and returns the cluster's ID.
    private func deleteKeys(through member: Int, _ control: Control) throws -> UInt64 {
        try control.ask(member) { [self] seat, call in
            let request = ProtobufWriter {
                $0.write(1, Bytes(prefix))
                $0.write(2, Self.end(ofPrefix: prefix))
            }
            route(seat, to: [member]).use(call) {
                $0.call("/etcdserverpb.KV/DeleteRange", request, call) { call.answer($0.message(1)?.number(1) ?? 0) }
            }
        }
    }

    func removeData(_ control: Control) throws {
        _ = try control.askAny(of: self) { try deleteKeys(through: $0, control) }
    }

    var removalCommand: String { ShellText.text(of: ["etcdctl", "del", "--prefix", prefix]) }

    func check() throws {
        guard room.load(ordering: .relaxed) < 0 else { return }
        throw DeploymentError(
            "the load was stopped, because more writes could take over half of what is free of etcd's quota; lower "
                + "--duration, --rate or --value-size, or make room with 'etcdctl compact' and 'etcdctl defrag'")
    }

    func review(_ record: inout TrialRecord, _ control: Control) {
        guard let before = sizeBefore.value, let after = (try? health(of: 0, control))?.size, after > before else {
            return
        }
        record.warnings.append(
            "the load's keys are deleted, but their history takes up etcd's quota until 'etcdctl compact' and "
                + "'etcdctl defrag'")
    }
}
