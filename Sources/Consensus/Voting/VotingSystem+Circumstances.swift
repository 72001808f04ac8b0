import ProtocolKit

extension VotingSystem {
    /// The load and the faults that expose each planted fault.
    public static func circumstances(for mutation: String?) -> Circumstances {
        switch RegisterFault(named: mutation) {
        case .readOvertakesWrite: .pipelining(Self.self)
        default: []
        }
    }
}
