import ProtocolKit

// A drill that lacks one of its strikes isn't the test that was asked for. So each command must strike, or undo a strike.
extension CommandEvidence {
    /// A busy machine delays a look for less than this.
    private static let leastAbsenceNanoseconds = UInt64.milliseconds(500)

    /// How long after a command's end its server may return. A supervisor may be the cause of a later return.
    private static let returnNanoseconds = UInt64.seconds(3)

    /// The position among the commands of the first that has done neither.
    var firstUnnoticed: Int? {
        var open = absencesToUndo
        var unnoticed: Int?
        // A return after this time may be the next command's.
        var limit = UInt64.max
        for place in commands.indices.reversed() {
            let command = commands[place]
            var nextLimit = command.opening
            defer { limit = nextLimit }
            guard !hasStruck(place), !endsOutage(place) else { continue }
            let undone = open.last {
                let end = $0.span.upperBound
                let isPrompt = end - min(end, Self.returnNanoseconds) <= command.span.upperBound
                return $0.span.contains(command.opening) && $0.hasEnded && end <= limit && isPrompt
                    && !mayEndByItself($0, at: place)
            }
            if let undone {
                open.removeAll { $0.server == undone.server && $0.span.upperBound == undone.span.upperBound }
                // Slow servers return in the order of their commands, and about as far apart.
                let gap = command.opening - commands[max(0, place - 1)].opening
                nextLimit = max(nextLimit, undone.span.upperBound - gap / 2)
            } else if !namesStruckServer(place) || lostServer(before: place) != nil {
                unnoticed = place
            }
        }
        return unnoticed
    }

    /// A server that an earlier command has struck, and that was still away at the end.
    func lostServer(before place: Int) -> String? { awaited(by: place).first { !$0.hasEnded }?.server }

    /// The absences that a command may be meant to end.
    func awaited(by place: Int) -> [ServerAbsence] {
        absencesToUndo.filter { $0.span.contains(commands[place].opening) }
    }

    /// Those that had begun before a command, and hadn't ended.
    func absences(before place: Int) -> [ServerAbsence] {
        absences.filter { $0.span.contains(commands[place].opening) }
    }

    /// The ports that a command has closed.
    func closures(of place: Int) -> [ServerAbsence] { ownAbsences(of: place).filter { $0.depth == .closed } }

    /// A server whose port a command has closed for long, while the same command of a repeat has closed none.
    func closure(missingIn repetition: CommandEvidence) -> String? {
        let idle = commands.indices.prefix(repetition.commands.count).filter { repetition.closures(of: $0).isEmpty }
        return idle.flatMap(closures).first { $0.nanoseconds >= 2 * Self.leastAbsenceNanoseconds }?.server
    }

    func hasStalledServer(_ place: Int) -> Bool {
        let earlier = absences.filter { $0.span.lowerBound < commands[0].opening && $0.hasEnded }.map(\.nanoseconds)
        let usual = max(earlier.max() ?? 0, record.generator.stoppedNanoseconds ?? 0)
        return ownAbsences(of: place).contains {
            commands[place].covers($0.span.lowerBound) && $0.nanoseconds >= max(Self.leastAbsenceNanoseconds, 2 * usual)
                && !isAftermath($0, at: place)
        }
    }

    /// The others may lose their leader some time after a strike, and a server that returns may stall once more.
    private func isAftermath(_ absence: ServerAbsence, at place: Int) -> Bool {
        absences(before: place).contains {
            $0.depth < absence.depth && ($0.server == absence.server || absence.depth == .refusing)
        }
    }

    private func ownAbsences(of place: Int) -> [ServerAbsence] {
        absences.filter { absence in
            let time = absence.span.lowerBound
            let hasOtherCause = strikesOfOtherFaults.contains { $0 <= time && time < $0 + Self.afterglowNanoseconds }
            return follows(place, time) && !hasOtherCause
        }
    }

    /// The deepest absences after each command, the first to end first. Other servers may only have lost their leader.
    private var absencesToUndo: [ServerAbsence] {
        let endings = record.faults.filter { $0.form?.isEnding == true }.map(\.afterNanoseconds)
        let deepest = commands.indices.flatMap { place in
            let own = ownAbsences(of: place).filter { !isAftermath($0, at: place) }
            let depth = own.map(\.depth).min()
            return own.filter { $0.depth == depth }
        }
        return deepest.filter { !endings.contains(where: $0.span.contains) }
            .sorted { $0.span.upperBound < $1.span.upperBound }
    }

    /// Whether the command that has caused an absence still ran, as in `stop; sleep 2; start`.
    private func mayEndByItself(_ absence: ServerAbsence, at place: Int) -> Bool {
        let cause = commands[..<place].last { $0.opening <= absence.span.lowerBound }
        return cause.map { $0.span.upperBound > commands[place].span.lowerBound } ?? false
    }

    /// The looks miss a short pause, and some see only whether a port is open.
    private func endsOutage(_ place: Int) -> Bool {
        let command = commands[place]
        guard absences(before: place).isEmpty else { return false }
        return (wholeOutages + record.partialOutages).contains {
            $0.fromNanoseconds < command.opening && $0.end == .served && $0.toNanoseconds >= command.span.lowerBound
                && command.covers($0.toNanoseconds) && followsCommand($0) && standsOut($0, from: [])
        }
    }

    /// Such a command is meant to undo. Its server may be behind a proxy, or back already.
    private func namesStruckServer(_ place: Int) -> Bool {
        let texts = record.faults.compactMap { TimedFault.command(in: $0.fault) }
        return place > 0 && texts.indices.contains(place) && texts[place].contains(TimedFault.struckVariable)
    }
}

extension Observations {
    /// A server whose return would show the effect of one of the user's commands; nil if there is none.
    package var awaitedServer: String? {
        guard !measured.plan.isQuietRepeat, faults.allSatisfy({ $0.failure == nil }) else { return nil }
        let evidence = CommandEvidence(draft, load)
        return evidence.firstUnnoticed.flatMap(evidence.lostServer)
    }
}
