/// A write to a resource guarded by fencing tokens, with the resource's decision.
public struct FencedWrite: Sendable, Hashable {
    /// The lock that guards the resource.
    public var lock: UInt16
    /// The writer.
    public var client: UInt16
    /// The token that came with the write.
    public var token: UInt64
    /// Whether the resource accepted the write.
    public var wasAccepted: Bool

    /// A write by `client` with `token`, accepted or refused.
    public init(lock: UInt16, client: UInt16, token: UInt64, wasAccepted: Bool) {
        self.lock = lock
        self.client = client
        self.token = token
        self.wasAccepted = wasAccepted
    }
}

/// Judges a resource that is guarded by fencing tokens: it must refuse a write whose token is below one it has seen.
public enum FencedResourceChecker {
    /// The verdict and the counts.
    public struct Findings: Sendable, Hashable {
        /// Violated when a stale write was accepted, unknown when none was ever tried.
        public var verdict: Verdict
        /// Writes that came with a token below the highest accepted before.
        public var staleTried = 0
        /// Stale writes that were refused.
        public var staleRefused = 0
        /// Stale writes that were accepted, which means lost data.
        public var staleAccepted = 0
        /// The places of the write with the higher token and of the first accepted stale write; empty without one.
        package var witnesses: [Int] = []
    }

    /// Judges `writes` in the order in which the resource decided them.
    public static func check(_ writes: [FencedWrite]) -> Findings {
        var findings = Findings(verdict: .unknown(reason: "no stale write was tried at the fenced resource"))
        var highest: [UInt16: Int] = [:]
        var accepted: Counterexample?
        for (place, write) in writes.enumerated() {
            if let earlier = highest[write.lock], case let before = writes[earlier], write.token < before.token {
                findings.staleTried += 1
                if write.wasAccepted {
                    findings.staleAccepted += 1
                    if accepted == nil { findings.witnesses = [earlier, place] }
                    accepted =
                        accepted
                        ?? Counterexample(
                            summary:
                                "fencing: a stale write under lock \(write.lock) was taken: token \(write.token) of client "
                                + "\(write.client) after token \(before.token) of client \(before.client)")
                } else {
                    findings.staleRefused += 1
                }
            } else if write.wasAccepted {
                highest[write.lock] = place
            }
        }
        if let accepted {
            findings.verdict = .violated(accepted)
        } else if findings.staleTried > 0 {
            findings.verdict = .correct
        }
        return findings
    }
}
