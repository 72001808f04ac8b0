import Verification

extension TransactionHistory {
    /// The most elements in all reads of an exported history, which is about a gigabyte of text.
    private static let mostExportedElements = 100_000_000

    /// The history with whole lists, as Elle reads it. A read is left out if no answer has shown one of its elements.
    package func jepsenHistory(at level: IsolationLevel) throws(JepsenHistory.TooLarge) -> JepsenHistory {
        var elements = 0
        for step in steps where step.kind == .readList { elements += Int(step.value) }
        guard elements <= Self.mostExportedElements else {
            throw .init("its reads have more than 100 million elements; raise --key-count, or lower --duration")
        }
        let operations = transactions.enumerated().map { place, one in
            JepsenHistory.Operation(
                place, session: Int(one.process),
                one.outcome == .committed ? .ok : one.outcome == .aborted ? .fail : .info,
                invoked: one.invoked, returned: one.returned)
        }
        let hasRegisters = steps.contains { $0.kind == .write || $0.kind == .readValue }
        let flags = ["--model", hasRegisters ? "rw-register" : "list-append", "--consistency", level.rawValue]
        return JepsenHistory(operations, checkFlags: flags) { place, isCompletion in
            let own = steps[transactions[place].steps].compactMap { text(of: $0, isAnswered: isCompletion) }
            return ":f :txn, :value [\(own.joined(separator: " "))]"
        }
    }

    /// All transactions, in the words of a counter-example.
    package var events: [Counterexample.Event] {
        let words = HistoryWords(self)
        return transactions.enumerated().map { number, transaction in
            let steps = transaction.steps.map(words.text(ofStep:)).joined(separator: ", ")
            let outcome = transaction.outcome == .aborted ? " (aborted)" : ""
            return Counterexample.Event(
                actor: "process \(transaction.process)",
                label: "\(words.name(number))\(outcome): \(steps)",
                startNanoseconds: transaction.invoked,
                endNanoseconds: transaction.outcome == .unknown ? nil : transaction.returned)
        }
    }

    private func text(of step: Step, isAnswered: Bool) -> String? {
        switch step.kind {
        case .append: return "[:append \(step.key) \(step.value)]"
        case .write: return "[:w \(step.key) \(step.value)]"
        case .readNothing: return "[:r \(step.key) nil]"
        case .readValue: return "[:r \(step.key) \(isAnswered ? "\(step.value)" : "nil")]"
        case .readList, .readStray:
            guard let list = list(readBy: step) else { return nil }
            return "[:r \(step.key) \(isAnswered ? "[\(list.map { "\($0)" }.joined(separator: " "))]" : "nil")]"
        }
    }

    private func list(readBy step: Step) -> ArraySlice<Int64>? {
        let longest = lists[Int(step.key)]
        guard step.kind == .readStray else {
            let list = longest.prefix(Int(step.value))
            return gaps > 0 && list.contains(Self.gap) ? nil : list
        }
        guard step.value >= 0 else { return nil }
        let stray = strayReads[Int(step.value)]
        return (longest.prefix(stray.omitted).filter { $0 != Self.gap } + stray.elements)[...]
    }
}
