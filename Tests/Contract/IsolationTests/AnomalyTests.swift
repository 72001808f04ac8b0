import Isolation
import Testing
import Verification
import Workload

@Suite("Anomalies of transactions")
struct AnomalyTests {
    @Test(
        "each anomaly gets its name, and breaks exactly the levels that forbid it",
        arguments: [
            (Anomaly.garbageRead, ["[:append :x 1]", "[:r :x [1 9]]"]),
            (.duplicateElement, ["[:append :x 1]", "[:r :x [1 1]]"]),
            (.abortedRead, ["fail [:append :x 1]", "[:r :x [1]]"]),
            (.intermediateRead, ["[:append :x 1] [:append :x 2]", "[:r :x [1]]"]),
            (.internalRead, ["[:append :x 1] [:r :x []]"]),
            (.incompatibleOrder, ["[:append :x 1]", "[:append :x 2]", "[:r :x [1 2]]", "[:r :x [2 1]]"]),
            (
                .writeCycle,
                ["[:append :x 1] [:append :y 1]", "[:append :x 2] [:append :y 2]", "[:r :x [1 2]] [:r :y [2 1]]"]
            ),
            (.circularFlow, ["[:append :x 1] [:r :y [1]]", "[:append :y 1] [:r :x [1]]"]),
            (.lostUpdate, ["[:r :x []] [:append :x 1]", "[:r :x []] [:append :x 2]"]),
            (.single, ["[:append :x 1] [:append :y 1]", "[:r :x []] [:r :y [1]]"]),
            (.single, ["info [:append :x 1] [:append :y 1]", "[:r :x []] [:r :y [1]]"]),
            (.nonadjacent, ["[:append :x 1]", "[:append :y 1]", "[:r :x [1]] [:r :y []]", "[:r :x []] [:r :y [1]]"]),
            (.writeSkew, ["[:r :x []] [:append :y 1]", "[:r :y []] [:append :x 1]"]),
        ])
    func names(anomaly: Anomaly, transactions: [String]) throws {
        let found = try findings(concurrent(transactions))
        #expect(found.anomalies.first == anomaly)
        #expect(anomaly != .lostUpdate || !found.anomalies.contains(.writeSkew))
        for level in IsolationLevel.allCases {
            #expect(found.verdict(at: level).isViolated == (level >= anomaly.forbiddenFrom))
        }
        #expect(found.verdict(at: .strictSerializable).counterexample?.summary.hasPrefix(anomaly.rawValue) == true)
    }

    @Test("a stale read is serializable, but not strictly, and the cycle says why")
    func stale() throws {
        let found = try findings(concurrent(["[:append 5 1]"]) + "\n" + concurrent(["[:r 5 []]"]))
        #expect(found.strongestLevel == .serializable)
        let example = try #require(found.verdict(at: .strictSerializable).counterexample)
        #expect(
            example.cycle?.map(\.reason) == [
                "T1 had committed before T3 began", "T3 read key 5 as [], and so missed T1's append of 1 to key 5",
            ])
        #expect(example.svg.contains("missed T1") && example.text.contains("↓ real time: T1 had committed"))
    }

    @Test("of a long and a short cycle, the short one is shown")
    func shortest() throws {
        let long = (0..<6).map { "[:r \($0) []] [:append \(($0 + 1) % 6) 1]" }
        let found = try findings(concurrent(long + ["[:r 0 []] [:r 9 []] [:append 8 1]", "[:r 8 []] [:append 9 1]"]))
        #expect(found.verdict(at: .serializable).counterexample?.cycle?.count == 2)
        #expect(try findings(concurrent(long)).verdict(at: .serializable).counterexample?.cycle?.count == 6)
    }

    @Test("a cycle through one of many unread appends is found")
    func junction() throws {
        let writers = (2...9).map { "[:append :x \($0)]" }
        let found = try findings(concurrent(writers + ["[:append :x 1] [:append :y 1]", "[:r :x []] [:r :y [1]]"]))
        #expect(found.verdict(at: .snapshotIsolation).counterexample?.cycle?.map(\.dependency) == ["wr", "rw"])
    }

    @Test("registers whose writes fit no order are violated, although no single cycle is certain")
    func refuted() throws {
        let history = concurrent(["[:w :x 1] [:w :y 1]", "[:w :x 2] [:w :y 2]", "[:r :x 1] [:r :y 2]"])
        let found = try findings(history, .register)
        #expect(found.anomalies.isEmpty && found.verdict(at: .snapshotIsolation).isViolated)
        #expect(found.strongestLevel == .readCommitted)
        let twice = concurrent(["[:w :x 1]", "[:w :x 2]", "[:r :x 2] [:r :x 1] [:w :x 3]"])
        #expect(try findings(twice, .register).strongestLevel == .readCommitted)
        let hurried = try IsolationFindings(of: try read(history, .register).history, searching: [.serializable]) {
            _, _ in true
        }
        #expect(hurried.verdict(at: .serializable).isUnknown)
    }

    @Test("an order is found for blind writes whose answers came in another order", arguments: IsolationLevel.allCases)
    func searched(level: IsolationLevel) throws {
        var (random, history, state) = (SeededGenerator(seed: 1), TransactionHistory(), [Int32: Int64]())
        for number in 10..<5_000 {
            for step in 0..<1 + random.below(4) {
                let key = history.place(ofKey: Int64(random.below(10)))
                guard random.chance(0.5) else {
                    history.read(value: state[key], at: key)
                    continue
                }
                state[key] = Int64(4 * number + step)
                history.write(Int64(4 * number + step), to: key)
            }
            history.end(
                .committed, process: 0, invoked: UInt64(number - random.below(8)),
                returned: UInt64(number + random.below(8)))
        }
        let found = try IsolationFindings(of: history, searching: [level]) { $1 > 50_000_000 }
        #expect(found.verdict(at: level) == .correct)
    }

    @Test("snapshot isolation is proved for blind writes among write skew")
    func snapshots() throws {
        var (random, history) = (SeededGenerator(seed: 1), TransactionHistory())
        var states = [[Int64?]](repeating: Array(repeating: nil, count: 10), count: 20)
        for number in 20..<5_000 {
            let start = number - 1 - random.below(8)
            var (seen, state) = (states[start], states[number - 1])
            for step in 0..<1 + random.below(4) {
                let key = random.below(10)
                let place = history.place(ofKey: Int64(key))
                guard random.chance(0.5), seen[key] == state[key] else {
                    history.read(value: seen[key], at: place)
                    continue
                }
                (seen[key], state[key]) = (Int64(4 * number + step), Int64(4 * number + step))
                history.write(Int64(4 * number + step), to: place)
            }
            states.append(state)
            history.end(
                .committed, process: 0, invoked: UInt64(start - random.below(4)),
                returned: UInt64(number + random.below(8)))
        }
        let found = try IsolationFindings(of: history, searching: [.snapshotIsolation]) { $1 > 50_000_000 }
        #expect(found.strongestLevel == .snapshotIsolation && found.anomalies == [.writeSkew])
    }

    @Test("a history without a read of a written key proves nothing", arguments: ["[:append 1 1]", "[:r 1 []]"])
    func vacuous(step: String) throws {
        let found = try findings(concurrent([step, "[:r 2 []]", "fail [:append 2 1]"]))
        #expect(IsolationLevel.allCases.allSatisfy { found.verdict(at: $0).isUnknown })
    }

    @Test("answers that show only the ends of a list prove a level only if they leave no gap")
    func gaps() throws {
        var history = TransactionHistory()
        let key = history.place(ofKey: 0)
        for element in Int64(1)...3 {
            history.append(element, to: key)
            history.end(.unknown, process: element, invoked: 0, returned: 9)
        }
        func verdict(afterReading elements: [Int64], after omitted: Int) throws -> Verdict {
            history.read(list: elements[...], after: omitted, at: key)
            history.end(.committed, process: 0, invoked: 0, returned: 9)
            return try IsolationFindings(of: history, searching: []) { _, _ in true }.verdict(at: .serializable)
        }
        #expect(try verdict(afterReading: [2, 3], after: 1).isUnknown)
        #expect(try verdict(afterReading: [1, 2], after: 0).isCorrect)
        #expect(try verdict(afterReading: [2], after: 2).isViolated)
    }
}
