import Verification

/// Judges the history of a set that only grows, without a search.
///
/// The eventual check is the closest to Jepsen's checkers `set` and `set-full`. Unlike `set`, it doesn't count an add
/// as lost if the add ended after the last read began. It also rejects an element whose add failed.
package struct SetCheck {
    private typealias Span = SetHistory.Span

    /// An operation with its place in the only possible order.
    private struct Ranked {
        var rank: Int
        var invoked: UInt64
        var returned: UInt64
        /// The element that it adds, or the read that it is.
        var place: Int
        var isRead: Bool
    }

    private let history: SetHistory
    /// For each element, the read with the fewest elements that has it, and the read that showed it first.
    private var smallestRead: [Int?]
    private var firstRead: [Int?]
    /// The read that began last.
    private let finalRead: Int?

    package init(_ history: SetHistory) {
        self.history = history
        smallestRead = Array(repeating: nil, count: history.elements.count)
        firstRead = smallestRead
        finalRead = history.reads.indices.max { history.reads[$0].span.invoked < history.reads[$1].span.invoked }
        for (number, read) in history.reads.enumerated() {
            for element in read.members.lazy.map({ Int($0) }) {
                if firstRead[element] == nil { firstRead[element] = number }
                let smallest = smallestRead[element].map { history.reads[$0].members.count } ?? .max
                if read.members.count < smallest { smallestRead[element] = number }
            }
        }
    }

    /// The acknowledged adds that no read could have found missing, since they ended after the last read began.
    package var lateAdds: Int {
        let start = finalRead.map { history.reads[$0].span.invoked } ?? 0
        return history.elements.count { $0.firstAcknowledged?.returned.map { $0 >= start } == true }
    }

    /// Whether all elements come from adds, and the last read has all that were acknowledged or read before it began.
    /// If `isLinearizable`, all operations must also fit one order that keeps real time.
    package func verdict(isLinearizable: Bool) -> Verdict {
        if let obstacle = history.obstacle { return .unknown(reason: obstacle) }
        guard let finalRead else { return .unknown(reason: "the set was never read") }
        if let example = unexpected() ?? duplicate() { return .violated(example) }
        if let example = premature() ?? lost(in: finalRead) {
            return Verdict.violated(example).doubted(forLine: history.unsettledLine)
        }
        if isLinearizable, var example = incomparable() ?? disordered() {
            example.notes.append("no element is lost in the end, which is all that --consistency eventual asks")
            return Verdict.violated(example).doubted(forLine: history.unsettledLine)
        }
        if let doubt = doubt(about: finalRead) { return .unknown(reason: doubt) }
        return history.elements.indices.contains { witness(of: $0, before: finalRead) != nil }
            ? .correct : .unknown(reason: "no read began after an element was known to be in the set")
    }

    /// Why the read that began last doesn't show the set's final state; nil if it does, as far as the test has asked.
    private func doubt(about finalRead: Int) -> String? {
        let lastAdd = history.elements.compactMap { $0.firstAcknowledged?.returned }.max() ?? 0
        let start = history.reads[finalRead].span.invoked
        let adds = history.elements.compactMap(\.firstAcknowledged)
        let isFinal = adds.allSatisfy { $0.invoked < history.lastAttempt }
        if isFinal, adds.contains(where: { start < $0.returned ?? 0 && $0.returned ?? 0 < history.lastAttempt }) {
            return "the final read got no answer, so \(lateAdds) acknowledged adds weren't checked"
        }
        let rival = history.reads.indices.first {
            let span = history.reads[$0].span
            return span.invoked > lastAdd && span.returned ?? .max > start && lost(in: $0) != nil
        }
        return rival.map { "the final reads disagree: \(name(of: $0)) lacks elements that \(name(of: finalRead)) has" }
    }

    // MARK: Violations

    private func duplicate() -> Counterexample? {
        for (place, element) in history.elements.enumerated() where element.adds == 1 {
            guard let read = element.repeatingRead else { continue }
            return example(
                "\(name(of: read)) has \(element.name) twice, which was added once",
                element.firstBegun.map { [event($0, adding: place)] } ?? [], offender: event(read, about: place))
        }
        return nil
    }

    private func premature() -> Counterexample? {
        for (place, element) in history.elements.enumerated() {
            guard let read = firstRead[place], let add = element.firstBegun,
                history.reads[read].span.returned ?? .max < add.invoked
            else { continue }
            return example(
                "\(name(of: read)) has \(element.name) before its add began", [event(add, adding: place)],
                offender: event(read, about: place))
        }
        return nil
    }

    private func unexpected() -> Counterexample? {
        for (place, element) in history.elements.enumerated() where element.firstBegun == nil {
            guard let read = firstRead[place] else { continue }
            let cause = element.hasFailedAdd ? "whose add failed" : "which was never added"
            return example("\(name(of: read)) has \(element.name), \(cause)", offender: event(read, about: place))
        }
        return nil
    }

    private func lost(in read: Int) -> Counterexample? {
        let lost = history.elements.indices.filter { !has(read, $0) && witness(of: $0, before: read) != nil }
        guard let first = lost.first, let witness = witness(of: first, before: read) else { return nil }
        let names = lost.prefix(8).map { history.elements[$0].name } + (lost.count > 8 ? ["…"] : [])
        return example(
            "lost elements: \(lost.count) (\(names.joined(separator: ", "))); \(name(of: read)), the last one, lacks "
                + "them although they were in the set before it began", [witness], offender: event(read, about: first))
    }

    /// The set only grows, so each read must have all elements of every read that isn't larger.
    private func incomparable() -> Counterexample? {
        var counts = [Int](repeating: 0, count: history.elements.count + 1)
        for case let read? in smallestRead { counts[size(of: read)] += 1 }
        for size in counts.indices.dropFirst() { counts[size] += counts[size - 1] }
        guard let read = history.reads.indices.first(where: { counts[size(of: $0)] != size(of: $0) }),
            let missed = history.elements.indices.first(where: { element in
                !has(read, element) && smallestRead[element].map { size(of: $0) <= size(of: read) } == true
            }), let other = smallestRead[missed], let extra = element(in: read, butNotIn: other)
        else { return nil }
        let (one, two) = (history.elements[missed].name, history.elements[extra].name)
        return example(
            "not linearizable: \(name(of: other)) has \(one) without \(two), and \(name(of: read)) has \(two) without \(one)",
            [event(other, about: missed, extra)], offender: event(read, about: missed, extra))
    }

    /// Reads are ordered by their sizes, and an add comes just before the smallest read with its element. Operations of
    /// one rank may take any order, so real time must only agree with the ranks.
    private func disordered() -> Counterexample? {
        var all = history.reads.enumerated().map { place, read in
            Ranked(
                rank: 2 * read.members.count, invoked: read.span.invoked, returned: read.span.returned ?? .max,
                place: place, isRead: true)
        }
        for (place, element) in history.elements.enumerated() {
            guard let begun = element.firstBegun else { continue }
            all.append(
                Ranked(
                    rank: smallestRead[place].map { 2 * size(of: $0) - 1 } ?? .max, invoked: begun.invoked,
                    returned: element.firstAcknowledged?.returned ?? .max, place: place, isRead: false))
        }
        var ended = all.sorted { $0.returned < $1.returned }[...]
        var highest: Ranked?
        for later in all.sorted(by: { $0.invoked < $1.invoked }) {
            while let next = ended.first, next.returned < later.invoked {
                if next.rank > highest?.rank ?? -1 { highest = next }
                ended.removeFirst()
            }
            if let highest, highest.rank > later.rank { return example(highest, before: later) }
        }
        return nil
    }

    private func example(_ earlier: Ranked, before later: Ranked) -> Counterexample {
        let read = later.isRead ? later.place : smallestRead[later.place] ?? 0
        let found = earlier.isRead ? element(in: earlier.place, butNotIn: read) : earlier.place
        let begun =
            later.isRead ? [] : history.elements[later.place].firstBegun.map { [event($0, adding: later.place)] } ?? []
        guard let missed = found else {
            return example(
                "not linearizable: \(name(of: earlier.place)) has \(history.elements[later.place].name) before its add began",
                begun, offender: event(earlier.place, about: later.place))
        }
        let known =
            earlier.isRead
            ? [event(earlier.place, about: missed)]
            : history.elements[missed].firstAcknowledged.map { [event($0, adding: missed)] } ?? []
        let since = later.isRead ? "the read began" : "the add of \(history.elements[later.place].name), which it has"
        return example(
            "not linearizable: \(name(of: read)) lacks \(history.elements[missed].name), which was in the set before \(since)",
            known + begun, offender: later.isRead ? event(read, about: missed) : event(read, about: missed, later.place)
        )
    }

    // MARK: Reads and elements

    private func size(of read: Int) -> Int { history.reads[read].members.count }

    private func has(_ read: Int, _ element: Int) -> Bool {
        let members = history.reads[read].members
        var (low, high) = (0, members.count)
        while low < high {
            let middle = (low + high) / 2
            if members[middle] < element { low = middle + 1 } else { high = middle }
        }
        return low < members.count && members[low] == element
    }

    private func element(in read: Int, butNotIn other: Int) -> Int? {
        history.reads[read].members.first { !has(other, Int($0)) }.map { Int($0) }
    }

    /// An operation that shows an element to be in the set before a read began.
    private func witness(of element: Int, before read: Int) -> Counterexample.Event? {
        let start = history.reads[read].span.invoked
        if let add = history.elements[element].firstAcknowledged, add.returned ?? .max < start {
            return event(add, adding: element)
        }
        guard let first = firstRead[element], history.reads[first].span.returned ?? .max < start else { return nil }
        return event(first, about: element)
    }

    // MARK: Words

    private func name(of read: Int) -> String { "the read of line \(history.reads[read].span.line)" }

    private func event(_ span: Span, _ label: String) -> Counterexample.Event {
        Counterexample.Event(
            actor: "process \(history.processNames[span.process])", label: label, startNanoseconds: span.invoked,
            endNanoseconds: span.returned)
    }

    private func event(_ add: Span, adding element: Int) -> Counterexample.Event {
        event(add, "add \(history.elements[element].name)")
    }

    private func event(_ read: Int, about elements: Int...) -> Counterexample.Event {
        let facts = elements.map { "\(has(read, $0) ? "with" : "without") \(history.elements[$0].name)" }
        return event(history.reads[read].span, "read → set of \(size(of: read)) \(facts.joined(separator: ", "))")
    }

    private func example(_ summary: String, _ events: [Counterexample.Event] = [], offender: Counterexample.Event)
        -> Counterexample
    {
        Counterexample(summary: summary, events: events + [offender.asOffender], unit: history.unit)
    }
}
