import Verification

/// Has each account of the load show that it can receive money, and spend exactly its balance.
///
/// Two neighbours take turns. One asks to pay the other 1 more than its balance, which shows a reservation that was
/// released twice. Then it pays its balance, which shows one that was never released. Only a later balance of zero ends
/// its turn, whatever the bank has answered.
///
/// A turn begins with a *race*: several payments at once, each of more than half of the balance. The load has such races
/// too, but later money hides their overdrafts. They go to both neighbours, because a bank may lock only the payee.
/// One account races until it is nearly empty, because small payments may take another path. Its small races
/// also have each ``TransferShape`` of the load. Another account races for thirds, so that a payment can lose twice.
struct Drains: Sendable {
    /// A turn needs at most this many answered races.
    private static let mostRaces = 16

    private let accounts: UInt32
    var shapes: [TransferShape] = []
    var chosen: DrainedAccounts
    private var ordinaryTransfers = (all: 0, uncommitted: 0)
    private(set) var namesLackOfFunds = false
    /// The next five are by the number of the turn.
    private var races: [UInt32: Races] = [:]
    private var refused: Set<UInt32> = []
    private var overdrafts: [UInt32: Int] = [:]
    private var unconfirmed: [UInt32: TransferRecord] = [:]
    private var ended: Set<UInt32> = []
    private(set) var piece = PieceSize()

    init(accounts: Int) {
        self.accounts = UInt32(accounts)
        chosen = DrainedAccounts(accounts: accounts)
    }

    /// Takes a transfer of the load.
    mutating func note(_ transfer: TransferRecord, abortedFor reason: AbortReason?) {
        chosen.note(transfer, abortedFor: reason)
        guard !chosen.isSample, transfer.amount <= BankSource.largestAmount else { return }
        if reason == .insufficientFunds { namesLackOfFunds = true }
        ordinaryTransfers.all += 1
        if transfer.outcome != .committed { ordinaryTransfers.uncommitted += 1 }
    }

    /// - Returns: whether the turn has got further.
    mutating func record(race payment: TransferRecord, abortedFor reason: AbortReason?, inTurn turn: UInt32) -> Bool {
        if payment.outcome == .committed { piece.note(paid: payment.amount) }
        let before = races[turn]?.answered ?? 0
        races[turn, default: Races()].record(payment, abortedFor: reason)
        return races[turn]?.answered != before
    }

    mutating func recordOverdraft(inTurn turn: UInt32, isRefused: Bool) {
        overdrafts[turn, default: 0] += 1
        guard isRefused else { return }
        refused.insert(turn)
        namesLackOfFunds = true
    }

    mutating func record(drain: TransferRecord, inTurn turn: UInt32) {
        guard drain.outcome != .aborted else { return }
        unconfirmed[turn] = drain
        if drain.outcome == .committed { piece.note(paid: drain.amount) }
    }

    /// An outage may have looked like a limit, so the pieces must be able to grow again.
    mutating func record(refund: TransferRecord) {
        if refund.outcome == .committed { piece.note(paid: refund.amount) }
    }

    /// Ends the turns of the accounts that have become empty.
    mutating func confirm(by ledger: LateLedger) {
        for (turn, drain) in unconfirmed where ledger.balances[drain.from] == 0 { ended.insert(turn) }
        unconfirmed = unconfirmed.filter { !ended.contains($0.key) }
    }

    /// The bank may limit the size of a transfer. The races so far may then have shown nothing.
    mutating func payInPieces() {
        if piece.shrink() { races = [:] }
    }

    /// The next transfer of each turn that hasn't ended, in the order of the turns.
    func open(after funds: FinalFunds, balance: (UInt32) -> Int64) -> [SecondTry] {
        let blindOverdrafts = blindOverdrafts
        var donors = (0..<accounts).filter { balance($0) > 0 }
        let fullTurns = chosen.fullTurns(after: funds)
        let longestTurn = longestTurn(among: fullTurns, after: funds)
        return chosen.turns(after: funds).compactMap { turn in
            guard !ended.contains(turn), !isTooRich(turn, balance) else { return nil }
            let from = chosen.account(withTurn: turn)
            let to = chosen.account(withTurn: turn ^ 1)
            let money = balance(from)
            guard money > 0 else {
                let isPaidByNeighbour = !ended.contains(turn ^ 1) && (balance(to) > 0 || turn % 2 == 1)
                guard !isPaidByNeighbour, let donor = donors.popLast() else { return nil }
                return SecondTry(key: .init(.funding, turn), from: donor, to: from, amount: 1)
            }
            // A race would empty an account that has less than 3.
            let dueRaces = money < 3 ? 1 : min(blindOverdrafts, Self.mostRaces)
            let own = races[turn] ?? Races()
            let lacksEvidence = chosen.isFull(turn) && !own.areConclusive && own.answered < dueRaces
            let goesOn = turn == longestTurn && money >= 3 && own.aborted < dueRaces
            let racesForThirds = turn == fullTurns.last && money >= 10 && own.aborted < dueRaces
            if lacksEvidence || goesOn || racesForThirds, money <= piece.largest {
                let amount = money / (lacksEvidence || goesOn ? 2 : 3) + 1
                let special = lacksEvidence ? nil : specialRace(inTurn: turn, for: amount, of: money)
                return special ?? race(inTurn: turn, for: amount)
            }
            // The first attempt may conflict with its lure.
            let needsOverdraft =
                namesLackOfFunds ? !refused.contains(turn) : overdrafts[turn, default: 0] <= blindOverdrafts
            if needsOverdraft, money < piece.largest {
                return SecondTry(key: .init(.overdraft, turn), from: from, to: to, amount: money + 1)
            }
            let payable = needsOverdraft ? money - 1 : money
            return SecondTry(key: .init(.drain, turn), from: from, to: to, amount: min(payable, piece.largest))
        }
    }

    /// If possible, its account has two neighbours, and the money for races of all the load's amounts.
    private func longestTurn(among turns: [UInt32], after funds: FinalFunds) -> UInt32? {
        let inner = turns.dropFirst(2).dropLast()
        let funded = inner.first { funds.balances[Int(chosen.account(withTurn: $0))] >= 2 * BankSource.largestAmount }
        return funded ?? inner.first ?? turns.first
    }

    /// Takes the ``shapes`` and a plain race in turn; nil for the plain one.
    private func specialRace(inTurn turn: UInt32, for amount: Int64, of money: Int64) -> SecondTry? {
        let place = (races[turn]?.answered ?? 0) % (shapes.count + 1)
        // Without an answer it can't be paid back, so it must be as small as a transfer of the load.
        guard place < shapes.count, amount <= BankSource.largestAmount else { return nil }
        let race = shapes[place].race(inTurn: turn, from: chosen.account(withTurn: turn), for: amount)
        return race.cost < money && race.accounts.allSatisfy { $0 < accounts } ? race : nil
    }

    private func race(inTurn turn: UInt32, for amount: Int64) -> SecondTry {
        let from = chosen.account(withTurn: turn)
        let to = chosen.account(withTurn: turn ^ 1)
        let other = 2 * from &- to
        return SecondTry(
            key: .init(.race, turn), from: from, to: to, amount: amount, otherPayee: other < accounts ? other : nil)
    }

    /// The first account whose turn would need too large or too many transfers.
    func tooRichAccount(after funds: FinalFunds, balance: (UInt32) -> Int64) -> UInt32? {
        let turn = chosen.turns(after: funds).first { !ended.contains($0) && isTooRich($0, balance) }
        return turn.map(chosen.account(withTurn:))
    }

    private func isTooRich(_ turn: UInt32, _ balance: (UInt32) -> Int64) -> Bool {
        let both = Double(balance(chosen.account(withTurn: turn))) + Double(balance(chosen.account(withTurn: turn ^ 1)))
        return both >= Double(piece.reach)
    }

    /// The attempts at an overdraft in a bank that never names a lack of funds.
    ///
    /// A conflict may come before the check of funds. At the load's rate of aborts, conflicts end all these attempts
    /// in one turn of 10,000. A bank that needs more than the limit runs out of waves, and so doesn't pass.
    private var blindOverdrafts: Int {
        guard !chosen.isSample else { return Self.mostRaces }
        let rate = Double(ordinaryTransfers.uncommitted) / Double(ordinaryTransfers.all + 1)
        var attempts = 0
        var chance = 1.0
        while chance > 0.0001, attempts < SecondTries.mostWaves {
            attempts += 1
            chance *= rate
        }
        return max(4, attempts)
    }
}
