import ProtocolKit
import Records
import Workload

/// How a setting's values get from texts into a matrix, and from there into a trial.
struct SettingReading {
    let read: (inout TrialMatrix, [Placed<String>]) throws(ScenarioError) -> Void
    /// Splits a matrix into one matrix per value of the setting; empty if it has no value.
    let split: (TrialMatrix) -> [TrialMatrix]
    /// Puts a matrix's value into a trial. ``MatrixExpansion`` does this instead for settings that depend on each other
    /// or on the system.
    let apply: (TrialMatrix, inout PlannedTrial) -> Void

    /// A setting that yields one trial per value.
    static func each<Value: Sendable>(
        _ place: WritableKeyPath<TrialMatrix, [Placed<Value>]>, _ reader: FieldReader,
        _ reading: @escaping FieldReader.Reading<Value>, into target: WritableKeyPath<PlannedTrial, Value>? = nil
    ) -> SettingReading {
        SettingReading(
            read: { matrix, texts throws(ScenarioError) in matrix[keyPath: place] = try reader.each(texts, reading) },
            split: { matrix in
                matrix[keyPath: place].map { value in
                    var copy = matrix
                    copy[keyPath: place] = [value]
                    return copy
                }
            },
            apply: { matrix, trial in
                if let target, let value = matrix[keyPath: place].first { trial[keyPath: target] = value.value }
            })
    }

    /// A setting of one value.
    static func one<Value: Sendable>(
        _ place: WritableKeyPath<TrialMatrix, Placed<Value>?>, _ reader: FieldReader,
        _ reading: @escaping FieldReader.Reading<Value>, into target: WritableKeyPath<PlannedTrial, Value?>? = nil
    ) -> SettingReading {
        SettingReading(
            read: { matrix, texts throws(ScenarioError) in
                guard let first = texts.first else { return }
                matrix[keyPath: place] = Placed(try reader.one(first, reading), at: first.place)
            },
            split: { $0[keyPath: place] == nil ? [] : [$0] },
            apply: { matrix, trial in
                if let target, let value = matrix[keyPath: place] { trial[keyPath: target] = value.value }
            })
    }
}

extension TrialSetting {
    /// How the setting's values are parsed. This part of the settings table can't live in Records.
    var reading: SettingReading {
        let read = FieldReader(field: self)
        return switch self {
        case .systems: .each(\.systems, read, read.variant)
        case .nodes: .each(\.nodes, read, read.count(1...100_000))
        case .durability: .each(\.durability, read, read.word, into: \.durability)
        case .isolation: .each(\.isolation, read, read.word, into: \.isolation)
        // Only the system knows how to read an address, so the plan does that.
        case .connect: .each(\.connect, read, { $0 })
        case .keyPrefix: .one(\.keyPrefix, read, read.keyPrefix, into: \.workload.keyPrefix)
        case .clients: .each(\.clients, read, read.count(1...UserGroup.mostClients), into: \.clients)
        case .inFlight: .each(\.inFlight, read, read.count(1...4096), into: \.inFlight)
        case .threads: .each(\.threads, read, read.count(1...256))
        case .rate: .each(\.rate, read, read.rate)
        case .arrival: .each(\.arrival, read, read.arrival)
        case .shape: .each(\.shape, read, read.workload(RateShape.init(parsing:)))
        case .think: .each(\.think, read, read.think)
        case .keys: .each(\.keys, read, read.workload(KeyDistribution.init(parsing:)), into: \.workload.keys)
        case .keyCount: .each(\.keyCount, read, read.count(1...100_000_000), into: \.workload.keyCount)
        case .mix: .each(\.mix, read, read.mix)
        case .valueSize: .each(\.valueSize, read, read.size, into: \.workload.valueSize)
        case .transaction:
            .each(\.transaction, read, read.workload(Self.transactionShape), into: \.workload.transaction)
        case .hold: .each(\.hold, read, read.duration(0...60_000_000_000), into: \.workload.holdNanoseconds)
        case .lease:
            .each(\.lease, read, read.duration(1_000_000...3_600_000_000_000), into: \.workload.leaseNanoseconds)
        case .duration:
            .each(\.duration, read, read.duration(10_000_000...86_400_000_000_000), into: \.windowNanoseconds)
        case .warmUp: .each(\.warmUp, read, read.duration(0...3_600_000_000_000), into: \.warmUpNanoseconds)
        case .requests: .one(\.requests, read, read.count(1...1_000_000_000), into: \.requests)
        case .timeout: .each(\.timeout, read, read.duration(1_000_000...600_000_000_000), into: \.timeoutNanoseconds)
        case .faults: .each(\.faults, read, read.fault)
        case .runtime: .each(\.runtime, read, read.runtime, into: \.isSimulated)
        case .rtt: .each(\.rtt, read, read.addedTime, into: \.roundTripNanoseconds)
        case .jitter: .each(\.jitter, read, read.addedTime, into: \.jitterNanoseconds)
        case .bandwidth: .each(\.bandwidth, read, read.bandwidth, into: \.linkBytesPerSecond)
        case .regionMatrix: .each(\.regions, read, read.regions, into: \.regions)
        case .syncLatency: .each(\.syncLatency, read, read.syncLatency, into: \.syncLatency)
        case .diskBandwidth: .each(\.diskBandwidth, read, read.bandwidth, into: \.diskBytesPerSecond)
        case .capacity: .each(\.capacity, read, read.capacity, into: \.capacity)
        case .retry: .each(\.retry, read, read.retry, into: \.retry)
        case .population: .each(\.population, read, read.workload(UserGroup.init(parsing:)))
        case .findMax: .each(\.findMax, read, read.objective)
        case .findMaxTolerance: .one(\.findMaxTolerance, read, read.tolerance)
        case .repetitions: .one(\.givenRepetitions, read, read.count(1...1000))
        case .judge: .each(\.judge, read, read.toggle, into: \.isJudged)
        case .seed: .each(\.seed, read, read.seed, into: \.seed)
        case .group: .one(\.group, read) { $0 }
        }
    }

    private static func transactionShape(_ text: String) throws(WorkloadError) -> TransactionShape? {
        try TransactionShape(parsing: text)
    }
}
