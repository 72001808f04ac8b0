import Verification

/// The accounts at the end of the load.
struct FinalFunds {
    let balances: [Int64]
    /// How far the transfers without an answer may still move each balance, by being done or undone.
    let margins: [Int64]

    func least(of account: Int) -> Int64 { balances[account] &- margins[account] }

    func listing(_ accounts: Set<UInt32>) -> String {
        let listed = accounts.sorted().map { "\($0)=\(balances[Int($0)])" }
        return "balances to restore, as ACCOUNT=BALANCE: " + listed.joined(separator: " ")
    }
}

/// Holds the balances that are read after the final ones against the ``SecondTries``.
struct LateLedger: Sendable {
    private(set) var balances: [UInt32: Int64] = [:]
    /// The first balance below zero of each account. A refund may have raised it since.
    private(set) var overdrafts: [UInt32: Int64] = [:]
    /// The accounts that an attempt has touched since they were read.
    private(set) var unread: Set<UInt32> = []
    /// The sum of the committed changes of each account.
    private var changes: [UInt32: Int64] = [:]
    /// How far the attempts without an answer may have moved each balance.
    private var margins: [UInt32: Int64] = [:]

    mutating func record(_ attempt: TransferRecord) {
        attempt.forEachChange { number, change in
            let account = UInt32(number)
            unread.insert(account)
            if attempt.outcome == .committed { changes[account, default: 0] += change }
            if attempt.outcome == .indeterminate { margins[account, default: 0] += abs(change) }
        }
    }

    mutating func record(balance: Int64, of account: UInt32) {
        unread.remove(account)
        balances[account] = balance
        if balance < 0, overdrafts[account] == nil { overdrafts[account] = balance }
    }

    /// The accounts of the attempts without an answer.
    var unanswered: Set<UInt32> { Set(margins.keys) }

    var hasOverdraft: Bool { !overdrafts.isEmpty }

    func balance(of account: UInt32, after funds: FinalFunds) -> Int64 {
        balances[account] ?? funds.balances[Int(account)]
    }

    /// The accounts whose balances no outcome of the unanswered transfers explains, in their order.
    func mismatches(since funds: FinalFunds) -> [(account: UInt32, found: Int64, expected: Int64)] {
        balances.sorted { $0.key < $1.key }.compactMap { account, found in
            guard !unread.contains(account) else { return nil }
            let expected = funds.balances[Int(account)] &+ changes[account, default: 0]
            let margin = funds.margins[Int(account)] &+ margins[account, default: 0]
            return (found &- expected).magnitude > margin ? (account, found, expected) : nil
        }
    }

    /// By how much the sum of the balances has changed; nil if it hasn't, or that isn't known.
    func changeOfTotal(since funds: FinalFunds) -> Int64? {
        guard unread.isEmpty else { return nil }
        let change = balances.reduce(0) { $0 &+ $1.value &- funds.balances[Int($1.key)] }
        return change == 0 ? nil : change
    }
}
