import InputFiles
import ProtocolKit
import Records
import Testing

@testable import Harness

@Suite("Faults as people write them")
struct FaultPhraseTests {
    /// The faults with their seconds on three nodes, of which the first that runs leads.
    private func written(_ script: String, rolesOfLast roles: [String] = []) throws -> String {
        var expansion = FaultExpansion(nodes: 3)
        var resolver = FaultResolver(ClusterRoles(fixed: [[], [], roles], hasLeader: true), firstLeader: NodeID(0))
        let timed = try TimedFault.texts(in: script).flatMap {
            try TimedFault(parsing: $0).occurrences(within: .seconds(8))
        }
        return try timed.sorted { $0.afterNanoseconds < $1.afterNanoseconds }.flatMap { try expansion.expand($0) }.map {
            "\($0.afterNanoseconds / .seconds(1)) \(try resolver.rehearse($0.text(holder: 0)))"
        }.joined(separator: "; ")
    }

    @Test(
        "each becomes faults of single nodes",
        arguments: [
            ("1s kill all", "1 kill 0; 1 kill 1; 1 kill 2"),
            ("1s kill 0, 2; 2s restart", "1 kill 0; 1 kill 2; 2 restart 0; 2 restart 2"),
            ("1s kill 0; 1s kill 2; 2s restart", "1 kill 0; 1 kill 2; 2 restart 2"),
            ("1s kill leader; 2s kill 2; 3s restart all", "1 kill 0; 2 kill 2; 3 restart 0; 3 restart 2"),
            ("1s kill leader for 2s; 2s kill 2 for 2s", "1 kill 0; 2 kill 2; 3 restart 0; 4 restart 2"),
            ("1s pause leader,follower", "1 pause 1; 1 pause 0"),
            ("every 4s pause followers for 1s", "4 pause 1; 4 pause 2; 5 resume 2; 5 resume 1"),
            ("1s one-way leader>rest for 1s; 3s one-way rest>1", "1 one-way 0>1,2; 2 heal; 3 one-way 0,2>1"),
            ("1s pause leader; 2s kill former leader", "1 pause 0; 2 kill 0"),
            ("1s power-off 1 torn for 1s", "1 power-off 1 torn; 2 restart 1"),
            ("1s power-off 1 for 1s torn", "1 power-off 1 torn; 2 restart 1"),
            ("1s one-way leader -> followers; 2s one-way followers>leader", "1 one-way 0>1,2; 2 one-way 1,2>0"),
            ("1s partition leader | rest; 2s one-way 1 -> 2", "1 partition 0|rest; 2 one-way 1>2"),
            ("1s kill n1 for 1s; 3s one-way n0>n1,n2", "1 kill 1; 2 restart 1; 3 one-way 0>1,2"),
            ("1s partition n0|n1,n2 for 1s; 3s partition rest|1", "1 partition 0|rest; 2 heal; 3 partition 1|rest"),
            ("1s partition leader|followers; 2s loss 10%", "1 partition 0|rest; 2 loss 0.1"),
            ("1s kill 1; 2s kill all; 3s restart", "1 kill 1; 2 kill 0; 2 kill 2; 3 restart 0; 3 restart 2"),
            ("1s kill follower; 2s pause all for 1s", "1 kill 1; 2 pause 0; 2 pause 2; 3 resume 2; 3 resume 0"),
            (
                "1s kill leader; 2s power-off all for 1s",
                "1 kill 0; 2 power-off 0; 2 power-off 1; 2 power-off 2; 3 restart 0; 3 restart 1; 3 restart 2"
            ),
            ("1s kill 0 at majority", "1 kill 0 at majority"),
            ("1s Kill Leader", "1 kill 0"),
            ("1s slow disk all x2", "1 slow disk 0 x2; 1 slow disk 1 x2; 1 slow disk 2 x2"),
            ("1s slow disk 0,2 x2 for 1s", "1 slow disk 0 x2; 1 slow disk 2 x2; 2 slow disk 0 x1; 2 slow disk 2 x1"),
            ("1s cut node 1 for 1s", "1 partition 1|rest; 2 heal"),
            ("1s isolate the leader for 1s; 3s crash node 1", "1 partition 0|rest; 2 heal; 3 kill 1"),
            ("1s slow disk leader 10x; 2s kill 0 1", "1 slow disk 0 x10; 2 kill 0; 2 kill 1"),
            ("1s kill -9 leader; 2s partition 1 from the rest", "1 kill 0; 2 partition 1|rest"),
            ("1s pause all followers; 2s power-loss 0", "1 pause 1; 1 pause 2; 2 power-off 0"),
            ("1s kill holder for 1s", "1 kill c0; 2 restart c0"),
        ])
    func expanded(script: String, faults: String) throws { #expect(try written(script) == faults) }

    @Test(
        "a near miss gets advice that works",
        arguments: [
            ("kill leader at 2s for 1s", "'2s kill leader for 1s'"), ("1s pause leader 2s", "'for 2s'"),
            ("kill leader after 1s", "'1s kill leader'"), ("1s kill leader, 3s restart", "its own --fault"),
            ("2 kill 1", "'2s kill 1'"), ("20ms: kill 1", "'20ms kill 1'"),
            ("1s partition clients|servers", "'partition c0,c1|rest'"), ("1s kill majority", "'0,1'"),
            ("1s partition clients|rest", "'partition c0,c1|rest'"),
            ("1s delay 1 9ms", "'delay 0>1 9ms'"), ("1s kill 0-1", "'0,1'"),
            ("1s power-off", "'power-off all for 1s'"), ("1s stop leader", "'pause' to freeze it"),
            ("1s partition 0|1|2", "two sides, as in 'partition 0|rest'"), ("1s kill random", "draws faults"),
            ("1s delay leader>rest 9ms", "'delay 0>1 9ms'"),
            ("1s slow disk followers x2", "'slow disk 1,2 x2'"),
        ])
    func nearMiss(script: String, advice: String) {
        let error = #expect(throws: FaultTextError.self) { try written(script) }
        #expect(error?.description.hasSuffix(advice) == true)
    }

    @Test(
        "a fault without a meaning is refused",
        arguments: [
            "1s kill 0,", "1s heal for 1s", "1s kill 0 for ever", "1s kill former-leader", "1s kill rest",
            "1s partition 0|1", "1s partition 0,1|1,2",
        ])
    func refused(script: String) { #expect(throws: FaultTextError.self) { try written(script) } }

    @Test(
        "cuts and delays that end together share a heal, and none ends another early",
        arguments: [
            ("1s delay 0>1 5ms for 2s; 2s delay 1>2 5ms for 1s", 1),
            ("1s partition 0|rest for 1s; 2s partition 1|rest for 1s", 2), ("1s delay 0>1 5ms for 3s; 2s heal", 1),
            ("1s delay 0>1 5ms for 3s; 2s partition 0|rest for 1s", nil),
            ("1s partition 0|rest; 2s delay 0>1 5ms for 1s", nil),
            ("served+1s partition 0|rest; +1s delay 0>1 5ms for 1s", nil),
        ] as [(String, Int?)])
    func heals(script: String, count: Int?) throws {
        let given = try TimedFault.texts(in: script).map {
            try TimedFault(parsing: $0).occurrences(within: .seconds(8)).map { Placed($0, at: .commandLine("--fault")) }
        }
        let joined = try? MatrixExpansion.joinHeals(of: given)
        #expect(joined?.count { $0.value.form == .heal } == count)
    }

    @Test("a system's own role may have any name", arguments: ["majority", "minority", "clients"])
    func ownRole(name: String) throws {
        #expect(try written("1s partition \(name)|rest", rolesOfLast: [name]) == "1 partition 2|rest")
    }
}
