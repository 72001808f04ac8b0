import ProtocolKit
import Verification

/// Chooses the pairs of neighbours for the ``Drains``: all that the load has used, or a sample.
struct DrainedAccounts: Sendable {
    /// A sample needs no `--allow-harm`, so it spares accounts that have much more than a load moves.
    static let richestOfSample: Int64 = 10_000
    private static let sampledBlocks = 8
    /// Eight consecutive accounts cover all participants.
    private static let pairsOfBlock = 4
    /// This covers the default number of accounts.
    private static let mostSuspects = 512

    private let accounts: UInt32
    private var pairs: Set<UInt32> = []
    /// Further pairs of a sample, by the reason of an abort. So frequent conflicts can't crowd out a rare fault.
    private var suspects: [AbortReason?: Set<UInt32>] = [:]
    /// Nil unless a judge expects the drains.
    private var scope: ScopeOfTries?

    init(accounts: Int) { self.accounts = UInt32(accounts) }

    var isSample: Bool { scope?.isSample == true }

    /// Spreads a sample evenly from the first account to the last.
    mutating func adopt(_ scope: ScopeOfTries) {
        self.scope = scope
        guard scope.isSample else { return }
        let all = Int(accounts + 1) / 2
        for block in 0..<Self.sampledBlocks {
            let first = block * max(0, all - Self.pairsOfBlock) / (Self.sampledBlocks - 1)
            pairs.formUnion(UInt32(first)..<UInt32(min(all, first + Self.pairsOfBlock)))
        }
    }

    /// Takes a transfer of the load. A sample adds the accounts whose locks or reservations may have had to be undone.
    mutating func note(_ transfer: TransferRecord, abortedFor reason: AbortReason?) {
        guard let scope else { return }
        guard scope.isSample else { return transfer.forEachChange { account, _ in pairs.insert(UInt32(account / 2)) } }
        guard transfer.outcome != .committed, reason != .insufficientFunds else { return }
        transfer.forEachChange { account, _ in
            guard suspects[reason, default: []].count < Self.mostSuspects else { return }
            suspects[reason, default: []].insert(UInt32(account / 2))
        }
    }

    /// Whether a turn has races. A suspect only shows that nothing is stuck.
    func isFull(_ turn: UInt32) -> Bool { pairs.contains(turn / 2) }

    func fullTurns(after funds: FinalFunds) -> [UInt32] { turns(of: pairs, after: funds) }

    func turns(after funds: FinalFunds) -> [UInt32] { turns(of: pairs.union(suspects.values.joined()), after: funds) }

    /// The accounts for the ``Relays``: those of the full turns, and the pairs on both sides of each target.
    func relayed(with targets: [UInt32], after funds: FinalFunds) -> Set<UInt32> {
        let near = targets.flatMap { [$0 &- 1, $0, $0 + 1] }.filter { $0 < accounts }
        return Set(turns(of: pairs.union(near.map { $0 / 2 }), after: funds).map(account(withTurn:)))
    }

    private func turns(of pairs: Set<UInt32>, after funds: FinalFunds) -> [UInt32] {
        pairs.sorted().flatMap { pair -> [UInt32] in
            let both = [2 * pair, 2 * pair + 1]
            let isRich = both.contains { funds.balances[Int(account(withTurn: $0))] > Self.richestOfSample }
            return isSample && isRich ? [] : both
        }
    }

    /// With an odd number of accounts, the last but one is in two pairs.
    func account(withTurn turn: UInt32) -> UInt32 { turn < accounts ? turn : turn - 2 }
}
