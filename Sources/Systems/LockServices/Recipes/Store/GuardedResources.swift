import ByteCoding

/// The resources that locks guard: for each the highest fencing token that it has accepted. A write with a lower one
/// comes from a former holder and is refused (Kleppmann, How to do distributed locking, 2016).
///
/// Tokens are log indices, so they increase across all locks. When there are too many resources, those with the lowest
/// tokens are forgotten. From then on unknown resources refuse all tokens that are as low.
struct GuardedResources: Sendable {
    private(set) var tokens: [Bytes: UInt64] = [:]
    /// Resources that aren't known refuse tokens below this one.
    private(set) var floor = UInt64(0)
    private(set) var digest = UInt64(0)

    /// Accepts or refuses a write.
    ///
    /// - Returns: the command's log index, negative for a refusal.
    mutating func write(_ name: Bytes, token: UInt64, at index: UInt64, ignoresTokens: Bool) -> StoreAnswer {
        let decision = Int64(clamping: index)
        // A token from the future was never granted, and would lock all later holders out.
        guard (token >= tokens[name] ?? floor && token <= index) || ignoresTokens else { return .number(-decision) }
        set(token, of: name)
        return .number(decision)
    }

    /// Sets a resource's highest token.
    mutating func set(_ token: UInt64, of name: Bytes) {
        if let former = tokens[name] {
            digest &-= Self.digest(name, former)
        } else if tokens.count >= StoreLimits.resources {
            forgetOldest()
        }
        tokens[name.compacted()] = token
        digest &+= Self.digest(name, token)
    }

    mutating func raiseFloor(to token: UInt64) { floor = max(floor, token) }

    private mutating func forgetOldest() {
        let middle = tokens.values.sorted()[tokens.count / 2]
        raiseFloor(to: middle)
        for (name, token) in tokens where token <= middle { digest &-= Self.digest(name, token) }
        tokens = tokens.filter { $0.value > middle }
    }

    private static func digest(_ name: Bytes, _ token: UInt64) -> UInt64 {
        name.withUnsafeBytes { stableHash($0) } &* (token | 1)
    }
}
