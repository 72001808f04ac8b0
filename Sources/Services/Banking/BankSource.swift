import ProtocolKit
import Workload

/// A user that moves small amounts between accounts, and now and then audits the bank.
///
/// Accounts are sharded by account number modulo the number of participants, which is at most eight. So in a cluster of
/// any size:
/// - accounts whose numbers differ by 1 modulo 840, the least common multiple of 2 to 8, are at different participants;
/// - accounts whose numbers differ by a multiple of 840 are at the same participant;
/// - eight consecutive accounts cover all participants.
///
/// A local transfer is between a customer's account and a second one, which is opened for loads that need it.
///
/// Under a fast load, an account pays more than its balance within a second, and late money could then explain any
/// refusal. So the last eight of every 64 accounts are *thrifty*: a transfer from or to one of them moves only 1.
public struct BankSource: OperationSource {
    /// The opening balance of each account.
    public static let openingBalance: Int64 = 1_000
    /// Largest amount that a transfer moves.
    public static let largestAmount: Int64 = 100
    static let stride = 840
    /// How many accounts a payout pays.
    static let payees = 7

    /// Number of accounts that transfers choose from.
    private let customers: Int
    private let kinds: [BankOperationKind]
    private let options: WorkloadOptions
    private var keys: KeySampler
    private var random: SeededGenerator
    private var nextID: UInt64
    private var spender: Spender?

    /// The source of one user; a bank has at least two accounts.
    ///
    /// - Precondition: the key distribution is valid, which the plan has checked.
    public init(user: Int, users: Int, options: WorkloadOptions) {
        let spent = Self.spentAccounts(options)
        customers = spent.lowerBound
        spender = Spender(user: user, users: users, accounts: spent)
        kinds = Self.kinds(options)
        do {
            keys = try KeySampler(options.keys, keyCount: customers, clientIndex: user, clientCount: users)
        } catch {
            preconditionFailure("accounts can't be chosen: \(error)")
        }
        self.options = options
        random = SeededGenerator(seed: options.seed).split(UInt64(user))
        nextID = UInt64(Self.number(of: user, in: options)) << 32
    }

    /// The upper half of the ids of a user's transfers.
    static func number(of user: Int, in options: WorkloadOptions) -> UInt32 {
        (salt(options) &+ UInt32(truncatingIfNeeded: user + 1)) & 0x7FFF_FFFF
    }

    /// A digest of the key prefix, to avoid ids that earlier runs have used on an external server.
    static func salt(_ options: WorkloadOptions) -> UInt32 {
        // FNV-1a; ids fit into a signed integer.
        let digest = (options.keyPrefix ?? "").utf8.reduce(UInt32(0)) { ($0 ^ UInt32($1)) &* 16_777_619 }
        return digest & 0x7FFF_FFFF
    }

    private static func kinds(_ options: WorkloadOptions) -> [BankOperationKind] {
        options.mix.shares.map { share in
            guard let kind = BankOperationKind.allCases.first(where: { $0.name == share.kind }) else {
                preconditionFailure("'\(share.kind)' is not a bank operation")
            }
            return kind
        }
    }

    private static func hasSecondAccounts(_ options: WorkloadOptions) -> Bool {
        kinds(options).contains { $0 == .local || $0 == .payout }
    }

    static func customers(_ options: WorkloadOptions) -> Int {
        let most = Int(BankOperation.accountLimit)
        let wanted = max(2, options.keyCount, options.quietAccounts?.upperBound ?? 0)
        return min(wanted, hasSecondAccounts(options) ? most / 2 - stride : most)
    }

    /// The accounts of the ``Spender``s, between those of the load and the quiet ones.
    static func spentAccounts(_ options: WorkloadOptions) -> Range<Int> {
        let end = quietAccounts(options).lowerBound
        return end - (options.spentAccounts ?? 0)..<end
    }

    /// The distance from a customer's account to the second one.
    private static func distance(_ customers: Int) -> Int { (customers + stride - 1) / stride * stride }

    /// The same for a load with local transfers; nil for any other.
    static func localDistance(_ options: WorkloadOptions) -> UInt32? {
        kinds(options).contains(.local) ? UInt32(distance(customers(options))) : nil
    }

    /// Number of accounts in all.
    static func accounts(_ options: WorkloadOptions) -> Int {
        let customers = customers(options)
        return hasSecondAccounts(options) ? distance(customers) + customers : customers
    }

    /// The next operation.
    public mutating func next() -> BankOperation {
        let kind = kinds[options.mix.next(&random)]
        let isPayment = kind != .audit && kind != .overdraft
        if isPayment || spender?.isInDoubt == true, let payment = spender?.nextPayment(id: nextID + 1) {
            nextID += 1
            return .transfer(id: nextID, from: UInt32(payment.from), to: UInt32(payment.to), amount: payment.amount)
        }
        if kind == .audit { return .audit }
        let from = keys.next(&random)
        if kind == .open { return .open(first: UInt32(from), count: 1, balance: Self.openingBalance) }
        nextID += 1
        let amount = kind == .overdraft ? BankOperation.amountLimit : 1 + Int64(random.below(Int(Self.largestAmount)))
        switch kind {
        case .payout:
            return .transfer(
                id: nextID, from: UInt32(from), to: UInt32(from + 1), count: UInt16(Self.payees),
                amount: 1 + amount / Int64(Self.payees))
        case .local:
            let (first, second) = (UInt32(from), UInt32(from + Self.distance(customers)))
            return random.chance(0.5)
                ? .transfer(id: nextID, from: first, to: second, amount: amount)
                : .transfer(id: nextID, from: second, to: first, amount: amount)
        case .overdraft:
            // Even accounts pay odd ones. A saga may credit the payee first, who must not pass that money on.
            return .transfer(id: nextID, from: UInt32(from & ~1), to: UInt32(stranger(to: from & ~1)), amount: amount)
        default:
            let to = stranger(to: from)
            let isSmall = Self.isThrifty(from) || Self.isThrifty(to)
            return .transfer(id: nextID, from: UInt32(from), to: UInt32(to), amount: isSmall ? 1 : amount)
        }
    }

    private static func isThrifty(_ account: Int) -> Bool { account % 64 >= 56 }

    /// Another customer, at another participant.
    private mutating func stranger(to from: Int) -> Int {
        let above = (customers - 2 - from + Self.stride) / Self.stride
        let below = (from - 1 + Self.stride) / Self.stride
        let goesUp = above > 0 && (below <= 0 || random.chance(0.5))
        return goesUp ? from + 1 + Self.stride * random.below(above) : from - 1 - Self.stride * random.below(below)
    }

    /// Returns nil, because a transfer is a single transaction.
    public mutating func followUp(
        _ operation: BankOperation, _ completion: Completion<BankResult>
    ) -> (operation: BankOperation, delayNanoseconds: UInt64)? {
        if case .transfer(let id, _, _, _, _) = operation { spender?.note(completion, of: id) }
        return nil
    }

    /// Opens all accounts. Servers that others have used may have other balances and further accounts, so these are read.
    public static func prologue(options: WorkloadOptions) -> [BankOperation] {
        let spent = spentAccounts(options)
        let end = accounts(options)
        let ranges = spent.isEmpty ? [0..<end] : [0..<spent.lowerBound, spent, spent.upperBound..<end]
        let openings = ranges.map { range -> BankOperation in
            let balance = range == spent ? Spender.openingBalance : openingBalance
            return .open(first: UInt32(range.lowerBound), count: UInt32(range.count), balance: balance)
        }
        return openings + (options.keyPrefix == nil ? [] : epilogue(options: options))
    }

    /// Every account's balance, then a last audit, which finds all locks free.
    public static func epilogue(options: WorkloadOptions) -> [BankOperation] {
        let count = UInt32(accounts(options))
        let ranges = Swift.stride(from: 0, to: count, by: Int(BankOperation.rangeLimit)).map { first in
            BankOperation.balances(first: first, count: min(BankOperation.rangeLimit, count - first))
        }
        return ranges + [.audit]
    }
}
