import ProtocolKit

extension ZabSystem {
    /// The load and the faults that expose each planted fault.
    public static func circumstances(for mutation: String?) -> Circumstances {
        switch ZabMutation(named: mutation) {
        case .readOvertakesWrite: .pipelining(Self.self)
        default: []
        }
    }
}
