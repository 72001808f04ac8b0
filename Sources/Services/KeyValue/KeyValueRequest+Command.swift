import ByteCoding

extension KeyValueRequest {
    /// The command, as slices of the payload; nil if the payload is malformed or belongs to a session.
    package var plainCommand: KeyValueCommand? {
        payload.withUnsafeBytes { region in
            guard let view = KeyValueView(region), view.stamp == nil else { return nil }
            let keyEnd = region.count - view.tail.count
            let key = payload[keyEnd - view.key.count..<keyEnd]
            func suffix(_ count: Int) -> Bytes { payload[region.count - count..<region.count] }
            switch view.tag {
            case CommandTag.get: return .get(key: key)
            case CommandTag.put: return .put(key: key, value: suffix(view.tail.count))
            case CommandTag.delete: return .delete(key: key)
            case CommandTag.putIfAbsent: return .compareAndSet(key: key, expected: nil, value: suffix(view.tail.count))
            case CommandTag.compareAndSet:
                return view.pair.map {
                    .compareAndSet(key: key, expected: Bytes(copying: $0.expected), value: suffix($0.value.count))
                }
            case CommandTag.increment: return view.delta.map { .increment(key: key, by: $0) }
            case CommandTag.append: return .append(key: key, value: suffix(view.tail.count))
            default: return nil
            }
        }
    }

    /// Calls `body` with the key and the value of a put without a session, and returns its result; false for any other
    /// command.
    package func withPut(_ body: (_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Bool) -> Bool {
        payload.withUnsafeBytes { region in
            guard let view = KeyValueView(region), view.tag == CommandTag.put, view.stamp == nil else { return false }
            return body(view.key, view.tail)
        }
    }

    /// Calls `body` with the key, which is empty if the payload is malformed.
    package func withKey<Result>(_ body: (UnsafeRawBufferPointer) -> Result) -> Result {
        payload.withUnsafeBytes { body(KeyValueView($0)?.key ?? UnsafeRawBufferPointer(start: nil, count: 0)) }
    }
}
