import ProtocolKit

extension KeyValueSource: WriteStakingSource {
    /// A driver's self-test may use the keys just after the load's.
    private static let sparedKeys = 100
    private static let firstSample = 1_000

    package static func stakedWrite(_ number: Int, options: WorkloadOptions) -> (
        write: KeyValueCommand, read: KeyValueCommand, removal: KeyValueCommand, shellCommand: String
    )? {
        let place = options.keyCount + sparedKeys + number
        guard options.mix.kinds.contains("put"), KeyValueNaming.number(.register, place) != nil else { return nil }
        let key = KeyValueNaming.key(.register, place, prefix: options.prefixBytes)
        let value = LoadValues(options, users: 0).sample(firstSample + number)
        return (.put(key: key, value: value), .get(key: key), .delete(key: key), "echo DEL \(key.text)")
    }
}

extension LeanSource: WriteStakingSource {
    package static func stakedWrite(_ number: Int, options: WorkloadOptions) -> (
        write: LeanCommand, read: LeanCommand, removal: LeanCommand, shellCommand: String
    )? {
        KeyValueSource.stakedWrite(number, options: options).map {
            (LeanCommand($0.write), LeanCommand($0.read), LeanCommand($0.removal), $0.shellCommand)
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
