import Foundation
import Glibc
import Records
import Testing
import Tier

@Suite(
    "Access, logs and disks of the servers that a trial starts",
    .needs("redis-server", "etcd", "zookeeper", "postgresql"), .slow,
    .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct ManagedServerTests {
    private static let light = "--clients 2 --think 5ms --key-count 4 --warm-up 0s"

    /// Begins a long run, and returns the output of a script that runs until it succeeds. `$run` is the run's process.
    private func during(_ line: String, in folder: URL, until script: String) async throws -> String {
        let arguments = Command.arguments(
            of: "coordbench run \(line) \(Self.light) --duration 20m --allow-debug -o out")
        let shell = """
            "$0" "$@" >&2 & run=$!
            until \(script); do kill -0 $run || exit; sleep 0.2; done
            kill $run; wait
            """
        let result = try await Command.run(arguments, in: folder, shell: shell)
        try #require(result.status == 0, "\(result.testDescription)")
        return result.output
    }

    @Test(
        "a client without the cluster's secret is refused",
        arguments: ["redis", "redis[mode=sentinel]", "redis[mode=cluster]", "raft --durability memory"])
    func stranger(system: String) async throws {
        let script = """
            below() { for id in $(grep -lsx "PPid:.$1" /proc/[0-9]*/status | cut -d / -f 3); do echo $id; below $id; done; }
            for child in $(below $run); do
                for port in $(ss -Hltnp | awk "/pid=$child,/"' { sub(/.*:/, "", $4); print $4 }'); do
                    timeout 2 redis-cli -p $port ping
                done
            done | grep -E 'PONG|NOAUTH'
            """
        let answers = try await TemporaryFolder.with { try await during(system, in: $0, until: script) }
        #expect(answers.contains("NOAUTH") && !answers.contains("PONG"))
    }

    @Test("a lock whose release was lost in a crash of Redis is freed before its lease ends", .turn(1, of: 3))
    func lostRelease() async throws {
        // The paused server takes the releases, and dies without having read them.
        let faults = "--fault '1s pause 0' --fault '1200ms kill 0' --fault '1300ms restart 0'"
        try await RealRun.showing(
            "redis-server-lock --durability synced --clients 4 --key-count 1 --hold 20ms --lease 10m \(faults)",
            seconds: 3)
    }

    @Test("etcd works with mutual TLS on loopback, also through the relay", .enabled(if: Tier.isAll))
    func mutualTLS() async throws {
        let line =
            "etcd[mutual-tls=on] \(Self.light) --timeout 20s --fault '100ms partition follower|rest' --fault '200ms heal'"
        let record = try await RealRun.showing(line, seconds: 4).records[0]
        #expect(record.serverSettings?.contains(TrialRecord.tlsSetting) == true)
    }

    @Test("a distribution of ZooKeeper with logback logs only errors", .enabled(if: Tier.isAll))
    func logback() async throws {
        try await TemporaryFolder.with { folder in
            let jars = "zookeeper logback-classic logback-core slf4j-api"
            let links = "mkdir -p zk/lib; for jar in \(jars); do cp /usr/share/java/$jar.jar zk/lib || exit; done"
            let copied = try await Command.run([], in: folder, shell: links)
            try #require(copied.status == 0, "\(copied.testDescription)")
            let script = """
                port=$(sed -n s/clientPort=//p out/data/trial-servers*/0/zoo.cfg) &&
                    echo srvr | curl -s -m 5 telnet://127.0.0.1:$port | grep Mode && cat out/data/trial-servers*/0.log
                """
            let log = try await during("zookeeper[program=zk,jvm-warm-up-s=0] --nodes 1", in: folder, until: script)
            #expect(!log.contains("DEBUG") && !log.contains("INFO"))
        }
    }

    @Test(
        "a full disk is named",
        .enabled("only root may mount a small disk") {
            try await Command.run([], shell: "unshare -m mount -t tmpfs none /tmp").status == 0
        },
        arguments: Tier.sample(
            1,
            of: [
                ("20m", "postgresql"), ("8m", "redis --durability synced --value-size 16k"),
                ("12m", "redis --durability synced --value-size 500k --key-count 4 --duration 10s --timeout 1s"),
                ("100m", "unreplicated --durability synced --value-size 128k --timeout 1s"),
            ]))
    func fullDisk(size: String, load: String) async throws {
        try await TemporaryFolder.with { folder in
            let shell = """
                mkdir disk && exec unshare -m sh -c 'mount -t tmpfs -o size=\(size) none disk && exec "$@"' sh "$0" "$@"
                """
            let arguments = Command.arguments(of: "coordbench run \(load) --clients 2 --allow-debug -o disk/out")
            let result = try await Command.run(arguments, in: folder, shell: shell)
            #expect(result.errors.contains("the disk of the results folder is full"), "\(result.testDescription)")
            #expect(!result.errors.contains("\\n"), "\(result.testDescription)")
        }
    }
}
