import ProtocolKit

extension PaxosCommitSystem {
    /// The load that gives the judge evidence, and the faults that expose each planted fault.
    public static func circumstances(for mutation: String?) -> Circumstances {
        mutation == nil ? .lockingBank : []
    }
}
