import ProtocolKit
import Records

/// Counts the outcomes for clients on each side of a partition, between one fault and the next.
package struct AvailabilityLedger {
    private struct Cell {
        var kinds: [KindAvailability]
        /// Whether a write that began in the period has been served.
        var hasServedWrite = false
        var lastAnswer: UInt64
        var longestSilence: UInt64 = 0
        /// The longest outage that an answer in the period has ended, however short it was.
        var longestWait: Range<UInt64> = 0..<0
        /// Slots with an answer, and the newest of them.
        var servedSlots: UInt64 = 0
        var lastSlot = UInt64.max
    }

    /// The resolution of ``AvailabilityRecord/servedShare``.
    static let slotNanoseconds: UInt64 = 20_000_000

    private struct Period {
        var fault: String
        var from: UInt64
        var cells: [Cell]
    }

    private let kinds: [String]
    /// Whether an answer of each kind shows that the service works: that of a write, if the load has any.
    private let showsService: [Bool]
    /// The side of each client: 0 for those that a partition names, 1 for the rest.
    private let sideOfClient: [Int]
    private let sideOfUser: [Int]
    private let sideCount: Int
    /// Whether other generators have a share of the load.
    private let isShared: Bool
    private let nodes: Int
    /// The number of nodes on the named side; nil before the first partition.
    private var nodesOnNamedSide: Int?
    /// Whether a partition has a minority on its named side.
    private var isCut = false
    private var windowStart: UInt64 = 0
    private let windowNanoseconds: UInt64
    private var periods: [Period] = []
    private var demand: DemandLedger
    /// Whether any operation has been answered without being declined.
    private var hasUsefulAnswer = false

    private var silencesBySide: [Silences]
    /// By side, then by kind.
    package private(set) var silencesByKind: [KindSilences]

    /// The times without an answer on each side, for joining with other generators'; empty if there are none.
    package var silences: [Silences] { isShared ? silencesBySide : [] }

    init(_ plan: PlannedTrial, kinds: [String], share: LoadShare? = nil) {
        windowNanoseconds = plan.windowNanoseconds
        self.kinds = kinds
        let reads = plan.profile.readingKinds
        let onlyReads = plan.workload.mix.kinds.allSatisfy(reads.contains)
        showsService = kinds.map { onlyReads || !reads.contains($0) }
        nodes = plan.nodes
        let partitions = plan.faults.compactMap(\.separatedClients)
        // Clients that change sides belong to neither.
        let changesSides = Set(partitions.filter { !$0.isEmpty }.map { Set($0) }).count > 1
        let named = changesSides ? nil : partitions.first
        let all = (0..<plan.clients).map { client in named.map { $0.contains(client) ? 0 : 1 } ?? 0 }
        let sides = Array(all[share?.clients ?? all.indices])
        (sideOfClient, sideCount) = (sides, (all.max() ?? 0) + 1)
        sideOfUser = (0..<sides.count * plan.inFlight).map { sides[$0 % sides.count] }
        isShared = share?.isWhole == false
        silencesBySide = (0..<sideCount).map { _ in Silences() }
        silencesByKind = (0..<sideCount).flatMap { side in kinds.map { KindSilences(kind: $0, side: side) } }
        // Most users of an open loop are idle.
        let rivals = plan.isClosedLoop ? (plan.clients * plan.inFlight - 1) / max(1, plan.workload.keyCount) + 1 : 1
        demand = DemandLedger(
            isClosed: plan.isClosedLoop, sideOfUser: sideOfUser, sideCount: sideCount,
            roundTrip: plan.paceOfSurroundings.nanoseconds, holds: UInt64(rivals) &* plan.longestHoldNanoseconds)
    }

    func side(ofClient client: Int) -> Int { sideOfClient[client] }

    /// Whether a write that began after the latest fault has been served. Clients of a minority don't count.
    var isServing: Bool {
        guard let period = periods.last else { return false }
        return period.cells.suffix(isCut ? 1 : 2).contains(where: \.hasServedWrite)
    }

    /// The kinds that a declined operation serves too, such as transfers that must be refused.
    var kindsServedByRefusals: Set<Int> {
        let others = silencesByKind.indices.filter { silencesByKind[$0].expectsUsefulAnswers }.map { $0 % kinds.count }
        return Set(kinds.indices).subtracting(others)
    }

    /// Whether an operation that ends in this way serves its user. A declined one does only if the load gets no others.
    private func serves(_ ending: Ending) -> Bool {
        switch ending {
        case .answered: true
        case .declined: !hasUsefulAnswer
        case .failed, .indeterminate: false
        }
    }

    /// Records the end of any operation, including one of the warm-up, or one that is never sent or never answered.
    mutating func noteDemand(
        user: Int, kind: Int, isFollowUp: Bool, ending: Ending, intended: UInt64, at now: UInt64, windowEnd: UInt64
    ) {
        var hasFailed = false
        switch ending {
        case .answered: hasUsefulAnswer = true
        case .declined: break
        case .failed, .indeterminate: hasFailed = true
        }
        let isServed = serves(ending)
        let isStalled = isFollowUp && demand.noteRelease(user: user, intended: intended, at: now)
        demand.ended(
            user: user, isServed: isServed, hasFailed: hasFailed, isFollowUp: isFollowUp, intended: intended, at: now,
            windowEnd: windowEnd)
        guard now >= windowStart, let period = periods.indices.last else { return }
        let (side, wait) = (sideOfUser[user], min(now, max(intended, windowStart)) - windowStart..<now - windowStart)
        silencesByKind[side * kinds.count + kind].note(ending, after: wait, isAfterFault: period > 0)
        guard isServed else { return silencesBySide[side].fail(after: wait) }
        if isStalled { silencesBySide[side].fail(after: wait) }
        let outage = silencesBySide[side].serve(after: wait)
        if now < windowEnd, outage.count > periods[period].cells[side].longestWait.count {
            periods[period].cells[side].longestWait = outage
        }
    }

    /// Ends the wait of a closed loop's user without an answer.
    mutating func endWait(of user: Int, at now: UInt64, windowEnd: UInt64) {
        demand.endWait(of: user, at: now, windowEnd: windowEnd)
    }

    /// Ends an outage, and counts for nothing else.
    mutating func noteProbe(on side: Int, servedAt now: UInt64) {
        guard now >= windowStart else { return }
        silencesBySide[side].answer(at: now - windowStart)
        for kind in kinds.indices { silencesByKind[side * kinds.count + kind].silences.answer(at: now - windowStart) }
    }

    mutating func begin(at time: UInt64) {
        windowStart = time
        open("", at: time)
    }

    mutating func strike(_ fault: Fault, at time: UInt64) {
        if case .partition(let named, _) = fault, nodesOnNamedSide == nil { nodesOnNamedSide = named.count }
        if case .partition(let named, _) = fault { isCut = 2 * named.count < nodes }
        if fault == .heal { isCut = false }
        beginPeriod(since: "\(fault)", at: time)
    }

    mutating func beginPeriod(since fault: String, at time: UInt64) {
        close(at: time)
        open(fault, at: time)
    }

    private mutating func open(_ fault: String, at time: UInt64) {
        let empty = Cell(kinds: kinds.map { KindAvailability(kind: $0) }, lastAnswer: time)
        periods.append(Period(fault: fault, from: time, cells: Array(repeating: empty, count: sideCount)))
        demand.beginPeriod(at: time)
    }

    private mutating func close(at time: UInt64) {
        guard let last = periods.indices.last else { return }
        for side in periods[last].cells.indices {
            let silence = time &- min(time, periods[last].cells[side].lastAnswer)
            periods[last].cells[side].longestSilence = max(periods[last].cells[side].longestSilence, silence)
        }
    }

    /// Records a finished operation of the load.
    mutating func ended(kind: Int, client: Int, ending: Ending, sent: UInt64, received: UInt64) {
        guard sent >= windowStart, var begun = periods.lastIndex(where: { $0.from <= sent }) else { return }
        switch ending {
        case .answered, .declined: break
        // An operation that the first fault caught in flight is part of that fault's cost.
        case .failed, .indeterminate: begun = max(begun, min(1, periods.count - 1))
        }
        let side = sideOfClient[client]
        periods[begun].cells[side].kinds[kind].attempted &+= 1
        switch ending {
        case .answered, .declined:
            periods[begun].cells[side].kinds[kind].answered &+= 1
            if showsService[kind], serves(ending) { periods[begun].cells[side].hasServedWrite = true }
            guard serves(ending), let now = periods.indices.last, received >= periods[now].from else { return }
            // Nothing is offered after the window, so a gap between two late answers is no silence.
            guard periods[now].cells[side].lastAnswer < windowStart &+ windowNanoseconds else { return }
            let silence = received &- min(received, periods[now].cells[side].lastAnswer)
            periods[now].cells[side].longestSilence = max(periods[now].cells[side].longestSilence, silence)
            periods[now].cells[side].lastAnswer = max(periods[now].cells[side].lastAnswer, received)
            let slot = (received &- periods[now].from) / Self.slotNanoseconds
            guard slot != periods[now].cells[side].lastSlot else { return }
            periods[now].cells[side].lastSlot = slot
            periods[now].cells[side].servedSlots &+= 1
        case .failed: periods[begun].cells[side].kinds[kind].refused &+= 1
        case .indeterminate: periods[begun].cells[side].kinds[kind].indeterminate &+= 1
        }
    }

    package mutating func records(windowEnd: UInt64) -> [AvailabilityRecord] {
        close(at: windowEnd)
        for side in silencesBySide.indices { silencesBySide[side].end() }
        for place in silencesByKind.indices { silencesByKind[place].silences.end() }
        let outages = silencesBySide.map { $0.outages(windowNanoseconds: windowEnd &- windowStart) }
        var records: [AvailabilityRecord] = []
        for (place, period) in periods.enumerated() {
            let end = place + 1 < periods.count ? periods[place + 1].from : windowEnd
            for (side, cell) in period.cells.enumerated() {
                var record = AvailabilityRecord(
                    side: name(ofSide: side), since: period.fault, fromNanoseconds: period.from &- windowStart,
                    toNanoseconds: end &- windowStart, clients: sideOfClient.count { $0 == side },
                    kinds: cell.kinds.filter { $0.attempted > 0 },
                    longestSilenceNanoseconds: min(cell.longestSilence, end &- period.from),
                    servedShare: Self.share(cell.servedSlots, of: end &- min(end, period.from)))
                record.outages = cell.longestWait.isEmpty ? [] : [OutageRecord(cell.longestWait)]
                if !isShared { record.list(outages[side], shortest: silencesBySide[side].shortest) }
                records.append(record)
            }
        }
        for (place, cell) in demand.finish(windowEnd: windowEnd).enumerated() {
            (records[place].demand, records[place].unmetDemand) = cell
        }
        return records
    }

    static func share(_ slots: UInt64, of length: UInt64) -> Double? {
        let all = length / slotNanoseconds
        return all == 0 ? nil : min(1, Double(slots) / Double(all))
    }

    private func name(ofSide side: Int) -> String {
        guard sideCount == 2, let named = nodesOnNamedSide else { return "all" }
        guard named * 2 != nodes else { return side == 0 ? "named half" : "other half" }
        return (side == 0) == (named * 2 > nodes) ? "majority" : "minority"
    }
}
