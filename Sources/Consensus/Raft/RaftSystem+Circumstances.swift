import ProtocolKit

extension RaftSystem {
    /// The load and the faults that expose each planted fault.
    public static func circumstances(for mutation: String?) -> Circumstances {
        switch RaftMutation(named: mutation) {
        case .readOvertakesWrite: .pipelining(Self.self)
        case .learnerCountsAsVoter, .changeBeforeCommit, .forgetConfiguration, .jointOneMajority, .transferKeepsLease:
            Circumstances([], standIn: .init(OperatedRaft.self, "an operator changes the membership and the leader"))
        default: []
        }
    }
}
