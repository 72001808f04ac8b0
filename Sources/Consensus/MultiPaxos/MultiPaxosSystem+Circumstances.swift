import ProtocolKit

extension MultiPaxosSystem {
    /// The load and the faults that expose each planted fault.
    public static func circumstances(for mutation: String?) -> Circumstances {
        switch MultiPaxosMutation(named: mutation) {
        case .readOvertakesWrite: .pipelining(Self.self)
        default: []
        }
    }
}
