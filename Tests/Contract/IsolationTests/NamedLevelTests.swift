import Isolation
import Testing
import Verification

@Suite("The levels that Elle names")
struct NamedLevelTests {
    /// A history in which each transaction ends before the next begins. Each is a process, and then its steps.
    private static func serial(_ transactions: String...) -> String {
        transactions.flatMap { text in
            ["invoke", "ok"].map { "{:process \(text.prefix(1)) :type :\($0) :value [\(text.dropFirst())]}" }
        }.joined(separator: "\n")
    }

    private func verdict(_ text: String, _ level: NamedLevel, _ model: TransactionReader.Model = .listAppend) throws
        -> Verdict
    {
        try LevelCheck(try read(text, model).history, try findings(text, model)) { _, _ in false }.verdict(at: level)
    }

    /// Histories with a letter for each level: correct, violated or unknown. The groups have no order, that of
    /// processes, and that of real time.
    private static let histories: [(String, String)] = [
        (serial("0 [:append 1 1]", "0 [:r 1 [1]]"), "ccccc cccc cccc"),
        // A process misses its own append, and then another process's.
        (serial("0 [:append 1 1]", "0 [:r 1 []]", "1 [:r 1 [1]]"), "ccccc ccvv ccvv"),
        (serial("0 [:append 1 1]", "1 [:r 1 []]", "2 [:r 1 [1]]"), "ccccc cccc ccvv"),
        // Appends take effect against the order of one process, and then of two.
        (serial("0 [:append 1 1]", "0 [:append 1 2]", "1 [:r 1 [2 1]]"), "ccccc vvvv vvvv"),
        (serial("0 [:append 1 1]", "1 [:append 1 2]", "2 [:r 1 [2 1]]"), "ccccc cccc vvvv"),
        // A read of a later append.
        (serial("0 [:r 1 [1]]", "0 [:append 1 1]"), "ccccc cvvv cvvv"),
        (concurrent(["[:r 2 []] [:append 1 1]", "[:r 1 []] [:append 2 1]"]), "ccvcv cccv cccv"),
        (concurrent(["fail [:append 1 1]", "[:append 2 1]", "[:r 1 [1]] [:r 2 [1]]"]), "cvvvv cvvv cvvv"),
        // G0, which only shows across an aborted append.
        (
            concurrent([
                "[:append 1 1] [:append 2 1]", "[:append 1 2] [:append 2 2]", "fail [:append 1 9]",
                "[:r 1 [1 9 2]] [:r 2 [2 1]]",
            ]), "vvvvv vvvv vvvv"
        ),
        // A dirty read doesn't prove that a transaction without an answer committed.
        (
            concurrent(["[:append 1 1] [:append 2 1]", "info [:append 1 2] [:append 2 2]", "[:r 1 [1 2]] [:r 2 [2 1]]"]
            ),
            "uvvvv uvvv uvvv"
        ),
        ("{:process 0 :type :ok :value [[:append 1 1]]}\n{:process 0 :type :ok :value [[:r 1 []]]}", "ccccc ccvv uuvv"),
    ]

    @Test("each level forbids just its own anomalies", arguments: histories)
    func verdicts(text: String, expected: String) throws {
        let letters = try NamedLevel.all.map { try verdict(text, $0).word.prefix(1) }.joined()
        #expect(String(letters) == expected.filter { $0 != " " })
    }

    @Test("the levels have Elle's names")
    func names() {
        #expect(
            NamedLevel.all.map(\.name).joined(separator: " ") == """
                read-uncommitted read-committed repeatable-read snapshot-isolation serializable \
                strong-session-read-uncommitted strong-session-read-committed strong-session-snapshot-isolation \
                strong-session-serializable strong-read-uncommitted strong-read-committed strong-snapshot-isolation \
                strict-serializable
                """)
    }

    @Test("a cycle through a process's order says so")
    func wording() throws {
        let level = try #require(NamedLevel.all.first { $0.name == "strong-session-serializable" })
        let example = try verdict(Self.histories[1].0, level).counterexample
        #expect(example?.summary.hasPrefix("G-single-process") == true)
        #expect(example?.cycle?.map(\.dependency) == ["process", "rw"])
    }

    @Test("of a long cycle, only the ends and the edges that name it are shown")
    func longCycle() throws {
        let steps = (0..<300).map {
            "[:append \($0) 1] " + ($0 == 151 ? "" : "[:r \(($0 + 299) % 300) [1]] ") + ($0 == 150 ? "[:r 151 []]" : "")
        }
        let example = try #require(try findings(concurrent(steps)).verdict(at: .serializable).counterexample)
        #expect(example.summary.contains("300 transactions"))
        #expect(example.cycle?.map(\.dependency) == ["wr", "wr", "wr", "wr", "rw", "wr", "wr"])
        #expect(
            example.text.contains("T4 to T150: 147 transactions that aren't shown") && example.svg.utf8.count < 10_000)
    }
}
