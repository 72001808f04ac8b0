/// The errors that the clients of a trial with commands have got.
package struct DrillErrors: Sendable {
    /// Until the first command, and until the window's end.
    package var before: [ServerErrorRecord] = []
    package var all: [ServerErrorRecord] = []

    package init() {}

    /// Whether one of them is of a kind that no server had given before the first command.
    var hasNewKind: Bool {
        let kind = { (error: ServerErrorRecord) in error.text.filter { !$0.isNumber } }
        return !Set(all.map(kind)).isSubset(of: before.map(kind))
    }
}

extension TrialRecord {
    /// Whether the clients have noticed the user's commands: by a new error, a change of leader or an unusual wait.
    ///
    /// Trouble that they had before the first command is no sign of it.
    func showsCommands(_ errors: DrillErrors) -> Bool {
        let start = faults.first { TimedFault.command(in: $0.fault) != nil }?.afterNanoseconds ?? 0
        if errors.hasNewKind || disruptions?.losses != nil { return true }
        if incidents?.contains(where: { $0.end != nil }) == true { return true }
        if disruptions?.leaders.contains(where: { $0.afterNanoseconds >= start }) == true { return true }
        return hasUnusualOutage(since: start, countsFailures: errors.before.isEmpty)
    }

    /// The same for a stored record, which doesn't say when an error came.
    package var mayShowCommands: Bool {
        var errors = DrillErrors()
        errors.all = serverErrors ?? []
        return showsCommands(errors)
    }

    /// - Parameter countsFailures: whether a failed operation makes even a short outage unusual.
    private func hasUnusualOutage(since start: UInt64, countsFailures: Bool) -> Bool {
        let all = availability.flatMap { $0.outages ?? [] } + (disruptions?.partialOutages ?? [])
        // An outage begins with an operation that was under way.
        let lead = max(OutageRecord.noteworthyNanoseconds, usualOutageNanoseconds)
        let isEarlier = { (outage: OutageRecord) in
            outage.toNanoseconds <= start || outage.fromNanoseconds + lead < start
        }
        let usual = 2 &* (all.filter(isEarlier).map(\.nanoseconds).max() ?? 0)
        let isUnusual = makeTestOfOutages()
        return all.contains { outage in
            var counted = outage
            counted.hasFailures = outage.hasFailures && countsFailures
            return !isEarlier(outage) && outage.nanoseconds > max(usual, usualOutageNanoseconds) && isUnusual(counted)
        }
    }
}
