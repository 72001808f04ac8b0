import LoadGeneration
import ProtocolKit
import Records
import Testing
import Tier
import Workload

@Suite("The schedule of faults, in virtual time", .takingTurns)
struct FaultScheduleTests {
    /// Three nodes that know as little about themselves as those on sockets. Times are in milliseconds.
    private final class Cluster: FaultTarget {
        var cutsPowerOfDeadNodes = true
        struct Refused: Error {}

        var now: UInt64 = 0
        var electedAt: UInt64 = 0
        var diesAt = UInt64.max
        var applyTime: UInt64 = 0
        var refuses = false
        var servesAt: UInt64 = 0
        var losesNodeAt = UInt64.max
        var isServing: Bool { time >= servesAt }
        var readiness = Readiness.shown
        var successor: NodeID?
        var leaderlessFrom = UInt64.max
        var hasLostNode: Bool { time >= losesNodeAt }
        var applied: [String] = []
        let timesRestarts = true
        let leaderOfCommand: NodeID? = NodeID(1)

        var time: UInt64 { now / 1_000_000 }
        var isOver: Bool { time >= 2_000 }

        func awaitTakeover() -> NodeID? { successor }

        func awaitReadiness(of nodes: [NodeID]) -> Readiness {
            applied += nodes.map { "\(time) ready \($0)" }
            return readiness
        }

        func state(of node: Int) -> NodeState? { nil }
        func leader(among nodes: [Int]) -> NodeID? {
            time < electedAt || time >= leaderlessFrom ? nil : nodes.last.map { NodeID(UInt32($0)) }
        }
        func hasDiedAtPoint(_ node: Int) -> Bool? { time >= diesAt }
        func refusal(ofOrder number: Int) -> String? { nil }

        /// Node 0 answers from 120 ms on, and has caught up at 200 ms.
        func progress(of nodes: [Int], until deadline: UInt64) -> [(node: Int, applied: UInt64?)]? {
            nodes.filter { $0 > 0 || time >= 120 }.map { ($0, $0 > 0 ? 200 : time) }
        }

        func start(_ command: TimedFault) throws {
            applied.append("\(time) \(command.text)")
            now += .milliseconds(applyTime)
        }

        func apply(_ fault: Fault) throws {
            if refuses { throw Refused() }
            applied.append("\(time) \(fault)")
            now += .milliseconds(applyTime)
        }
    }

    private let cluster = Cluster()

    @discardableResult
    private func run(_ script: String, as series: CrashSeries? = nil) throws -> [FaultRecord] {
        var plan = PlannedTrial(
            variant: "any", subject: .cluster, family: .consensus, nodes: 3,
            workload: WorkloadOptions(mix: try OperationMix(parsing: "put")))
        plan.faults = try script.split(separator: "; ").map { try TimedFault(parsing: String($0)) }
        plan.crashSeries = series
        let resolver = FaultResolver(ClusterRoles(fixed: [[], [], []], hasLeader: true), firstLeader: nil)
        var schedule = FaultSchedule(plan, nodes: 3, resolver: resolver, start: 0, polling: .sockets)
        while !cluster.isOver, !schedule.isComplete {
            schedule.advance(cluster)
            if schedule.awaitsHolder {
                cluster.now += .milliseconds(30)
                schedule.advance(cluster, holder: (7, cluster.now))
            }
            cluster.now = max(cluster.now, min(.seconds(2), schedule.nextTime(after: cluster.now)))
        }
        schedule.runOverdueCommands(cluster)
        schedule.end(cluster)
        return schedule.records
    }

    @Test("a command that another has delayed beyond the window still runs, but counts as missed")
    func overdueCommand() throws {
        cluster.applyTime = 250
        let records = try run("1800ms run: start a; 1900ms run: start b")
        #expect(cluster.applied == ["1800 run: start a", "2050 run: start b"])
        #expect(records.map { $0.failure == nil } == [true, false])
    }

    @Test("the former leader may be the one that a command was aimed at")
    func formerLeaderOfCommand() throws {
        try run("100ms run: stop $COORDBENCH_LEADER; 600ms restart former-leader")
        #expect(cluster.applied.last == "600 restart 1")
    }

    @Test("a command that begins late puts off the next one, which may end its fault")
    func lateCommand() throws {
        cluster.electedAt = 500
        try run("10ms pause leader; 100ms run: stop a; 600ms run: start a")
        #expect(cluster.applied.suffix(2) == ["500 run: stop a", "1000 run: start a"])
    }

    @Test("a unit may stand apart from its number, and a command keeps its text")
    func units() throws {
        #expect(try TimedFault(parsing: "2 s kill 0 for 2 seconds") == TimedFault(parsing: "2s kill 0 for 2s"))
        #expect(try TimedFault(parsing: "2 s run: echo 1  2 s").command == "echo 1  2 s")
    }

    @Test("a fault that names the leader waits for the election, and dead nodes aren't asked")
    func election() throws {
        cluster.electedAt = 50
        try run("10ms kill leader; 20ms pause leader")
        #expect(cluster.applied == ["50 kill 2", "50 pause 1"])
    }

    @Test("a follower can be struck while a dead leader has no successor")
    func followerWithoutLeader() throws {
        cluster.leaderlessFrom = 15
        try run("10ms kill leader; 20ms kill follower")
        #expect(cluster.applied == ["10 kill 2", "1020 kill 0"])
    }

    @Test("a further round of crashes waits for the restarted nodes that it spares", arguments: [true, false])
    func readiness(getsReady: Bool) throws {
        cluster.readiness = getsReady ? .shown : .lacking
        try run(
            "10ms kill 0; 20ms restart 0; 30ms kill 0; 40ms restart 0; 50ms kill 1; 60ms restart 1",
            as: CrashSeries(faultsPerRound: 2, leastRounds: 3, focus: .requests))
        let rest = getsReady ? ["50 kill 1", "60 restart 1"] : []
        #expect(Array(cluster.applied.dropFirst(2)) == ["30 kill 0", "40 restart 0", "50 ready 0"] + rest)
    }

    @Test(
        "the second kill of a round goes to the node that takes over, or spares all others", arguments: [true, false])
    func takeover(isHeld: Bool) throws {
        cluster.successor = isHeld ? NodeID(1) : nil
        let round = ["served kill 0", "+1ms kill 2", "+5ms restart 0", "+0s restart 2"]
        try run(
            round.joined(separator: "; "),
            as: CrashSeries(faultsPerRound: 4, leastRounds: 1, focus: .takeovers(among: [0, 1, 2])))
        let faults = cluster.applied.map { $0.drop { $0 != " " }.dropFirst() }.joined(separator: "; ")
        #expect(faults == (isHeld ? "kill 2; kill 1; restart 2; restart 1" : "kill 2; restart 2; kill 2; restart 2"))
    }

    @Test("a series that has tested recoveries ends with two more crashes", arguments: [true, false])
    func closingRound(testsRecoveries: Bool) throws {
        try run(
            "10ms kill 0; 20ms restart 0; 30ms kill 0; 40ms restart 0; 50ms kill 0; 60ms restart 0; 70ms kill 0",
            as: CrashSeries(faultsPerRound: 2, leastRounds: 1, focus: testsRecoveries ? .rareWork : .requests))
        #expect(cluster.applied.count == (testsRecoveries ? 6 : 2))
    }

    @Test("a fault gives up after a second without a leader, and the next one follows")
    func noLeader() throws {
        cluster.electedAt = .max
        #expect(try run("10ms kill leader; 20ms kill 0")[0].failure != nil)
        #expect(cluster.applied == ["1010 kill 0"])
    }

    @Test(
        "a fault without an effect isn't applied",
        arguments: [
            ("kill 0", "pause 0", "was down"), ("kill 0", "heal", "no link"), ("pause 0", "pause 0", "already"),
            ("pause 0", "resume 1", "wasn't paused"), ("disk full 0", "restart 0", "was full"),
            ("kill 0", "power-off 0", "was down"),
        ])
    func idle(first: String, second: String, reason: String) throws {
        #expect(try run("1ms \(first); 2ms \(second)")[1].failure?.contains(reason) == true)
        #expect(cluster.applied.count == 1)
    }

    @Test("a dead node loses power beside one that runs", arguments: [0, 1])
    func deadNodeLosesPower(dead: Int) throws {
        cluster.diesAt = 0
        try run("1ms kill \(dead); 2ms power-off 0; 2ms power-off 1")
        #expect(cluster.applied == ["1 kill \(dead)", "2 power-off 0", "2 power-off 1"])
    }

    @Test("a loss of power misses a dead node whose data it can't take", arguments: [0, 1])
    func deadNodeKeepsData(dead: Int) throws {
        cluster.diesAt = 0
        cluster.cutsPowerOfDeadNodes = false
        let records = try run("1ms kill \(dead); 2ms power-off 0; 2ms power-off 1")
        #expect(records.compactMap(\.failure) == ["node \(dead) was down"])
    }

    @Test("a fault that the cluster refuses isn't in force")
    func refused() throws {
        cluster.refuses = true
        #expect(try run("1ms pause 0; 2ms resume 0").map(\.failure) == ["Refused()", "node 0 wasn't paused"])
    }

    @Test("a crash point has the time of the death, or is missed", arguments: [true, false])
    func crashPoint(isReached: Bool) throws {
        if isReached { cluster.diesAt = 40 }
        let records = try run("10ms kill 0 at decided; 100ms pause 0")
        #expect(records[0].reachedAfterNanoseconds == (isReached ? .milliseconds(40) : nil))
        #expect(records.map { $0.failure == nil } == [isReached, !isReached])
    }

    @Test("a restart is timed until the node answers, and until it has caught up without a pause", arguments: [0, 1])
    func catchUp(paused: Int) throws {
        let restart = try run("0s kill 0; 100ms restart 0; 140ms pause \(paused)")[1]
        #expect(restart.restartNanoseconds == .milliseconds(20))
        #expect(restart.catchUpNanoseconds == (paused == 0 ? nil : .milliseconds(100)))
    }

    @Test("a holder that is paused late is resumed as much later")
    func holder() throws {
        try run("10ms pause holder; 110ms resume holder")
        #expect(cluster.applied == ["40 pause c7", "140 resume c7"])
    }

    @Test("the window's end spares no node of a loss of power that has begun")
    func lateLoss() throws {
        cluster.applyTime = 3_000
        cluster.diesAt = 0
        let records = try run("0s power-off 0; 0s power-off 1; 1s restart 0")
        #expect(records.map { $0.failure == nil } == [true, true, false])
    }

    @Test("a cut is recorded when it is in force, and a kill when it begins")
    func times() throws {
        cluster.applyTime = 300
        #expect(try run("0s partition 0|rest; 1s kill 1").map(\.afterNanoseconds) == [.milliseconds(300), .seconds(1)])
    }

    @Test("no fault follows one that has outlasted the window")
    func slowFault() throws {
        cluster.applyTime = 3_000
        #expect(try run("1ms kill 0; 2ms kill 1").map(\.failure) == [nil, "the window had ended"])
    }

    @Test("faults follow events, a letter stays with its node, and the window ends soon after the last")
    func cues() throws {
        cluster.servesAt = 30
        try run("served+10ms pause A where A leads; elected kill B where B leads; +5ms resume A; +0s restart B")
        #expect(cluster.applied == ["40 pause 2", "40 kill 1", "45 resume 2", "45 restart 1"])
        #expect(cluster.time == 445)
    }

    @Test("a fault ends although the cluster never serves under it")
    func missedCue() throws {
        cluster.servesAt = .max
        let records = try run("+1ms kill 0; served restart 0")
        #expect(records.map(\.missedCue) == [nil, true] && cluster.applied.count == 2)
    }

    @Test("no fault follows a standstill or a node's death, which it could hide", arguments: [true, false])
    func earlyEnd(isDeath: Bool) throws {
        cluster.servesAt = isDeath ? 100 : .max
        if isDeath { cluster.losesNodeAt = 50 }
        let records = try run("+1ms pause 0; +1ms resume 0; served kill 0")
        #expect(records[2].failure == (isDeath ? "a node had ended by itself" : "service hadn't come back"))
    }

    @Test(
        "a cue is written as it is read", arguments: ["+0s heal", "up kill A,B", "served+50ms pause C where A leads"])
    func cueText(text: String) throws { #expect("\(try TimedFault(parsing: text))" == text) }

    @Test("a wrong cue is refused", arguments: ["soon+1s heal", "served+ heal", "+1 heal", "up kill A where 0 leads"])
    func wrongCue(text: String) { #expect(throws: FaultTextError.self) { try TimedFault(parsing: text) } }
}
