import Records
import LoadGeneration
import UserText

/// The health of running servers.
package struct HealthReport: Sendable, Encodable {
    package struct Member: Sendable, Encodable {
        package let name: String
        /// `leader`, `follower`, `learner` or `gateway`.
        package let role: String
        /// Nil if that can't be seen.
        package let isUp: Bool?
        package let readNanoseconds: UInt64?
        package let lagNanoseconds: UInt64?
    }

    private enum CodingKeys: CodingKey {
        case schema, product, addresses, level, findings, furtherFindings, notExamined, members
    }

    private let schema = "coordbench.health/1"
    /// The program, with its version if that is known.
    package let product: String
    package let addresses: [String]
    package let members: [Member]
    /// The worst finding on each subject.
    package private(set) var findings: [HealthFinding] = []
    /// The other warnings and failures.
    private var furtherFindings: [HealthFinding] = []
    /// All findings, by subject and then from the worst.
    package private(set) var lines: [HealthFinding]
    package let notExamined: [String]
    /// The worst level that counts.
    package private(set) var level = HealthFinding.Level.ok

    init(
        product: String, addresses: [String], history: MemberHistory, findings all: [HealthFinding],
        notExamined: [String]
    ) {
        self.notExamined = notExamined
        let clean = { (text: String) in Printable.line(String(KnownSecrets.masked(text).prefix(255))) }
        (self.product, self.addresses) = (clean(product), addresses)
        members = history.last.members.map { member in
            Member(
                name: clean(member.name), role: "\(member.role)", isUp: member.isHidden ? nil : !member.isDown,
                readNanoseconds: history.readNanoseconds(of: member),
                lagNanoseconds: history.lag(of: member)?.nanoseconds)
        }
        lines = HealthFinding.Subject.allCases.flatMap { subject in Self.merged(all.filter { $0.subject == subject }) }
        accept([])
    }

    /// A line for each kind of trouble with a subject, or else its worst finding.
    private static func merged(_ findings: [HealthFinding]) -> [HealthFinding] {
        let kinds = findings.filter(\.counts).orderedGroups { [$0.level.rawValue, $0.advice] }.map(\.members)
        guard !kinds.isEmpty else { return HealthFinding.worst(of: findings).map { [$0] } ?? [] }
        return kinds.sorted { $0[0].level > $1[0].level }.map { same in
            let alike = same.map(\.found).uniqued().orderedGroups { $0.drop { $0 != " " } }.map(\.members)
            let texts = alike.map { all in
                let names = all.dropFirst().map { String($0.prefix { $0 != " " }) }
                return all[0] + (names.isEmpty ? "" : " (also \(HealthFinding.few(names)))")
            }
            let shown = texts.prefix(3) + (texts.count > 3 ? ["likewise \(texts.count - 3) more"] : [])
            return HealthFinding(
                same[0].level, same[0].subject, shown.joined(separator: "; "), advice: same[0].advice,
                source: same[0].source)
        }
    }

    /// Lets the warnings on some subjects pass. A failure never does.
    package mutating func accept(_ subjects: [HealthFinding.Subject]) {
        for (place, finding) in lines.enumerated() where finding.level == .warning && subjects.contains(finding.subject)
        {
            lines[place].level = .accepted
        }
        let groups = lines.orderedGroups(by: \.subject).map { $0.members.sorted { $0.level > $1.level } }
        findings = groups.map { $0[0] }
        furtherFindings = groups.flatMap { $0.dropFirst() }
        level = lines.filter(\.counts).map(\.level).max() ?? .ok
        // A warning would say that the cluster serves.
        if level == .warning, lines.contains(where: { $0.subject == .writes && $0.level == .unknown }) {
            level = .unknown
        }
    }
}
