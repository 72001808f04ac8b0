import UserText

// `10s run: COMMAND` is a drill: the user's own shell command strikes the servers.
extension TimedFault {
    private static let marker = "run:"
    /// The variable in which a command finds the leader.
    package static let leaderVariable = "COORDBENCH_LEADER"
    /// The one for the server that led when an earlier command ran.
    package static let struckVariable = "COORDBENCH_STRUCK"

    /// Whether it is a command that names one of those.
    package var usesLeaderVariables: Bool {
        [Self.leaderVariable, Self.struckVariable].contains { command?.contains($0) == true }
    }

    /// Whether it is a command that names the present leader.
    package var isAimedAtLeader: Bool { command?.contains(Self.leaderVariable) == true }

    /// The shell command; nil for other faults.
    package var command: String? { Self.command(in: text) }

    /// The shell command of a fault's text without its time.
    package static func command(in text: some StringProtocol) -> String? {
        let words = text.drop { $0 == " " }
        return words.hasPrefix(marker) ? String(words.dropFirst(marker.count)).trimmed : nil
    }

    /// Splits faults at semicolons. A command takes the rest of the text, with its own semicolons.
    package static func texts(in list: String) -> [String] {
        let parts = list.split(separator: ";", omittingEmptySubsequences: false)
        let first = parts.firstIndex { $0.contains(" " + marker) } ?? parts.endIndex
        return (parts[..<first].map(\.trimmed) + [parts[first...].joined(separator: ";").trimmed]).filter {
            !$0.isEmpty
        }
    }
}

/// What shows that the user's commands have struck.
package enum DrillEvidence: String, Sendable, Codable, CaseIterable {
    case clients
    /// The user vouches that a command fails if it misses.
    case exitCode = "exit-code"
}

extension PlannedTrial {
    /// Whether a fault is a user's command.
    package var hasCommands: Bool { faults.contains { $0.command != nil } }

    /// Whether there are such commands, and no other faults.
    package var hasOnlyCommands: Bool { hasCommands && faults.allSatisfy { $0.command != nil } }

    /// Whether the clients must notice such commands.
    package var needsSignOfCommands: Bool { hasCommands && drillEvidence != .exitCode }

    /// Whether such a command strikes servers that coordbench hasn't started.
    package var isDrill: Bool { hasCommands && !subject.startsNodes }

    /// The least pause before a staked lock is asked for again; nil for none.
    ///
    /// On running servers, a few rivals together should ask about as often as the load.
    package var pauseOfRivalsNanoseconds: UInt64? {
        guard isDrill, let rate = offeredPerSecond else { return nil }
        return UInt64(min(4e9 / rate, 200e6))
    }

    /// The pause with which so many further users of a drill ask about as often as its load, or once a second.
    package func pauseOfHolders(count: Int) -> UInt64 {
        if case .closed(let think) = arrival { return min(think, .seconds(1)) }
        return UInt64(min(Double(count) / (offeredPerSecond ?? 1), 1) * 1e9)
    }

    /// Whether busy holders work beside a drill's load. A repeat has them instead, if they needn't pause.
    package var hasHoldersAtCommands: Bool {
        guard isDrill, isFromFile, !isQuietRepeat else { return false }
        return lacksQuietDrill || arrival != .closed(thinkNanoseconds: 0)
    }

    /// Whether it is a drill that a fenced lock can't pass, since its commands only meet held locks.
    package var lacksQuietDrill: Bool { isDrill && isFromFile && drillCheck == nil }
}
