import Testing

@testable import Records

@Suite("The evidence for each of a drill's commands")
struct SeveralCommandsTests {
    private static let forever = UInt64.max

    /// Each command runs for 10 ms. Times are in milliseconds.
    private func drill(
        at starts: [UInt64], _ absences: [(String, Presence, Range<UInt64>)], failing spans: [Range<UInt64>] = [],
        text: String = "./act"
    ) throws -> Observations {
        var seen = try ObservedTrial.observations(faults: starts.map { "\($0)ms run: \(text)" }) { _, time in
            spans.contains { $0.contains(time) } ? .failed(.rejected) : .answered
        }
        seen.load?.commands = starts.map { CommandObservation(span: .milliseconds($0)..<(.milliseconds($0 + 10))) }
        seen.load?.absences = absences.map { server, depth, span in
            let end = span.upperBound == Self.forever ? .max : UInt64.milliseconds(span.upperBound)
            return ServerAbsence(of: server, depth, in: .milliseconds(span.lowerBound)..<end)
        }
        return seen
    }

    private func missed(_ seen: Observations) -> Int? { seen.assessed.faults.firstIndex { $0.failure != nil } }

    @Test("one command's effect doesn't vouch for another")
    func eachStrikes() throws {
        #expect(
            missed(try drill(at: [200, 2_000], [("a", .closed, 300..<900), ("b", .closed, 2_100..<2_500)])) == nil)
        #expect(missed(try drill(at: [200, 2_000], [("a", .closed, 300..<900)])) == 1)
        #expect(missed(try drill(at: [200, 2_000], [("b", .closed, 2_100..<2_500)])) == 0)
        #expect(missed(try drill(at: [200, 2_000], [], failing: [300..<700])) == 1)
        #expect(missed(try drill(at: [200, 2_000], [], failing: [300..<700, 2_100..<2_500])) == nil)
    }

    @Test(
        "a command may bring a server back", arguments: [Presence.closed, .silent, .refusing])
    func undoes(depth: Presence) throws {
        #expect(missed(try drill(at: [200, 2_000], [("a", depth, 300..<4_000)])) == nil)
        let late = try drill(at: [200, 2_000], [("a", depth, 300..<6_000)])
        #expect(late.assessed.faults[1].failure?.contains("make it wait") == true)
        let lost = try drill(at: [200, 2_000], [("a", depth, 300..<Self.forever)])
        #expect(lost.assessed.faults[1].failure?.contains("a didn't come back") == true)
        #expect(lost.awaitedServer == "a")
    }

    @Test("a return doesn't count while the command that has struck still runs")
    func longCommand() throws {
        var seen = try drill(at: [200, 2_000], [("a", .closed, 300..<2_600)])
        seen.load?.commands[0].span = .milliseconds(200)..<(.milliseconds(2_500))
        #expect(missed(seen) == 1)
    }

    @Test("each return counts for one command, and the end of an election for none")
    func oneReturn() throws {
        let starts: [UInt64] = [200, 1_200, 2_200]
        #expect(missed(try drill(at: starts, [("a", .closed, 300..<2_400), ("b", .refusing, 400..<1_500)])) == 1)
        #expect(missed(try drill(at: starts, [("a", .closed, 300..<1_400), ("b", .closed, 300..<2_400)])) == nil)
    }

    @Test("servers that return after a later command count for that, unless they return as far apart as the commands")
    func slowReturns() throws {
        let starts: [UInt64] = [200, 1_200, 2_200]
        #expect(missed(try drill(at: starts, [("a", .closed, 300..<2_400), ("b", .closed, 300..<2_450)])) == 1)
        #expect(missed(try drill(at: starts, [("a", .closed, 300..<2_700), ("b", .closed, 300..<3_700)])) == nil)
    }

    @Test("a command may name the next leader, unless the servers elect that themselves", arguments: [false, true])
    func promotion(electsLeader: Bool) throws {
        var seen = try drill(at: [200, 1_500], [("a", .closed, 300..<Self.forever)], failing: [200..<1_700])
        let change = DisruptionRecord.LeaderChange(afterNanoseconds: .milliseconds(1_900), leader: "b")
        seen.measured.disruptions = DisruptionRecord(outages: [], leaders: [change], inDoubt: 0)
        seen.load?.electsLeader = electsLeader
        #expect(missed(seen) == (electsLeader ? 1 : nil))
    }

    @Test("servers that lose their leader after one command are no sign of the next")
    func aftermath() throws {
        let absences = [("a", Presence.silent, UInt64(300)..<Self.forever), ("b", .refusing, 2_600..<3_500)]
        #expect(missed(try drill(at: [200, 2_500], absences)) == 1)
    }

    @Test("a short stall is no strike, nor one like a stall before the commands")
    func stall() throws {
        #expect(missed(try drill(at: [1_000], [("a", .silent, 1_100..<1_700)])) == nil)
        #expect(missed(try drill(at: [1_000], [("a", .silent, 1_100..<1_450)])) == 0)
        #expect(missed(try drill(at: [1_000], [("b", .silent, 100..<600), ("a", .silent, 1_100..<1_700)])) == 0)
    }

    @Test("the refusals of a server that is still dead are no sign", arguments: [false, true])
    func refusals(isStillDead: Bool) throws {
        var seen = try drill(at: [200, 2_000], [("a", .closed, 300..<(isStillDead ? Self.forever : 600))])
        let refusals = { [ServerErrorRecord(server: "a", text: "(Connection refused)", count: $0)] }
        seen.load?.commands[1].earlierErrors = refusals(5)
        seen.load?.commands[1].laterErrors = refusals(5)
        #expect(missed(seen) == 1)
        seen.load?.commands[1].laterErrors = refusals(9)
        #expect(missed(seen) == (isStillDead ? 1 : nil))
    }

    @Test("a command may end an outage that no look has seen")
    func endsOutage() throws {
        #expect(missed(try drill(at: [200, 1_000], [], failing: [200..<1_100])) == nil)
        #expect(missed(try drill(at: [200, 1_000], [], failing: [200..<2_200])) == 1)
    }

    @Test("the start of the struck server needs no sign, unless that is seen to stay down")
    func struckServer() throws {
        let text = "./start $COORDBENCH_STRUCK"
        #expect(missed(try drill(at: [200, 2_000], [], failing: [300..<700], text: text)) == nil)
        #expect(missed(try drill(at: [200, 2_000], [("a", .closed, 300..<9_000)], text: text)) == nil)
        #expect(missed(try drill(at: [200, 2_000], [("a", .closed, 300..<Self.forever)], text: text)) == 1)
    }

    @Test("in a repeat, each command must stop a server again", arguments: [false, true])
    func repetition(stopsBoth: Bool) throws {
        let closures = [("a", Presence.closed, UInt64(300)..<1_500), ("b", .closed, 2_100..<3_300)]
        var seen = try drill(at: [200, 2_000], closures)
        var repeated = try drill(at: [200, 2_000], Array(closures.prefix(stopsBoth ? 2 : 1)))
        repeated.measured.plan.isQuietRepeat = true
        seen.add(quietRepeat: repeated, disturbance: nil)
        #expect((seen.quietRepeat?.gap == nil) == stopsBoth)
    }
}
