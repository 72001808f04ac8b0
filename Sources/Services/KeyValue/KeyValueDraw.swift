import Verification

/// An operation as a user has drawn it. With a ``KeyValueLayout``, it determines the command's bytes.
@usableFromInline
struct KeyValueDraw: Sendable {
    /// Key, space and kind in one word. With that, a ``LeanCommand`` is passed in registers.
    private let head: Int
    /// The identity of the value to write.
    let identity: UInt64
    /// The identity that a compare-and-set expects; 0 for an absent key.
    let seen: UInt64

    @inline(__always)
    init(_ kind: KeyValueLayout.Kind, _ space: KeyValueNaming.Space, _ key: Int, identity: UInt64 = 0, seen: UInt64 = 0)
    {
        assert(kind.rawValue < 8, "a kind has three bits")
        head = key * 32 | (space == .register ? 0 : space == .counter ? 8 : 16) | kind.rawValue
        (self.identity, self.seen) = (identity, seen)
    }

    var kind: KeyValueLayout.Kind { KeyValueLayout.Kind(rawValue: head & 7) ?? .get }
    var space: KeyValueNaming.Space { head & 24 == 0 ? .register : head & 8 != 0 ? .counter : .list }
    var key: Int { head >> 5 }

    @inline(__always)
    var note: KeyValueNote {
        switch kind {
        case .get: KeyValueNote(.get, space, key)
        case .put: KeyValueNote(.put, space, key, argument: identity)
        case .delete: KeyValueNote(.delete, space, key)
        case .compareAndSet:
            KeyValueNote(
                .compareAndSet, space, key, argument: identity, expected: seen == 0 ? ValueIdentity.absent : seen)
        case .increment: KeyValueNote(.increment, space, key, argument: 1)
        case .append: KeyValueNote(.append, space, key, argument: identity)
        }
    }
}
