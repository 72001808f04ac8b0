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

    private enum CodingKeys: CodingKey { case schema, product, addresses, level, findings, members }

    private let schema = "coordbench.health/1"
    /// The program, with its version if that is known.
    package let product: String
    package let addresses: [String]
    package let members: [Member]
    /// One for each subject.
    package private(set) var findings: [HealthFinding]
    /// The worst level. An unknown finding counts only if it is about the members, or about the answers to a load.
    package private(set) var level = HealthFinding.Level.ok

    init(product: String, addresses: [String], history: MemberHistory, findings all: [HealthFinding]) {
        let clean = { (text: String) in Printable.line(String(KnownSecrets.masked(text).prefix(255))) }
        (self.product, self.addresses) = (clean(product), addresses)
        members = history.last.members.map { member in
            Member(
                name: clean(member.name), role: "\(member.role)", isUp: member.isHidden ? nil : !member.isDown,
                readNanoseconds: history.readNanoseconds(of: member),
                lagNanoseconds: history.lag(of: member)?.nanoseconds)
        }
        findings = HealthFinding.Subject.allCases.compactMap { subject in
            HealthFinding.worst(of: all.filter { $0.subject == subject })
        }
        accept([])
    }

    /// Lets the warnings on some subjects pass. A failure never does.
    package mutating func accept(_ subjects: [HealthFinding.Subject]) {
        for (place, finding) in findings.enumerated()
        where finding.level == .warning && subjects.contains(finding.subject) {
            findings[place].level = .accepted
        }
        let counted = findings.filter {
            $0.level > .unknown || ($0.level == .unknown && [.members, .answers].contains($0.subject))
        }
        level = counted.map(\.level).max() ?? .ok
    }
}
