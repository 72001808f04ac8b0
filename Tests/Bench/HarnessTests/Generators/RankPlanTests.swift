import Systems
import Testing
import Tier

@testable import Harness
@testable import InputFiles
@testable import RankJobs
@testable import Records

@Suite("Which rank does what", .takingTurns)
struct RankPlanTests {
    private static func place(_ text: String, size: Int = 5, _ change: (inout RankPlan) -> Void = { _ in }) throws
        -> [PlannedTrial]
    {
        var trials = try Plan([try ScenarioFile.parse("trials: [{\(text)}]", path: "s.yaml")], catalogue: .all).trials
        var plan = RankPlan(size: size)
        change(&plan)
        _ = try plan.place(&trials, catalogue: .all)
        return trials
    }

    private static func refusal(_ text: String, size: Int = 5, _ change: (inout RankPlan) -> Void = { _ in }) -> String
    {
        do {
            return "\(try place(text, size: size, change).count) trials"
        } catch {
            return "\(error)"
        }
    }

    @Test("nodes go to the last ranks, and systems of different sizes get the same load ranks")
    func usual() throws {
        let trials = try Self.place("systems: [raft, unreplicated, mcs]")
        #expect(
            trials.map(\.ranks) == [
                RankPlacement(nodes: [2, 3, 4], load: [0, 1]), RankPlacement(nodes: [2], load: [0, 1]), nil,
            ])
        var compared = try Self.place("systems: raft") + Self.place("systems: unreplicated")
        PlannedTrial.equaliseRanks(&compared, isLocal: false)
        #expect(compared.map(\.ranks?.load) == [[0, 1], [0, 1]])
    }

    @Test("the running servers of a system file are loaded by rank 0 alone")
    func systemFile() throws {
        var trials = try Plan([try Scenario(flags: [(.connect, ["127.0.0.1:1"])])], catalogue: .all).trials
        trials[0].systemFile = "mine.yaml"
        let notes = try RankPlan(size: 3).place(&trials, catalogue: .all)
        #expect(trials[0].ranks == nil && notes.count == 1)
    }

    @Test("all ranks load running servers, as far as there are clients")
    func connected() throws {
        let trials = try Self.place("connect: '127.0.0.1:1', clients: [3, 16], threads: 4")
        #expect(trials.map(\.ranks?.load) == [[0, 1, 2], [0, 1, 2, 3, 4]])
        #expect(trials.map(\.threads) == [nil, 3])
    }

    @Test("flags choose the ranks, and nodes may share them")
    func chosen() throws {
        let trial = try Self.place("systems: raft", size: 3) { $0.options.nodeRanks = [2, 0] }[0]
        #expect(trial.ranks == RankPlacement(nodes: [2, 0, 2], load: [1]))
        #expect(try Self.place("systems: raft") { $0.options.loadRanks = [4] }[0].ranks?.nodes == [1, 2, 3])
        #expect(try RankOptions.ranks("0, 2-4", flag: "-", size: 5) == [0, 2, 3, 4])
        for text in ["", "5", "3-1", "-1", "a", "1-2-3"] {
            #expect(throws: ScenarioError.self) { try RankOptions.ranks(text, flag: "-", size: 5) }
        }
    }

    @Test("what ranks can't do is refused before the run")
    func refused() {
        #expect(Self.refusal("systems: raft", size: 3).contains("needs 4 ranks"))
        #expect(
            Self.refusal("systems: raft", size: 2) { $0.options.nodeRanks = [0, 1] }.contains("all ranks host nodes"))
        #expect(Self.refusal("systems: etcd, faults: '1s partition 0|rest'").contains("only in a run without MPI"))
        #expect(Self.refusal("systems: zookeeper") { $0.isOnLoopback = false }.contains("--open-servers"))
        #expect(Self.refusal("systems: zookeeper") == "1 trials")
    }
}
