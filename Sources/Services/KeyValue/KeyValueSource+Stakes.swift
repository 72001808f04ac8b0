import ByteCoding
import ProtocolKit

extension KeyValueSource: WriteStakingSource {
    /// A driver's self-test may use the keys just after the load's.
    private static let sparedKeys = 100
    private static let firstSample = 10_000

    package static func stakedWrites(_ number: Int, options: WorkloadOptions, with extras: [ExtraWrite])
        -> [StakedWrite<KeyValueCommand>]
    {
        let place = options.keyCount + sparedKeys + number
        var kinds = options.mix.kinds
        // A cas needs a value that it can expect.
        if kinds.contains("cas") { kinds.append("put") }
        // Without deletes in the load, a system file needn't be able to create a key by a cas.
        if kinds.contains("delete") { kinds.append("create") }
        kinds += extras.map(\.rawValue)
        // Only a delete frees the series' key for a cas that creates it.
        let newPlace = kinds.contains("create") && !kinds.contains("delete") ? place + firstSample : place
        guard kinds.contains("put"), KeyValueNaming.number(.register, newPlace) != nil else { return [] }
        let name = { KeyValueNaming.key($0, place, prefix: options.prefixBytes) }
        let (key, counter, list) = (name(.register), name(.counter), name(.list))
        let values = (1...6).map { LoadValues(options, users: 0).sample($0 * firstSample + number) }
        let newKey = KeyValueNaming.key(.register, newPlace, prefix: options.prefixBytes)
        let creation = KeyValueCommand.compareAndSet(key: newKey, expected: nil, value: values[3])
        let writes: [(kind: String, needs: [String], precursor: Int?, key: Bytes, command: KeyValueCommand)] = [
            ("a put of a new key", ["put"], nil, key, .put(key: key, value: values[0])),
            ("a put of an old key", ["put"], 0, key, .put(key: key, value: values[1])),
            ("a cas", ["cas"], 1, key, .compareAndSet(key: key, expected: values[1], value: values[2])),
            ("a delete", ["delete"], 0, key, .delete(key: key)),
            ("a cas of a new key", ["cas", "create"], nil, newKey, creation),
            ("an increment", ["increment"], nil, counter, .increment(key: counter, by: 1)),
            ("an append", ["append"], nil, list, .append(key: list, value: values[4])),
        ]
        return writes.filter { $0.needs.allSatisfy(kinds.contains) }.map {
            StakedWrite(
                write: $0.command, read: .get(key: $0.key), removal: (.delete(key: $0.key), "echo DEL \($0.key.text)"),
                kind: $0.kind,
                marker: writtenValue(of: $0.command)?[0..<KeyValueNaming.identityBytes].text, precursor: $0.precursor,
                contender: contender(of: $0.command, replacing: values[0], by: kinds.contains("cas") ? values[5] : nil))
        }
    }

    /// The keys that stakes may have written, and a sample of the load's.
    package static func possibleKeys(options: WorkloadOptions, with extras: [ExtraWrite], sample: Int) -> [String] {
        let stakes = (0..<firstSample).flatMap { stakedWrites($0, options: options, with: extras) }
        var deletes = stakes.compactMap { $0.removal?.0 }
        if let load = removals(options: options) {
            deletes += (0..<load.count).evenSample(of: sample).map(load.operation)
        }
        let keys = deletes.compactMap { if case .delete(let key) = $0 { key.text } else { nil } }
        return Set(keys).sorted()
    }

    /// - Parameters:
    ///   - first: the value of a series' first put.
    ///   - other: a value for a cas; nil if the load has none.
    private static func contender(of write: KeyValueCommand, replacing first: Bytes, by other: Bytes?)
        -> KeyValueCommand?
    {
        switch (write, other) {
        case (.delete, _): write
        case (.put(let key, let value), let other?) where value != first:
            .compareAndSet(key: key, expected: first, value: other)
        case (.compareAndSet(let key, let expected, _), let other?):
            .compareAndSet(key: key, expected: expected, value: other)
        default: nil
        }
    }

    private static func writtenValue(of command: KeyValueCommand) -> Bytes? {
        switch command {
        case .put(_, let value), .append(_, let value): value
        case .compareAndSet(_, _, let value): value
        default: nil
        }
    }
}

extension LeanSource: WriteStakingSource {
    package static func stakedWrites(_ number: Int, options: WorkloadOptions, with extras: [ExtraWrite])
        -> [StakedWrite<LeanCommand>]
    {
        KeyValueSource.stakedWrites(number, options: options, with: extras).map { stake in stake.map { LeanCommand($0) }
        }
    }
}

extension KeyValueSource: RewritingSource {
    private static let mostRewrites = 1_000
    /// Above the samples of staked writes.
    private static let firstRewriteSample = 1_000_000

    package static func readsBack(options: WorkloadOptions) -> [KeyValueCommand] {
        guard options.mix.kinds.contains("put") || options.mix.kinds.contains("cas") else { return [] }
        return (0..<min(options.keyCount, mostRewrites)).map {
            .get(key: KeyValueNaming.key(.register, $0, prefix: options.prefixBytes))
        }
    }

    package static func rewrite(at place: Int, serial: Int, users: Int, options: WorkloadOptions) -> KeyValueCommand {
        let key = KeyValueNaming.key(.register, place, prefix: options.prefixBytes)
        return .put(key: key, value: LoadValues(options, users: users).sample(firstRewriteSample + serial))
    }

    package static func showsRewrite(_ result: any Sendable, users: Int) -> Bool {
        guard case .value(let value)? = result as? KeyValueResponse else { return false }
        return LoadValues.sampleNumber(of: value).map { $0 > firstRewriteSample } == true
    }
}

// Without stakes, the load's own writes precede a loss of power. A delete may change nothing, and then needs no sync.
extension KeyValueCommand: MixedOperation {
    package var writes: Bool { KeyValueService.alwaysWrites(KeyValueService.kind(of: self)) }

    package func hasWritten(_ result: any Sendable) -> Bool {
        writes || KeyValueService.hasSwapped(KeyValueService.kind(of: self), result)
    }
}

extension LeanCommand: MixedOperation {
    package var writes: Bool { KeyValueService.alwaysWrites(kind) }

    package func hasWritten(_ result: any Sendable) -> Bool { writes || KeyValueService.hasSwapped(kind, result) }
}

extension KeyValueService {
    fileprivate static func alwaysWrites(_ kind: Int) -> Bool { ["put", "increment", "append"].contains(kinds[kind]) }

    fileprivate static func hasSwapped(_ kind: Int, _ result: any Sendable) -> Bool {
        kinds[kind] == "cas" && result as? KeyValueResponse == .integer(1)
    }
}
