import ProtocolKit
import Workload

/// The keys of one kind of data. A key is made of the load's prefix, the space and an index.
enum KeySpace: Int64, CaseIterable {
    case list, register, account

    private static let indexBits: Int64 = 28

    init(_ kind: TransactionKind) {
        switch kind {
        case .listAppend, .long, .writeSkew: self = .list
        case .ycsb: self = .register
        case .bank, .bankAudit: self = .account
        }
    }

    /// The spaces that a load uses.
    static func all(in options: WorkloadOptions) -> [KeySpace] {
        allCases.filter(options.mix.kinds.compactMap(TransactionKind.init).map(KeySpace.init).contains)
    }

    /// The number of keys. Lists come in pairs, and accounts in branches with one account in each partition.
    func count(in options: WorkloadOptions) -> Int {
        let unit = self == .account ? TransactionService.partitions : self == .list ? 2 : 1
        return (min(options.keyCount, 1 << (Self.indexBits - 1)) + unit - 1) / unit * unit
    }

    /// The key with index 0. It depends on the key prefix, which keeps apart the runs on a server that stays up.
    func firstKey(in options: WorkloadOptions) -> Int64 {
        // FNV-1a
        let digest = (options.keyPrefix ?? "").utf8.reduce(UInt32(0)) { ($0 ^ UInt32($1)) &* 16_777_619 }
        return (Int64(digest) << 2 | rawValue) << Self.indexBits
    }

    /// `list 5`.
    static func words(for key: Int64) -> String {
        "\(KeySpace(rawValue: key >> indexBits & 3) ?? .list) \(key & (1 << indexBits - 1))"
    }
}

extension TransactionService {
    /// The number of partitions. A key's partition is its remainder by this, and a store deals them out to its shards.
    @inlinable package static var partitions: Int { 8 }
}
