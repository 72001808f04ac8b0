import ProtocolKit

// The final balances show what became of a transfer without an answer only if few such transfers share accounts.
extension Circumstances {
    /// Few accounts, whose locks are contended. Clients outwait the faults, and ask for the outcome of a lost answer.
    static let lockingBank: Circumstances = ["keys 16", "timeout 10s"]

    /// Many accounts, since clients can't ask for the outcome of a lost answer.
    static let longLivedBank: Circumstances = ["keys 400", "timeout 10s"]
}
