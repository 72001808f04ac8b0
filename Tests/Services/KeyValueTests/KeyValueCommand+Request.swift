@testable import KeyValue
import ByteCoding
import ProtocolKit

extension KeyValueCommand {
    /// The command that a request encodes, without its stamp; nil for the opening of a session and for malformed
    /// requests.
    init?(_ request: KeyValueRequest) {
        let command = request.payload.withUnsafeBytes { region -> KeyValueCommand? in
            guard let view = KeyValueView(region) else { return nil }
            let key = Bytes(copying: view.key)
            switch view.tag {
            case CommandTag.get: return .get(key: key)
            case CommandTag.put: return .put(key: key, value: Bytes(copying: view.tail))
            case CommandTag.delete: return .delete(key: key)
            case CommandTag.append: return .append(key: key, value: Bytes(copying: view.tail))
            case CommandTag.putIfAbsent:
                return .compareAndSet(key: key, expected: nil, value: Bytes(copying: view.tail))
            case CommandTag.compareAndSet:
                return view.pair.map {
                    .compareAndSet(key: key, expected: Bytes(copying: $0.expected), value: Bytes(copying: $0.value))
                }
            case CommandTag.increment: return view.delta.map { .increment(key: key, by: $0) }
            default: return nil
            }
        }
        guard let command else { return nil }
        self = command
    }
}
