import Verification

/// Chooses the accounts that the ``Relays`` must reach, because an abort may depend on the account.
struct RelayTargets: Sendable {
    private static let dueLures = 6
    /// The next two limit what is added to a sample.
    private static let mostExposed = 32
    private static let mostAborting = 4

    /// The next three are by account. This counts the load's aborts for the payer and the payees.
    private var aborts: [UInt32: Int] = [:]
    private var sentLures: [UInt32: Int] = [:]
    private var endedLures: [UInt32: Int] = [:]
    /// By the ``BalanceFloors``.
    private(set) var exposed: Set<UInt32> = []
    /// These get relays even outside a sample.
    private(set) var suspects: [UInt32] = []

    mutating func note(aborted transfer: TransferRecord) {
        transfer.forEachChange { account, _ in aborts[UInt32(account), default: 0] += 1 }
    }

    /// Call it after the load.
    mutating func choose(exposed: Set<UInt32>) {
        self.exposed = exposed
        let ranked = aborts.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.map { $0.key }
        suspects = Array(ranked.prefix(Self.mostAborting)) + exposed.sorted().prefix(Self.mostExposed)
    }

    mutating func record(lure: TransferRecord) {
        sentLures[lure.to, default: 0] += 1
        if lure.outcome != .indeterminate { endedLures[lure.to, default: 0] += 1 }
    }

    /// The exposed accounts that have had too few lures.
    var unreached: Set<UInt32> { exposed.filter { endedLures[$0, default: 0] < Self.dueLures } }

    /// Puts the unreached accounts first, then those with the fewest lures.
    func ordered(_ accounts: [UInt32]) -> [UInt32] {
        let unreached = unreached
        let rank = { (account: UInt32) in (unreached.contains(account) ? 0 : 1, sentLures[account, default: 0], account)
        }
        return accounts.sorted { rank($0) < rank($1) }
    }
}
