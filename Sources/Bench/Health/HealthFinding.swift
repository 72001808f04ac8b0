import LoadGeneration
import Records
import UserText

/// One line of a cluster's health.
package struct HealthFinding: Sendable, Encodable {
    /// From the best to the worst.
    package enum Level: String, Sendable, Encodable, CaseIterable, Comparable {
        case ok
        /// A warning that the user has accepted.
        case accepted
        case unknown
        case warning
        case failure

        package static func < (left: Self, right: Self) -> Bool {
            allCases.firstIndex(of: left) ?? 0 < allCases.firstIndex(of: right) ?? 0
        }
    }

    /// The subjects, in the order of a report.
    package enum Subject: String, Sendable, Encodable, CaseIterable {
        case members, data, failover, elections, latency, lag, writes, answers, space, connections, sync, replication
        case eviction, wraparound, archive, prepared, certificate, cleanup
    }

    private enum CodingKeys: CodingKey { case subject, level, found, advice, source }

    package let subject: Subject
    package var level: Level
    package let found: String
    /// What to do; nil if nothing is to be done.
    package let advice: String?
    /// The source of the limit or the rule; nil if the finding needs none.
    package let source: String?

    /// Names a state that is normal for a moment. The finding counts only if the check has begun with that state too.
    private(set) var passingState: String?

    /// The texts may quote servers.
    package init(_ level: Level, _ subject: Subject, _ found: String, advice: String? = nil, source: String? = nil) {
        let clean = { (text: String) in Printable.line(String(KnownSecrets.masked(text).prefix(600))) }
        (self.level, self.subject, self.found) = (level, subject, clean(found))
        (self.advice, self.source) = (advice.map(clean), source)
    }

    /// The same finding, if a state lasts throughout the check.
    package func ifLasting(_ state: String) -> HealthFinding {
        var finding = self
        finding.passingState = state
        return finding
    }

    /// Whether it bears on the cluster's state. Unknown members, writes or answers leave open whether it serves.
    var counts: Bool { level > .unknown || (level == .unknown && [.members, .writes, .answers].contains(subject)) }

    /// The finding if only replicas that weren't asked could take over.
    package static let unaskedReplicas = HealthFinding(
        .unknown, .failover, "the replicas weren't asked", advice: "Give --connect the address of every member.")

    /// The worst of some findings on one subject; nil without any.
    package static func worst(of findings: [HealthFinding]) -> HealthFinding? {
        findings.first { $0.level == findings.map(\.level).max() }
    }

    /// Names a few of many: `a, b and 3 more`.
    package static func few(_ names: [String]) -> String {
        (names.count > 4 ? names.prefix(3) + ["\(names.count - 3) more"] : names).listed()
    }

    /// Judges the use of a limit that no maker gives a threshold for: nine tenths are a warning.
    package static func isNearlyFull(_ used: Double, of limit: Double) -> Bool { limit > 0 && used >= 0.9 * limit }
}
