import ProtocolKit

/// Decides whether the user's commands have struck.
///
/// Healthy servers also stall, give a stray error, or close an idle connection. So an outage or lost connections count
/// only if they are unusual, and begin while a command runs or just after.
struct CommandEvidence {
    private static let leastOutageNanoseconds = UInt64.milliseconds(200)
    /// How long another fault may take to show, or to wear off.
    static let afterglowNanoseconds = UInt64.seconds(1)
    /// How late a new leader may be noticed.
    private static let leaderLagNanoseconds = UInt64.seconds(2)

    let record: TrialRecord
    let commands: [CommandObservation]
    let absences: [ServerAbsence]
    /// When the first command began.
    private let start: UInt64
    private let electsLeader: Bool

    init(_ record: TrialRecord, _ load: LoadObservation?) {
        self.record = record
        commands = load?.commands ?? []
        absences = load?.absences ?? []
        electsLeader = load?.electsLeader != false
        start = commands.first?.span.lowerBound ?? 0
    }

    /// The position among the commands of one that counts as missed, and the reason.
    ///
    /// - Parameter isLate: whether a command still ran when the window ended.
    func miss(isLate: Bool) -> (place: Int, reason: String)? {
        if isLate, !commands.isEmpty, !commands.indices.contains(where: hasStruck) {
            return (
                commands.count - 1, "a command was still running at the window's end, and no clear outage had begun"
            )
        }
        // The clients of a repeat wait while its commands run, and so notice nothing. A violation is effect enough.
        guard record.plan.needsSignOfCommands, !record.plan.isQuietRepeat, !record.verdict.isViolated,
            let place = firstUnnoticed
        else {
            return nil
        }
        if let server = lostServer(before: place) {
            return (place, "it struck nothing that could be seen, and \(server) didn't come back")
        }
        if let server = awaited(by: place).first?.server {
            return (
                place,
                "it struck nothing that could be seen, and \(server) didn't return soon after it; "
                    + "if it starts that server, make it wait until that is up"
            )
        }
        let advice =
            commands.count == 1
            ? "if that is intended, add --drill-evidence exit-code"
            : "if it only prepares or undoes another command, join the two, or add --drill-evidence exit-code"
        return (place, "no clear outage followed it, and no server was seen to go down or come back; \(advice)")
    }

    /// The wait of clients that are held back looks like an outage, so that doesn't count for them.
    var hasStruckIdleClients: Bool {
        commands.indices.contains { hasLostServer($0) || hasNewLeader($0) || !disconnectedServers($0).isEmpty }
    }

    /// - Parameter place: the command's position among the commands.
    func hasStruck(_ place: Int) -> Bool {
        if hasLostServer(place) || hasStalledServer(place) || hasNewLeader(place) || hasLeftMember(place) {
            return true
        }
        // Clients wait again and again for a server that an earlier command has silenced.
        guard !absences(before: place).contains(where: { $0.depth == .silent }) else { return false }
        return hasWholeOutage(place) || hasPartialOutage(place)
    }

    /// The clients of a member that dies may all turn to other members, and never be refused. If all servers end their
    /// connections, those may only have reached a limit of age.
    private func hasLeftMember(_ place: Int) -> Bool {
        (1..<max(1, record.plan.nodes)).contains(disconnectedServers(place).count)
    }

    private func disconnectedServers(_ place: Int) -> Set<String> {
        let errors = ownErrors(of: place, among: commands[place].promptErrors)
        let least: UInt64 = record.plan.clients >= 2 * record.plan.nodes ? 2 : 1
        return Set(errors.filter { $0.text.lowercased().contains("connection") && $0.count >= least }.map(\.server))
    }

    /// The errors since a command's start, but for the kinds that came before the first command too.
    private func ownErrors(of place: Int, among errors: [ServerErrorRecord]) -> [ServerErrorRecord] {
        let struck = serversOfOtherFaults(before: place)
        return errors.compactMap { error in
            let isAlike = { (other: ServerErrorRecord) in other.server == error.server && other.text == error.text }
            // The error of an unlisted server has its address in its text.
            let isStruck = struck.contains { $0 == error.server || error.text.contains($0) }
            guard !isStruck, !commands[0].earlierErrors.contains(where: isAlike) else {
                return nil
            }
            let earlier = commands[place].earlierErrors.first(where: isAlike)?.count ?? 0
            guard error.count > earlier else { return nil }
            return ServerErrorRecord(server: error.server, text: error.text, count: error.count - earlier)
        }
    }

    /// The servers that another fault has struck, unless that had ended well before the command.
    private func serversOfOtherFaults(before place: Int) -> [String] {
        let start = commands[place].span.lowerBound
        var struck: Set<NodeID> = []
        for fault in record.faults where fault.afterNanoseconds <= start {
            guard let form = fault.form else { continue }
            if !form.isEnding {
                struck.formUnion(form.nodes)
            } else if fault.afterNanoseconds + Self.afterglowNanoseconds < start {
                struck = form == .heal ? [] : struck.subtracting(form.nodes)
            }
        }
        return struck.map { "node \($0)" } + absences(before: place).map(\.server)
    }

    private func hasLostServer(_ place: Int) -> Bool {
        if !closures(of: place).isEmpty { return true }
        let endsWithLoss = record.disruptions?.losses != nil || record.incidents?.contains { $0.end != nil } == true
        if endsWithLoss, commands.count == 1 { return true }
        let errors = ownErrors(of: place, among: commands[place].laterErrors)
        return errors.contains { ServerErrorRecord.isClosedPort($0.text) }
    }

    private func hasNewLeader(_ place: Int) -> Bool {
        let command = commands[place]
        let times = (record.disruptions?.leaders ?? []).map(\.afterNanoseconds)
        let own = times.filter { follows(place, $0) }
        let lacksLeader = wholeOutages.contains { outage in
            let isRecent = outage.toNanoseconds + Self.leaderLagNanoseconds > command.opening
            guard isRecent, outage.fromNanoseconds < command.opening, followsCommand(outage) else { return false }
            let earliest = outage.fromNanoseconds - min(outage.fromNanoseconds, Self.afterglowNanoseconds)
            return !follows(command, outage) && standsOut(outage, from: [])
                && !times.contains { (earliest..<command.opening).contains($0) }
        }
        guard lacksLeader else { return !own.isEmpty }
        // An earlier command has left the servers without a leader. Only some wait for a command that names the next.
        guard electsLeader else {
            return own.contains { $0 - min($0, Self.leaderLagNanoseconds) <= command.span.upperBound }
        }
        return own.count > 1
    }

    /// Whether the latest fault before a time is this command, or has come together with it.
    func follows(_ place: Int, _ time: UInt64) -> Bool {
        let own = commands[place]
        let next = commands.dropFirst(place + 1).first?.opening ?? .max
        guard time >= own.opening, time < next || own.covers(time) else { return false }
        return !strikesOfOtherFaults.contains { $0 > own.opening && $0 <= time }
    }

    /// When the faults struck that are no commands.
    var strikesOfOtherFaults: [UInt64] { record.faults.filter { $0.form?.isEnding == false }.map(\.afterNanoseconds) }

    /// When the latest fault before a time began; nil unless it is a command.
    func command(before time: UInt64) -> UInt64? {
        let earlier = record.faults.filter { $0.afterNanoseconds <= time && $0.form?.isEnding != true }
        guard let latest = earlier.last, TimedFault.command(in: latest.fault) != nil else { return nil }
        return latest.afterNanoseconds
    }

    /// The times in which no operation, or none of one kind, was served.
    var wholeOutages: [OutageRecord] { record.availability.flatMap { $0.outages ?? [] } }

    /// One that follows a command must stand out from all that follow none.
    private func hasWholeOutage(_ place: Int) -> Bool {
        let all = wholeOutages
        let others = all.filter { !followsCommand($0) && (record.plan.hasOnlyCommands || isEarlier($0)) }
        return all.contains { follows(commands[place], $0) && standsOut($0, from: others) }
    }

    /// Clients of a server that is cut off wait again and again, so only earlier waits are the measure.
    private func hasPartialOutage(_ place: Int) -> Bool {
        // Locks and transactions wait for each other, as in a deadlock.
        guard ![.locks, .commit].contains(record.plan.family) else { return false }
        let earlier = (record.disruptions?.partialOutages ?? []).filter(isEarlier)
        let hadErrors = !commands[0].earlierErrors.isEmpty || !absences(before: place).isEmpty
        return record.partialOutages.contains {
            follows(commands[place], $0) && standsOut($0, from: earlier) && !($0.hasFailures && hadErrors)
        }
    }

    func standsOut(_ outage: OutageRecord, from others: [OutageRecord]) -> Bool {
        let longest = max(others.map(\.nanoseconds).max() ?? 0, record.generator.stoppedNanoseconds ?? 0)
        return outage.nanoseconds >= max(Self.leastOutageNanoseconds, record.usualOutageNanoseconds, 2 &* longest)
    }

    private func isEarlier(_ outage: OutageRecord) -> Bool { outage.fromNanoseconds < start && !followsCommand(outage) }

    func followsCommand(_ outage: OutageRecord) -> Bool { commands.contains { follows($0, outage) } }

    private func follows(_ command: CommandObservation, _ outage: OutageRecord) -> Bool {
        // An outage begins with an operation that was under way, or with the next one of a slow load.
        let lead = max(OutageRecord.noteworthyNanoseconds, record.usualOutageNanoseconds)
        let gap = record.windowNanoseconds / max(1, record.allOperations.completed + record.allOperations.errorCount)
        let grace = CommandObservation.graceNanoseconds + 2 * gap
        let from = outage.fromNanoseconds
        let span = command.span
        guard outage.toNanoseconds > span.lowerBound, from + lead >= span.lowerBound else { return false }
        let hasOtherCause = strikesOfOtherFaults.contains {
            $0 + Self.afterglowNanoseconds >= span.lowerBound && $0 <= from + lead
        }
        return from - min(from, grace) <= span.upperBound && !hasOtherCause
    }
}
