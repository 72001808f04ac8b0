import ProtocolKit

/// What a trial has seen of one of the user's commands.
package struct CommandObservation: Sendable {
    /// When it ran, from the window's start. It ends at `.max` if it was still running.
    package var span: Range<UInt64>
    /// The errors that the clients had got before it.
    package var earlierErrors: [ServerErrorRecord] = []
    /// The same before the next fault, or at the window's end.
    package var laterErrors: [ServerErrorRecord] = []
    /// The same just after its end.
    package var promptErrors: [ServerErrorRecord] = []

    package init(span: Range<UInt64>) { self.span = span }

    /// The time after its end in which it may take effect.
    package static let graceNanoseconds = UInt64.milliseconds(500)

    /// Those of some errors that their servers first gave after its start.
    func new(among errors: [ServerErrorRecord]) -> [ServerErrorRecord] {
        errors.filter { error in !earlierErrors.contains { $0.server == error.server && $0.text == error.text } }
    }
}

/// Decides whether the user's commands have struck.
///
/// Healthy servers also stall, give a stray error, or close an idle connection. So an outage or lost connections count
/// only if they are unusual, and begin while a command runs or just after.
struct CommandEvidence {
    private static let leastOutageNanoseconds = UInt64.milliseconds(200)
    /// How long another fault may take to show, or to wear off.
    private static let afterglowNanoseconds = UInt64.seconds(1)

    private let record: TrialRecord
    private let commands: [CommandObservation]
    private let start: UInt64

    init(_ record: TrialRecord, _ commands: [CommandObservation]) {
        self.record = record
        self.commands = commands
        start = commands.first?.span.lowerBound ?? 0
    }

    var hasStruck: Bool { hasLostServer || hasNewLeader || hasLeftMember || hasWholeOutage || hasPartialOutage }

    /// The wait of clients that are held back looks like an outage, so that doesn't count for them.
    var hasStruckIdleClients: Bool { hasLostServer || hasNewLeader || !disconnectedServers.isEmpty }

    /// The clients of a member that dies may all turn to other members, and never be refused. If all servers end their
    /// connections, those may only have reached a limit of age.
    private var hasLeftMember: Bool { (1..<max(1, record.plan.nodes)).contains(disconnectedServers.count) }

    private var disconnectedServers: Set<String> {
        let errors = commands.flatMap { ownErrors(of: $0, among: $0.promptErrors) }
        let least: UInt64 = record.plan.clients >= 2 * record.plan.nodes ? 2 : 1
        return Set(errors.filter { $0.text.lowercased().contains("connection") && $0.count >= least }.map(\.server))
    }

    /// Leaves out those of nodes that another fault has struck, unless that had ended well before the command.
    private func ownErrors(of command: CommandObservation, among errors: [ServerErrorRecord]) -> [ServerErrorRecord] {
        let start = command.span.lowerBound
        var struck: Set<NodeID> = []
        for fault in record.faults where fault.afterNanoseconds <= start {
            guard let form = fault.form else { continue }
            if !form.isEnding {
                struck.formUnion(form.nodes)
            } else if fault.afterNanoseconds + Self.afterglowNanoseconds < start {
                struck = form == .heal ? [] : struck.subtracting(form.nodes)
            }
        }
        let names = struck.map { "node \($0)" }
        return command.new(among: errors).filter { !names.contains($0.server) }
    }

    private var hasLostServer: Bool {
        if record.disruptions?.losses != nil || record.incidents?.contains(where: { $0.end != nil }) == true {
            return true
        }
        let errors = commands.flatMap { ownErrors(of: $0, among: $0.laterErrors) }
        return errors.contains { ServerErrorRecord.isClosedPort($0.text) }
    }

    private var hasNewLeader: Bool {
        record.disruptions?.leaders.contains { command(before: $0.afterNanoseconds) != nil } == true
    }

    /// When the latest fault before a time began; nil unless it is a command.
    func command(before time: UInt64) -> UInt64? {
        let earlier = record.faults.filter { $0.afterNanoseconds <= time && $0.form?.isEnding != true }
        guard let latest = earlier.last, TimedFault.command(in: latest.fault) != nil else { return nil }
        return latest.afterNanoseconds
    }

    /// One that follows a command must stand out from all that follow none.
    private var hasWholeOutage: Bool {
        let all = record.availability.flatMap { $0.outages ?? [] }
        let others = all.filter { !followsCommand($0) && (record.plan.hasOnlyCommands || isEarlier($0)) }
        return all.contains { followsCommand($0) && standsOut($0, from: others) }
    }

    /// Clients of a server that is cut off wait again and again, so only earlier waits are the measure.
    private var hasPartialOutage: Bool {
        // Locks and transactions wait for each other, as in a deadlock.
        guard ![.locks, .commit].contains(record.plan.family) else { return false }
        let earlier = (record.disruptions?.partialOutages ?? []).filter(isEarlier)
        let hadErrors = commands.first?.earlierErrors.isEmpty == false
        return record.partialOutages.contains {
            followsCommand($0) && standsOut($0, from: earlier) && !($0.hasFailures && hadErrors)
        }
    }

    private func standsOut(_ outage: OutageRecord, from others: [OutageRecord]) -> Bool {
        let longest = max(others.map(\.nanoseconds).max() ?? 0, record.generator.stoppedNanoseconds ?? 0)
        return outage.nanoseconds >= max(Self.leastOutageNanoseconds, record.usualOutageNanoseconds, 2 &* longest)
    }

    private func isEarlier(_ outage: OutageRecord) -> Bool { outage.fromNanoseconds < start && !followsCommand(outage) }

    func followsCommand(_ outage: OutageRecord) -> Bool {
        // An outage begins with an operation that was under way, or with the next one of a slow load.
        let lead = max(OutageRecord.noteworthyNanoseconds, record.usualOutageNanoseconds)
        let gap = record.windowNanoseconds / max(1, record.allOperations.completed + record.allOperations.errorCount)
        let grace = CommandObservation.graceNanoseconds + 2 * gap
        let from = outage.fromNanoseconds
        let others = record.faults.filter { $0.form?.isEnding == false }.map(\.afterNanoseconds)
        return commands.map(\.span).contains { span in
            guard outage.toNanoseconds > span.lowerBound, from + lead >= span.lowerBound else { return false }
            let hasOtherCause = others.contains {
                $0 + Self.afterglowNanoseconds >= span.lowerBound && $0 <= from + lead
            }
            return from - min(from, grace) <= span.upperBound && !hasOtherCause
        }
    }
}
