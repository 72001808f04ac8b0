/// How a server responds to a look from outside the load, the worst first.
package enum Presence: Sendable, Comparable {
    /// Nothing listens at its port.
    case closed
    case silent
    /// It answers with an error, or knows no leader.
    case refusing
    case serving
}

/// The time from a fall of a server's ``Presence`` to its next rise. Times count from the window's start.
package struct ServerAbsence: Sendable, Equatable {
    /// As in ``ServerErrorRecord/server``.
    package var server: String
    package var depth: Presence
    /// It ends at `.max` if the server hasn't come back.
    package var span: Range<UInt64>

    package init(of server: String, _ depth: Presence, in span: Range<UInt64>) {
        self.server = server
        self.depth = depth
        self.span = span
    }

    package var hasEnded: Bool { span.upperBound != .max }
    var nanoseconds: UInt64 { span.upperBound - span.lowerBound }
}

/// Turns the looks at one server into its absences.
package struct AbsenceLog: Sendable {
    private static let most = 10_000
    private static let leastPatience = UInt64.milliseconds(300)

    package private(set) var absences: [ServerAbsence] = []
    private let server: String
    private var presence: Presence
    /// How long the latest prompt answer took; nil before the first.
    private var latency: UInt64?

    /// - Parameter hasAnswered: whether it is known to have answered before. Some servers never serve a look.
    package init(of server: String, hasAnswered: Bool = true) {
        self.server = server
        presence = hasAnswered ? .refusing : .closed
    }

    package mutating func note(_ seen: Presence, asked: UInt64, answered: UInt64) {
        let isLate = latency.map { answered - asked > max(Self.leastPatience, 4 * $0) } ?? false
        if isLate || seen == .silent {
            change(to: .silent, at: min(answered, asked + (latency ?? 0)))
        } else if seen > .silent {
            latency = answered - asked
        }
        change(to: seen, at: answered)
    }

    private mutating func change(to next: Presence, at time: UInt64) {
        defer { presence = next }
        if next < presence, absences.count < Self.most {
            absences.append(ServerAbsence(of: server, next, in: time..<UInt64.max))
        }
        guard next > presence else { return }
        for place in absences.indices where !absences[place].hasEnded {
            absences[place].span = absences[place].span.lowerBound..<time
        }
    }
}
