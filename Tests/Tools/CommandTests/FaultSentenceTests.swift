import Records
import Testing
import Tier

@Suite("What a run says about its faults", .slow, .takingTurns, .timeLimit(.minutes(20)))
struct FaultSentenceTests {
    /// A simulated run, and its output on one line.
    private func run(_ line: String) async throws -> (record: TrialRecord, text: String) {
        let run = try await RealRun("\(line) --runtime simulator --warm-up 100ms --key-count 8 --details")
        let text = (run.result.output + run.result.errors).split(whereSeparator: \.isWhitespace).joined(separator: " ")
        return (try #require(run.records.first, "\(run.result.testDescription)"), text)
    }

    @Test("an outage until the window's end reads 'at least' at a low rate", arguments: ["kill 0", "pause 0"])
    func unended(fault: String) async throws {
        let (record, text) = try await run("unreplicated --rate 10 --timeout 10s --fault '1050ms \(fault)'")
        #expect(text.contains("the longest time without service was at least 3.90 s"), "\(text)")
        #expect(text.contains("no service for at least 3.90 s") && record.validity.has(.errors), "\(text)")
    }

    @Test(
        "faults of one time have the election's outage in either order",
        arguments: [
            ("1s kill leader; 1s kill follower", "and one more fault followed"),
            ("1s kill follower; 1s kill leader", "together with one more fault"),
        ])
    func simultaneous(faults: String, words: String) async throws {
        let (record, text) = try await run("raft --nodes 5 --rate 200 --duration 3s --fault '\(faults)'")
        let longest =
            try #require(record.availability.flatMap { $0.outages ?? [] }.map(\.nanoseconds).max()) / 1_000_000
        let stated = try #require(
            text.firstMatch(of: #/without service was (\d+) ms/#).flatMap { Int($0.1) }, "\(text)")
        #expect(longest > 100 && abs(stated - Int(longest)) <= 10 && text.contains(words), "\(text)")
    }

    @Test(
        "a fault's sentence names the nodes that it struck",
        arguments: [
            ("kill 0,1", "nodes 0 and 1 were killed"),
            ("one-way 1,2>0", "messages from nodes 1 and 2 to node 0 were dropped"),
        ])
    func named(fault: String, words: String) async throws {
        let (_, text) = try await run("raft --nodes 5 --rate 200 --duration 3s --fault '1s \(fault)'")
        #expect(text.lowercased().contains(words), "\(text)")
    }

    @Test("an outage that a second fault prolongs isn't put down to the first alone")
    func prolonged() async throws {
        let (_, text) = try await run(
            "raft --rate 200 --duration 3s --fault '1s kill leader; 1010ms kill 0; 1010ms kill 1'")
        #expect(text.contains("the leader was killed and more faults followed"), "\(text)")
    }

    @Test("a dead server serves nothing, although its users pause between their attempts")
    func thinking() async throws {
        let (record, text) = try await run("unreplicated --think 400ms --timeout 200ms --fault '1s kill 0'")
        #expect(record.availability.last?.timelyShare == 0, "\(text)")
    }

    @Test("a fault that ends within a hold has no share of service")
    func withinHold() async throws {
        let (_, text) = try await run("lock-server --clients 1 --hold 2s --fault '900ms pause 0; 1s resume 0'")
        #expect(text.contains("nothing tried") && !text.contains("the share served"), "\(text)")
        #expect(!text.contains("% of the time"), "\(text)")
    }

    @Test("the gaps between rare arrivals aren't reported as an outage")
    func rare() async throws {
        let (record, text) = try await run("raft --rate 1 --fault '1500ms kill follower'")
        #expect(text.contains(#/without service was [0-9.]+ [µm]s;/#) && !text.contains("silent"), "\(text)")
        #expect(!record.validity.has(.errors))
    }

    @Test("a side of a partition without clients has no outage", arguments: ["leader", "follower,follower"])
    func emptySide(nodes: String) async throws {
        let (record, text) = try await run(
            "raft --rate 100 --duration 3s --fault '1s partition \(nodes)|rest; 2s heal'")
        #expect(record.sides.count == 1 && !text.contains("other side") && !text.contains("nothing tried"), "\(text)")
    }

    @Test("neither half of an even partition is called the larger one")
    func halves() async throws {
        let (record, text) = try await run("raft --nodes 4 --rate 100 --duration 3s --fault '1s partition 0,1,c0|rest'")
        #expect(record.sides.map { $0[0].side } == ["other half", "named half"])
        #expect(text.contains("on the side of the rest") && !text.contains("most nodes"), "\(text)")
        #expect(text.contains("didn't recover"), "\(text)")
    }

    @Test("the warm-up's search for a leader doesn't make the waits of an outage usual")
    func patience() async throws {
        let run = try await RealRun(
            "raft[election-ms=200] --runtime simulator --rtt 80ms --sync-latency 5ms --rate 100 --key-count 8 "
                + "--fault '2s kill leader'")
        let period = try #require(run.records.first?.availability.last)
        let outage = Double(try #require(period.outages?.map(\.nanoseconds).max()))
        let length = Double(period.toNanoseconds - period.fromNanoseconds)
        #expect(try #require(period.timelyShare) < 1 - outage / length / 2, "\(period)")
    }

    @Test("a heal happens only while a link is cut, delayed or clogged")
    func heal() async throws {
        let faults =
            "100ms heal; 200ms delay 0>1 1ms; 300ms heal; 400ms heal; 500ms clog 0>1 200ms; 600ms heal; "
            + "700ms clog 0>1 10ms; 800ms heal"
        let (record, text) = try await run("raft --rate 100 --duration 1s --fault '\(faults)'")
        #expect(
            record.faults.filter { $0.fault == "heal" }.map { $0.failure == nil } == [false, true, false, true, false])
        #expect(text.contains("'heal' never happened") && record.validity.has(.faultMissed), "\(text)")
    }

    @Test("a heal without a cut doesn't happen on sockets")
    func healOnSockets() async throws {
        let run = try await RealRun(
            "unreplicated --rate 100 --duration 1s --warm-up 0s --key-count 8 --fault '0s heal'")
        #expect(try #require(run.records.first).faults[0].happenedAfterNanoseconds == nil)
    }

    @Test("a rate isn't advised for the stall of a client that is cut off")
    func cutClient() async throws {
        let (_, text) = try await run("unreplicated --clients 2 --think 1ms --fault '1s partition c0|rest for 2s'")
        #expect(text.contains("a waiting client sends nothing") && !text.contains("--rate"), "\(text)")
    }

    @Test("a closed loop's percentile is a lower bound if it hides a pause")
    func hiddenPause() async throws {
        let line = "unreplicated --clients 1 --duration 2s --fault '1s pause 0; 1400ms resume 0'"
        func bounds(_ record: TrialRecord) -> [Bool?] {
            ["p50", "p99", "max"].map { Metric.named($0)?.isLowerBound(in: .whole(record)) }
        }
        let (closed, text) = try await run("\(line) --think 1ms")
        #expect(bounds(closed) == [false, true, false] && text.contains("a closed loop hides a stall"), "\(text)")
        let advised = try #require(text.firstMatch(of: #/--rate (\d00) in place of --think shows it/#), "\(text)").1
        let result = try Threshold(parsing: "p99 > 50ms").judge(closed, as: .failIf)
        #expect(!result.hasPassed && result.words.contains("--rate"))
        #expect(bounds(try await run("\(line) --rate \(advised)").record) == [false, false, false])
    }

    @Test("the lost leader of a partition counts, and a leader after a split or a move doesn't")
    func partitionLeaders() async throws {
        let paused = try await run(
            "sharded-db[partitions=3] --rate 100 --duration 3s --fault '500ms pause follower; 2s resume follower'")
        #expect(
            paused.record.extra("elections") ?? 0 > 0 && paused.text.contains("The leader was lost"), "\(paused.text)")
        let reshaped = try await run(
            "sharded-db[partitions=2,reshape-ms=200,reshapes=8] --nodes 5 --rate 100 --duration 3s"
        ).record
        #expect(Metric.named("partition_elections")?.number(in: .whole(reshaped)) ?? 0 > 0)
        #expect(reshaped.extra("elections") == 0 && reshaped.extra("leader_step_downs") == 0)
    }

    @Test("an order that its node refuses didn't happen", .enabled(if: Tier.isAll))
    func refusedOrder() async throws {
        let (record, text) = try await run(
            "kademlia --nodes 8 --rate 200 --duration 3s --fault '1s partition 1|rest; 1100ms leave 1; 2s heal'")
        #expect(record.faults.map { $0.failure?.hasPrefix("node 1 refused it") } == [nil, true, nil], "\(text)")
    }

    @Test("on long links an election isn't served in time, and the loss of a follower is")
    func longLinks() async throws {
        let (struck, text) = try await run("raft --rtt 200ms --fault '2s kill leader' --seed 2")
        #expect(try #require(struck.availability.last?.timelyShare) < 0.2, "\(text)")
        let (unharmed, other) = try await run("raft --rtt 2s --fault '1s kill follower'")
        #expect(try #require(unharmed.availability.last?.timelyShare) > 0.99, "\(other)")
    }

    @Test("a wait that the load has without the fault stands beside the outage")
    func usualWait() async throws {
        let (_, text) = try await run(
            "raft --rtt 600ms --clients 1 --mix put --duration 10s --fault '5s kill follower'")
        #expect(text.contains("the longest such time before the fault was"), "\(text)")
    }

    @Test("a trial in which every operation fails has no verdict")
    func allFailed() async throws {
        let (record, text) = try await run("raft --rtt 300ms --timeout 200ms")
        #expect(record.arrivals.completed == 0 && record.verdict.isUnknown, "\(text)")
    }

    @Test("a wait behind a lock's holder is in time, and isn't a failure to recover")
    func longHold() async throws {
        let run = try await RealRun(
            "raft-lock --runtime simulator --clients 4 --key-count 1 --hold 1s --fault '500ms kill follower'")
        let record = try #require(run.records.first)
        #expect(!record.validity.has(.errors) && record.availability.last?.timelyShare == 1, "\(run.result.output)")
        #expect(run.result.output.contains(#/others\s+wait\s+anyway/#), "\(run.result.output)")
    }

    @Test("the summary has the outage of a later fault if it is longer")
    func laterFault() async throws {
        let (_, text) = try await run("raft --rate 200 --fault '1s kill follower; 2s kill leader'")
        #expect(text.contains("after a later fault, the longest time without service was at least 3"), "\(text)")
    }

    @Test("latencies are lower bounds if only the window's end has ended a pause")
    func endlessPause() async throws {
        let (record, _) = try await run("unreplicated --rate 100 --fault '3s pause 0'")
        let bounds = ["p50", "p99", "max"].map { Metric.named($0)?.isLowerBound(in: .whole(record)) }
        #expect(bounds == [false, true, true])
        #expect(try !Threshold(parsing: "p99 > 4.5s").judge(record, as: .failIf).hasPassed)
    }

    @Test("a window that is too short for long links names --duration, and doesn't blame the system")
    func shortWindow() async throws {
        let (_, text) = try await run("raft --rtt 600ms --fault '3s kill leader'")
        #expect(text.contains("20 times as long, so use a longer --duration"), "\(text)")
        #expect(try await !run("raft --rtt 600ms --duration 10s").record.validity.has(.notSteady))
    }
}
