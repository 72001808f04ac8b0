// The useful work of a lock service is its grants.
extension LockService {
    /// Whether the request ended without a grant.
    @inlinable
    public static func isDeclined(_ result: LockResult) -> Bool { if case .withdrawn = result { true } else { false } }

    /// The operations of a user that holds a lock.
    public static var followUpKinds: [String] { ["release", "fenced-write", "renew"] }
}
