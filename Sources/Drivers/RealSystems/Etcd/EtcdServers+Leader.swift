import ByteCoding
import Deployments
import Measurement

/// An entry of a `MemberListResponse`.
struct EtcdMember {
    let id: UInt64
    let name: String?
    let clientAddress: (host: String, port: UInt16)?
    let isLearner: Bool

    static func all(in list: ProtobufMessage?) -> [EtcdMember] {
        (list?.list(2) ?? []).prefix(64).compactMap(ProtobufMessage.init).map { entry in
            EtcdMember(
                id: entry.number(1), name: entry.bytes(2).isEmpty ? nil : entry.bytes(2).text,
                clientAddress: entry.list(4).first.flatMap { hostAndPort(in: $0.text) }, isLearner: entry.number(5) != 0
            )
        }
    }
}

/// A member's `StatusResponse` and `MemberListResponse`. Each is nil if the user lacks the right.
struct EtcdView {
    var status: ProtobufMessage?
    var list: ProtobufMessage?

    var id: UInt64? { status?.message(1)?.number(2) }
    /// The leader that the member knows.
    var leader: UInt64? { status.flatMap { $0.number(4) == 0 ? nil : $0.number(4) } }
    var term: UInt64 { status?.number(6) ?? 0 }

    /// The view that knows the latest leader. A deposed leader may not know of its successor.
    static func latest(of views: [EtcdView]) -> EtcdView? {
        views.filter { $0.leader != nil }.max { $0.term < $1.term }
    }
}

extension EtcdConnection {
    func askForView(_ work: Pending, then: @escaping (EtcdView) -> Void) {
        let askForList = { [self] (status: ProtobufMessage?) in
            call(
                "/etcdserverpb.Cluster/MemberList", ProtobufWriter(), work, ifDenied: { then(EtcdView(status: status)) }
            ) {
                then(EtcdView(status: status, list: $0))
            }
        }
        call(
            "/etcdserverpb.Maintenance/Status", ProtobufWriter(), work, ifDenied: { askForList(nil) }, then: askForList)
    }
}

extension EtcdServers {
    func leaders(_ control: Control) -> [SeenLeader] {
        let outcomes: [Result<EtcdView, Failure>] = control.askEach(Array(endpoints.indices), within: .seconds(1)) {
            [self] member, _, call in
            control.kept("leader \(member)") { route($0, to: [member]) }.use(call) {
                $0.askForView(call, then: call.answer)
            }
        }
        let views = outcomes.map { try? $0.get() }
        guard let view = EtcdView.latest(of: views.compactMap(\.self)), let id = view.leader else { return [] }
        let members = EtcdMember.all(in: view.list)
        let entry = members.first { $0.id == id }
        // One address for several members may be a balancer's.
        let given = endpoints.count == 1 && members.count > 1 ? nil : views.firstIndex { $0?.id == id }
        let address = given.map { (endpoints[$0].host, endpoints[$0].address.port) } ?? entry?.clientAddress
        return [SeenLeader(identity: "\(id)", address: address, name: entry?.name)]
    }
}
