import ByteCoding
import ProtocolKit

extension KeyValueCommand: RenewableOperation {
    /// Between the samples of staked writes and those of the final rewrites.
    private static let firstRenewalSample = 200_000

    package static func writesToFirstKeys(options: WorkloadOptions) -> [KeyValueCommand] {
        KeyValueSource.readsBack(options: options).indices.map {
            KeyValueSource.rewrite(at: $0, serial: 0, users: 0, options: options)
        }
    }

    package var readsBeforeRenewal: [KeyValueCommand] {
        switch self {
        case .put(let key, _), .delete(let key), .compareAndSet(let key, _, _): [.get(key: key)]
        case .get, .increment, .append: []
        }
    }

    package func renewal(serial: Int, users: Int, options: WorkloadOptions) -> KeyValueCommand? {
        let value = LoadValues(options, users: users).sample(Self.firstRenewalSample + serial)
        let hasPuts = options.mix.kinds.contains("put") || options.mix.kinds.contains("cas")
        switch self {
        case .get: return nil
        case .put(let key, _), .compareAndSet(let key, _, _): return .put(key: key, value: value)
        case .delete(let key): return hasPuts ? .put(key: key, value: value) : self
        case .increment: return self
        case .append(let key, _): return .append(key: key, value: value)
        }
    }
}

extension LeanCommand: RenewableOperation {
    package static func writesToFirstKeys(options: WorkloadOptions) -> [LeanCommand] {
        KeyValueCommand.writesToFirstKeys(options: options).map { LeanCommand($0) }
    }

    package var readsBeforeRenewal: [LeanCommand] { plain.readsBeforeRenewal.map { LeanCommand($0) } }

    package func renewal(serial: Int, users: Int, options: WorkloadOptions) -> LeanCommand? {
        plain.renewal(serial: serial, users: users, options: options).map { LeanCommand($0) }
    }

    private var plain: KeyValueCommand {
        switch form {
        case .drawn(let draw, let layout): layout.takeUnretainedValue().command(draw)
        case .given(let command): command
        }
    }
}
