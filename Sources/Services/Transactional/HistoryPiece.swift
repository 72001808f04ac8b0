import Isolation
import ProtocolKit
import Verification

/// The transactions since the judge last settled, as a history that begins with the values which were read then.
struct HistoryPiece: Sendable {
    private(set) var history = TransactionHistory()
    /// The values with which the piece begins, and those of the scans in it.
    private var start: [Int64: StoredValue] = [:]
    private var scanned: [Int64: StoredValue] = [:]
    /// What each scan of a key has read, and when it began. A later write could hide a loss from the last one.
    private var scans: [Int64: [(value: StoredValue, time: UInt64)]] = [:]
    private var appends = 0
    /// The most elements that a list has gained in the piece, by an answer.
    private var growth = (elements: 0, key: Int64(0))
    private var wrongBalance: String?
    /// Each user's last transaction before the piece, and so far.
    private var earlierSerials: [Int] = []
    private var serials: [Int] = []
    private var hasUnanswered = false
    /// The first read of a state before the piece.
    private(set) var staleRead: String?
    /// The first read of a list that doesn't begin as it did at the start of the piece.
    private(set) var contradiction: String?

    /// Nil unless reads may show appends that haven't committed.
    private(set) var dirtyReads: DirtyReads?

    init(allowsDirtyReads: Bool = false) {
        if allowsDirtyReads { dirtyReads = DirtyReads() }
        history.keyWords = { KeySpace.words(for: $0) }
        history.valueWords = { WriteMark($0).description }
        history.naming = "a value is user.transaction.attempt.step"
    }

    /// A read of something that no transaction can have written.
    var garbage: String? {
        guard growth.elements > appends else { return wrongBalance ?? dirtyReads?.garbage }
        return
            "\(KeySpace.words(for: growth.key)) was read with \(growth.elements) new elements, after \(appends) appends in all"
    }

    var records: Int { history.steps.count + history.transactions.count }

    mutating func add(
        _ plan: TransactionPlan, _ completion: Completion<TransactionResult>, user: Int, during time: (UInt64, UInt64)
    ) {
        if plan.writes {
            if serials.count <= plan.origin.user {
                serials += repeatElement(0, count: plan.origin.user + 1 - serials.count)
            }
            serials[plan.origin.user] = plan.origin.serial
        }
        func end(_ outcome: TransactionHistory.Outcome) {
            history.end(outcome, process: Int64(user), invoked: time.0, returned: time.1)
        }
        // Without an answer it isn't known how many attempts were made.
        var (outcome, attempts) = (TransactionHistory.Outcome.aborted, RetryPolicy.mostAttempts)
        if case .answered(let result) = completion { attempts = result.aborts.count }
        if case .indeterminate = completion { outcome = .unknown }
        for attempt in 0..<attempts where plan.steps.contains(where: { $0.action != .read }) {
            for place in plan.steps.indices { addWrite(place, of: plan, attempt: attempt) }
            end(outcome)
            hasUnanswered = hasUnanswered || outcome == .unknown
        }
        guard case .answered(let result) = completion, result.isCommitted else { return }
        for (place, (step, answer)) in zip(plan.steps, result.answers).enumerated() {
            addWrite(place, of: plan, attempt: attempts)
            guard step.action != .write else { continue }
            switch KeySpace(plan.kind) {
            case .list
            where dirtyReads != nil && !plan.isScan
                && !plan.steps[...place].contains { $0.key == step.key && $0.action == .append }:
                dirtyReads?.noteRead(answer, at: step.key, sent: time.0)
            case .list:
                dirtyReads?.noteCommitted(answer, at: step.key, received: time.1)
                addList(answer, after: result.earlierElements[place], at: step.key, isAppended: step.action == .append)
            case .account where !answer.isIntactAccount:
                wrongBalance =
                    wrongBalance ?? "\(KeySpace.words(for: step.key)) was read with a balance that was never written"
            case .account, .register: addValue(answer, at: step.key)
            }
            guard plan.isScan else { continue }
            scanned[step.key] = answer
            scans[step.key, default: []].append((answer, time.0))
        }
        end(.committed)
    }

    private mutating func addWrite(_ place: Int, of plan: TransactionPlan, attempt: Int) {
        guard plan.steps[place].action != .read else { return }
        let (key, mark) = (history.place(ofKey: plan.steps[place].key), plan.mark(ofStep: place, attempt: attempt))
        if plan.steps[place].action == .append {
            appends += 1
            dirtyReads?.noteAppend(of: mark, to: plan.steps[place].key)
        }
        plan.steps[place].action == .append ? history.append(mark, to: key) : history.write(mark, to: key)
    }

    /// A number that a history can hold. No mark is negative or as large as the bound.
    private static func bounded(_ element: Int64) -> Int64 { min(max(0, element), TransactionHistory.largestNumber) }

    private mutating func addList(_ answer: StoredValue, after earlier: [Int64]?, at key: Int64, isAppended: Bool) {
        var elements = answer.elements[...]
        if let earlier {
            let sincePause = answer.length - elements.count - (start[key]?.length ?? 0)
            elements = earlier.suffix(max(0, sincePause)) + elements
        }
        var omitted = answer.length - elements.count
        if !start.isEmpty, let before = start[key] {
            if isAppended, answer.length <= before.length, contradiction == nil {
                contradiction = "\(KeySpace.words(for: key)) was no longer after an append than it had been at a pause"
            }
            guard answer.length >= before.length else { return noteStaleRead(of: key) }
            let overlap = max(0, before.length - omitted)
            if elements.prefix(overlap) != before.elements.suffix(overlap), contradiction == nil {
                contradiction = "\(KeySpace.words(for: key)) was read with other elements than it had at a pause"
            }
            (elements, omitted) = (elements.dropFirst(overlap), max(0, omitted - before.length))
        }
        if omitted + elements.count > growth.elements { growth = (omitted + elements.count, key) }
        if elements.contains(where: { Self.bounded($0) != $0 }) { elements = elements.map(Self.bounded)[...] }
        history.read(list: elements, after: omitted, at: history.place(ofKey: key))
    }

    private mutating func addValue(_ answer: StoredValue, at key: Int64) {
        var mark = answer.elements.first.map(Self.bounded)
        if !start.isEmpty {
            let parts = mark.map(WriteMark.init)
            let isEarlier = parts.map { $0.user < earlierSerials.count && $0.serial <= earlierSerials[$0.user] } ?? true
            if isEarlier, mark != start[key]?.elements.first { return noteStaleRead(of: key) }
            if isEarlier { mark = nil }
        }
        history.read(value: mark, at: history.place(ofKey: key))
    }

    private mutating func noteStaleRead(of key: Int64) {
        guard staleRead == nil else { return }
        staleRead = "\(KeySpace.words(for: key)) was read as it was before a pause, during which a later value was read"
        history.obstacle = "a read reached back into a part of the history that was no longer in memory"
    }

    /// The number of committed writes that a later scan of their key didn't find, nor any that followed them.
    var missedWrites: Int {
        let scansByPlace = history.keys.map { scans[$0] ?? [] }
        var missed = 0
        for transaction in history.transactions where transaction.outcome == .committed {
            let steps = history.steps[transaction.steps]
            for write in steps where write.isWriting {
                let before = start[history.keys[Int(write.key)]] ?? StoredValue()
                let isMissed = scansByPlace[Int(write.key)].contains { value, time in
                    guard transaction.returned < time else { return false }
                    // The loads read a register before they write it, and an append is answered with the list.
                    let isBehind = steps.contains { read in
                        read.key == write.key
                            && (read.kind == .readList && read.value > value.length - before.length
                                || read.kind == .readValue && read.value == value.elements.first
                                    && !steps.contains { $0.isWriting && $0.value == read.value })
                    }
                    return value == before || isBehind
                }
                if isMissed { missed += 1 }
            }
        }
        return missed
    }

    /// The piece that follows; nil unless all transactions have ended, and scans have read the final value of each key.
    func successor() -> HistoryPiece? {
        guard !hasUnanswered, history.keys.allSatisfy({ scanned[$0] != nil }),
            start.keys.allSatisfy({ scanned[$0] != nil })
        else { return nil }
        // The scanned values as this piece's history has them.
        let finals = history.keys.map { key -> (length: Int, mark: Int64?) in
            let (value, before) = (scanned[key] ?? StoredValue(), start[key] ?? StoredValue())
            return (value.length - before.length, value == before ? nil : value.elements.first)
        }
        guard finals.indices.allSatisfy({ history.longestRead(at: Int32($0)) <= finals[$0].length }) else { return nil }
        for transaction in history.transactions where transaction.outcome == .committed {
            // The loads write a register only after they have read it.
            let steps = history.steps[transaction.steps]
            for write in steps where write.kind == .write {
                let final = finals[Int(write.key)].mark
                let read = steps.first { $0.key == write.key }
                if final == nil || (read?.kind == .readValue && read?.value == final) { return nil }
            }
        }
        var next = HistoryPiece()
        (next.start, next.earlierSerials, next.serials) = (scanned, serials, serials)
        return next
    }
}
