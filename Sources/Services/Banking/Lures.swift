import ProtocolKit
import Verification

/// Tests whether an account can spend the money of a transfer that will abort.
///
/// While it first asks to pay 1 more than it has, its neighbour sends it more than both have: a *lure*.
///
/// A bank may pass on only money that the payer has, and then abort for another reason. So after the ``Drains``
/// come the ``Relays`` of smaller lures, for as long as the ``RelayQuota`` asks.
struct Lures: Sendable {
    private let accounts: UInt32
    var areWanted = true
    var quota = RelayQuota()
    /// The next three are by the number of the try. This has the wave of each lure that didn't commit.
    private var waves: [UInt32: Int] = [:]
    private var asked: Set<UInt32> = []
    private var paid: [UInt32: TransferRecord] = [:]
    /// The accounts that have got money back since.
    private var repaid: Set<UInt32> = []

    init(accounts: Int) { self.accounts = UInt32(accounts) }

    mutating func record(_ attempt: TransferRecord, abortedFor reason: AbortReason?, at key: SecondTry.Key) {
        let isCommitted = attempt.outcome == .committed
        switch key.purpose {
        case .lure where key.number >= Relays.firstNumber(accounts: Int(accounts)):
            quota.record(lure: attempt, abortedFor: reason)
            if attempt.outcome == .aborted { waves[key.number] = SecondTry.wave(of: attempt) }
        case .relay:
            if isCommitted { paid[key.number] = attempt }
        case .lure where !isCommitted: waves[key.number] = SecondTry.wave(of: attempt)
        case .overdraft:
            asked.insert(key.number)
            if isCommitted { paid[key.number] = attempt }
        case .refund where isCommitted: repaid.insert(attempt.to)
        default: break
        }
    }

    /// A neighbour that a race may pay meanwhile sends none, because it might then afford it.
    func added(to tries: [SecondTry], balance: (UInt32) -> Int64) -> [SecondTry] {
        guard areWanted else { return tries }
        let payers = Set(tries.map { $0.from })
        let payees = Set(tries.compactMap { $0.otherPayee })
        return tries.flatMap { own -> [SecondTry] in
            let turn = own.key.number
            guard own.key.purpose == .overdraft, !asked.contains(turn), !payees.contains(own.to) else { return [own] }
            guard let next = payee(of: own.from, luredBy: own.to), !payers.contains(next) else { return [own] }
            let amount = balance(own.to) + own.amount + 1
            guard amount <= BankOperation.amountLimit else { return [own] }
            return [
                SecondTry(key: .init(.lure, turn), from: own.to, to: own.from, amount: amount),
                SecondTry(key: own.key, from: own.from, to: next, amount: own.amount),
            ]
        }
    }

    /// The other neighbour, because opposite transfers deadlock a bank that locks the payer first.
    private func payee(of account: UInt32, luredBy neighbour: UInt32) -> UInt32? {
        guard accounts > 2 else { return neighbour }
        let other = 2 * account &- neighbour
        return other < accounts ? other : nil
    }

    /// The payments that committed beside a lure that didn't.
    var taken: [TransferRecord] {
        paid.filter { waves[$0.key] == SecondTry.wave(of: $0.value) }.values.sorted { $0.from < $1.from }
    }

    /// A saga may be unable to take a lure back, and to answer `balances`, until these have committed.
    /// With a rival, the account may be short of 2.
    var repayments: [SecondTry] {
        taken.filter { !repaid.contains($0.from) }.map {
            SecondTry(key: .init(.refund, min($0.from, $0.to)), from: $0.to, to: $0.from, amount: min(2, $0.amount))
        }
    }
}
