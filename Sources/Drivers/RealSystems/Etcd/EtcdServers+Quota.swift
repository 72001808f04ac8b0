import ByteCoding
import Deployments
import ProtocolKit
import Records

// Every write stays in etcd's history until a compaction, and a full quota stops all writers. So the load may use half
// of a running cluster's free quota, and ends there.
extension EtcdServers {
    private static let remedy = "make room with 'etcdctl compact' and 'etcdctl defrag'"

    /// Counts a write against the quota, and returns whether it may be sent. Pages are at least half full.
    func spend(_ bytes: Int) -> Bool { allowance.spend(2 * (bytes + 64)) }

    func checkQuota(_ control: Control) throws {
        let all = try endpoints.indices.map { try space(of: $0, control) }
        for space in all {
            guard space.isFull || space.freeBytes.map({ $0 <= (space.quotaBytes ?? 0) / 10 }) == true else { continue }
            throw DeploymentError(
                "etcd's database has \(Quantity.describe(bytes: Double(space.sizeBytes ?? 0))), and its quota"
                    + (space.quotaBytes.map { " of \(Quantity.describe(bytes: Double($0)))" } ?? "")
                    + " is full or nearly so; \(Self.remedy), then 'etcdctl alarm disarm'")
        }
        let hidden = all.indices.first { all[$0].freeBytes == nil && all[$0].quotaBytes != .max }
        if let hidden, statedFreeBytes.value == nil {
            let unknown = [all[hidden].sizeBytes == nil ? "size" : nil, all[hidden].quotaBytes == nil ? "quota" : nil]
            throw DeploymentError(
                "\(endpoints[hidden].address) shows its database's \(unknown.compactMap { $0 }.joined(separator: " and ")) "
                    + "neither in this user's Status nor at /metrics, and a full quota stops all writers; say how many "
                    + "MiB of the quota are free, as in 'etcd[free-mib=500]'")
        }
        if hidden != nil { notes.add("the free quota isn't shown, and was given by free-mib") }
        let free = all.compactMap { $0.freeBytes ?? $0.quotaBytes }.min() ?? .max
        allowance.allow(free / 2 / writers, inAll: statedFreeBytes.value.map { $0 / 2 / writers } ?? .max)
        spaces.set(all)
    }

    private func status(of member: Int, within limit: UInt64, _ control: Control) throws -> EtcdSpace {
        try control.ask(member, within: limit) { [self] _, call in
            keptRoute(to: member, control).use(call) { connection in
                let denied = { call.answer(EtcdSpace()) }
                connection.call("/etcdserverpb.Maintenance/Status", ProtobufWriter(), call, ifDenied: denied) {
                    call.answer(EtcdSpace(status: $0))
                }
            }
        }
    }

    private func space(of member: Int, _ control: Control) throws -> EtcdSpace {
        var space = try status(of: member, within: .seconds(10), control)
        guard space.freeBytes == nil else { return space }
        let text: String? = try? control.ask(member) { self.page("/metrics", of: member, $0, $1) }
        space.take(metrics: text ?? "")
        return space
    }

    func check() throws {
        guard allowance.isUsedUp else { return }
        throw DeploymentError(
            "the load was stopped, because more writes could take over half of what is free of etcd's quota; lower "
                + "--duration, --rate or --value-size, or \(Self.remedy)")
    }

    /// Other writers use the quota too, so the fullest member is asked again.
    func danger(_ control: Control) -> String? {
        do { try check() } catch { return "\(error)" }
        let all = spaces.value
        let watched = all.indices.filter { all[$0].isInStatus && all[$0].freeBytes != nil }
        guard let member = watched.min(by: { all[$0].freeBytes ?? 0 < all[$1].freeBytes ?? 0 }),
            let before = all[member].freeBytes, let quota = all[member].quotaBytes,
            let size = (try? status(of: member, within: .seconds(1), control))?.sizeBytes, quota - size < before / 4
        else { return nil }
        return "the load was stopped, because only \(Quantity.describe(bytes: Double(max(0, quota - size)))) of etcd's "
            + "quota are left; \(Self.remedy)"
    }

    func observe(_ trial: TrialRecord, _ control: Control) -> ServerObservation {
        var seen = ServerObservation()
        guard trial.plan.subject.sharesServers else { return seen }
        guard let before = spaces.value.first?.sizeBytes, let after = (try? space(of: 0, control))?.sizeBytes,
            after > before
        else { return seen }
        seen.notes.append(
            "the load's keys are deleted, but their history takes up etcd's quota until 'etcdctl compact' and "
                + "'etcdctl defrag'")
        return seen
    }
}
