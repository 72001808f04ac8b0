import Testing

@testable import LoadGeneration
@testable import Records

@Suite("The evidence that a user's command has struck")
struct UnnoticedCommandTests {
    /// A command runs for 10 ms at second 1, and all operations fail in some spans of milliseconds.
    private func drill(failing spans: [Range<UInt64>] = [], beside others: [String] = []) throws -> Observations {
        var seen = try ObservedTrial.observations(faults: ["1s run: ./restart"] + others) { _, time in
            spans.contains { $0.contains(time) } ? .failed(.rejected) : .answered
        }
        seen.load?.commands = [CommandObservation(span: .seconds(1)..<(.milliseconds(1_010)))]
        return seen
    }

    private func isMissed(_ seen: Observations) -> Bool { seen.assessed.validity.has(.faultMissed) }

    private func error(_ text: String, at server: String) -> ServerErrorRecord {
        ServerErrorRecord(server: server, text: text, count: 5)
    }

    @Test("commands that no client notices have no pass, unless the user vouches for their exit codes")
    func idle() throws {
        var seen = try drill()
        #expect(!seen.passes && isMissed(seen))
        #expect(seen.assessed.verdict.reason?.contains("--drill-evidence exit-code") == true)
        seen.measured.plan.drillEvidence = .exitCode
        #expect(seen.passes)
        seen.load?.isDrillLate = true
        #expect(!seen.passes)
    }

    @Test("an outage counts only if it begins with the command", arguments: [300, 1_100, 2_500] as [UInt64])
    func outage(from start: UInt64) throws {
        var seen = try drill(failing: [start..<start + 300])
        #expect(isMissed(seen) == (start != 1_100))
        seen.load?.commands[0].span = .seconds(1)..<(.seconds(3))
        #expect(isMissed(seen) == (start == 300))
    }

    @Test("a stray error doesn't count, nor an outage like one that came without the command")
    func background() throws {
        #expect(isMissed(try drill(failing: [1_100..<1_110])))
        #expect(isMissed(try drill(failing: [100..<400, 1_100..<1_400])))
    }

    @Test("nor does the outage of another fault")
    func otherFault() throws {
        #expect(isMissed(try drill(failing: [1_400..<2_500], beside: ["1400ms kill 0", "2500ms restart 0"])))
    }

    @Test("nor do the outage and the errors of a kill just before", arguments: ["node 0", "node 1"])
    func earlierKill(refusing server: String) throws {
        var seen = try ObservedTrial.observations(faults: ["950ms kill 0", "1s run: true", "2s restart 0"]) { _, time in
            (950..<2_000).contains(time) ? .failed(.rejected) : .answered
        }
        seen.load?.commands = [CommandObservation(span: .seconds(1)..<(.milliseconds(1_010)))]
        seen.load?.commands[0].laterErrors = [error("(Connection refused)", at: server)]
        #expect(isMissed(seen) == (server == "node 0"))
    }

    @Test(
        "a server that begins to refuse connections counts, and one that closes them later doesn't",
        arguments: [
            ("(Connection refused)", "b", false), ("(Connection refused)", "a", true), ("(it ended)", "b", true),
        ])
    func errors(text: String, server: String, missed: Bool) throws {
        var seen = try drill()
        seen.load?.commands[0].earlierErrors = [error("(Connection refused)", at: "a")]
        seen.load?.commands[0].laterErrors = [error(text, at: server)]
        #expect(isMissed(seen) == missed)
    }

    @Test(
        "connections that one of several servers ends at once count, unless it has ended some before",
        arguments: [false, true])
    func lostConnections(isUsual: Bool) throws {
        var seen = try drill()
        seen.measured.plan.nodes = 3
        let losses = [error("(the connection ended)", at: "a")]
        seen.load?.commands[0].earlierErrors = isUsual ? losses : []
        seen.load?.commands[0].promptErrors = losses
        #expect(isMissed(seen) == isUsual)
        seen.measured.plan.nodes = 1
        #expect(isMissed(seen))
    }

    @Test("a long wait of some clients counts, except where they wait for each other", arguments: [false, true])
    func someClients(mayDeadlock: Bool) throws {
        var seen = try drill()
        seen.measured.plan.family = mayDeadlock ? .commit : .consensus
        let wait = OutageRecord(.seconds(1)..<(.seconds(2)))
        seen.measured.disruptions = DisruptionRecord(outages: [], partialOutages: [wait], leaders: [], inDoubt: 0)
        #expect(isMissed(seen) == mayDeadlock)
    }

    @Test(
        "a command may kill or stop one of our nodes, but a crash stays a loss",
        arguments: [("it was killed by signal 9", false), ("it was killed by signal 11", true)])
    func ownNode(end: String, isLost: Bool) throws {
        var seen = try drill()
        seen.measured.incidents = [IncidentRecord(node: 0, end: end, stoppedNanoseconds: .seconds(1))]
        #expect(seen.assessed.validity.has(.serverLost) == isLost && !seen.assessed.validity.has(.stoodStill))
    }

    @Test("a new leader counts only after the command", arguments: [500, 1_500] as [UInt64])
    func leader(at milliseconds: UInt64) throws {
        var seen = try drill()
        let change = DisruptionRecord.LeaderChange(afterNanoseconds: .milliseconds(milliseconds), leader: "b")
        seen.measured.disruptions = DisruptionRecord(outages: [], leaders: [change], inDoubt: 0)
        #expect(seen.passes == (milliseconds > 1_000))
    }

    @Test("nor does a leader that another fault has brought about")
    func leaderOfOtherFault() throws {
        var seen = try drill(beside: ["1400ms kill 0", "2500ms restart 0"])
        let change = DisruptionRecord.LeaderChange(afterNanoseconds: .milliseconds(1_500), leader: "b")
        seen.measured.disruptions = DisruptionRecord(outages: [], leaders: [change], inDoubt: 0)
        #expect(isMissed(seen))
    }

    @Test("a repeat looks for a command's outage also beside other faults", arguments: [1_000, 2_000] as [UInt64])
    func outageToRepeat(from start: UInt64) throws {
        let seen = try drill(failing: [start..<start + 300], beside: ["2s kill 0", "2300ms restart 0"])
        #expect((seen.commandOutage != nil) == (start == 1_000))
    }

    @Test(
        "without a long outage, a repeat must cost its clients a connection at once", arguments: [false, true],
        [[], ["2s pause 0", "2100ms resume 0"]])
    func repetition(hasStruck: Bool, others: [String]) throws {
        var seen = try drill(beside: others)
        var repeated = try drill(failing: [1_000..<2_000], beside: others)
        repeated.measured.plan.isQuietRepeat = true
        let loss = error("(the connection ended)", at: "a")
        repeated.load?.commands[0].laterErrors = [loss]
        repeated.load?.commands[0].promptErrors = hasStruck ? [loss] : []
        seen.add(quietRepeat: repeated, disturbance: nil)
        #expect((seen.quietRepeat?.gap == nil) == hasStruck)
    }
}
