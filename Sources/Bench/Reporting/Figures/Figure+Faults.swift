import ProtocolKit
import Records

/// The figures of a trial's first fault. All are nil if that fault didn't happen.
extension Figure {
    /// The columns of the table of faults.
    static let ofFaults =
        [
            outage, outageAfterLoss, usualOutage, hold, laterOutage, minorityOutage, servedAfterFault, failedOperations,
            absence,
            blockedParts, blockedTime,
            blockedAfterReturn,
            blockedAccounts, blockedLocksMet,
        ] + ofRoutingFaults + ofFileFaults

    static let outage = outages("no service for", "the longest time without service") { record in
        FirstFault(record).flatMap { $0.laterOutage == nil ? $0.worstOutage : $0.outage }
    }

    /// The longest outage after any of a trial's faults, for all operations or for some.
    static let worstOutage = outages("no service for", "the longest time without service") {
        FirstFault($0)?.worstOutage
    }.with { ($0.unendedWords, $0.shortNoun, $0.adjective) = ("no end of the outage was seen", "the outage", "long") }

    /// ``worstOutage`` for a comparison in which it has hit only some operations. The other figure stands beside it.
    static let outageOfSome = worstOutage.with {
        ($0.heading, $0.shortNoun) = ("some unserved for", "the outage of some operations")
    }
    static let outageOfAll = outages("none served for", "the longest time without any service") { record in
        FirstFault(record)?.longestWholeOutage.map {
            Outage(nanoseconds: $0.nanoseconds, isUnended: $0.end == .window, isLowerBound: $0.end == .idle)
        }
    }.with { ($0.shortNoun, $0.adjective) = ("the outage of all operations", "long") }

    /// The part of an outage that isn't coordbench's own ``SyncHold``; nil if service didn't return.
    static let outageAfterLoss = outages("back after", "the time from the loss until full service") { record in
        guard FirstFault(record)?.worstOutage?.isLowerBound == false else { return nil }
        return SyncHold(in: record, partialOutage: record.partialOutage)?.outageOfLoss.map {
            Outage(nanoseconds: $0, isUnended: false)
        }
    }.with { ($0.shortNoun, $0.adjective) = ("the outage after the loss", "long") }

    static let outageWithHold = outages(
        "with our hold", "the longest time without service, which includes coordbench's hold of syncs before the loss,"
    ) { FirstFault($0)?.outage }

    static let recovery = outages("recovers after", "the time from the last fault until goodput was back", \.recovery)
        .with {
            ($0.unendedWords, $0.shortNoun, $0.adjective) = ("service wasn't back by the end", "recovery", "long")
        }

    /// ``blockedTime``, and zero if no participant was blocked.
    static let blocked = Figure(
        "blocked for", "a participant's mean time of being blocked", priority: 2,
        format: { $0 == 0 ? "0 s" : blockedTime.format($0) }
    ) { row in
        FirstFault(row.record).map { _ in blockedTime.reading(of: ResultRow(repetitions: [row]))?.middle ?? 0 }
    }.with {
        ($0.hidesZero, $0.shortNoun, $0.adjective) = (true, "the mean blocking", "long")
        $0.isLowerBound = { $0.record.count(of: .participantBlocked) > 0 && blockedTime.isLowerBound($0) }
    }

    static let usualOutage = outages("before the fault", "the longest such time before the fault") {
        FirstFault($0)?.usualOutage
    }

    static let hold = Figure(
        "lock held for", "the hold of a lock, during which others wait anyway,", priority: 1,
        format: HumanUnits.duration
    ) { FirstFault($0.record)?.explainingHold.map { Double($0) } }

    static let laterOutage = outages("after a later fault", "after a later fault, the longest time without service") {
        FirstFault($0)?.laterOutage
    }

    /// The figures of all occurrences of repeated faults.
    static let ofRepeatedFaults = [
        outages("median outage", "the median time without service", \.medianOutage),
        outages("longest outage", "the longest") { record in
            record.outages.map(\.nanoseconds).max().map {
                Outage(nanoseconds: $0, isUnended: false, isLowerBound: record.outages.contains(where: \.isLowerBound))
            }
        },
    ]

    private static func outages(_ title: String, _ noun: String, _ outage: @escaping @Sendable (TrialRecord) -> Outage?)
        -> Figure
    {
        Figure(title, noun, priority: 1, format: HumanUnits.duration) {
            outage($0.record).map { Double($0.nanoseconds) }
        }
        .with { $0.isLowerBound = { outage($0.record)?.isLowerBound == true } }
    }

    static let minorityOutage = outages("on the other side", "on the cut-off side, the longest time without service") {
        FirstFault($0)?.minorityOutage
    }.with { ($0.priority, $0.heading) = (2, "cut-off side waits") }

    static let staleReads = share("stale reads", "the share of stale reads", priority: 2, "stale_reads").with {
        ($0.hidesZero, $0.eventWords) = (true, "reads returned old values")
    }

    static let servedAfterFault = Figure(
        "then served", "the share served in time until the next event", priority: 2, format: HumanUnits.percent
    ) { FirstFault($0.record)?.servedShare }

    static let failedOperations = Figure(
        "failed", "the number of failed operations", priority: 3, format: HumanUnits.number
    ) { FirstFault($0.record)?.failedOperations }.with { $0.hidesZero = true }

    static let absence = Figure("node away for", "its downtime", priority: 4, format: HumanUnits.duration) {
        FirstFault($0.record)?.absenceNanoseconds
    }

    static let blockedParts = count(
        .participantBlocked, "blocked votes", "the number of yes votes whose outcome was overdue", priority: 4)
    static let blockedAccounts = count(
        .accountBlocked, "accounts locked", "the number of accounts that they kept locked", priority: 6)
    static let blockedLocksMet = count(
        .blockedLockMet, "locks met by others", "the number of conflicts with their locks", priority: 7)

    static let blockedTime = meanWait(
        .blockedMilliseconds, "blocked for", "a blocked participant's mean wait for the outcome", priority: 2
    ).with { $0.isLowerBound = { FirstFault($0.record)?.absenceNanoseconds == nil } }
    static let blockedAfterReturn = meanWait(
        .blockedAfterReturnMilliseconds, "after its return", "the part of that after the coordinator's return",
        priority: 7)

    private static func count(_ event: ProtocolEvent, _ title: String, _ noun: String, priority: Int) -> Figure {
        Figure(title, noun, priority: priority, format: HumanUnits.number) { row in
            FirstFault(row.record).map { _ in Double(row.record.count(of: event)) }
        }.with { $0.hidesZero = true }
    }

    /// A total in milliseconds, per blocked vote.
    private static func meanWait(_ event: ProtocolEvent, _ title: String, _ noun: String, priority: Int) -> Figure {
        Figure(title, noun, priority: priority, format: { $0 < 1e6 ? "< 1 ms" : HumanUnits.duration($0) }) { row in
            let blocked = row.record.count(of: .participantBlocked)
            guard blocked > 0, FirstFault(row.record) != nil else { return nil }
            return 1e6 * Double(row.record.count(of: event)) / Double(blocked)
        }
    }
}
