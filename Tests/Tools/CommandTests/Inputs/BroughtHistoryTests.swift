import Testing
import Tier

@Suite("Histories as other programs write them", .takingTurns)
struct BroughtHistoryTests {
    /// EDN events from short lines such as `0 ok write 1`.
    private static func edn(_ events: String...) -> String {
        events.map { event in
            let words = event.split(separator: " ", maxSplits: 3)
            return "{:process \(words[0]) :type :\(words[1]) :f :\(words[2]) :value \(words[3])}\n"
        }.joined()
    }

    private static let stale = edn(
        "0 invoke write 1", "0 ok write 1", "0 invoke write 2", "0 ok write 2", "7 invoke read nil", "7 ok read 1")
    private static let zero = edn("0 invoke read nil", "0 ok read 0", "0 invoke write 3", "0 ok write 3")

    private static func changed(reading value: Int) -> String {
        edn("0 invoke write 1", "0 ok write 2", "1 invoke read nil", "1 ok read \(value)")
    }

    private static func timed(step: Int) -> String {
        edn("0 invoke write 1 :index 0 :time 5000000000", "0 ok write 1 :index 1 :time \(5_000_000_000 - step)")
            + edn("1 invoke read nil", "1 ok read 1")
    }

    /// A write, and then a read of this value.
    private static func stamped(_ times: String..., reading value: String = "nil") -> String {
        let events = ["0 invoke write 1", "0 ok write 1", "1 invoke read nil", "1 ok read \(value)"]
        return zip(events, times).map { edn("\($0) :time \($1)") }.joined()
    }

    private static let log = ["0 :invoke :write 1", "0 :ok :write 1", "1 :invoke :read nil", "1 :ok :read nil"]
        .map { "[2024-05-01 10:00:00,123] INFO jepsen.util: \($0)\n" }.joined()

    private static let samples: [(String, String, Int32, String)] = [
        (stale.replacing(":value", with: ":Value"), "", 4, "not linearizable"),
        (stale.replacing(":value", with: ":val"), "", 65, "unknown field 'val'"),
        (stale.replacing(":process 7", with: #":process "7""#), "", 4, "not linearizable"),
        (stale.replacing(":process 7", with: #":process "reader""#), "", 4, "has a name and no number"),
        (changed(reading: 2), "", 0, "the last one counts"),
        (changed(reading: 1), "", 4, "nobody wrote"),
        (edn("0 invoke write 1", "0 ok write :ok", "0 invoke read nil", "0 ok read 1"), "", 0, "invocation's value"),
        (edn("0 invoke write nil", "0 info write 5", "1 invoke read nil", "1 ok read 5"), "", 0, "correct"),
        (stale + edn("9 invoke read nil"), "", 4, "reads without an answer: 1"),
        (edn("0 invoke acquire nil", "0 ok acquire false"), "--model mutex", 65, "ends with :fail"),
        (edn("0 invoke put [1 1]", "0 ok put [1 1]", "0 invoke delete 1"), "--model kv", 65, "[key nil]"),
        (#"{"client":0,"op":"increment","value":"1","invoked":0,"returned":5}"#, "--model kv", 65, "a whole number"),
        (zero, "", 4, "add --initial 0"),
        (zero, "--initial 0", 0, "correct"),
        (zero, "--initial 1", 4, "not linearizable"),
        (timed(step: 3000), "", 0, "in the order of their indices"),
        (timed(step: 2_000_000_000), "", 65, "--ignore-times"),
        (stamped("100", "200", "170", "300", reading: "1"), "", 0, "steps back"),
        (stamped("100", "200", "170", "300"), "", 5, "the time of line 3 contradicts"),
        (stamped("100", "200", "170", "300"), "--ignore-times", 4, "not linearizable"),
        (stamped("1.5", "2", "3.5", "10.5"), "", 4, "not linearizable"),
        (stamped("3.5", "4.5", "1", "2.5", reading: "1"), "", 65, "sort the events"),
        (stamped(#""30""#, #""40""#, #""9""#, #""20""#, reading: "1"), "", 65, "sort the events"),
        ("starting\n" + log, "", 4, "lines without an event: 1"),
        (edn("0 invoke write [1 2]", "0 ok write [1 2]", "0 invoke cas [1 2 3]", "0 ok cas [1 2 3]"), "", 0, "correct"),
        (edn("0 invoke write [1 2]", "0 ok write [1 2]", "0 invoke cas [1 5 3]", "0 ok cas [1 5 3]"), "", 4, "key 1"),
        (edn("0 invoke txn [[:r 1 nil]]"), "", 65, "transactions"),
    ]

    @Test("nothing that could change a verdict is skipped or assumed in silence", .slow, arguments: samples)
    func verdicts(history: String, flags: String, status: Int32, words: String) async throws {
        let model = flags.hasPrefix("--model") ? "" : "--model cas-register"
        let result = try await Command.script("coordbench check h \(model) \(flags)", files: ["h": history])
        #expect(result.status == status, "\(result.testDescription)")
        #expect((result.output + result.errors).contains(words), "\(result.testDescription)")
    }
}
