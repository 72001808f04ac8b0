import Foundation
import Records
import Testing
import Tier

@Suite(
    "Drills and unplanned outages on running servers", .needs("redis-server", "etcd"), .slow, .takingTurns, .serialized,
    .timeLimit(.minutes(20)))
struct DrillServerTests {
    private static let light = "--clients 3 --think 5ms --key-count 4 --warm-up 0s"

    private func run(_ line: String, faults: [String], in own: OwnServers) async throws -> (
        Command.Result, TrialRecord?
    ) {
        let words = Command.arguments(of: "coordbench run \(line) \(Self.light) --allow-debug --allow-invalid -o out")
        try await own.shell("rm -rf out")
        let result = try await Command.run(words + faults.flatMap { ["--fault", $0] }, in: own.folder)
        return (result, try? ResultsFolder.load(from: own.folder.path + "/out").records.first)
    }

    @Test("a command kills etcd's leader, a threshold bounds the outage, and the next runs do without that member")
    func leader() async throws {
        try await OwnServers.with { own in
            let members = try await own.cluster("etcd", fault: "slow disk 0 x1")
            let address = "--connect etcd://" + members.map { "127.0.0.1:\($0.port)" }.joined(separator: ",")
            let kill = "1s run: echo $COORDBENCH_LEADER_NAME >struck; kill -9 $(cat pid-$COORDBENCH_LEADER_PORT)"
            let (result, record) = try await run(
                "\(address) --duration 12s --timeout 1s --fail-if 'outage > 300ms'", faults: [kill], in: own)
            result.expect(status: 3, error: "'outage > 300ms' holds")
            #expect(
                result.output.contains("the longest time without service") && record?.verdict == .correct, "\(result)")
            #expect(record?.disruptions?.losses?.count == 1 && result.output.contains("At the end"), "\(result)")
            let (struck, successor) = (try await own.shell("cat struck"), record?.disruptions?.leaders.last?.leader)
            #expect(struck.hasPrefix("node") && successor?.hasPrefix("node") == true && successor != struck)
            let survivor = try #require(
                members.first { record?.disruptions?.losses?[0].contains(":\($0.port) ") == false })
            for addresses in [address, "--connect etcd://127.0.0.1:\(survivor.port)"] {
                try await run("\(addresses) --duration 2s", faults: [kill], in: own).0.expect(
                    status: 69, error: "a drill could stop the cluster")
            }
            let later = try await RealRun.showing("\(address) \(Self.light) --timeout 20s")
            #expect(later.records[0].disruptions?.absences?.count == 1 && later.result.output.contains("is down"))
        }
    }

    @Test("a command that fails is a missed fault, what it starts stays, and a results folder runs no command")
    func commands() async throws {
        try await OwnServers.with { own in
            let address = "--connect 127.0.0.1:\(try await own.redis())"
            let faults = [
                "0s run: sleep 600 & echo $! >daemon", "0s run: echo no such pod >&2; exit 3",
                "0s run: touch ran $COORDBENCH_LEADER_NAME",
            ]
            let (result, record) = try await run(
                "\(address) --duration 5s --fail-if 'outage > 1h'", faults: faults, in: own)
            result.expect(status: 3, error: "count after a missed fault")
            #expect(
                record?.faults.map { $0.failure?.suffix(19) } == [nil, "code 3: no such pod", "RDBENCH_LEADER_NAME"])
            #expect(record?.validity.has(.faultMissed) == true)
            try await own.shell("kill $(cat daemon) && test ! -e ran")
            let (cut, _) = try await run(
                "\(address) --duration 10m",
                faults: ["1s run: kill -INT $PPID", "9m run: touch $COORDBENCH_STRUCK_HOST"], in: own)
            cut.expect(status: 130, error: "its next command was: touch")
            cut.expect(status: 130, error: "127.0.0.1)")
            try await Command.run(["run", "--resume", "out"], in: own.folder).expect(
                status: 64, error: "never taken from a folder")
            try await run("raft --runtime simulator", faults: ["1s run: true"], in: own).0.expect(
                status: 64, error: "needs servers on sockets")
        }
    }

    @Test("a second command must strike, or bring a server back", arguments: Tier.sample(1, of: [false, true]))
    func secondCommand(undoes: Bool) async throws {
        try await OwnServers.with { own in
            let port = try await own.redis()
            let process = try await own.shell("redis-cli -p \(port) info | tr -d '\\r' | sed -n s/^process_id://p")
            let stop = "kill -STOP \(process.filter(\.isNumber))"
            let resume = "kill -CONT \(process.filter(\.isNumber))"
            let faults =
                undoes
                ? ["500ms run: \(stop)", "2s run: \(resume)"] : ["0s run: \(stop); sleep 1; \(resume)", "3s run: true"]
            let (result, record) = try await run("--connect 127.0.0.1:\(port) --duration 4s", faults: faults, in: own)
            #expect(record?.faults.map { $0.failure == nil } == [true, undoes], "\(result)")
        }
    }

    @Test("an outage of the writes alone, and one that outlasts the window, fail the gate")
    func hiddenOutages() async throws {
        try await OwnServers.with { own in
            let port = try await own.redis()
            let (line, client) = (
                "--connect 127.0.0.1:\(port) --duration 4s --fail-if 'outage > 1s'", "redis-cli -p \(port)"
            )
            let refusal = "\(client) config set min-replicas-to-write"
            let (refused, _) = try await run(line, faults: ["500ms run: \(refusal) 5; sleep 2; \(refusal) 0"], in: own)
            refused.expect(status: 3, error: "'outage > 1s'")
            #expect(
                refused.output.contains("no 'put' operation succeeded")
                    && refused.output.contains("for some operations") && !refused.output.contains("went on"),
                "\(refused)")
            let (_, late) = try await run(line, faults: ["3500ms run: \(client) client pause 2000"], in: own)
            #expect(late?.longestOutage.map { $0.isLowerBound || $0.nanoseconds > 1_000_000_000 } != false)
        }
    }

    @Test("the variables follow a failover without Sentinel, and name the member that was struck")
    func variables() async throws {
        try await OwnServers.with { own in
            let primary = try await own.redis()
            let replica = try await own.redis("--replicaof 127.0.0.1 \(primary)")
            let linked = { (port: UInt16) in
                "until redis-cli -p \(port) info | grep -q link_status:up; do sleep 0.05; done"
            }
            try await own.shell(linked(replica))
            let faults = [
                "0s run: redis-cli -p $COORDBENCH_LEADER_PORT failover",
                "5s run: echo $COORDBENCH_STRUCK_PORT $COORDBENCH_LEADER_PORT >who; \(linked(primary)); redis-cli -p \(replica) failover",
            ]
            _ = try await run(
                "--connect redis://127.0.0.1:\(primary),127.0.0.1:\(replica) --duration 7s --timeout 1s",
                faults: faults, in: own)
            #expect(try await own.shell("cat who").hasPrefix("\(primary) \(replica)"))
        }
    }

    @Test("the independent servers of Redlock are no split cluster")
    func independentServers() async throws {
        try await OwnServers.with { own in
            var addresses: [String] = []
            for _ in 0..<3 { addresses.append("127.0.0.1:\(try await own.redis())") }
            let run = try await RealRun(
                "redis-server-redlock --connect \(addresses.joined(separator: ",")) --rate 20 --warm-up 0s "
                    + "--duration 1s --drill-evidence exit-code --fault '100ms run: true'")
            #expect(run.records.first?.faults.map(\.failure) == [nil], "\(run.result.testDescription)")
        }
    }

    @Test("an outage that no fault has caused is told with its time, its length and its losses")
    func unplanned() async throws {
        try await OwnServers.with { own in
            let port = try await own.redis()
            let client = "redis-cli -p \(port)"
            try await own.start(
                "until \(client) info commandstats | grep -q 'cmdstat_get:calls=[0-9][0-9]'; do sleep 0.05; done; "
                    + "\(client) client pause 2000; exec sleep 3600", until: "true")
            let run = try await RealRun.showing(
                "--connect 127.0.0.1:\(port) \(Self.light) --timeout 500ms", requests: 2_000)
            let record = run.records[0]
            #expect(try #require(record.unplannedOutages.map(\.nanoseconds).max()) >= 1_900_000_000)
            #expect(
                record.allOperations.errorCount >= 3
                    && record.allOperations.errorCount >= record.disruptions?.inDoubt ?? .max)
            for words in [
                "Unplanned outage: No service for", "\(record.allOperations.errorCount) operations failed", "^",
            ] {
                #expect(run.result.output.contains(words), "\(run.result)")
            }
        }
    }

    @Test(
        "tune measures a cluster's delays without a write, and tunes a private one with them", .enabled(if: Tier.isAll))
    func tune() async throws {
        try await OwnServers.with { own in
            let members = try await own.cluster("etcd", fault: "delay 0>1 20ms")
            let address = members.map { "127.0.0.1:\($0.port)" }.joined(separator: ",")
            let line =
                "coordbench tune etcd --connect etcd://\(address) --timeouts 1000 --crashes 1 --duration 2s --allow-debug"
            let result = try await Command.run(Command.arguments(of: line), in: own.folder)
            #expect(result.output.contains(/Measured: 3 voters; a round trip of .*syncs of/), "\(result)")
            #expect(members.allSatisfy { kill($0.process, 0) == 0 })
        }
    }
}
