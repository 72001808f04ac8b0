import ProtocolKit
import Records

extension ClusterRoles {
    /// Says what `leader` stands for, if a trial's faults name it and the system has none; otherwise nil.
    func warning(about plan: PlannedTrial, firstLeader: NodeID) -> String? {
        guard !hasLeader, fixed.count > 1,
            plan.faults.contains(where: { FaultResolver.roles(in: $0.text).contains(Self.leader) })
        else { return nil }
        let role = roles(of: firstLeader, leader: nil).first.map { " (\($0))" } ?? ""
        let lack = plan.systemFile == nil ? "elects no leader" : "has no 'leader' key in its file"
        return "\(plan.variant) \(lack); 'leader' stands for node \(firstLeader)\(role)"
    }
}
