import Harness
import ProtocolKit
import Verification
import Workload

/// Makes the players of one round, for the systems whose operations they know.
protocol Troupe {
    associatedtype Member: Player

    /// Returns nil if the system doesn't have the operations that the players send.
    init?(kinds: [String], promise: any ServicePromise)

    /// The player with this number, counted from 1.
    func player(_ number: Int, random: SeededGenerator) -> Member
}

extension ClusterEntry {
    /// The players for this system; nil if none know its operations.
    func troupe(_ options: VariantOptions) throws(OptionError) -> (any Troupe)? {
        let all: [any Troupe.Type] = [
            FileTroupe.self, LockTroupe.self, BankTroupe.self, PaymentTroupe.self, KeyValueTroupe.self,
        ]
        let promise = try promise(options)
        for type in all {
            if let troupe = type.init(kinds: service.kinds, promise: promise) { return troupe }
        }
        return nil
    }
}

private struct LockTroupe: Troupe {
    private let board = LockBoard()
    private let isFenced: Bool

    init?(kinds: [String], promise: any ServicePromise) {
        guard kinds.contains("acquire") else { return nil }
        isFenced = kinds.contains("fenced-write")
    }

    func player(_ number: Int, random: SeededGenerator) -> LockPlayer {
        LockPlayer(number: number, board: board, isFenced: isFenced, random: random)
    }
}

private struct BankTroupe: Troupe {
    init?(kinds: [String], promise: any ServicePromise) {
        guard kinds.contains("transfer") else { return nil }
    }

    func player(_ number: Int, random: SeededGenerator) -> BankPlayer { BankPlayer(number: number, random: random) }
}

private struct FileTroupe: Troupe {
    init?(kinds: [String], promise: any ServicePromise) {
        guard kinds.contains("rename") else { return nil }
    }

    func player(_ number: Int, random: SeededGenerator) -> FilePlayer { FilePlayer(number: number, random: random) }
}

private struct PaymentTroupe: Troupe {
    init?(kinds: [String], promise: any ServicePromise) {
        guard kinds.contains("pay") else { return nil }
    }

    func player(_ number: Int, random: SeededGenerator) -> PaymentPlayer {
        PaymentPlayer(number: number, random: random)
    }
}

private struct KeyValueTroupe: Troupe {
    private let kinds: [String]
    private let reads: KeyValuePlayer.Reads

    init?(kinds: [String], promise: any ServicePromise) {
        guard kinds.contains("get") else { return nil }
        self.kinds = kinds
        reads =
            switch promise as? ConsistencyModel {
            case .linearizable: .exact
            case .sequential: .exactAfterWrite
            default: .anyWritten
            }
    }

    func player(_ number: Int, random: SeededGenerator) -> KeyValuePlayer {
        KeyValuePlayer(number: UInt8(number), kinds: kinds, reads: reads, random: random)
    }
}
