import ProtocolKit
import Workload

extension TrialSetting {
    /// The operations that users draw.
    package static let ofOperations: [TrialSetting] = [mix, keys, keyCount, valueSize, transaction, hold, lease]

    package static let mix = TrialSetting(
        name: "mix", reading: .init { $0.mix },
        help: "The operation mix, such as get=50,put=50.", usual: "depends on the system",
        example: "put, get=50,put=50", keepsCommas: true, isLoad: true,
        values: { $0.population == nil ? ["\($0.workload.mix)"] : [] },
        cell: { ["\($0.workload.mix)".replacing(",", with: " ")] },
        column: .text("mix", .setting, "Shares of the kinds of operation.") { row in
            row.plan.workload.mix.shares.map { "\($0.kind)=\($0.weight)" }.joined(separator: " ")
        })

    package static let keys = TrialSetting(
        name: "keys", appliesTo: \.hasUsers,
        reading: .init(into: \.workload.keys) { $0.workload(KeyDistribution.init(parsing:)) },
        help:
            "The key distribution: uniform, zipfian:0.99, hotspot:0.2,0.8, latest, sequential, single, "
            + "conflict:10.",
        usual: "uniform", example: "uniform, zipfian:0.99, hotspot:0.2,0.8", keepsCommas: true, isLoad: true,
        values: { $0.hasOneLock ? [] : ["\($0.workload.keys)"] },
        cell: { trial in
            trial.workload.keys == .uniform
                ? [] : ["\(trial.workload.keys) keys".replacing(",", with: " ")]
        },
        column: .text("keys", .setting, "How keys (locks, accounts) are chosen.") {
            $0.plan.workload.keys.description
        })

    package static let keyCount = TrialSetting(
        name: "key-count", reading: .init(into: \.workload.keyCount) { $0.count(1...100_000_000) },
        help: "How many keys, locks or accounts, such as 10k.",
        usual: "1000, 8 for locks with uniform keys, 64 for transactions, or 100k for placement",
        example: "1000, 10k, 1M",
        isLoad: true, values: { $0.hasOneLock ? [] : ["\($0.workload.keyCount)"] },
        cell: { trial in
            let usual = !trial.subject.hasUsers ? TrialDefaults.placedKeys : TrialDefaults.keyCount
            return trial.workload.keyCount == usual ? [] : ["\(trial.workload.keyCount) keys"]
        },
        column: .number("key_count", .number, .neither, .setting, "How many keys there are.") {
            Double($0.plan.workload.keyCount)
        })

    package static let valueSize = TrialSetting(
        name: "value-size", appliesTo: \.hasUsers, reading: .init(into: \.workload.valueSize) { $0.size },
        help: "The size of written values in bytes: 256, 4KiB or 64..1024.", usual: "256",
        example: "256, 4KiB, 64..1024",
        isLoad: true,
        values: { ["\($0.workload.valueSize)"] },
        cell: { trial in
            let usual = trial.subject.hasThreads ? TrialDefaults.threadValueBytes : TrialDefaults.valueBytes
            return trial.workload.valueSize == .fixed(usual) ? [] : ["\(trial.workload.valueSize) bytes"]
        },
        column: .text("value_bytes", .setting, "Sizes of written values, bytes.") {
            $0.plan.workload.valueSize.description
        })

    package static let transaction = TrialSetting(
        name: "transaction", appliesTo: \.hasConnections,
        reading: .init(into: \.workload.transaction) { $0.transaction },
        help:
            "The steps of list-append and ycsb transactions, the share of steps that read, and the share of "
            + "transactions that cross shards, such as steps=8,reads=90%,cross=10%.",
        usual: "steps=1..4,reads=50%", example: "steps=8,reads=90%,cross=10%", keepsCommas: true, isLoad: true,
        values: { $0.workload.transaction.map { ["\($0)"] } ?? [] },
        cell: { $0.workload.transaction.map { ["\($0)".replacing(",", with: " ")] } ?? [] })

    package static let hold = TrialSetting(
        name: "hold", appliesTo: \.hasUsers,
        reading: .init(into: \.workload.holdNanoseconds) { $0.duration(0...60_000_000_000) },
        help: "How long a lock is held, such as 500us.", usual: "100us, or 100ns for threads",
        example: "500us, 10ms, 10s",
        isLoad: true,
        values: { [DurationText.write($0.workload.holdNanoseconds)] },
        cell: { trial in
            cellWords(
                "hold", trial.workload.holdNanoseconds,
                unless: trial.subject.hasThreads ? TrialDefaults.threadHoldNanoseconds : 0)
        })

    package static let lease = TrialSetting(
        name: "lease", appliesTo: \.hasConnections,
        reading: .init(into: \.workload.leaseNanoseconds) { $0.duration(1_000_000...3_600_000_000_000) },
        help: "How long a lock's lease lasts.", usual: "10s, or 1s if a system file's holder is struck",
        example: "500us, 10ms, 10s", isLoad: true,
        values: { words($0.workload.leaseNanoseconds, unless: $0.usualLeaseNanoseconds) },
        cell: {
            cellWords(
                "lease", $0.workload.leaseNanoseconds, unless: $0.usualLeaseNanoseconds)
        })
}

extension PlannedTrial {
    /// Whether threads compete for a single lock, as they do unless told otherwise.
    var hasOneLock: Bool { subject.hasThreads && workload.keyCount == 1 }
}
