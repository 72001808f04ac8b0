import Isolation
import Testing
import Verification
import Workload

@Suite("Histories of a set")
struct SetTests {
    /// Checks log lines with semicolons between them.
    private func check(_ text: String) throws -> SetCheck {
        SetCheck(try SetHistory(limit: 99, ignoresTimes: false, source: chunks(of: text.replacing(";", with: "\n"))))
    }

    private static func add(_ element: String, _ end: String = "ok") -> String {
        "0 :invoke :add \(element);0 :\(end) :add \(element);"
    }

    private static func read(_ answer: String) -> String { "1 :invoke :read nil;1 :ok :read \(answer);" }

    private static let histories: [(String, eventual: String, linearizable: String)] = [
        (add("7") + add(":a") + read("#{:a 7}"), "correct", "correct"),
        (add("7") + add("8") + read("#{8}"), "lost elements: 1 (7)", "lost elements"),
        (add("7") + add("8", "info") + add("9", "info") + read("[7 9]"), "correct", "correct"),
        (add("7") + read("[7 7]"), "has 7 twice", "has 7 twice"),
        (add("7") + add("7") + read("[7 7]"), "correct", "correct"),
        (add("7") + read("#{7}") + add("8") + "1 :invoke :read nil;1 :fail :read nil", "no answer", "no answer"),
        (add("7") + "2 :invoke :read nil;" + read("#{7}") + "2 :ok :read #{}", "final reads disagree", "lacks 7"),
        (add("7", "info") + read("#{7}") + read("#{}"), "lost elements", "lost elements"),
        (add("7") + read("#{}") + read("#{7}"), "correct", "lacks 7"),
        (read("#{7}") + add("7") + read("#{7}"), "has 7 before its add began", "has 7 before its add began"),
        (add("7") + read("(7 8)"), "never added", "never added"),
        (add("7", "fail") + read("#{7}"), "add failed", "add failed"),
        (add("7", "fail") + add("7") + read("#{7}"), "correct", "correct"),
        (add("7") + read("nil"), "lost elements", "lost elements"),
        (
            add("7") + read("#{7}") + add("8") + "2 :invoke :add 9;1 :invoke :read nil;2 :ok :add 9", "no answer",
            "no answer"
        ),
        (add("7"), "never read", "never read"),
        (read("#{}") + add("7"), "unknown", "unknown"),
    ]

    @Test("lost, stale and unexpected elements are found", arguments: histories)
    func verdicts(text: String, eventual: String, linearizable: String) throws {
        #expect(try check(text).verdict(isLinearizable: false).description.contains(eventual))
        #expect(try check(text).verdict(isLinearizable: true).description.contains(linearizable))
    }

    @Test(
        "histories of several sets, and of other operations, are refused",
        arguments: [
            "1 :invoke :read [3 nil]", "{:process 0 :type :invoke :f :add :key 1 :value 2}", "0 :invoke :remove 1",
            "0 :invoke :add nil", read("7"), "0 :ok :add 1",
        ])
    func refused(text: String) { #expect(throws: HistoryError.self) { try check(text) } }

    @Test("an exhaustive search agrees with the verdict on linearizability, and refutes the shown operations")
    func exhaustive() throws {
        typealias Operation = (added: Int?, answer: Set<Int>, isAnswered: Bool, start: Int, end: Int)
        func fits(_ left: [Operation], _ state: Set<Int>) -> Bool {
            !left.contains { $0.isAnswered }
                || left.indices.contains { place in
                    var rest = left
                    let next = rest.remove(at: place)
                    return !rest.contains { $0.isAnswered && $0.end < next.start }
                        && (next.added != nil || next.answer == state)
                        && fits(rest, state.union(next.added.map { [$0] } ?? []))
                }
        }
        var words: Set<String> = []
        let element = /(?:add|with|without) (\d)/
        for seed in UInt64(1)...1_500 {
            var random = SeededGenerator(seed: seed)
            var times = Array(0..<10)
            random.shuffle(&times)
            var (operations, lines) = ([Operation](), [String](repeating: "", count: 10))
            for process in 0..<5 {
                let (start, end) = (min(times[process], times[process + 5]), max(times[process], times[process + 5]))
                let added: Int? = process < 3 ? (process == 2 ? random.below(3) : process) : nil
                let (answer, isAnswered) = (
                    (0..<3).filter { _ in random.chance(0.6) }, added == nil || random.chance(0.8)
                )
                operations.append((added, Set(answer), isAnswered, start, end))
                lines[start] = "\(process) :invoke \(added.map { ":add \($0)" } ?? ":read nil")"
                lines[end] =
                    "\(process) :\(isAnswered ? "ok" : "info") \(added.map { ":add \($0)" } ?? ":read \(answer)")"
            }
            let verdict = try check(lines.joined(separator: ";")).verdict(isLinearizable: true)
            try #require(verdict.isViolated != fits(operations, []), "\(lines): \(verdict)")
            words.insert(verdict.word)
            guard let events = verdict.counterexample?.events else { continue }
            // Only the elements that the labels name count. An add that isn't shown may have had no effect.
            let named = Set(events.flatMap { $0.label.matches(of: element).compactMap { Int($0.1) } })
            let shown = operations.enumerated().compactMap { process, operation -> Operation? in
                var part = operation
                part.answer.formIntersection(named)
                if events.contains(where: { $0.actor == "process \(process)" }) { return part }
                part.isAnswered = false
                return part.added.map(named.contains) == true ? part : nil
            }
            try #require(!fits(shown, []) && events.count { $0.isOffender == true } == 1, "\(lines): \(events)")
        }
        #expect(words.count == 3)
    }
}
