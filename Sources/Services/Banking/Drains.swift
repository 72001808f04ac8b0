import Verification

/// Has each account of the load show that it can receive money, and spend exactly its balance.
///
/// Two neighbours take turns. One asks to pay the other 1 more than its balance, which shows a reservation that was
/// released twice. Then it pays its balance, which shows one that was never released. Only a later balance of zero ends
/// its turn, whatever the bank has answered.
struct Drains: Sendable {
    /// A conflict may come before the check of funds. A bank that never names a lack of funds gets this many attempts.
    private static let mostOverdrafts = 4

    private let accounts: UInt32
    /// Whether the load has used each pair of neighbours.
    private var isUsed: [Bool]
    private(set) var namesLackOfFunds = false
    /// The next four are by the number of the turn.
    private var refused: Set<UInt32> = []
    private var overdrafts: [UInt32: Int] = [:]
    private var unconfirmed: [UInt32: TransferRecord] = [:]
    private var ended: Set<UInt32> = []
    private var largestPaid = BankSource.largestAmount
    private var largestPiece = BankOperation.amountLimit

    init(accounts: Int) {
        self.accounts = UInt32(accounts)
        isUsed = Array(repeating: false, count: (accounts + 1) / 2)
    }

    /// Takes a transfer of the load.
    mutating func note(_ transfer: TransferRecord, isRefused: Bool) {
        if isRefused, transfer.amount <= BankSource.largestAmount { namesLackOfFunds = true }
        transfer.forEachChange { account, _ in isUsed[account / 2] = true }
    }

    mutating func record(overdraft: TransferRecord, isRefused: Bool) {
        let turn = SecondTry.Key(overdraft).number
        overdrafts[turn, default: 0] += 1
        guard isRefused else { return }
        refused.insert(turn)
        namesLackOfFunds = true
    }

    mutating func record(drain: TransferRecord) {
        if drain.outcome != .aborted { unconfirmed[SecondTry.Key(drain).number] = drain }
        if drain.outcome == .committed { largestPaid = max(largestPaid, drain.amount) }
    }

    /// Ends the turns of the accounts that have become empty.
    mutating func confirm(by ledger: LateLedger) {
        for (turn, drain) in unconfirmed where ledger.balances[drain.from] == 0 { ended.insert(turn) }
        unconfirmed = unconfirmed.filter { !ended.contains($0.key) }
    }

    /// From now on, no drain exceeds one that has committed. The bank may limit the size of a transfer.
    mutating func payInPieces() { largestPiece = largestPaid }

    /// The next transfer of each turn that hasn't ended, in the order of the turns.
    func open(balance: (UInt32) -> Int64) -> [SecondTry] {
        (0..<UInt32(2 * isUsed.count)).compactMap { turn in
            guard isUsed[Int(turn / 2)], !ended.contains(turn) else { return nil }
            let from = account(withTurn: turn)
            let to = account(withTurn: turn ^ 1)
            let money = balance(from)
            guard (1..<BankOperation.amountLimit).contains(money) else { return nil }
            let needsOverdraft =
                namesLackOfFunds ? !refused.contains(turn) : overdrafts[turn, default: 0] < Self.mostOverdrafts
            if needsOverdraft, money < largestPiece {
                return SecondTry(key: .init(.overdraft, turn), from: from, to: to, amount: money + 1)
            }
            let payable = needsOverdraft ? money - 1 : money
            return SecondTry(key: .init(.drain, turn), from: from, to: to, amount: min(payable, largestPiece))
        }
    }

    /// With an odd number of accounts, the last but one is in two pairs.
    private func account(withTurn turn: UInt32) -> UInt32 { turn < accounts ? turn : turn - 2 }
}
