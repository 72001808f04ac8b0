import Verification

/// An operation as a user has drawn it. With a ``KeyValueLayout``, it determines the command's bytes.
struct KeyValueDraw {
    var kind: KeyValueLayout.Kind
    var space: KeyValueNaming.Space
    var key: Int
    /// The identity of the value to write.
    var identity: UInt64 = 0
    /// The identity that a compare-and-set expects; 0 for an absent key.
    var seen: UInt64 = 0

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
