/// Words the steps and transactions of a history.
struct HistoryWords {
    private static let mostElements = 4
    private static let mostSteps = 8

    let history: TransactionHistory

    init(_ history: TransactionHistory) { self.history = history }

    func name(_ transaction: Int) -> String { "T\(history.transactions[transaction].name)" }

    func value(_ number: Int64) -> String {
        number == TransactionHistory.gap ? "?" : history.valueWords?(number) ?? history.text(of: number)
    }

    func key(of step: Int) -> String {
        let key = history.keys[Int(history.steps[step].key)]
        return history.keyWords?(key) ?? "key \(history.text(of: key))"
    }

    /// `append of 3 to key 5`.
    func write(_ step: Int) -> String {
        let written = history.steps[step]
        return "\(written.kind == .append ? "append" : "write") of \(value(written.value)) to \(key(of: step))"
    }

    /// `read key 5 as [1 2]`.
    func read(_ step: Int) -> String { "read \(key(of: step)) as \(answer(step))" }

    /// The answer to a read; of a long list only the end.
    func answer(_ place: Int) -> String {
        let step = history.steps[place]
        switch step.kind {
        case .readList: return list(history.lists[Int(step.key)].prefix(Int(step.value)), after: 0)
        case .readStray where step.value < 0: return "a list that contradicts another read"
        case .readStray:
            let stray = history.strayReads[Int(step.value)]
            return list(stray.elements[...], after: stray.omitted)
        case .readNothing: return "nil"
        default: return value(step.value)
        }
    }

    private func list(_ elements: ArraySlice<Int64>, after omitted: Int) -> String {
        let shown = elements.suffix(Self.mostElements).map(value)
        return "[" + ((omitted + elements.count > shown.count ? ["…"] : []) + shown).joined(separator: " ") + "]"
    }

    /// A transaction's steps. Of a long one, only those on `keys` are shown.
    func steps(of transaction: Int, on keys: Set<Int32>) -> String {
        let all = history.transactions[transaction].steps
        let chosen = all.filter { all.count <= Self.mostSteps || keys.contains(history.steps[$0].key) }
        let shown = chosen.prefix(Self.mostSteps).map(text(ofStep:))
        let more = all.count - shown.count
        return (shown + (more > 0 ? ["\(more) other \(more == 1 ? "step" : "steps")"] : [])).joined(separator: ", ")
    }

    func text(ofStep place: Int) -> String {
        let step = history.steps[place]
        guard step.isWriting else { return read(place) }
        return "\(step.kind == .append ? "append" : "write") \(value(step.value)) to \(key(of: place))"
    }

    /// `T7 (process 2)`, with its outcome unless it was answered as committed.
    func actor(_ number: Int) -> String {
        let transaction = history.transactions[number]
        let outcome = [.aborted: ", aborted", .unknown: ", no answer"][transaction.outcome] ?? ""
        return "\(name(number)) (process \(history.text(of: transaction.process))\(outcome))"
    }
}
