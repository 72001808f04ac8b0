import UserText
import Records
import Verification

/// A broken promise in the user's words: its name, the operations with the faults around them, and how to see it again.
struct ViolationStory {
    private let record: TrialRecord
    private let property: String
    private let example: Counterexample

    /// A part of a counter-example proves nothing, so only a long one is shortened, to its ends.
    private static let mostEvents = 12
    private static let eventsAtEnds = 3
    private static let mostFaults = 3
    /// A drawn schedule isn't known to the reader, nor are the faults after the window.
    private static let mostCuedFaults = 14

    /// Nil unless the trial has a violation.
    init?(_ record: TrialRecord) {
        guard let judged = record.verdicts.first(where: \.verdict.isViolated),
            let example = judged.verdict.counterexample
        else { return nil }
        (self.record, property, self.example) = (record, judged.property, example)
    }

    var headline: Sentence {
        let excuse = record.breach.map { " The trial went beyond what the system tolerates: \($0)." } ?? ""
        return Sentence(
            topic: "VIOLATED",
            text: "\(name) (\(record.plan.variant), \(property), trial \(record.plan.number)).\(excuse)",
            tone: .bad)
    }

    var blocks: [Block] {
        let steps: [Block] =
            if let cycle = example.cycle {
                [.notes(cycle.map { "\($0.transaction): \($0.reason)." } + witnesses(outside: cycle))]
            } else if !example.events.isEmpty {
                [.table(table)]
            } else {
                example.notes.isEmpty
                    ? [] : [.notes(example.notes.prefix(5).map { "\($0.trimmed.capitalisedSentence)." })]
            }
        return [.sentences([headline])] + steps
    }

    /// The transactions whose reads show the order of a cycle's writes, or their commits.
    private func witnesses(outside cycle: [Counterexample.Link]) -> [String] {
        example.events.filter { event in !cycle.contains { $0.transaction.hasPrefix(event.actor) } }
            .map { "\($0.actorAndNode), outside the cycle: \($0.label)." }
    }

    /// Says what the further users among the events were testing; nil if there are none.
    private var hintOnFurtherUsers: String? {
        let plan = record.plan
        let clients = events.compactMap { $0.actor.wholeMatch(of: /c(\d+)/).flatMap { Int($0.1) } }
        // See `ClientNaming`.
        let users = clients.map { plan.furtherUser(owner: $0 + plan.clients * plan.inFlight) }.filter { $0 >= 0 }
        guard plan.family == .locks, !users.isEmpty else { return nil }
        let further = "Clients from c\(plan.clients) on are coordbench's own testers, which also use further locks."
        if users.contains(where: PlannedTrial.usersAfterPause.contains) {
            return "After the load, coordbench paused an earlier holder of this lock until its lease had ended. "
                + "Does the library take two steps to acquire, renew or release, or ever ignore the owner? \(further) "
        }
        if users.contains(where: PlannedTrial.usersOfLateRelease.contains) {
            return "An earlier holder released this lock after its lease. A release must check the owner. \(further) "
        }
        guard users.contains(where: PlannedTrial.standingRivals.contains) else { return "\(further) " }
        return "A rival asked for this lock throughout the fault. A failed request must not free it. \(further) "
    }

    var command: String { ReproduceCommand.text(of: record.plan) }

    /// A missed write may also be a stale read. It is called lost only if a node died between the write and the read,
    /// and that node was no mere follower.
    var name: String {
        guard let symptom = example.symptom else { return example.summary }
        let first = example.events.compactMap(\.endNanoseconds).min() ?? 0
        let last = example.events.map { $0.endNanoseconds ?? $0.startNanoseconds }.max() ?? 0
        let hasCrash = faults.contains { fault in
            (first...max(first, last)).contains(fault.time) && fault.isCrash
        }
        return symptom == .missedWrite && hasCrash ? "an acknowledged write was lost" : symptom.words
    }

    /// The faults that happened, on the history's clock.
    private var faults: [(time: UInt64, text: String, isCrash: Bool)] {
        guard let start = example.windowStartNanoseconds else { return [] }
        return record.allFaults.compactMap { fault in
            let isCrash = fault.form?.killedNode != nil && fault.role != "follower"
            return fault.happenedAfterNanoseconds.map {
                (start &+ $0, fault.fault + (fault.role.map { " (the \($0))" } ?? ""), isCrash)
            }
        }
    }

    /// The same, with one entry for the nodes that were struck together, as in `power-off 0,1,2`.
    private var joinedFaults: [(time: UInt64, text: String, isCrash: Bool)] {
        let later = (record.laterFaults ?? []).compactMap { try? TimedFault(parsing: "0s \($0.fault)") }
        let happened = zip(record.plan.faults + later, record.allFaults).filter { $1.happenedAfterNanoseconds != nil }
        guard happened.count == faults.count, !record.plan.followsEvents else { return faults }
        var joined: [(time: UInt64, text: String, isCrash: Bool)] = []
        var group: [TimedFault] = []
        for (entry, (planned, actual)) in zip(faults, happened) {
            var fault = planned
            fault.text = actual.fault
            fault.origin = nil
            let merged = (group + [fault]).merged
            if merged.count == 1, let last = joined.popLast() {
                joined.append((last.time, merged[0].text, last.isCrash || entry.isCrash))
            } else {
                joined.append(entry)
            }
            group = merged.suffix(1)
        }
        return joined
    }

    /// The events in the table.
    private var events: [Counterexample.Event] {
        let half = example.events.count > Self.mostEvents ? Self.eventsAtEnds : Self.mostEvents
        return example.events.enumerated().filter {
            $0.offset < half || $0.offset >= example.events.count - half || $0.element.isOffender == true
        }.map(\.element)
    }

    /// The load's values are long numbers. Letters are easier to compare, but a node's output may have the numbers.
    func label(of event: Counterexample.Event, keepingNumbers: Bool = false) -> String {
        let values = events.flatMap { $0.label.matches(of: /#\d{5,}/).map(\.output) }.uniqued()
        return event.label.replacing(/#\d{5,}/) { match in
            values.firstIndex(of: match.output).flatMap { Array("ABCDEFGHIJKLMNOP").dropFirst($0).first }
                .map { "value \($0)" + (keepingNumbers ? " (\(match.output))" : "") } ?? String(match.output)
        }
    }

    private var table: Table {
        let events = events
        let origin = example.windowStartNanoseconds ?? events[0].startNanoseconds
        let end = events.map { $0.endNanoseconds ?? $0.startNanoseconds }.max() ?? 0
        func time(_ instant: UInt64) -> String {
            let since = Double(instant) - Double(origin)
            return example.unit.map { "\(HumanUnits.number(since)) \($0)" } ?? "\(HumanUnits.fixed(since / 1e6, 3)) ms"
        }
        // Rows are in the order of their starts, and a narrow terminal leaves the ends out.
        func mark(ofWrong event: Counterexample.Event) -> String {
            guard let end = event.endNanoseconds,
                joinedFaults.contains(where: { event.startNanoseconds <= $0.time && $0.time < end })
            else { return "  ← wrong" }
            return "  ← wrong, answered at \(time(end))"
        }
        let operations = events.map { event in
            let cells = [time(event.startNanoseconds), event.endNanoseconds.map(time) ?? "never", event.actorAndNode]
            let isWrong = event.isOffender == true
            return (
                event.startNanoseconds,
                cells.map { Table.Cell(text: $0) } + [
                    Table.Cell(
                        text: label(of: event) + (isWrong ? mark(ofWrong: event) : ""), tone: isWrong ? .bad : .plain)
                ]
            )
        }
        // The nodes of a repetition haven't met the window's faults.
        let first = record.hasQuietRepeat ? origin + (record.laterFaults?.first?.afterNanoseconds ?? 0) : 0
        let earlier = joinedFaults.filter { $0.time >= first && $0.time <= end }
        // The restarts of several nodes must not crowd out their cause.
        let isLong = record.plan.followsEvents || record.laterFaults != nil
        var shown = Array(earlier.suffix(isLong ? Self.mostCuedFaults : Self.mostFaults))
        // The first faults after a write decide its fate, and the last ones what is read.
        let since = earlier.filter { $0.time >= events[0].startNanoseconds }
        if isLong, since.count > shown.count {
            shown = Array(since.prefix(shown.count / 2) + since.suffix(shown.count / 2))
        }
        if !shown.contains(where: \.isCrash), let crash = earlier.last(where: \.isCrash) { shown[0] = crash }
        let struck = shown.map { fault in
            (fault.time, [time(fault.time), "", "fault", fault.text].map { Table.Cell(text: $0, tone: .doubt) })
        }
        var table = Table(["#from", "#until", "who", "what"], [])
        table.rows = (operations + struck).sorted { $0.0 < $1.0 }.map(\.1)
        let left = example.events.count - events.count
        if left > 0 { table.caption = "The details have \(left) more operations between these." }
        if shown.count < (isLong ? earlier : since).count {
            table.caption = ("Only \(shown.count) of \(earlier.count) faults are shown. " + table.caption).trimmed
        }
        if example.symptom != .missedWrite, since.contains(where: { $0.text.hasPrefix("power-off") }) {
            let hint = "The loss of power may have taken a write that was acknowledged, or that an answer had shown. "
            table.caption = (hint + table.caption).trimmed
        }
        if events.contains(where: { $0.startNanoseconds < example.windowStartNanoseconds ?? 0 }) {
            table.caption = ("Negative times are before the window. " + table.caption).trimmed
        }
        if let hint = hintOnFurtherUsers { table.caption = (hint + table.caption).trimmed }
        if record.hasQuietRepeat {
            let hint = "This happened after the window, when \(record.wordsOfQuietRepeat). "
            table.caption = (hint + table.caption).trimmed
        }
        table.columns[1].priority = 1
        return table
    }
}
