import ProtocolKit
import ByteCoding
import Verification

/// The part of a key-value operation that the judge and later operations need. It omits the key and value bytes, so
/// storing it retains no reference.
public struct KeyValueNote: Sendable, Hashable {
    var kind: KeyValueOperation.Kind
    /// The key's number in histories; nil if no load generates the key.
    var key: UInt32?
    /// The identity of the value written or appended, or the amount of an increment.
    var argument: UInt64 = 0
    /// The identity of the value expected.
    var expected: UInt64 = 0

    /// A note of an operation on a key of a load.
    init(
        _ kind: KeyValueOperation.Kind, _ space: KeyValueNaming.Space, _ number: Int, argument: UInt64 = 0,
        expected: UInt64 = 0
    ) {
        self.kind = kind
        key = KeyValueNaming.number(space, number)
        self.argument = argument
        self.expected = expected
    }

    private init(
        _ kind: KeyValueOperation.Kind, _ key: Bytes, argument: UInt64 = 0, expected: UInt64 = 0
    ) {
        self.kind = kind
        self.key = KeyValueNaming.number(of: key)
        self.argument = argument
        self.expected = expected
    }

    /// The note of any command.
    public init(_ command: KeyValueCommand) {
        func identity(_ value: Bytes) -> UInt64 { KeyValueNaming.identity(ofWritten: value) }
        switch command {
        case .get(let key): self.init(.get, key)
        case .put(let key, let value): self.init(.put, key, argument: identity(value))
        case .delete(let key): self.init(.delete, key)
        case .compareAndSet(let key, let expected, let value):
            self.init(
                .compareAndSet, key, argument: identity(value),
                expected: expected.map(identity) ?? ValueIdentity.absent)
        case .increment(let key, let delta): self.init(.increment, key, argument: UInt64(bitPattern: delta))
        case .append(let key, let value): self.init(.append, key, argument: identity(value))
        }
    }
}
