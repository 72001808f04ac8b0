import ProtocolKit

/// A bank: transfers between accounts on different participants, and audits that must always find the same sum.
public enum BankService: Service {
    public typealias Operation = BankOperation
    public typealias Result = BankResult
    /// Atomicity and isolation.
    public typealias Promise = TransactionPromise
    public typealias Source = BankSource
    public typealias Judge = BankJudge

    /// `bank`.
    public static let name = "bank"
    /// It writes no values.
    public static var writesValues: Bool { false }
    public static var holdsLocks: Bool { false }
    /// The kinds of operations; see ``BankOperationKind``.
    public static let kinds = BankOperationKind.allCases.map(\.name)
    /// Transfers, with a few that must be refused and a few audits, which test the funds check and the isolation.
    public static let defaultMix = "transfer=97,overdraft=2,audit=1"

    public static func kind(of operation: BankOperation) -> Int { BankOperationKind(operation).rawValue }

    /// `committed` or `aborted`: an aborted transaction costs less.
    public static func outcome(of result: BankResult) -> String? {
        switch result {
        case .committed: "committed"
        case .aborted: "aborted"
        case .values: nil
        }
    }

    /// Whether the transaction aborted.
    public static func isDeclined(_ result: BankResult) -> Bool { if case .aborted = result { true } else { false } }

    /// The same as ``isDeclined(_:)``.
    public static func isAborted(_ result: BankResult) -> Bool { isDeclined(result) }
}

/// The kinds of operations in a load on a bank. The raw value is the position in ``BankService/kinds``.
///
/// The kinds differ in how many participants a transaction touches and in how it ends. So a mix sets the share of
/// transactions that cross shards, and each kind has latencies and costs of its own.
public enum BankOperationKind: Int, CaseIterable, Sendable {
    /// Moves money between the accounts of two participants.
    case transfer
    /// Moves money between two accounts of one participant.
    case local
    /// Pays seven accounts at once. Together with the payer's, these are eight consecutive accounts, so up to eight
    /// participants take part.
    case payout
    /// Moves more than the payer has between two participants, so one of them votes no.
    case overdraft
    /// Reads all accounts at one instant.
    case audit
    /// Opens accounts, before a run.
    case open

    /// The kind of an operation that a ``BankSource`` has made.
    init(_ operation: BankOperation) {
        switch operation {
        case .transfer(_, let from, let to, let count, let amount):
            if count > 1 {
                self = .payout
            } else if amount > BankSource.largestAmount {
                self = .overdraft
            } else {
                self = (max(from, to) - min(from, to)) % UInt32(BankSource.stride) == 0 ? .local : .transfer
            }
        case .audit, .balances: self = .audit
        case .open: self = .open
        }
    }

    /// The name in a mix.
    var name: String { "\(self)" }
}
