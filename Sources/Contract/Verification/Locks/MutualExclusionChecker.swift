/// Checks a lock history for mutual exclusion, increasing fencing tokens and, if claimed, FIFO order.
public enum MutualExclusionChecker {
    /// The lock's guarantees beyond mutual exclusion.
    public struct Claims: OptionSet, Sendable, Hashable {
        /// The bits.
        public let rawValue: UInt8

        /// Claims from their bits.
        public init(rawValue: UInt8) { self.rawValue = rawValue }

        /// Every grant carries a fencing token. (Tokens that are there are checked whether claimed or not.)
        public static let fencing = Claims(rawValue: 1)
        /// Requests are granted in the order in which they reached the queue: overtakes = 0. Needs arrival numbers.
        public static let fifo = Claims(rawValue: 2)
        /// A hold whose holder lost it (lease expired while it was paused) may overlap with the next: such overlaps are
        /// counted in ``Findings/overlapsAfterLoss`` and left to fencing tokens to make safe.
        public static let losableHolds = Claims(rawValue: 4)
    }

    /// The verdict and related counts.
    public struct Findings: Sendable, Hashable {
        /// The verdict on all claims together.
        public var verdict: Verdict
        /// Whether the verdict is unknown only because the holds could not have shown a fault.
        public var isVacuous = false
        /// Acquisitions.
        public var holds = 0
        /// Acquisitions that were requested while another client held the lock.
        public var contended = 0
        /// Holds that overlapped an earlier hold that wasn't lost.
        public var overlaps = 0
        /// Holds that overlapped an earlier hold whose holder didn't yet know that it had lost the lock.
        public var overlapsAfterLoss = 0
        /// Grants whose token was not above all tokens granted before on the same lock.
        public var tokenRegressions = 0
        /// Pairs of requests served in the opposite order of their arrival numbers; `nil` where those are not known.
        public var overtakes: Int?
    }

    /// Judges `holds`, which may be in any order and of many locks.
    ///
    /// The verdict is unknown if there are no holds, no client ever waited for a holder, `fifo` is claimed without
    /// arrival numbers, or `deadline` passes (checked between locks). A violation takes precedence.
    ///
    /// - Complexity: O(n log n).
    public static func check(
        _ holds: [LockHold], claims: Claims = [], deadline: ContinuousClock.Instant? = nil
    ) -> Findings {
        var findings = Findings(verdict: .unknown(reason: "no lock was ever held"), holds: holds.count)
        if holds.isEmpty {
            findings.isVacuous = true
            return findings
        }
        if let wrong = holds.first(where: {
            $0.grantedNanoseconds < $0.requestedNanoseconds || $0.releasedNanoseconds < $0.grantedNanoseconds
        }) {
            findings.verdict = .unknown(
                reason:
                    "client \(wrong.client)'s hold of lock \(wrong.lock) is granted before its request or ends first")
            return findings
        }
        let sorted = holds.sorted {
            ($0.lock, $0.grantedNanoseconds, $0.releasedNanoseconds)
                < ($1.lock, $1.grantedNanoseconds, $1.releasedNanoseconds)
        }
        var verdicts: [Verdict] = []
        for ofOneLock in sorted.split(onChange: \.lock) {
            if let deadline, ContinuousClock.now >= deadline {
                verdicts.append(
                    .unknown(
                        reason: "out of time after \(ofOneLock.startIndex) of \(holds.count) holds"))
                break
            }
            verdicts.append(exclusion(ofOneLock, claims, &findings))
            verdicts.append(fencing(ofOneLock, claims, &findings))
            verdicts.append(order(ofOneLock, claims, &findings))
        }
        findings.verdict = Verdict.combined(verdicts)
        if findings.contended == 0, findings.verdict.isCorrect {
            findings.isVacuous = true
            findings.verdict = .unknown(reason: "no contention: nobody asked for a lock while another held it")
        }
        return findings
    }

    /// No two holds overlap, unless both share the lock. `holds` are of one lock, in order of their grants; equal times do not
    /// overlap.
    private static func exclusion(
        _ holds: ArraySlice<LockHold>, _ claims: Claims, _ findings: inout Findings
    ) -> Verdict {
        var verdict = Verdict.correct
        /// The latest-ending hold of each kind: exclusive, exclusive and lost, shared, shared and lost.
        var longest: [LockHold?] = [nil, nil, nil, nil]
        for hold in holds {
            let holder = longest.lazy.compactMap(\.self).first {
                hold.grantedNanoseconds < $0.releasedNanoseconds && !(hold.isShared && $0.isShared)
            }
            if let holder {
                if holder.ending == .lost { findings.overlapsAfterLoss += 1 } else { findings.overlaps += 1 }
                if holder.ending != .lost || !claims.contains(.losableHolds) {
                    verdict = verdict.combined(
                        with: .violated(
                            Counterexample(
                                summary: "mutual exclusion: two clients hold lock \(hold.lock) at once",
                                events: [holder.event, hold.event.asOffender])))
                }
            }
            let hasWaited = longest.contains { earlier in
                earlier.map { $0.client != hold.client && hold.requestedNanoseconds < $0.releasedNanoseconds } ?? false
            }
            if hasWaited { findings.contended += 1 }
            let sort = (hold.ending == .lost ? 1 : 0) + (hold.isShared ? 2 : 0)
            if hold.releasedNanoseconds >= longest[sort]?.releasedNanoseconds ?? 0 { longest[sort] = hold }
        }
        return verdict
    }

    /// Tokens strictly increase in the order of grants.
    ///
    /// If holds are exclusive, grants arrive in the order in which they were issued. If holds can be lost, a grant may
    /// arrive long after it was issued, so it is known to precede another only if it was received before the other was
    /// requested. Equal tokens are a violation in any order.
    private static func fencing(
        _ holds: ArraySlice<LockHold>, _ claims: Claims, _ findings: inout Findings
    ) -> Verdict {
        var verdict = Verdict.correct
        /// The highest token so far at each grant, in order of grants.
        var highest: [LockHold] = []
        for hold in holds {
            guard hold.fencingToken != 0 else {
                guard claims.contains(.fencing) else { continue }
                verdict = verdict.combined(
                    with: .violated(
                        Counterexample(
                            summary: "fencing: a grant of lock \(hold.lock) without a token",
                            events: [hold.event.asOffender])))
                continue
            }
            let limit = claims.contains(.losableHolds) ? hold.requestedNanoseconds : hold.grantedNanoseconds
            let certain = highest.prefix(highest.partitioningIndex { $0.grantedNanoseconds >= limit }).last
            let equal = highest.last.flatMap { $0.fencingToken == hold.fencingToken ? $0 : nil }
            if let before = equal ?? certain, before.fencingToken >= hold.fencingToken {
                findings.tokenRegressions += 1
                verdict = verdict.combined(
                    with: .violated(
                        Counterexample(
                            summary: "fencing: lock \(hold.lock) was granted with token \(hold.fencingToken) "
                                + "after token \(before.fencingToken), but tokens must grow",
                            events: [before.event, hold.event.asOffender])))
            }
            if hold.fencingToken > highest.last?.fencingToken ?? 0 { highest.append(hold) }
        }
        return verdict
    }

    /// First come, first served.
    private static func order(
        _ holds: ArraySlice<LockHold>, _ claims: Claims, _ findings: inout Findings
    ) -> Verdict {
        guard holds.allSatisfy({ $0.arrival != 0 }) else {
            return claims.contains(.fifo)
                ? .unknown(
                    reason:
                        "first come first served can't be judged: no arrival numbers of lock \(holds[holds.startIndex].lock)"
                )
                : .correct
        }
        // Shared holds are granted together, so their grants may arrive in any order.
        let sharing = holds.filter(\.isShared)
        let overtakes =
            InversionCount.inversions(holds.map { UInt64($0.arrival) })
            - InversionCount.inversions(sharing.map { UInt64($0.arrival) })
        findings.overtakes = (findings.overtakes ?? 0) + overtakes
        if overtakes == 0 || !claims.contains(.fifo) { return .correct }
        return .violated(
            Counterexample(
                summary: "first come first served: \(overtakes) overtakes on lock \(holds[holds.startIndex].lock)",
                events: firstOvertake(holds)))
    }

    /// A hold that was granted too early, and a hold that it overtook. Shared holds may lie between the two.
    private static func firstOvertake(_ holds: ArraySlice<LockHold>) -> [Counterexample.Event] {
        var latest: LockHold?
        var latestExclusive: LockHold?
        for hold in holds {
            if let rival = hold.isShared ? latestExclusive : latest, rival.arrival > hold.arrival {
                return [rival.event.asOffender, hold.event]
            }
            if hold.arrival > latest?.arrival ?? 0 { latest = hold }
            if !hold.isShared { latestExclusive = hold }
        }
        return []
    }
}

extension Array {
    /// The runs of neighbours that are equal at `keyPath`.
    func split<Key: Equatable>(onChange keyPath: KeyPath<Element, Key>) -> [ArraySlice<Element>] {
        var runs: [ArraySlice<Element>] = []
        var start = startIndex
        for index in indices.dropFirst() where self[index][keyPath: keyPath] != self[start][keyPath: keyPath] {
            runs.append(self[start..<index])
            start = index
        }
        if start < endIndex { runs.append(self[start...]) }
        return runs
    }
}
