/// The kinds of transaction in a load. The raw value is the name in a mix.
public enum TransactionKind: String, CaseIterable, Sendable {
    /// Reads lists and appends to them, as Elle's test of that name does (Kingsbury & Alvaro 2020).
    case listAppend = "list-append"
    /// Reads and appends in 16 steps, to compete with short transactions.
    case long
    /// Reads a pair of lists and appends to one of them.
    case writeSkew = "write-skew"
    /// Reads registers, and updates them by a read and a write, after YCSB+T (Dey, Fekete, Nambiar & Röhm 2014).
    case ycsb
    /// Reads two accounts of a branch, and moves money between them.
    case bank
    /// Reads all accounts of a branch.
    case bankAudit = "bank-audit"

    /// Whether a ``TransactionShape`` has an effect on it.
    package var takesShape: Bool { self == .listAppend || self == .long || self == .ycsb }
}
