import ByteCoding
import Measurement
import ProtocolKit
import Transactional
import Workload

/// Transactions as single requests, in the form of Maelstrom's `txn-list-append` and `txn-rw-register`.
///
/// A read follows each append, since the judge takes the order of appends from the lists that they answer with.
final class CarriedTransactions {
    private let carrier: any Carrier
    private let servers: DescribedServers
    private var random: SeededGenerator
    /// Whether a list may show appends that are rolled back later.
    private var readsDirty: Bool { servers.system.promise == "read-uncommitted" }

    init(_ carrier: any Carrier, of servers: DescribedServers, seed: UInt64) {
        (self.carrier, self.servers, random) = (carrier, servers, SeededGenerator(seed: seed))
    }

    func perform(_ plan: TransactionPlan, _ call: Call<TransactionResult>) { attempt(plan, after: [], call) }

    private func attempt(_ plan: TransactionPlan, after aborts: [AbortCause], _ call: Call<TransactionResult>) {
        call.restart = { [unowned call, self] in attempt(plan, after: aborts, call) }
        var (steps, blanks) = ([Step](), [StoredValue]())
        while let (step, elements) = plan.next(after: blanks, attempt: aborts.count) {
            steps.append(Step(action: step.action, key: step.key & servers.keyMask, element: elements.first ?? 0))
            blanks.append(StoredValue())
        }
        let request = Self.request(steps)
        if !request.isRead { servers.evidence.writers.add(1, ordering: .relaxed) }
        let committed = readsDirty ? steps.map { servers.evidence.lists.length(of: $0.key) } : []
        carrier.send(request, call) { [self] reply in
            var result = TransactionResult()
            result.aborts = aborts
            guard case .done(let json) = reply else {
                result.aborts.append(.serialization)
                // An attempt that meets the deadline would leave the outcome unknown.
                guard MonotonicClock.now() < call.started + call.hub.timeout / 2,
                    let pause = RetryPolicy().pause(after: result.aborts, &random)
                else { return call.answer(result) }
                call.mayHaveEffect = false
                return call.hub.after(pause) { if !call.isOver { self.attempt(plan, after: result.aborts, call) } }
            }
            guard let values = Self.values(in: json, of: steps) else { return carrier.reject(call, Self.misfit) }
            result.earlierElements = unshownElements(of: values, in: steps)
            compare(values, of: steps, committed: committed)
            result.answers = values.compactMap {
                StoredValue(length: $0.count, elements: $0.suffix(StoredValue.keptElements))
            }
            result.isCommitted = true
            if !request.isRead { servers.evidence.noteCommit() }
            call.answer(result)
        }
    }

    /// See ``TransactionResult/earlierElements``.
    private func unshownElements(of lists: [[Int64]], in steps: [Step]) -> [Int: [Int64]] {
        var unshown: [Int: [Int64]] = [:]
        for (place, list) in lists.enumerated() where list.count > StoredValue.keptElements {
            let shown = servers.evidence.lists.length(of: steps[place].key)
            let elements = list.dropLast(StoredValue.keptElements).dropFirst(shown)
            if !elements.isEmpty { unshown[place] = Array(elements) }
        }
        return unshown
    }

    /// - Parameter committed: under dirty reads, how much of each step's list had committed before the request.
    private func compare(_ lists: [[Int64]], of steps: [Step], committed: [Int]) {
        for (place, (step, list)) in zip(steps, lists).enumerated() {
            guard readsDirty else {
                if list.count > StoredValue.keptElements { servers.evidence.add(list: list, of: step.key) }
                continue
            }
            // After its own append, a transaction sees no other that is still open.
            let isClean = steps[...place].contains { $0.key == step.key && $0.action == .append }
            servers.evidence.add(dirtyList: isClean ? list : Array(list.prefix(committed[place])), of: step.key)
        }
    }

    struct Step {
        let action: TransactionPlan.Action
        let key: Int64
        var element: Int64 = 0
    }

    static let misfit = Failure.malformed("the answer doesn't have the steps of the request, each read with its value")

    static func request(_ steps: [Step]) -> Request {
        let texts = steps.map { step in
            switch step.action {
            case .read: "[\"r\",\(step.key),null]"
            case .append: "[\"append\",\(step.key),\(step.element)],[\"r\",\(step.key),null]"
            case .write: "[\"w\",\(step.key),\(step.element)]"
            }
        }
        var request = Request(.txn, value: Bytes("[\(texts.joined(separator: ","))]"))
        request.isRead = steps.allSatisfy { $0.action == .read }
        return request
    }

    /// The numbers that each step has read; nil if the answer doesn't fit the steps.
    static func values(in json: Bytes, of steps: [Step]) -> [[Int64]]? {
        json.withUnsafeBytes { text in
            var (answers, values) = ((JSONValue(text)?.elements ?? [])[...], [[Int64]]())
            for step in steps {
                if step.action == .append { answers = answers.dropFirst() }
                guard let parts = answers.popFirst()?.elements, parts.count == 3, parts[1].integer == step.key,
                    parts[0].inner.spells(step.action == .write ? "w" : "r")
                else { return nil }
                let read =
                    step.action == .write || parts[2].isNull ? [] : parts[2].isList ? parts[2].elements : [parts[2]]
                // No step writes 0, so the judge takes it for a value that was never written.
                values.append(read.map { $0.integer ?? 0 })
            }
            return answers.isEmpty ? values : nil
        }
    }
}
