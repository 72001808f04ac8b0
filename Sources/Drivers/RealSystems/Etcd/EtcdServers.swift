import ByteCoding
import Deployments
import Measurement
import ProtocolKit
import Records

/// The members of an etcd cluster.
final class EtcdServers: ServerGroup {
    let endpoints: [Endpoint]
    let notes = ServerNotes()
    let prefix: String
    let login: (user: String, password: String)?
    /// The token of the login, which all clients share because hashing the password is slow.
    let token = Guarded<String?>(nil)
    let learners = Guarded<Set<Int>>([])
    private let isShared: Bool
    /// The number of processes that share the room.
    let writers: Int
    let allowance: EtcdAllowance
    /// The free quota as the user states it.
    let statedFreeBytes = Guarded<Int?>(nil)
    /// The space that each member of a running cluster reported before the load.
    let spaces = Guarded<[EtcdSpace]>([])

    init(_ endpoints: [Endpoint], _ plan: PlannedTrial, login: (user: String, password: String)?) {
        (self.endpoints, self.login) = (endpoints, login)
        writers = plan.ranks?.load.count ?? 1
        (prefix, isShared) = (plan.workload.keyPrefix ?? "", !plan.connect.isEmpty)
        allowance = isShared ? .of(clusterAt: endpoints[0].address) : EtcdAllowance()
    }

    func route(_ seat: Seat, to servers: [Int]) -> Route<EtcdConnection> {
        Route(seat, servers: servers) { EtcdConnection(seat, server: $0, of: self) }
    }

    /// The end of the range of all keys that begin with a text.
    static func end(ofPrefix text: String) -> Bytes {
        var bytes = Array(text.utf8)
        bytes[bytes.count - 1] += 1
        return Bytes(bytes)
    }

    func status(of member: Int, _ seat: Seat, _ call: Call<MemberStatus>) {
        route(seat, to: [member]).use(call) { connection in
            let denied = { call.answer(MemberStatus()) }
            connection.call("/etcdserverpb.Maintenance/Status", ProtobufWriter(), call, ifDenied: denied) {
                let (header, leader) = ($0.message(1), $0.number(4))
                call.answer(
                    MemberStatus(
                        version: "etcd \($0.bytes(2))", identity: "\(header?.number(2) ?? 0)",
                        leader: leader == 0 ? nil : "\(leader)", epoch: $0.number(6)))
            }
        }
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
}
