import Testing

@testable import LoadGeneration
@testable import Records

@Suite("The evidence that a user's command has struck")
struct UnnoticedCommandTests {
    private static let drill = ["1s run: ./restart"]

    private func error(_ text: String, at server: String = "a") -> ServerErrorRecord {
        ServerErrorRecord(server: server, text: text, count: 1)
    }

    @Test("commands that no client notices have no pass, unless the user vouches for their exit codes")
    func idle() throws {
        var seen = try ObservedTrial.observations(faults: Self.drill)
        #expect(!seen.passes && seen.assessed.validity.has(.faultMissed))
        #expect(seen.assessed.verdict.reason?.contains("--drill-evidence exit-code") == true)
        seen.measured.plan.drillEvidence = .exitCode
        #expect(seen.passes)
        seen.load?.isDrillLate = true
        #expect(!seen.passes)
    }

    @Test("an outage counts only if it follows the command", arguments: [300, 1_500] as [UInt64])
    func outage(from start: UInt64) throws {
        let seen = try ObservedTrial.observations(faults: Self.drill) { _, time in
            (start..<start + 300).contains(time) ? .failed(.rejected) : .answered
        }
        #expect(seen.assessed.validity.has(.faultMissed) == (start < 1_000))
    }

    @Test("a wait counts only if a busy machine can't explain it", arguments: [200, 900] as [UInt64])
    func wait(milliseconds: UInt64) throws {
        var seen = try ObservedTrial.observations(faults: Self.drill)
        let wait = OutageRecord(.seconds(2)..<(.seconds(2) + .milliseconds(milliseconds)))
        seen.measured.disruptions = DisruptionRecord(outages: [], partialOutages: [wait], leaders: [], inDoubt: 0)
        #expect(seen.assessed.validity.has(.faultMissed) == (milliseconds == 200))
    }

    @Test("an error counts only if its kind is new", arguments: ["busy for 12 ms", "(connection refused)"])
    func errors(text: String) throws {
        var seen = try ObservedTrial.observations(faults: Self.drill)
        seen.load?.drillErrors.before = [error("busy for 7 ms")]
        seen.load?.drillErrors.all = [error("busy for 7 ms"), error(text, at: "b")]
        #expect(seen.passes == text.contains("refused"))
    }

    @Test("a new leader counts only after the command", arguments: [500, 1_500] as [UInt64])
    func leader(at milliseconds: UInt64) throws {
        var seen = try ObservedTrial.observations(faults: Self.drill)
        let change = DisruptionRecord.LeaderChange(afterNanoseconds: .milliseconds(milliseconds), leader: "b")
        seen.measured.disruptions = DisruptionRecord(outages: [], leaders: [change], inDoubt: 0)
        #expect(seen.passes == (milliseconds > 1_000))
    }
}
