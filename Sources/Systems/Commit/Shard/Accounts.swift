import ByteCoding
import ProtocolKit

/// The accounts that a participant keeps.
struct Accounts: Sendable {
    /// How a payment changes the balances of the payer and of each payee, as multiples of the amounts moved.
    typealias Signs = (payer: Int64, payee: Int64)

    /// The participant's number; -1 for a node that keeps no accounts.
    let participant: Int
    let sharding: Sharding
    /// Balances by local index; nil for accounts that aren't open.
    private(set) var balances: [Int64?] = []
    /// The index of an account whose balance has fallen below zero.
    private(set) var overdrawn: Int?

    init(of node: NodeID, _ sharding: Sharding) {
        participant = sharding.participant(at: node) ?? -1
        self.sharding = sharding
    }

    /// The local index of the payer's account, if this participant keeps it.
    func payer(of payment: Payment) -> Int? {
        sharding.participant(of: payment.from) == participant ? sharding.place(of: payment.from) : nil
    }

    /// The local indices of the payees' accounts that this participant keeps.
    func payees(of payment: Payment) -> Range<Int> {
        sharding.places(first: payment.to, count: UInt32(payment.count), at: participant)
    }

    private func balance(at place: Int) -> Int64? { place < balances.count ? balances[place] : nil }

    /// Why a payment can't be made, or nil if it can.
    func obstacle(to payment: Payment, _ signs: Signs = (-1, 1)) -> AbortReason? {
        if let place = payer(of: payment) {
            guard let balance = balance(at: place) else { return .noSuchAccount }
            if balance &+ signs.payer * payment.total < 0 { return .insufficientFunds }
        }
        for place in payees(of: payment) {
            guard let balance = balance(at: place) else { return .noSuchAccount }
            if balance &+ signs.payee * payment.amount < 0 { return .insufficientFunds }
        }
        return nil
    }

    /// Applies work that has already been validated.
    mutating func apply(_ work: Work, _ signs: Signs = (-1, 1)) {
        switch work {
        case .pay(let payment):
            if let place = payer(of: payment) { add(signs.payer * payment.total, at: place) }
            for place in payees(of: payment) { add(signs.payee * payment.amount, at: place) }
        case .open(let first, let count, let balance):
            let places = sharding.places(first: first, count: count, at: participant)
            let missing = places.upperBound - balances.count
            if missing > 0 { balances.append(contentsOf: repeatElement(nil, count: missing)) }
            for place in places where balances[place] == nil { balances[place] = balance }
        case .read, .find: break
        }
    }

    private mutating func add(_ change: Int64, at place: Int) {
        // An account can be missing only if another program wrote the log.
        guard let balance = balance(at: place) else { return }
        balances[place] = balance &+ change
        if balance &+ change < 0 { overdrawn = place }
    }

    /// The balances of a range in order, or the sum of all for an empty range; nil if an account isn't open.
    func read(_ first: UInt32, _ count: UInt32) -> [Int64]? {
        guard count > 0 else { return [balances.reduce(0) { $0 &+ ($1 ?? 0) }] }
        var values: [Int64] = []
        for place in sharding.places(first: first, count: count, at: participant) {
            guard let balance = balance(at: place) else { return nil }
            values.append(balance)
        }
        return values
    }

    func write(into writer: inout ByteWriter) {
        writer.write(UInt32(balances.count))
        for balance in balances { writer.write(balance ?? Int64.min) }
    }

    mutating func restore(from reader: inout ByteReader) throws(WireError) {
        for _ in 0..<(try reader.readCount(limit: Int(BankRequest.accountLimit), of: "number of accounts")) {
            let balance = try reader.read(Int64.self)
            balances.append(balance == .min ? nil : balance)
        }
    }
}

/// Checks that no account is overdrawn, which shows that participants can honour their yes votes.
struct NoOverdraft<Node: ProtocolNode>: Invariant {
    let name = "no overdraft"
    let accounts: StoredField<Node, Accounts>

    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        nodes[changed, accounts].overdrawn.map { "node \(changed) keeps an overdrawn account at place \($0)" }
    }
}
